// All that has access to the account: its logins, the apps that it has authorized, and the rest.

import { api } from '../core/api';
import { date, fill, t } from '../core/i18n';
import { usePages } from '../core/load';
import type { Schemas } from '../core/types';
import { askToLogOut } from '../shell/log-out';
import { Button } from '../ui/button';
import type { Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { OtherAccess, useOtherAccess } from './access';
import { askToKeep, KeepChoice, keptIn, loadEnding } from './ending';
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
  const verb = app ? t('Revoke') : t('Log out');
  async function end() {
    const keep = await askToKeep(verb, id);
    if (keep) await api.delete('/v1/sessions/{id}', { id, keep }).then(reload);
  }
  return (
    <Row title={title} detail={detail}>
      {current ? (
        <span class="pill live">{t('This session')}</span>
      ) : (
        <Button onClick={end}>
          {verb}
          <span class="visually-hidden"> {device}</span>
        </Button>
      )}
    </Row>
  );
}

async function logOutEverywhere() {
  const ending = await loadEnding('all');
  const end = (values: Values) => api.delete('/v1/sessions', { keep: keptIn(values, ending) });
  await askToLogOut({ end, fields: <KeepChoice ending={ending} /> });
}

export function Sessions() {
  const sessions = usePages('sessions', (cursor) => api.get('/v1/sessions', { cursor, limit: 100 }));
  const others = useOtherAccess();
  const reload = () => Promise.all([sessions.reload(), others.reload()]);
  return (
    <>
      <Group help={t('If you lose a device, log it out here and change your password.')}>
        <PagedList id="devices" pages={sessions} nothing="">
          {(session) => <Session key={session.id} session={session} reload={reload} />}
        </PagedList>
      </Group>
      <Group>
        <div class="row">
          <Button id="leave" onClick={() => askToLogOut()}>
            {t('Log out')}
          </Button>
          <Button id="leave-all" class="danger" onClick={logOutEverywhere}>
            {t('Log out everywhere')}
          </Button>
        </div>
      </Group>
      <OtherAccess pages={others} />
    </>
  );
}
