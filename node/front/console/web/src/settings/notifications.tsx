import { api } from '../core/api';
import { t } from '../core/i18n';
import { useLoad } from '../core/load';
import { isStaff } from '../core/session';
import type { Schemas } from '../core/types';
import { PushSettings } from '../offline/push-settings';
import { Await } from '../ui/page';
import { Group, LinkRow, useSetting } from './parts';

type Kind = keyof Schemas['NotificationPreferences'];

const groups = (): { title: string; kinds: [Kind, string][] }[] => [
  {
    title: t('Posts'),
    kinds: [
      ['mention', t('Mentions')],
      ['reply', t('Replies')],
      ['like', t('Likes')],
      ['repost', t('Reposts')],
      ['quote', t('Quotes')],
      ['poll', t('Poll results')],
      ['edit', t('Edits of posts I reposted')],
      ['new_post', t('Posts of accounts I get notified about')],
    ],
  },
  {
    title: t('People'),
    kinds: [
      ['follow', t('New followers')],
      ['follow_request', t('Follow requests')],
      ['friend_request', t('Friend requests')],
      ['friend_accept', t('New friends')],
    ],
  },
  {
    title: t('Moderation'),
    kinds: [
      ['warning', t('Warnings from moderators, in apps')],
      ['sign_up', t('Sign-ups, in apps and by email')],
      ['report', t('Reports, in apps and by email')],
    ],
  },
];

const isOffered = (kind: Kind) => isStaff.value || (kind !== 'sign_up' && kind !== 'report');

function Senders({ kind, label, stored = 'all' }: { kind: Kind; label: string; stored?: string }) {
  const [chosen, change] = useSetting(stored, (value) => api.patch('/v1/notifications/preferences', { body: { [kind]: value } }));
  return (
    <div class="settings-row wrapping">
      <label class="grow" for={`about-${kind}`}>
        {label}
      </label>
      <select id={`about-${kind}`} value={chosen} onInput={({ currentTarget }) => change(currentTarget.value)}>
        <option value="all">{t('From everyone')}</option>
        <option value="following">{t('From people I follow')}</option>
        <option value="off">{t('Off')}</option>
      </select>
    </div>
  );
}

export function Notifications() {
  const preferences = useLoad('notification preferences', () => api.get('/v1/notifications/preferences'));
  return (
    <>
      <PushSettings />
      <Group>
        <LinkRow
          href="/notifications/requests"
          icon="filter"
          label={t('Filtered notifications')}
          help={t('Set aside or ignore notifications from strangers and new accounts.')}
        />
      </Group>
      <Await value={preferences}>
        {(stored) =>
          groups().map(({ title, kinds }) => (
            <Group key={title} title={title}>
              {kinds.map(([kind, label]) => isOffered(kind) && <Senders key={kind} kind={kind} label={label} stored={stored[kind]} />)}
            </Group>
          ))
        }
      </Await>
    </>
  );
}
