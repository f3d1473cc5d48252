// What the owner of a suspended or disabled account can do without logging in.

import { api } from '../core/api';
import { save } from '../core/download';
import { hasCode, send } from '../core/http';
import { t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { ask } from '../ui/dialog';
import { Input, type Values } from '../ui/form';
import { say } from '../ui/toast';
import { askToAppeal } from './appeal';
import { passkeyTicket } from './tickets';

type Credentials = Schemas['Credentials'];

const Code = () => (
  <Input name="code" label={t('Two-factor code or recovery code')} autocomplete="one-time-code" help={t('Only if you have set that up.')} />
);

/** Sends a request with the code that was entered, or else with a passkey if the account needs one. */
const withFactor = <T,>(who: Credentials, code: string | undefined, request: (body: Credentials) => Promise<T>) =>
  request({ ...who, code }).catch(async (error: unknown) => {
    if (!(hasCode(error, 'second_factor_required') && error.params.passkey)) throw error;
    return request({ ...who, code: (await passkeyTicket(who)).ticket });
  });

export function askToAppealSuspension(who: Credentials) {
  askToAppeal(
    who.username,
    (text, { code }) => withFactor(who, code, (owner) => api.post('/v1/appeals', { body: { ...owner, text } })),
    <Code />,
  );
}

export function askToExport(who: Credentials) {
  async function run({ code }: Values) {
    const request = (body: Credentials) =>
      send('POST', '/v1/suspended/export', { type: 'application/json', body: JSON.stringify(body), token: '' });
    await save(await withFactor(who, code, request), 'grapevine-export.ndjson');
  }
  ask({ title: t('Export') }, run, <Code />);
}

export function askToDelete(who: Credentials) {
  async function run({ code }: Values) {
    await withFactor(who, code, (body) => api.post('/v1/suspended/delete', { body }, { token: '' }));
    say(t('Your account is deleted'));
  }
  ask(
    { title: t('Delete account'), verb: t('Delete account permanently'), isDangerous: true },
    run,
    <>
      <p>{t('This deletes your profile, posts, follows and lists. It cannot be undone.')}</p>
      <Code />
    </>,
  );
}
