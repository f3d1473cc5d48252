// All that has access to the account: its logins, the apps that it has authorized, and the rest.

import { api } from '../core/api';
import { date, fill, t } from '../core/i18n';
import { usePages } from '../core/load';
import type { Schemas } from '../core/types';
import { askToLogOut } from '../shell/log-out';
import { Button } from '../ui/button';
import { PagedList } from '../ui/page';
import { OtherAccess } from './access';
import { Group, Row } from './parts';

function Session({ session: { id, device, app, current, created_at }, reload }: { session: Schemas['LogIn']; reload: () => unknown }) {
  const title = (
    <>
      <strong dir="auto">{device || t('Unknown device')}</strong> {app && <span class="pill">{t('App')}</span>}
    </>
  );
  const detail = app ? (
    <>
      {t('Authorized {date}', { date: date(created_at) })}
      {app.website && <bdi class="line">{app.website}</bdi>}
      <div>{fill(t('Permissions: {permissions}'), { permissions: <bdi>{(app.permissions ?? app.scopes).join(' · ')}</bdi> })}</div>
    </>
  ) : (
    t('Logged in {date}', { date: date(created_at) })
  );
  return (
    <Row title={title} detail={detail}>
      {current ? (
        <span class="pill live">{t('This session')}</span>
      ) : (
        <Button onClick={() => api.delete('/v1/sessions/{id}', { id }).then(reload)}>
          {app ? t('Revoke') : t('Log out')}
          <span class="visually-hidden"> {device}</span>
        </Button>
      )}
    </Row>
  );
}

export function Sessions() {
  const sessions = usePages('sessions', (cursor) => api.get('/v1/sessions', { cursor, limit: 100 }));
  return (
    <>
      <Group help={t('If you lose a device, log it out here and change your password.')}>
        <PagedList id="devices" pages={sessions} nothing="">
          {(session) => <Session key={session.id} session={session} reload={sessions.reload} />}
        </PagedList>
      </Group>
      <Group>
        <div class="row">
          <Button id="leave" onClick={() => askToLogOut()}>
            {t('Log out')}
          </Button>
          <Button id="leave-all" class="danger" onClick={() => askToLogOut(true)}>
            {t('Log out everywhere')}
          </Button>
        </div>
      </Group>
      <OtherAccess />
    </>
  );
}
