// Passkeys and single sign-on both end in a ticket, which the API takes in place of a password or a two-factor code.

import { signal } from '@preact/signals';
import type { PublicKeyCredentialRequestOptionsJSON } from '@simplewebauthn/browser';
import { api } from '../core/api';
import { Problem } from '../core/http';
import { t } from '../core/i18n';
import { logins } from '../core/session';
import { restore, save } from '../core/stored';
import type { Schemas } from '../core/types';
import { reworded } from './refusals';

/** A 401 of these requests must not end the session. */
export const anonymous = { token: '' };

export const supportsPasskeys = 'PublicKeyCredential' in window;

/** With a first factor, the key is that account's second. */
export async function passkeyTicket(first: Schemas['FirstFactor'] = {}) {
  const failed = t('That passkey did not work. Try again, or log in another way.');
  const [{ startAuthentication }, { publicKey }] = await Promise.all([
    import('@simplewebauthn/browser'),
    api.post('/v1/passkeys/challenges', { body: first }, anonymous).catch(reworded()),
  ]);
  const answer = await startAuthentication({ optionsJSON: publicKey as PublicKeyCredentialRequestOptionsJSON }).catch(() =>
    Promise.reject(new Problem(400, { detail: failed })),
  );
  return api.post('/v1/passkeys/tickets', { body: { credential: { ...answer } } }, anonymous).catch((error: unknown) => {
    throw error instanceof Problem && error.status === 401 ? new Problem(400, { detail: failed }) : error;
  });
}

/** What the browser keeps while it is at the provider. The page on which apps are authorized writes it too. */
export interface Flow {
  flow: string;
  purpose: 'login' | 'proof' | 'app';
  next: string;
}

export function ofSignOn({ status, code }: Problem) {
  if (status === 503) return t('Single sign-on is not working right now. Try again later.');
  return code === 'login_expired' ? t('This login has expired. Start again.') : undefined;
}

/** Leaves for the provider, and comes back to this view. */
export async function signOn(purpose: Flow['purpose']) {
  // The provider may still have the session of somebody who has logged out here, or who is adding another account.
  const again = purpose === 'proof' || Boolean(restore(localStorage, 'logged-out') ?? logins.peek()?.length);
  const { url, flow } = await api.post('/v1/sso/flows', { again }, anonymous).catch(reworded(ofSignOn));
  save(localStorage, 'sso', JSON.stringify({ flow, purpose, next: location.pathname + location.search + location.hash } satisfies Flow));
  location.assign(url);
}

/** A recent ticket, which confirms changes to its account. */
export const proof = signal<Schemas['Ticket']>();

export function keepProof(ticket: Schemas['Ticket']) {
  proof.value = ticket;
  setTimeout(() => {
    if (proof.peek() === ticket) proof.value = undefined;
  }, 9 * 60_000);
}
