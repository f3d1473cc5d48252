// The webhooks that tell other programs of reports and decisions. They belong to the account that adds them.

import { api } from '../core/api';
import { t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Secret } from '../ui/clipboard';
import { openDialog } from '../ui/dialog';
import type { Values } from '../ui/form';
import { Check, Input } from '../ui/form';
import { PagedList } from '../ui/page';
import { say } from '../ui/toast';
import { useList } from './data';
import { AddForm, Change, Facts, Pill, Row, Section } from './parts';

const events = (): Record<string, string> => ({ 'report.created': t('Reports'), 'action.created': t('Audit log'), sign_up: t('Sign-ups') });

const showSecret = ({ secret = '' }: { secret?: string }) =>
  openDialog(t('Secret key'), () => (
    <>
      <p>{t('Copy the secret key now. It will not be shown again.')}</p>
      <Secret id="webhook-secret" text={secret} />
    </>
  ));

const add = ({ url = '', ...chosen }: Values) => api.post('/v1/webhooks', { body: { url, events: Object.keys(chosen) } }).then(showSecret);

function Webhook({ hook: { id, url, enabled, events: kinds } }: { hook: Schemas['Webhook'] }) {
  const buttons = (
    <>
      {enabled ? (
        <Change act={() => api.post('/v1/webhooks/{id}/test', { id }).then(() => say(t('Message sent')))}>{t('Send a test')}</Change>
      ) : (
        <Change act={() => api.patch('/v1/webhooks/{id}', { id, body: { enabled: true } })}>{t('Enable')}</Change>
      )}
      <Change act={() => api.delete('/v1/webhooks/{id}', { id })}>{t('Remove')}</Change>
    </>
  );
  return (
    <Row buttons={buttons}>
      <Pill text={!enabled && t('Disabled')} tone="failing" />
      <bdi>{url}</bdi>
      <Facts>{kinds.map((kind) => events()[kind] ?? kind)}</Facts>
    </Row>
  );
}

export function Webhooks() {
  const hooks = useList('webhooks', () => api.get('/v1/webhooks'));
  return (
    <Section title={t('Webhooks')}>
      <AddForm id="webhook" label={t('Add webhook')} draft={false} onSubmit={add}>
        <Input type="url" name="url" label={t('URL')} required />
        {Object.entries(events()).map(([name, label]) => (
          <Check key={name} name={name} label={label} defaultChecked />
        ))}
      </AddForm>
      <PagedList pages={hooks} nothing={t('No webhooks.')}>
        {(hook) => <Webhook key={hook.id} hook={hook} />}
      </PagedList>
    </Section>
  );
}
