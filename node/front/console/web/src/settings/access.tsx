// What can read or act for the account without a login. It is disabled when it ends with its issuer.

import { api } from '../core/api';
import { date, t } from '../core/i18n';
import { usePages } from '../core/load';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { confirmAction } from '../ui/dialog';
import { PagedList } from '../ui/page';
import { confirmRule } from './auto-delete';
import { accessName, kindName } from './ending';
import { Group, Row } from './parts';

type Access = Schemas['Access'];

const removalOf = ({ kind, target: id = '', queue = '' }: Access) => {
  const removals: Partial<Record<Access['kind'], () => Promise<unknown>>> = {
    webhook: () => api.delete('/v1/webhooks/{id}', { id }),
    access_key: () => api.delete('/v1/users/{user}/keys/{access_key}', { user: 'me', access_key: id }),
    worker_token: () => api.delete('/v1/queues/{queue}/tokens/{id}', { queue, id }),
    scheduled_post: () => api.delete('/v1/jobs/{id}', { id }),
    auto_delete: () => api.put('/v1/auto-delete', { body: { days: 0 } }),
    invitation: () => api.delete('/v1/moderation/invites/{code}', { code: id }),
  };
  return removals[kind];
};

function Item({ access, reload }: { access: Access; reload: () => Promise<void> }) {
  const { id, kind, target, queue, created_at, enabled } = access;
  const [name, label, remove] = [accessName(access), kindName(access), removalOf(access)];
  const named = <span class="visually-hidden"> {name}</span>;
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
      <strong dir="auto">{name}</strong> {!enabled && <span class="pill">{t('Disabled')}</span>}
    </>
  );
  const detail = [label, queue, kind === 'access_key' && access.name && target, t('Created {date}', { date: date(created_at) })];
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

export const useOtherAccess = () => usePages('access', (cursor) => api.get('/v1/access', { cursor }));

export function OtherAccess({ pages }: { pages: ReturnType<typeof useOtherAccess> }) {
  return (
    <Group title={t('Other access')} help={t('These work without a login. Enable only those that you recognize.')}>
      <PagedList id="access" pages={pages} nothing={t('Nothing else has access.')} icon="key">
        {(access) => <Item key={access.id} access={access} reload={pages.reload} />}
      </PagedList>
    </Group>
  );
}
