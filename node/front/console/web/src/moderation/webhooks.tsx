// The webhooks that tell other programs of reports and decisions. They belong to the account that adds them.

import { api } from '../core/api';
import { t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Secret } from '../ui/clipboard';
import { ask, openDialog } from '../ui/dialog';
import { Check, Input, type Values } from '../ui/form';
import { Menu, MenuItem } from '../ui/menu';
import { PagedList } from '../ui/page';
import { Ago } from '../ui/time';
import { reloadAll, useList } from './data';
import { AddForm, Change, Facts, Pill, Row, Section } from './parts';

type Hook = Schemas['Webhook'];

const events = (): Record<string, string> => ({ 'report.created': t('Reports'), 'action.created': t('Audit log'), sign_up: t('Sign-ups') });
const nameOf = (event: string) => (event === 'test' ? t('Test') : (events()[event] ?? event));

const showSecret = ({ secret = '' }: Hook) =>
  openDialog(t('Secret key'), () => (
    <>
      <p>{t('Copy the secret key now. It will not be shown again.')}</p>
      <Secret id="webhook-secret" text={secret} />
    </>
  ));

/** A webhook that was added through the API may have further events. */
const Fields = ({ hook }: { hook?: Hook }) => (
  <>
    <Input type="url" name="url" label={t('URL')} defaultValue={hook?.url} required />
    {[...new Set([...Object.keys(events()), ...(hook?.events ?? [])])].map((name) => (
      <Check key={name} name={name} label={nameOf(name)} defaultChecked={hook?.events.includes(name) ?? true} />
    ))}
  </>
);

function bodyOf({ url = '', ...chosen }: Values) {
  if (Object.keys(chosen).length === 0) throw new Error(t('Choose at least one kind of event.'));
  return { url, events: Object.keys(chosen) };
}

const add = (values: Values) => api.post('/v1/webhooks', { body: bodyOf(values) }).then(showSecret);

function Deliveries({ id }: { id: string }) {
  const pages = useList(`deliveries ${id}`, (cursor) => api.get('/v1/webhooks/{id}/deliveries', { id, cursor }), { isLive: true });
  const resend = (delivery: string) => api.post('/v1/webhooks/{id}/deliveries/{delivery}/redeliver', { id, delivery });
  const states = { pending: t('Waiting'), delivered: t('Delivered'), dead: t('Failed') };
  const tones = { pending: 'degraded', delivered: 'ok', dead: 'failing' } as const;
  return (
    <PagedList pages={pages} nothing={t('No deliveries.')}>
      {(d) => (
        <Row key={d.id} buttons={d.state !== 'pending' && <Change act={() => resend(d.id)}>{t('Send again')}</Change>}>
          <Pill text={states[d.state]} tone={tones[d.state]} />
          {nameOf(d.event)} · <Ago at={d.created_at} />
          <Facts>{[d.last_status, d.last_error]}</Facts>
        </Row>
      )}
    </PagedList>
  );
}

function Actions({ hook }: { hook: Hook }) {
  const { id, url, enabled } = hook;
  const change = (body: Schemas['WebhookPatch']) => api.patch('/v1/webhooks/{id}', { id, body }).then(reloadAll);
  const edit = () =>
    ask({ title: t('Webhook'), verb: t('Save changes'), about: id }, (values) => change(bodyOf(values)), <Fields hook={hook} />);
  const showDeliveries = () => openDialog(t('Deliveries'), () => <Deliveries id={id} />);
  const rotate = () =>
    ask(
      { title: t('Replace secret key') },
      () => api.post('/v1/webhooks/{id}/secret', { id }).then(showSecret),
      <p>{t('The old key works for another 24 hours.')}</p>,
    );
  const remove = () =>
    ask(
      { title: t('Remove'), isDangerous: true },
      () => api.delete('/v1/webhooks/{id}', { id }).then(reloadAll),
      <p class="text">{url}</p>,
    );
  return (
    <Menu label={t('More')} class="tool">
      <MenuItem onClick={showDeliveries}>{t('Deliveries')}</MenuItem>
      {enabled && <MenuItem onClick={() => api.post('/v1/webhooks/{id}/test', { id }).then(showDeliveries)}>{t('Send a test')}</MenuItem>}
      <MenuItem onClick={edit}>{t('Edit')}</MenuItem>
      <MenuItem onClick={rotate}>{t('Replace secret key')}</MenuItem>
      <MenuItem onClick={() => change({ enabled: !enabled })}>{enabled ? t('Disable') : t('Enable')}</MenuItem>
      <MenuItem onClick={remove}>{t('Remove')}</MenuItem>
    </Menu>
  );
}

export function Webhooks() {
  const hooks = useList('webhooks', () => api.get('/v1/webhooks'));
  return (
    <Section title={t('Webhooks')}>
      <AddForm id="webhook" label={t('Add webhook')} draft={false} onSubmit={add}>
        <Fields />
      </AddForm>
      <PagedList pages={hooks} nothing={t('No webhooks.')}>
        {(hook) => (
          <Row key={hook.id} buttons={<Actions hook={hook} />}>
            <Pill text={!hook.enabled && t('Disabled')} tone="failing" />
            <bdi>{hook.url}</bdi>
            <Facts>{[...hook.events.map(nameOf), hook.disabled_reason]}</Facts>
          </Row>
        )}
      </PagedList>
    </Section>
  );
}
