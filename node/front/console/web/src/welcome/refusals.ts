// The server's errors are English. These are the common ones of logging in and signing up, in the reader's language.

import { Problem } from '../core/http';
import { dateTime, t } from '../core/i18n';
import { community, noEmail } from '../store/community';

/** Returns the reason of a suspension, if that is why a login was refused. Only the message tells it from a pending approval. */
export function suspensionOf(error: unknown) {
  const isSuspended = error instanceof Problem && error.status === 403 && error.detail.includes('/v1/appeals');
  return isSuspended ? { reason: /“(.*)”/s.exec(error.detail)?.[1] ?? '' } : undefined;
}

/** Returns the address that must be confirmed, if that is why a login was refused. */
export const unconfirmedOf = (error: unknown) =>
  error instanceof Problem ? /link in the email to (\S+)/.exec(error.detail)?.[1] : undefined;

/** Returns the wording for a problem, if it has one. */
type Wording = (problem: Problem) => string | undefined;

function anywhere({ status, field }: Problem) {
  if (status === 429) return t('Too many attempts. Wait a few minutes and try again.');
  if (status === 503) return t('The server is busy. Try again in a moment.');
  if (status === 404 && field === 'code') return t('This code is invalid, used or expired. Request a new one.');
  return undefined;
}

/** Returns a handler that throws an error again, reworded if it is a known one. */
export const reworded = (wording?: Wording) => (error: unknown) => {
  if (!(error instanceof Problem)) throw error;
  const detail = wording?.(error) ?? anywhere(error);
  throw detail ? new Problem(error.status, { detail, field: error.field }) : error;
};

function ofSuspension(text: string, reason: string) {
  const [, state, end] = /account is (\w+)(?: until (\S+))?: /.exec(text) ?? [];
  const suspended = reason ? t('This account is suspended: “{reason}”', { reason }) : t('This account is suspended.');
  const said = state === 'disabled' ? t('This account is disabled: “{reason}”', { reason }) : suspended;
  return end ? `${said} ${t('This ends on {date}.', { date: dateTime(end) })}` : said;
}

export function ofLogin(problem: Problem) {
  const { status, field, detail: text } = problem;
  if (text.includes('needs a new password'))
    return t('This server has moved. Set a new password with the link that was sent to your email address.');
  if (status === 401 && !field) return t('The username or the password is wrong.');
  if (status === 401 && text.startsWith('is wrong')) return t('This code is wrong or already used. Wait for the next one.');
  const suspension = suspensionOf(problem);
  if (suspension) return ofSuspension(text, suspension.reason);
  const unconfirmed = unconfirmedOf(problem);
  if (unconfirmed && community.peek().lacks_email) return noEmail();
  if (unconfirmed) return t('Open the link in the email to {email} to confirm your address.', { email: unconfirmed });
  if (status !== 403 || !text.includes('approval')) return undefined;
  const email = /will go to (\S+)/.exec(text)?.[1];
  return email && !community.peek().lacks_email
    ? t('This account is waiting for a moderator’s approval. An email will go to {email} when it is approved.', { email })
    : t('This account is waiting for a moderator’s approval. Try logging in again later.');
}

export const ofSignUp =
  (name: string): Wording =>
  ({ status, field, detail: text }) => {
    if (field === 'username' && status === 409) return t('The username {name} is taken. Choose another.', { name });
    if (field === 'username' && text.includes('reserved')) return t('The username {name} is reserved. Choose another.', { name });
    if (field === 'email' && text.startsWith('must be')) return t('Enter a single email address.');
    if (field === 'email' && text.startsWith('is required')) return t('Enter a single email address.');
    if (field === 'email' && text.startsWith('is not accepted')) return t('This community does not accept this address.');
    if (status === 403 && text.includes('your network')) return t('This community accepts no sign-ups from your network.');
    if (field === 'invite' && text.startsWith('is required')) return t('You need an invite code to sign up. Ask a moderator for one.');
    if (field === 'invite') return t('This invite code is invalid, used up or expired. Ask for a new one.');
    if (status === 403 && text.includes('closed')) return t('This community is not accepting new members right now.');
    return undefined;
  };
