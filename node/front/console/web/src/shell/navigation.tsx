// The main navigation: a column beside the view or, on phones, a bar below it and a page with the rest.

import type { Signal } from '@preact/signals';
import { writePost } from '../compose/open';
import { number, plural, t, tc } from '../core/i18n';
import { profilePath } from '../core/links';
import { place, section } from '../core/router';
import { isStaff, viewer } from '../core/session';
import { InstallButton } from '../offline/install';
import { community, iconURL, isShutOut } from '../store/community';
import { unread } from '../store/unread';
import { nameOf } from '../store/users';
import { Button, IconButton } from '../ui/button';
import { classes } from '../ui/classes';
import { Icon, type IconName } from '../ui/icon';
import { Page } from '../ui/page';
import { Avatar, Handle, Name } from '../ui/user';
import { AccountMenu } from './accounts';
import { showShortcuts } from './keys';
import { NodeStatus, showsCluster } from './status';
import { defaultLogo, isDark, switchTheme } from './theme';

interface Link {
  href: string;
  label: string;
  icon: IconName;
  /** Phones have it in the bar. */
  isFirst?: boolean;
  count?: Signal<number>;
  /** The other sections that belong to it. */
  also?: string[];
}

function links(): Link[] {
  const me = viewer.value;
  const canRead = !isShutOut.value;
  const all: (Link | false | undefined)[] = [
    me && { href: '/home', label: t('Home'), icon: 'home', isFirst: true, also: ['public', 'mentions', 'tags'] },
    !me && canRead && { href: '/public', label: tc('timeline', 'Public'), icon: 'public', isFirst: true },
    canRead && { href: '/search', label: t('Search'), icon: 'search', isFirst: true },
    me && { href: '/notifications', label: t('Notifications'), icon: 'bell', isFirst: true, count: unread.notifications.count },
    me && { href: '/messages', label: t('Messages'), icon: 'direct', isFirst: true, count: unread.messages.count },
    me && { href: '/channel/lobby', label: t('Channels'), icon: 'hash' },
    me && { href: '/lists', label: t('Lists'), icon: 'list' },
    me && { href: '/bookmarks', label: t('Bookmarks'), icon: 'bookmark', also: ['likes'] },
    isStaff.value && { href: '/moderation', label: t('Moderation'), icon: 'shield', count: unread.moderation.count },
    me && { href: profilePath(me), label: t('Profile'), icon: 'user' },
    me && { href: '/settings', label: t('Settings'), icon: 'settings', also: ['filters', 'blocked', 'muted', 'jobs'] },
    { href: '/about', label: t('About'), icon: 'info' },
    showsCluster.value && { href: '/cluster', label: t('Cluster'), icon: 'cluster' },
    !me && { href: '/login', label: t('Log in'), icon: 'user', isFirst: true },
  ];
  return all.filter((link) => typeof link === 'object');
}

const Badge = ({ count: { value } }: { count: Signal<number> }) => (
  <span class="badge" role="img" hidden={value === 0} aria-label={plural(value, '{count} new', '{count} new')}>
    {value >= 100 ? `${number(99)}+` : number(value)}
  </span>
);

function NavLink({ link: { href, label, icon, isFirst, count, also = [] }, class: name }: { link: Link; class?: string }) {
  const isHere = href.startsWith('/@') ? place.value.path === href : [href.split('/')[1], ...also].includes(section.value);
  return (
    <a href={href} class={classes(isFirst && 'first', name)} title={label} aria-current={isHere ? 'page' : undefined}>
      <Icon name={icon} />
      <span>{label}</span>
      {count && <Badge count={count} />}
    </a>
  );
}

function Account() {
  const me = viewer.value;
  if (!me) return null;
  return (
    <>
      <a class="person row beside" href={profilePath(me)} title={nameOf(me)}>
        <Avatar user={me} />
        <span class="grow">
          <Name user={me} /> <Handle user={me} />
        </span>
      </a>
      <AccountMenu />
    </>
  );
}

export const Header = () => (
  <header>
    <a class="brand" href="/" aria-label={t('{community}, home', { community: community.value.name })}>
      <img class="logo" src={iconURL('heading') ?? defaultLogo} alt="" height="36" />
      <img class="logo square" src={iconURL('tab') ?? defaultLogo} alt="" height="36" />
      <span dir="auto">{community.value.name}</span>
    </a>
    <nav id="nav" aria-label={t('Main')}>
      {links().map((link) => (
        <NavLink key={link.href} link={link} />
      ))}
      {viewer.value && (
        <Button class="main new" title={t('New post')} onClick={() => writePost()}>
          <Icon name="write" />
          <span>{t('New post')}</span>
        </Button>
      )}
      <NavLink class="only" link={{ href: '/menu', label: t('Menu'), icon: 'menu', isFirst: true, count: unread.moderation.count }} />
    </nav>
    <div class="tools">
      <div id="account">
        <Account />
      </div>
      <IconButton
        id="theme"
        icon={isDark() ? 'light' : 'dark'}
        label={isDark() ? t('Switch to light theme') : t('Switch to dark theme')}
        onClick={switchTheme}
      />
      <NodeStatus />
    </div>
  </header>
);

export const MenuPage = () => (
  <Page title={t('Menu')}>
    {viewer.value && (
      <div class="card me">
        <Account />
      </div>
    )}
    <ul class="plain feed links">
      {links().map(
        (link) =>
          !link.isFirst && (
            <li key={link.href}>
              <NavLink link={link} />
            </li>
          ),
      )}
    </ul>
    <div class="card row">
      <Button onClick={switchTheme}>{t('Switch theme')}</Button>
      <Button onClick={showShortcuts}>{t('Keyboard shortcuts')}</Button>
      <InstallButton />
    </div>
  </Page>
);
