// What the owner of a suspended or disabled account can do without logging in.

import { api } from '../core/api';
import { save } from '../core/download';
import { send } from '../core/http';
import { t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { ask } from '../ui/dialog';
import { Input, type Values } from '../ui/form';
import { say } from '../ui/toast';

type Credentials = Schemas['Credentials'];

const Code = () => (
  <Input name="code" label={t('Two-factor code or recovery code')} autocomplete="one-time-code" help={t('Only if you have set that up.')} />
);

export function askToExport(who: Credentials) {
  async function run({ code }: Values) {
    const body = JSON.stringify({ ...who, code });
    await save(await send('POST', '/v1/suspended/export', { type: 'application/json', body, token: '' }), 'grapevine-export.ndjson');
  }
  ask({ title: t('Export') }, run, <Code />);
}

export function askToDelete(who: Credentials) {
  async function run({ code }: Values) {
    await api.post('/v1/suspended/delete', { body: { ...who, code } }, { token: '' });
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
