// What the links in emails lead to. Their codes are in the fragment, which stays out of servers' logs.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { navigate, place } from '../core/router';
import { viewerID } from '../core/session';
import { community, noEmail } from '../store/community';
import { Form, Input, Submit, type Values } from '../ui/form';
import { Page } from '../ui/page';
import { say } from '../ui/toast';
import { reworded } from './refusals';

const anonymous = { token: '' };

async function requestCode({ who = '' }: Values) {
  const name = who.trim();
  await api
    .post('/v1/password-resets', { body: name.indexOf('@') > 0 ? { email: name } : { username: name } }, anonymous)
    .catch(reworded());
  say(community.peek().lacks_email ? noEmail() : t('If the account has a confirmed email address, a reset code has been sent to it'));
}

async function setPassword({ code = '', new_password = '' }: Values) {
  await api.post('/v1/password-resets/{code}', { code: code.trim(), body: { new_password } }, anonymous).catch(reworded());
  say(t('Password changed. Log in with your new password.'));
  navigate('/login', { replace: true });
}

export function Reset() {
  const code = place.value.hash;
  return (
    <Page title={t('Reset your password')} back="/login">
      {!code && (
        <Form id="lost-password" class="card" label={t('Request a reset code')} onSubmit={requestCode}>
          <Input
            name="who"
            label={t('Username or email address')}
            autocapitalize="none"
            required
            help={
              community.value.lacks_email
                ? `${noEmail()} ${t('Ask an admin for a reset link.')}`
                : t('If your account has no email address, ask an admin for a reset link.')
            }
          />
          <Submit>{t('Send reset code')}</Submit>
        </Form>
      )}
      <Form key={code} id="reset" class="card" label={t('Set new password')} onSubmit={setPassword}>
        <Input name="code" label={t('Reset code')} defaultValue={code} autocomplete="one-time-code" required />
        <Input name="new_password" type="password" label={t('New password')} autocomplete="new-password" minLength={8} required />
        <p class="dim">
          {t(
            'This logs out all devices and apps. Webhooks, access keys, worker tokens, scheduled posts and automatic deletion stop until you enable them in Settings, under “Sessions and apps”.',
          )}
        </p>
        <Submit>{t('Set new password')}</Submit>
      </Form>
    </Page>
  );
}

async function confirmAddress({ code = '' }: Values) {
  await api.post('/v1/email-confirmations/{code}', { code: code.trim() }, anonymous).catch(reworded());
  say(t('Email address confirmed'));
  navigate(viewerID.value ? '/settings/account' : '/login', { replace: true });
}

/** It waits for a click, because email scanners open links. */
export function Confirmation() {
  const code = place.value.hash;
  return (
    <Page title={t('Confirm your email address')}>
      <Form key={code} id="confirmation" class="card" label={t('Confirm')} onSubmit={confirmAddress}>
        <Input name="code" label={t('Confirmation code')} defaultValue={code} autocomplete="one-time-code" required />
        <Submit>{t('Confirm')}</Submit>
      </Form>
    </Page>
  );
}
