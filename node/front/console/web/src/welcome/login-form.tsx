import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { hasCode } from '../core/http';
import { t } from '../core/i18n';
import { logIn } from '../core/login';
import type { Schemas } from '../core/types';
import { community } from '../store/community';
import { Button } from '../ui/button';
import { Form, Input, Submit, type Values } from '../ui/form';
import { Awaiting, credentials, nameField, passwordField } from './forms';
import { isLockedOut, ofLogin, reworded, unconfirmedOf } from './refusals';
import { ofSignOn, passkeyTicket, signOn, supportsPasskeys } from './tickets';

type Credentials = Schemas['Credentials'];

interface Props {
  title?: string;
  /** Replaces the ordinary login. The form then offers no single sign-on. */
  send?: (who: Credentials) => Promise<unknown>;
  /** Replaces the username and the password, and is sent at once. */
  ticket?: Schemas['Ticket'];
}

const ForSuspended = ({ who }: { who: Credentials }) => (
  <span class="row">
    <Button onClick={async () => (await import('./suspended')).askToAppealSuspension(who)}>{t('Appeal this decision')}</Button>
    <Button onClick={async () => (await import('./suspended')).askToExport(who)}>{t('Export')}</Button>
    <Button onClick={async () => (await import('./suspended')).askToDelete(who)}>{t('Delete account')}</Button>
  </span>
);

export function LoginForm({ title = t('Log in'), send, ticket }: Props) {
  const [halfway, setHalfway] = useState<{ who: Credentials; hasPasskeys: boolean }>();
  const [suspended, setSuspended] = useState<Credentials>();
  const [unconfirmed, setUnconfirmed] = useState<{ who: Credentials; address: string }>();
  const [corrected, setCorrected] = useState<string>();
  const provider = send ? undefined : community.value.settings.single_sign_on;
  const asksPassword = !ticket && !provider?.only;
  useLayoutEffect(() => document.getElementById('login-code')?.focus(), [halfway]);
  useEffect(() => void (ticket && document.forms.namedItem('login')?.requestSubmit()), [ticket]);

  async function attempt(who: Credentials, code?: string) {
    try {
      await (send ?? logIn)({ ...who, code });
    } catch (error) {
      setSuspended(isLockedOut(error) ? who : undefined);
      const address = unconfirmedOf(error);
      setUnconfirmed(address ? { who, address } : undefined);
      if (hasCode(error, 'second_factor_required')) setHalfway({ who, hasPasskeys: Boolean(error.params.passkey) });
      else reworded((problem) => (problem.status === 401 && ofSignOn(problem)) || ofLogin(problem))(error);
    }
  }

  async function withPasskey() {
    const { username, ticket } = await passkeyTicket(halfway?.who);
    await attempt(halfway?.who ?? { username, password: ticket }, ticket);
  }

  const submit = (values: Values) =>
    attempt(ticket ? { username: ticket.username, password: ticket.ticket } : credentials(values), values.code);
  if (corrected) return <Awaiting email={corrected} isConfirmed={false} needsApproval={false} />;
  return (
    <Form id="login" class="card" label={title} draft="login" onSubmit={submit}>
      <h2>{title}</h2>
      {provider && (
        <p class="other-way">
          <Button id="sso" class="main" onClick={() => signOn('login')}>
            {t('Log in with {provider}', { provider: provider.name ?? '' })}
          </Button>
        </p>
      )}
      {asksPassword && <Input {...nameField} id="login-name" label={t('Username or email address')} maxLength={254} />}
      {asksPassword && <Input {...passwordField} id="login-word" label={t('Password')} autocomplete="current-password" />}
      {halfway && (
        <Input
          id="login-code"
          name="code"
          label={t('Two-factor code or recovery code')}
          autocomplete="one-time-code"
          required
          help={!halfway.hasPasskeys && t('Enter the code from your authenticator app.')}
        />
      )}
      {!provider?.only && <Submit>{t('Log in')}</Submit>}
      {supportsPasskeys && (halfway?.hasPasskeys ?? asksPassword) && (
        <p class="other-way">
          <Button id="passkey" onClick={withPasskey}>
            {halfway ? t('Use a passkey or security key') : t('Log in with a passkey')}
          </Button>
        </p>
      )}
      {unconfirmed && (
        <p class="other-way">
          <Button
            id="correct-address"
            onClick={async () => (await import('./unconfirmed')).askToCorrectAddress(unconfirmed.who, unconfirmed.address, setCorrected)}
          >
            {t('Change email address')}
          </Button>
        </p>
      )}
      <p class="forgot">
        {suspended ? (
          <ForSuspended who={suspended} />
        ) : (
          asksPassword && (
            <a class="dim" href="/reset">
              {t('Forgot your password?')}
            </a>
          )
        )}
      </p>
    </Form>
  );
}
