// The email address, two-factor authentication and the password.

import { useRef } from 'preact/hooks';
import { api } from '../core/api';
import { fill, plural, t } from '../core/i18n';
import { logIn } from '../core/login';
import { endSession, viewer } from '../core/session';
import type { Schemas } from '../core/types';
import { community, noEmail } from '../store/community';
import { Button } from '../ui/button';
import { Secret } from '../ui/clipboard';
import { ask, openDialog } from '../ui/dialog';
import { Form, Input, Submit, type Values } from '../ui/form';
import { Await } from '../ui/page';
import { say } from '../ui/toast';
import { proof, signOn } from '../welcome/tickets';
import { askToKeep } from './ending';
import { Group, Row } from './parts';
import { Passkeys } from './passkeys';
import { PasswordProof, useSecurity, withPassword } from './proof';

type Done = () => Promise<void>;

const changeEmail = (security: Schemas['Security'], done: Done) =>
  ask(
    { title: t('Change email address'), verb: t('Save') },
    ({ email = '', password = '' }) => api.put('/v1/users/{user}/email', { user: 'me', body: { email, password } }).then(done),
    <>
      <Input
        name="email"
        type="email"
        label={t('Email address')}
        help={t('Used for password resets and messages from moderators. It is not shown to anyone.')}
        defaultValue={security.unconfirmed_email ?? security.email}
      />
      <PasswordProof />
    </>,
  );

const showRecoveryCodes = (codes: string[]) =>
  openDialog(t('Recovery codes'), () => (
    <>
      <p>
        {t(
          'If you lose your phone, you can log in with one of these codes. Each works once. Store them somewhere safe now: they will not be shown again.',
        )}
      </p>
      <Secret text={codes.join('\n')} />
    </>
  ));

const askForCode = ({ qr, secret, uri }: Schemas['Enrolment'], done: Done) =>
  ask(
    { title: t('Set up two-factor authentication'), verb: t('Enable') },
    async ({ code = '' }) => {
      const made = await api.put('/v1/users/{user}/two-factor', { user: 'me', body: { code } });
      showRecoveryCodes(made.recovery_codes);
      void done();
    },
    <>
      <p>{t('Scan this QR code with an authenticator app, or enter the key below.')}</p>
      <img class="settings-qr" src={`data:image/png;base64,${qr}`} alt={t('QR code')} />
      <p>
        <a href={uri}>{t('Open in an app on this device')}</a>
      </p>
      <Secret id="factor-key" text={secret} />
      <Input name="code" label={t('Code from the app')} autocomplete="one-time-code" inputMode="numeric" required />
    </>,
  );

const enableTwoFactor = (done: Done) =>
  withPassword(t('Continue'), async (body) => askForCode(await api.post('/v1/users/{user}/two-factor', { user: 'me', body }), done));

const disableTwoFactor = (done: Done) =>
  withPassword(t('Disable two-factor authentication'), (body) =>
    api.post('/v1/users/{user}/two-factor/disable', { user: 'me', body }).then(done),
  );

function Protections({ security, reload }: { security: Schemas['Security']; reload: Done }) {
  const { email, unconfirmed_email: unconfirmed, two_factor: isOn, recovery_codes: codes } = security;
  const provider = community.value.settings.single_sign_on;
  const unlink = () =>
    withPassword(t('Unlink'), async (body) => {
      await api.post('/v1/users/{user}/sso/unlink', { user: 'me', body });
      proof.value = undefined; // a ticket ends with its link
      await reload();
    });
  const address = (
    <>
      {email ? <bdi>{email}</bdi> : t('Not set. Without one, only an admin can reset your password.')}
      {community.value.lacks_email && <span class="line">{noEmail()}</span>}
      {unconfirmed && (
        <a class="line" href="/confirm">
          {fill(t('Enter the confirmation code sent to {address}'), { address: <bdi>{unconfirmed}</bdi> })}
        </a>
      )}
    </>
  );
  return (
    <ul class="plain">
      <Row title={<strong>{t('Email address')}</strong>} detail={address}>
        <Button id="email" onClick={() => changeEmail(security, reload)}>
          {t('Change')}
        </Button>
      </Row>
      <Row
        title={<strong>{t('Two-factor authentication')}</strong>}
        detail={isOn ? plural(codes, 'On, {count} recovery code left', 'On, {count} recovery codes left') : t('Off')}
      >
        <Button id="two-factor" onClick={() => (isOn ? disableTwoFactor : enableTwoFactor)(reload)}>
          {isOn ? t('Disable') : t('Set up')}
        </Button>
      </Row>
      {provider && (
        <Row title={<strong>{t('Single sign-on')}</strong>} detail={security.single_sign_on ? provider.name : t('Off')}>
          {!security.single_sign_on && (
            <Button id="link" onClick={() => signOn('login')}>
              {t('Set up')}
            </Button>
          )}
          {security.single_sign_on && !provider.only && (
            <Button id="unlink" onClick={unlink}>
              {t('Unlink')}
            </Button>
          )}
        </Row>
      )}
    </ul>
  );
}

function PasswordForm() {
  const username = viewer.value?.username ?? '';
  const selected = useRef<string[]>([]); // for the next attempt, if the password is wrong
  async function change({ current_password = '', new_password = '' }: Values, form: HTMLFormElement) {
    const keep = await askToKeep(t('Change password'), 'all', selected.current);
    if (!keep) return;
    selected.current = keep;
    await api.put('/v1/users/{user}/password', { user: 'me', body: { current_password, new_password, keep } });
    selected.current = [];
    proof.value = undefined;
    // That has ended this session too. With two-factor authentication, the login form follows.
    await logIn({ username, password: new_password }).catch(endSession);
    form.reset();
    say(t('Password changed. Your other sessions were logged out.'));
  }
  const secret = { type: 'password', maxLength: 256, required: true } as const;
  return (
    <Form label={t('Change password')} draft={false} onSubmit={change}>
      {/* It tells password managers whose password this is. */}
      <input type="text" name="username" autocomplete="username" defaultValue={username} aria-label={t('Username')} hidden />
      <PasswordProof id="old-password" name="current_password" label={t('Current password')} />
      <Input
        id="new-password"
        name="new_password"
        label={t('New password')}
        help={t('At least 8 characters')}
        autocomplete="new-password"
        minLength={8}
        {...secret}
      />
      <Submit>{t('Change password')}</Submit>
    </Form>
  );
}

export function Security() {
  const security = useSecurity();
  return (
    <>
      <Group>
        <Await value={security}>{(now) => <Protections security={now} reload={security.reload} />}</Await>
      </Group>
      <Passkeys onCodes={showRecoveryCodes} />
      {!community.value.settings.single_sign_on?.only && (
        <Group title={t('Password')}>
          <PasswordForm />
        </Group>
      )}
    </>
  );
}
