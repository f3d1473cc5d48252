// The moderators' sections, and their navigation.

import type { ComponentType } from 'preact';
import { t } from '../core/i18n';
import { isAdmin, isStaff } from '../core/session';
import { isFederating } from '../store/community';
import { unread } from '../store/unread';
import type { IconName } from '../ui/icon';
import { Empty, Page } from '../ui/page';
import { Sections } from '../ui/sections';
import { Account } from './account';
import { Announcements } from './announcements';
import { Appearance } from './appearance';
import { Blocklists } from './blocklists';
import { CommunityDetails } from './community';
import { CustomEmoji } from './emoji';
import { Federation } from './federation';
import { WordFilters } from './filters';
import { Joining } from './joining';
import { AuditLog, Resolved } from './log';
import { Members } from './members';
import { Overview } from './overview';
import { ReviewedPost } from './posts';
import { Queue } from './queue';
import { Relays } from './relays';
import { Servers } from './servers';
import { SignUpRules } from './sign-ups';
import { Trends } from './trends';
import { Webhooks } from './webhooks';
import './moderation.css';

interface Section {
  name: string;
  label: string;
  icon: IconName;
  /** id is the path's next segment, or empty. */
  View: ComponentType<{ id: string }>;
  isForAdmins?: boolean;
  needsFederation?: boolean;
}

const Accounts = ({ id }: { id: string }) => (id ? <Account reference={id} /> : <Members />);

const groups = (): { title?: string; sections: Section[] }[] => [
  {
    sections: [
      { name: 'overview', label: t('Overview'), icon: 'info', View: Overview, isForAdmins: true },
      { name: 'open', label: t('Reports'), icon: 'flag', View: Queue },
      { name: 'resolved', label: t('Resolved'), icon: 'check', View: Resolved },
      { name: 'user', label: t('Members'), icon: 'people', View: Accounts },
      { name: 'log', label: t('Audit log'), icon: 'clock', View: AuditLog },
    ],
  },
  {
    title: t('Content'),
    sections: [
      { name: 'filters', label: t('Filters'), icon: 'filter', View: WordFilters },
      { name: 'trends', label: t('Trends'), icon: 'trend', View: Trends },
      { name: 'announcements', label: t('Announcements'), icon: 'bell', View: Announcements, isForAdmins: true },
      { name: 'emoji', label: t('Emoji'), icon: 'emoji', View: CustomEmoji, isForAdmins: true },
    ],
  },
  {
    title: t('Setup'),
    sections: [
      { name: 'community', label: t('Community'), icon: 'home', View: CommunityDetails, isForAdmins: true },
      { name: 'appearance', label: t('Appearance'), icon: 'media', View: Appearance, isForAdmins: true },
      { name: 'joining', label: t('Registrations'), icon: 'follow', View: Joining },
      { name: 'sign-ups', label: t('Sign-up rules'), icon: 'block', View: SignUpRules, isForAdmins: true },
      { name: 'webhooks', label: t('Webhooks'), icon: 'send', View: Webhooks },
    ],
  },
  {
    title: t('Other servers'),
    sections: [
      { name: 'federation', label: t('Federation'), icon: 'public', View: Federation, isForAdmins: true },
      { name: 'servers', label: t('Servers'), icon: 'cluster', View: Servers, needsFederation: true },
      { name: 'blocklists', label: t('Block lists'), icon: 'block', View: Blocklists, needsFederation: true },
      { name: 'relays', label: t('Relays'), icon: 'repost', View: Relays, isForAdmins: true, needsFederation: true },
    ],
  },
];

const pathOf = (name: string) => `/moderation/${name}`;
const isAllowed = (section: Section) => isAdmin.value || !section.isForAdmins;

function decode(segment: string) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

const Refusal = ({ title, text }: { title: string; text: string }) => (
  <Page title={title} back="/moderation">
    <Empty icon="shield">{text}</Empty>
  </Page>
);

function Content({ name, id }: { name: string; id: string }) {
  if (name === 'post' && id) return <ReviewedPost id={id} />;
  const section = groups()
    .flatMap((group) => group.sections)
    .find((s) => s.name === name);
  if (!section)
    return <Refusal title={t('Page not found')} text={t('This page does not exist, has been deleted, or is not visible to you.')} />;
  return isAllowed(section) ? <section.View id={id} /> : <Refusal title={section.label} text={t('Only admins can use this page.')} />;
}

export function Moderation({ path }: { path: string }) {
  if (!isStaff.value) {
    return (
      <Page title={t('Moderation')}>
        <Empty icon="shield">{t('Only moderators can use this page.')}</Empty>
      </Page>
    );
  }
  const [first, id = ''] = path.split('/').map(decode);
  const name = first || 'open';
  const links = groups().map(({ title, sections }) => ({
    title,
    links: sections
      .filter((s) => isAllowed(s) && (isFederating.value || !s.needsFederation))
      .map((s) => ({ href: pathOf(s.name), label: s.label, icon: s.icon, count: s.name === 'open' ? unread.moderation.count.value : 0 })),
  }));
  return (
    <Sections title={t('Moderation')} groups={links.filter((group) => group.links.length > 0)} current={pathOf(name)} isIndex={!first}>
      <div class="moderation">
        <Content key={`${name}/${id}`} name={name} id={id} />
      </div>
    </Sections>
  );
}
