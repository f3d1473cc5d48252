// The tokens with which workers process the jobs of a queue.

import { api } from '../core/api';
import { dateTime, t } from '../core/i18n';
import { usePages } from '../core/load';
import { Button } from '../ui/button';
import { Secret } from '../ui/clipboard';
import { ask, openDialog } from '../ui/dialog';
import { Input, type Values } from '../ui/form';
import { PagedList } from '../ui/page';

export function WorkerTokens({ queue }: { queue: string }) {
  const tokens = usePages(`worker tokens ${queue}`, () => api.get('/v1/queues/{queue}/tokens', { queue }));
  async function create({ description }: Values) {
    const { token = '' } = await api.post('/v1/queues/{queue}/tokens', { queue, body: { description } });
    void tokens.reload();
    openDialog(t('New worker token'), () => (
      <>
        <p>{t('Copy this token now. It will not be shown again.')}</p>
        <Secret id="worker-token" text={token} />
      </>
    ));
  }
  const add = () =>
    ask({ title: t('Create token') }, create, <Input name="description" label={t('Description')} maxLength={100} required />);
  return (
    <>
      <div class="row padded">
        <p class="grow dim">{t('A worker token can only process jobs in this queue.')}</p>
        <Button id="new-token" onClick={add}>
          {t('Create token')}
        </Button>
      </div>
      <PagedList pages={tokens} nothing={t('No worker tokens.')} icon="key">
        {({ id, description, created_at, disabled }) => (
          <li key={id} class="item row job">
            <div class="grow">
              <bdi>{description ?? id}</bdi> {disabled && <span class="pill">{t('Disabled')}</span>}
              <div class="dim">{t('Created {date}', { date: dateTime(created_at) })}</div>
            </div>
            <Button onClick={() => api.delete('/v1/queues/{queue}/tokens/{id}', { queue, id }).then(tokens.reload)}>{t('Revoke')}</Button>
          </li>
        )}
      </PagedList>
    </>
  );
}
