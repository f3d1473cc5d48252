// The forms for signing up and logging in.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Problem } from '../core/http';
import { t } from '../core/i18n';
import { logIn, signUp } from '../core/login';
import { navigate } from '../core/router';
import type { Schemas } from '../core/types';
import { community, loadCommunity } from '../store/community';
import { Button } from '../ui/button';
import { Form, Input, Submit, TextArea, type Values } from '../ui/form';
import { say } from '../ui/toast';
import { askToAppeal } from './appeal';
import { documentLinks } from './community';
import { ofLogin, ofSignUp, reworded, suspensionOf } from './refusals';

const nameField = { name: 'username', autocomplete: 'username', autocapitalize: 'none', spellcheck: false, required: true } as const;
const passwordField = { name: 'password', type: 'password', maxLength: 256, required: true } as const;

const credentials = ({ username = '', password = '' }: Values) => ({ username: username.trim().replace(/^@/, ''), password });

interface Applicant {
  email?: string;
  needsApproval: boolean;
}

/** Takes the place of the form, and the focus, which was in that. */
function Awaiting({ email = '', needsApproval }: Applicant) {
  const ref = useRef<HTMLElement>(null);
  useLayoutEffect(() => ref.current?.focus(), []);
  return (
    <section ref={ref} class="card" role="status" tabIndex={-1}>
      <h2>{t('Thanks for signing up')}</h2>
      {needsApproval ? (
        <>
          {' '}
          <p>{t('You can log in once a moderator has approved your account.')}</p>
          <p>
            {email
              ? t('You will be told by email. Open the link in the email to {email} to confirm your address.', { email })
              : t('You gave no email address, so try logging in later.')}
          </p>
        </>
      ) : (
        <p>{t('Open the link in the email to {email} to confirm your address.', { email })}</p>
      )}
    </section>
  );
}

/** next is the path that the new member is led to. */
export function SignUpForm({ invite, next }: { invite: string; next: string }) {
  const [applicant, setApplicant] = useState<Applicant>();
  const { rules, settings } = community.value;
  const needsInvite = invite !== '' || settings.sign_up === 'invite';
  const needsApproval = !needsInvite && settings.sign_up === 'approval';
  const documents = documentLinks();

  async function submit(values: Values) {
    const { display_name, email, invite, reason } = values;
    const who = credentials(values);
    const proof = (await loadCommunity()).settings.proof_of_work ? await (await import('./proof')).prove(who.username) : undefined;
    const user = await signUp({ ...who, display_name, email, invite, reason, proof }).catch(reworded(ofSignUp(who.username)));
    if (user.standing) return setApplicant({ email, needsApproval: needsApproval || !user.unconfirmed });
    navigate(next, { replace: true });
    if (email) say(t('Open the link in the email to {email} to confirm your address.', { email }));
  }

  if (applicant) return <Awaiting {...applicant} />;
  if (settings.sign_up === 'closed') {
    return (
      <section class="card">
        <h2>{t('Create an account')}</h2>
        <p>{t('This community is not accepting new members right now.')}</p>
      </section>
    );
  }
  return (
    <Form id="signup" class="card" label={t('Sign up')} draft={`sign-up ${invite}`} onSubmit={submit}>
      <h2>{t('Create an account')}</h2>
      <Input
        {...nameField}
        id="signup-name"
        label={t('Username')}
        maxLength={32}
        pattern=" *@?[A-Za-z0-9_]+ *"
        title={t('Letters, numbers and underscores')}
        help={t('Letters, numbers and underscores')}
      />
      <Input id="display" name="display_name" label={t('Display name')} autocomplete="name" maxLength={64} help={t('Optional')} />
      <Input
        name="email"
        type="email"
        label={t('Email address')}
        autocomplete="email"
        maxLength={254}
        required={settings.require_email}
        help={
          settings.require_email
            ? t('Private. You must confirm it before you can log in.')
            : needsApproval
              ? t('Optional and private. You need it to be told of your approval, and to reset your password.')
              : t('Optional and private. You need it to reset your password.')
        }
      />
      <Input
        {...passwordField}
        id="signup-word"
        label={t('Password')}
        autocomplete="new-password"
        minLength={8}
        help={t('At least 8 characters')}
      />
      {needsInvite && <Input name="invite" label={t('Invite code')} defaultValue={invite} required />}
      {needsApproval && (
        <TextArea
          name="reason"
          label={t('Why do you want to join?')}
          maxLength={500}
          help={t('New accounts need approval. Only moderators see your answer.')}
        />
      )}
      {rules.length > 0 && <p class="dim">{t('By signing up, you agree to follow the rules of this community.')}</p>}
      {documents.length > 0 && (
        <p class="row dim">
          {t('Please read before you sign up:')}
          {documents}
        </p>
      )}
      <Submit>{t('Sign up')}</Submit>
    </Form>
  );
}

export function LoginForm() {
  const [needsCode, setNeedsCode] = useState(false);
  const [suspended, setSuspended] = useState<Schemas['Login']>();
  useLayoutEffect(() => document.getElementById('login-code')?.focus(), [needsCode]);

  async function submit(values: Values) {
    const who = credentials(values);
    try {
      await logIn({ ...who, code: values.code });
    } catch (error) {
      setSuspended(suspensionOf(error) && who);
      if (!needsCode && error instanceof Problem && error.field === 'code') setNeedsCode(true);
      else reworded(ofLogin)(error);
    }
  }

  return (
    <Form id="login" class="card" label={t('Log in')} draft="login" onSubmit={submit}>
      <h2>{t('Log in')}</h2>
      <Input {...nameField} id="login-name" label={t('Username or email address')} maxLength={254} />
      <Input {...passwordField} id="login-word" label={t('Password')} autocomplete="current-password" />
      {needsCode && (
        <Input
          id="login-code"
          name="code"
          label={t('Two-factor code or recovery code')}
          autocomplete="one-time-code"
          required
          help={t('Enter the code from your authenticator app.')}
        />
      )}
      <Submit>{t('Log in')}</Submit>
      <p class="forgot">
        {suspended ? (
          <span class="row">
            <Button onClick={() => askToAppeal(suspended)}>{t('Appeal this decision')}</Button>
            <Button onClick={async () => (await import('./suspended')).askToExport(suspended)}>{t('Export')}</Button>
            <Button onClick={async () => (await import('./suspended')).askToDelete(suspended)}>{t('Delete account')}</Button>
          </span>
        ) : (
          <a class="dim" href="/reset">
            {t('Forgot your password?')}
          </a>
        )}
      </p>
    </Form>
  );
}
