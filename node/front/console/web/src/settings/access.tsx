// What can read or act for the account without a login. A password reset disables it.

import { api } from '../core/api';
import { date, duration, t } from '../core/i18n';
import { usePages } from '../core/load';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { confirmAction } from '../ui/dialog';
import { PagedList } from '../ui/page';
import { confirmRule } from './auto-delete';
import { Group, Row } from './parts';

type Access = Schemas['Access'];

const kindOf = ({ kind, target: id = '', queue = '' }: Access): { label: string; remove?: () => Promise<unknown> } =>
  ({
    email: { label: t('Gets reset codes') },
    passkey: { label: t('Passkeys and security keys') },
    single_sign_on: { label: t('Single sign-on') },
    webhook: { label: t('Webhook'), remove: () => api.delete('/v1/webhooks/{id}', { id }) },
    access_key: { label: t('Access key'), remove: () => api.delete('/v1/users/{user}/keys/{access_key}', { user: 'me', access_key: id }) },
    worker_token: { label: t('Worker token'), remove: () => api.delete('/v1/queues/{queue}/tokens/{id}', { queue, id }) },
    scheduled_post: { label: t('Scheduled post'), remove: () => api.delete('/v1/jobs/{id}', { id }) },
    auto_delete: { label: t('Automatic deletion'), remove: () => api.put('/v1/auto-delete', { body: { days: 0 } }) },
  })[kind];

function Item({ access, reload }: { access: Access; reload: () => Promise<void> }) {
  const { id, kind, target, queue, created_at, enabled } = access;
  const name = kind === 'auto_delete' ? t('Deletes posts after {age}', { age: duration(Number(access.name), 'day') }) : access.name;
  const { label, remove } = kindOf(access);
  const named = <span class="visually-hidden"> {name || target}</span>;
  async function enable() {
    // A disabled rule is read without its days.
    if (kind === 'auto_delete' && !(await confirmRule({ ...(await api.get('/v1/auto-delete')), days: Number(access.name) }))) return;
    await api.put('/v1/access/{access}/enabled', { access: id }).then(reload);
  }
  async function confirmRemoval() {
    if (await confirmAction({ title: label, verb: t('Delete') }, t('This cannot be undone.'))) await remove?.().then(reload);
  }
  const title = (
    <>
      <strong dir="auto">{name || target}</strong> {!enabled && <span class="pill">{t('Disabled')}</span>}
    </>
  );
  const detail = [label, queue, kind === 'access_key' && name && target, t('Created {date}', { date: date(created_at) })];
  return (
    <Row title={title} detail={detail.filter(Boolean).join(' · ')}>
      {!enabled && (
        <Button data-act="enable" onClick={enable}>
          {t('Enable')}
          {named}
        </Button>
      )}
      {remove && (
        <Button data-act="delete" onClick={confirmRemoval}>
          {t('Delete')}
          {named}
        </Button>
      )}
    </Row>
  );
}

export function OtherAccess() {
  const pages = usePages('access', (cursor) => api.get('/v1/access', { cursor }));
  return (
    <Group title={t('Other access')} help={t('These work without a login. After a password reset, enable only those that you recognize.')}>
      <PagedList id="access" pages={pages} nothing={t('Nothing else has access.')} icon="key">
        {(access) => <Item key={access.id} access={access} reload={pages.reload} />}
      </PagedList>
    </Group>
  );
}
