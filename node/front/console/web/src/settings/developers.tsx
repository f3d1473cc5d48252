import { api } from '../core/api';
import { date, t } from '../core/i18n';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { Secret } from '../ui/clipboard';
import { ask, confirmAction, openDialog } from '../ui/dialog';
import { Input, type Values } from '../ui/form';
import { Await, Empty } from '../ui/page';
import { Group, LinkRow, Row } from './parts';

const showKey = (key: Schemas['AccessKey']) =>
  openDialog(t('New access key'), () => (
    <>
      <p>{t('Copy the secret key now. It will not be shown again.')}</p>
      <h3>{t('Access key ID')}</h3>
      <Secret id="access-key" text={key.access_key} />
      <h3>{t('Secret key')}</h3>
      <Secret id="secret-key" text={key.secret_key ?? ''} />
    </>
  ));

function AccessKeys() {
  const keys = useLoad('access keys', () => api.get('/v1/users/{user}/keys', { user: 'me' }));
  async function create({ description }: Values) {
    showKey(await api.post('/v1/users/{user}/keys', { user: 'me', body: { description } }));
    void keys.reload();
  }
  async function revoke({ access_key }: Schemas['AccessKey']) {
    if (!(await confirmAction({ title: t('Revoke key') }, t('Programs that use this key lose their access.')))) return;
    await api.delete('/v1/users/{user}/keys/{access_key}', { user: 'me', access_key });
    await keys.reload();
  }
  const add = () => ask({ title: t('Create key') }, create, <Input name="description" label={t('Description')} maxLength={100} />);
  return (
    <Group
      title={t('Access keys')}
      help={t('For programs that use the S3 API, if this community offers it.')}
      action={<Button onClick={add}>{t('Create key')}</Button>}
    >
      <Await value={keys}>
        {({ items }) =>
          items.length > 0 ? (
            <ul id="access-keys" class="plain">
              {items.map((key) => (
                <Row
                  key={key.access_key}
                  title={
                    <>
                      <bdi>{key.description}</bdi> <code>{key.access_key}</code> {key.disabled && <span class="pill">{t('Disabled')}</span>}
                    </>
                  }
                  detail={t('Created {date}', { date: date(key.created_at) })}
                >
                  <Button onClick={() => revoke(key)}>{t('Revoke')}</Button>
                </Row>
              ))}
            </ul>
          ) : (
            <Empty>{t('No access keys.')}</Empty>
          )
        }
      </Await>
    </Group>
  );
}

export const Developers = () => (
  <>
    <Group>
      <LinkRow href="/docs" icon="info" label={t('API reference')} />
      <LinkRow href="/jobs" icon="list" label={t('Job queues')} />
    </Group>
    <AccessKeys />
  </>
);
