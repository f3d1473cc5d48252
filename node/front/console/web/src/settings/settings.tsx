// The sections of Settings, and the paths that lead to them.

import './settings.css';
import type { ComponentType } from 'preact';
import { t } from '../core/i18n';
import { Redirect } from '../shell/redirects';
import { isFederating } from '../store/community';
import type { IconName } from '../ui/icon';
import { Page } from '../ui/page';
import { Sections } from '../ui/sections';
import { Notices } from '../welcome/notices';
import { Appearance } from './appearance';
import { AutoDelete } from './auto-delete';
import { Blocks } from './blocks';
import { Developers } from './developers';
import { Filters } from './filters';
import { Moving } from './moving';
import { Notifications } from './notifications';
import { Posting } from './posting';
import { Privacy } from './privacy';
import { Profile } from './profile';
import { Removal } from './removal';
import { Security } from './security';
import { Sessions } from './sessions';
import { Transfer } from './transfer';

interface Section {
  name: string;
  label: string;
  icon: IconName;
  view: ComponentType;
  isHidden?: boolean;
}

const groups = (): { title?: string; sections: Section[] }[] => [
  {
    sections: [
      { name: 'profile', label: t('Profile'), icon: 'user', view: Profile },
      { name: 'appearance', label: t('Appearance and reading'), icon: 'eye', view: Appearance },
      { name: 'posting', label: t('Posting'), icon: 'write', view: Posting },
      { name: 'notifications', label: t('Notifications'), icon: 'bell', view: Notifications },
    ],
  },
  {
    title: t('Safety'),
    sections: [
      { name: 'privacy', label: t('Privacy'), icon: 'followers', view: Privacy },
      { name: 'filters', label: t('Filters'), icon: 'filter', view: Filters },
      { name: 'blocks', label: t('Mutes and blocks'), icon: 'block', view: Blocks },
    ],
  },
  {
    title: t('Account'),
    sections: [
      { name: 'account', label: t('Account and security'), icon: 'shield', view: Security },
      { name: 'sessions', label: t('Sessions and apps'), icon: 'phone', view: Sessions },
      { name: 'import', label: t('Import and export'), icon: 'download', view: Transfer },
      { name: 'move', label: t('Move account'), icon: 'leave', view: Moving, isHidden: !isFederating.value },
      { name: 'developers', label: t('Developers'), icon: 'key', view: Developers },
      { name: 'auto-delete', label: t('Automatic deletion'), icon: 'clock', view: AutoDelete },
      { name: 'delete', label: t('Delete account'), icon: 'trash', view: Removal },
    ],
  },
];

/** The other paths of sections. Most are Mastodon's, which its apps open. The first match applies. */
const otherPaths: [RegExp, string][] = [
  [/^(profile|featured_tags|verification)/, 'profile'],
  [/^preferences\/notifications/, 'notifications'],
  [/^preferences\/(posting_defaults|other)/, 'posting'],
  [/^preferences/, 'appearance'],
  [/^domains/, 'blocks'],
  [/^(two_factor_authentication|otp_authentication|security_keys)/, 'account'],
  [/^(sessions|login_activities)/, 'sessions'],
  [/^(import|export)/, 'import'],
  [/^(aliases|migration)/, 'move'],
  [/^applications/, 'developers'],
];

const pathOf = (name?: string) => (name ? `/settings/${name}` : '/settings');

export function Settings({ path }: { path: string }) {
  const all = groups();
  const section = all.flatMap((group) => group.sections).find(({ name }) => name === (path || 'profile'));
  if (!section) return <Redirect to={pathOf(otherPaths.find(([pattern]) => pattern.test(path))?.[1])} />;
  const links = all.map(({ title, sections }) => ({
    title,
    links: sections.filter((s) => !s.isHidden).map(({ name, label, icon }) => ({ href: pathOf(name), label, icon })),
  }));
  return (
    <div class="settings">
      {!path && <Notices />}
      <Sections title={t('Settings')} groups={links} current={pathOf(section.name)} isIndex={!path}>
        <Page title={section.label} back="/settings">
          <section.view />
        </Page>
      </Sections>
    </div>
  );
}
