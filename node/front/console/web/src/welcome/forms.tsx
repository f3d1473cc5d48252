// The form for signing up, and what other forms share with it.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { api } from '../core/api';
import { t } from '../core/i18n';
import { toASCII } from '../core/input';
import { begin, signUp } from '../core/login';
import type { Schemas } from '../core/types';
import { community, loadCommunity, noEmail } from '../store/community';
import { Form, Input, Submit, TextArea, type Values } from '../ui/form';
import { documentLinks } from './community';
import { ofSignUp, reworded } from './refusals';

export const nameField = { name: 'username', autocomplete: 'username', autocapitalize: 'none', spellcheck: false, required: true } as const;
export const passwordField = { name: 'password', type: 'password', maxLength: 256, required: true } as const;

export const credentials = ({ username = '', password = '' }: Values) => ({
  username: toASCII(username).trim().replace(/^@/, ''),
  password,
});

interface Applicant {
  email?: string;
  isConfirmed: boolean;
  needsApproval: boolean;
}

/** Takes the place of the form, and the focus, which was in that. */
export function Awaiting({ email = '', isConfirmed, needsApproval }: Applicant) {
  const ref = useRef<HTMLElement>(null);
  useLayoutEffect(() => ref.current?.focus(), []);
  return (
    <section ref={ref} class="card" role="status" tabIndex={-1}>
      <h2>{t('Thanks for signing up')}</h2>
      {email && community.value.lacks_email ? (
        <p>
          {needsApproval && t('You can log in once a moderator has approved your account.')} {noEmail()}
        </p>
      ) : needsApproval ? (
        <>
          {' '}
          <p>{t('You can log in once a moderator has approved your account.')}</p>
          <p hidden={isConfirmed}>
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

async function signUpBySignOn(body: Schemas['ExternalSignUp']) {
  const { token, user } = await api.post('/v1/sso/accounts', { body }, { token: '' });
  if (!user.standing) begin(token, user);
  return user;
}

/** Somebody whom the provider of single sign-on has authenticated, with what it says about them. */
export interface Person {
  identity: string;
  username: string;
  display_name?: string;
  email?: string;
}

interface Props {
  invite: string;
  /** Leads the new member on. */
  onJoin: () => void;
  person?: Person;
}

export function SignUpForm({ invite, onJoin, person }: Props) {
  const [applicant, setApplicant] = useState<Applicant>();
  const { rules, settings } = community.value;
  const mode = person && settings.single_sign_on?.admits_all ? 'open' : settings.sign_up;
  const needsInvite = invite !== '' || mode === 'invite';
  const needsApproval = !needsInvite && mode === 'approval';
  const documents = documentLinks();

  async function submit(values: Values) {
    const { display_name, email, invite, reason } = values;
    const who = credentials(values);
    const proof =
      !person && (await loadCommunity()).settings.proof_of_work ? await (await import('./proof')).prove(who.username) : undefined;
    const joining = person
      ? signUpBySignOn({
          identity: person.identity,
          username: who.username,
          display_name: display_name ?? '',
          email: email ?? '',
          invite,
          reason,
        })
      : signUp({ ...who, display_name, email, invite, reason, proof });
    const user = await joining.catch(reworded(ofSignUp(who.username)));
    if (user.standing)
      return setApplicant({ email, isConfirmed: Boolean(person && !user.unconfirmed), needsApproval: needsApproval || !user.unconfirmed });
    onJoin();
  }

  if (applicant) return <Awaiting {...applicant} />;
  if (!person && settings.single_sign_on?.only) return null;
  if (mode === 'closed') {
    return (
      <section class="card">
        <h2>{t('Create an account')}</h2>
        <p>{t('This community is not accepting new members right now.')}</p>
      </section>
    );
  }
  return (
    <Form id="signup" class="card" label={t('Sign up')} draft={person ? false : `sign-up ${invite}`} onSubmit={submit}>
      <h2>{t('Create an account')}</h2>
      <Input
        {...nameField}
        id="signup-name"
        defaultValue={person?.username}
        label={t('Username')}
        maxLength={32}
        pattern=" *@?[A-Za-z0-9_]+ *"
        title={t('Letters, numbers and underscores')}
        help={t('Letters, numbers and underscores')}
      />
      <Input
        id="display"
        name="display_name"
        defaultValue={person?.display_name}
        label={t('Display name')}
        autocomplete="name"
        maxLength={64}
        help={person?.display_name ? t('From single sign-on. It is public, and you can change or clear it.') : t('Optional')}
      />
      <Input
        name="email"
        type="email"
        defaultValue={person?.email}
        label={t('Email address')}
        autocomplete="email"
        maxLength={254}
        required={settings.require_email}
        help={
          person?.email
            ? t('From single sign-on. It is private. If you change it, you must confirm it.')
            : community.value.lacks_email
              ? noEmail()
              : settings.require_email
                ? t('Private. You must confirm it before you can log in.')
                : needsApproval
                  ? t('Optional and private. You need it to be told of your approval, and to reset your password.')
                  : t('Optional and private. You need it to reset your password.')
        }
      />
      {!person && (
        <Input
          {...passwordField}
          id="signup-word"
          label={t('Password')}
          autocomplete="new-password"
          minLength={8}
          help={t('At least 8 characters')}
        />
      )}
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
