// The server's errors are English. These are the common ones of logging in and signing up, in the reader's language.

import { hasCode, Problem } from '../core/http';
import { dateTime, t } from '../core/i18n';
import { community, noEmail } from '../store/community';

/** Reports whether a login was refused because moderators have locked the account out. */
export const isLockedOut = (error: unknown) => hasCode(error, 'account_suspended', 'account_disabled');

/** Returns the address that must be confirmed, if that is why a login was refused. */
export const unconfirmedOf = (error: unknown) => (hasCode(error, 'email_unconfirmed') ? error.params.email : undefined);

/** Returns the wording for a problem, if it has one. */
type Wording = (problem: Problem) => string | undefined;

function anywhere({ status, code }: Problem) {
  if (status === 429) return t('Too many attempts. Wait a few minutes and try again.');
  if (status === 503) return t('The server is busy. Try again in a moment.');
  if (code === 'email_code_invalid') return t('This code is invalid, used or expired. Request a new one.');
  if (code === 'email_not_set_up') return noEmail();
  return undefined;
}

/** Returns a handler that throws an error again, reworded if it is a known one. */
export const reworded = (wording?: Wording) => (error: unknown) => {
  if (!(error instanceof Problem)) throw error;
  const detail = wording?.(error) ?? anywhere(error);
  throw detail ? new Problem(error.status, { detail, field: error.field, code: error.code, params: error.params }) : error;
};

function ofSuspension({ code, params: { reason = '', until } }: Problem) {
  const suspended = reason ? t('This account is suspended: “{reason}”', { reason }) : t('This account is suspended.');
  const said = code === 'account_disabled' ? t('This account is disabled: “{reason}”', { reason }) : suspended;
  return until ? `${said} ${t('This ends on {date}.', { date: dateTime(until) })}` : said;
}

export function ofLogin(problem: Problem) {
  const email = community.peek().lacks_email ? undefined : problem.params.email;
  switch (problem.code) {
    case 'password_reset_required':
      return t('This server has moved. Set a new password with the link that was sent to your email address.');
    case 'wrong_credentials':
      return t('The username or the password is wrong.');
    case 'wrong_second_factor':
      return t('This code is wrong or already used. Wait for the next one.');
    case 'account_suspended':
    case 'account_disabled':
      return ofSuspension(problem);
    case 'email_unconfirmed':
      return email ? t('Open the link in the email to {email} to confirm your address.', { email }) : noEmail();
    case 'approval_pending':
      return email
        ? t('This account is waiting for a moderator’s approval. An email will go to {email} when it is approved.', { email })
        : t('This account is waiting for a moderator’s approval. Try logging in again later.');
    default:
      return undefined;
  }
}

export const ofSignUp =
  (name: string): Wording =>
  ({ code, field }) => {
    switch (code) {
      case 'username_taken':
        return t('The username {name} is taken. Choose another.', { name });
      case 'username_reserved':
        return t('The username {name} is reserved. Choose another.', { name });
      case 'email_invalid':
      case 'required':
        return field === 'email' ? t('Enter a single email address.') : undefined;
      case 'email_refused':
        return t('This community does not accept this address.');
      case 'network_blocked':
        return t('This community accepts no sign-ups from your network.');
      case 'invite_required':
        return t('You need an invite code to sign up. Ask a moderator for one.');
      case 'invite_invalid':
        return t('This invite code is invalid, used up or expired. Ask for a new one.');
      case 'sign_up_closed':
        return t('This community is not accepting new members right now.');
      default:
        return undefined;
    }
  };
