// What the owner of an account can do while it awaits the confirmation of its address.

import { api } from '../core/api';
import { t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { ask } from '../ui/dialog';
import { Input, type Values } from '../ui/form';
import { ofSignUp, reworded } from './refusals';
import { anonymous } from './tickets';

export function askToCorrectAddress(who: Schemas['Credentials'], address: string, done: (address: string) => void) {
  async function run({ email = '' }: Values) {
    await api.post('/v1/unconfirmed/email', { body: { ...who, email } }, anonymous).catch(reworded(ofSignUp(who.username)));
    done(email);
  }
  ask(
    { title: t('Change email address'), verb: t('Save') },
    run,
    <Input name="email" type="email" label={t('Email address')} defaultValue={address} autocomplete="email" maxLength={254} required />,
  );
}
