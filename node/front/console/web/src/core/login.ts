// Logging in and out.

import { batch, computed } from '@preact/signals';
import { api } from './api';
import { serverNow } from './clock';
import type { Options } from './http';
import { hasStatus, ignore } from './http';
import type { Login } from './session';
import { endSession, isKept, keepLogin, logins, seen, token, viewer, viewerID } from './session';
import { storedJSON } from './stored';
import type { Schemas, User } from './types';

type Session = NonNullable<Login['inactive']>;

/** The other accounts that are logged in. */
export const inactive = computed(() => (logins.value ?? []).flatMap((login) => (login.id !== viewerID.value && login.inactive) || []));

/** Uses another account, or none. The one in use stays logged in. */
export function switchTo(next?: Session) {
  const user = viewer.peek();
  if (user) keepLogin({ id: user.id, inactive: { token: token.peek(), seen: seen.peek(), user } });
  batch(() => {
    token.value = next?.token ?? '';
    seen.value = next?.seen ?? '';
    viewer.value = next?.user;
  });
  if (next) keepLogin({ id: next.user.id });
}

export function begin(newToken: string, user: User) {
  const replaced = inactive.peek().find((session) => session.user.id === user.id);
  if (replaced) void revoke(replaced.token);
  // A stranger to this browser must not find what expired sessions have left.
  if (!isKept(user.id)) logins.value = logins.peek()?.filter((login) => login.inactive);
  switchTo({ token: newToken, seen: '', user });
}

/** Returns the new account. If it has a standing, it is awaiting approval or confirmation. */
export async function signUp(body: Schemas['SignUp']) {
  const { session, ...user } = await api.post('/v1/users', { body }, { token: '' });
  if (!user.standing) begin(session.token, user);
  return user;
}

export async function logIn(body: Schemas['Login']) {
  const session = await api.post('/v1/sessions', { body }, { token: '' });
  begin(session.token, session.user);
}

/** Tokens last 30 days, and are renewed after one. */
const renewWithin = 29 * 86_400_000;

/** Returns a session with its account as it is now and, if that is due, a new token. */
async function refreshed(bearer: string, options?: Options) {
  const { user, expires_at } = await api.get('/v1/sessions/current', {}, options);
  const isDue = Date.parse(expires_at) - serverNow() < renewWithin;
  const renewed = isDue ? await api.post('/v1/sessions/current/renew', {}, { token: bearer }).catch(ignore) : undefined; // it is tried hourly
  return { user, token: renewed?.token ?? bearer };
}

/** Keeps all accounts logged in, and up to date. */
export async function renewLogins() {
  const bearer = token.peek();
  const now = bearer && (await refreshed(bearer).catch(ignore));
  if (now && bearer === token.peek() && now.user.id === viewerID.peek()) {
    token.value = now.token;
    if (JSON.stringify(now.user) !== JSON.stringify(viewer.peek())) viewer.value = now.user;
  }
  for (const session of inactive.peek()) {
    const other = await refreshed(session.token, { token: session.token }).catch((error) => (hasStatus(error, 401) ? undefined : session));
    // Without an answer nothing is stored, since this tab may not know yet that another has logged the account out.
    if (other !== session && inactive.peek().some((s) => s.token === session.token))
      keepLogin({ id: session.user.id, inactive: other && { ...session, ...other } });
  }
}

/** The tokens of accounts that have logged out while the server could not be told. */
const unrevoked = storedJSON<string[]>('unrevoked');

/** Ends some sessions and those, and reports whether none is left. */
export async function revoke(...tokens: string[]) {
  if (tokens.length > 0) unrevoked.value = [...(unrevoked.peek() ?? []), ...tokens];
  for (const bearer of unrevoked.peek() ?? []) {
    const failure = await api
      .delete('/v1/sessions/current', {}, { token: bearer, signal: AbortSignal.timeout(10_000) })
      .catch((error) => error);
    if (failure?.isTemporary) return false;
    const rest = unrevoked.peek()?.filter((other) => other !== bearer);
    unrevoked.value = rest?.length ? rest : undefined;
  }
  return true;
}

/** Leaves an account, and keeps its drafts. */
export function leaveAccount(id: string) {
  if (id === viewerID.peek()) endSession();
  keepLogin({ id });
}

/** Leaves an account, and deletes all that the browser has kept for it. */
export function forgetAccount(id = viewerID.peek()) {
  if (id === viewerID.peek()) endSession();
  logins.value = logins.peek()?.filter((login) => login.id !== id);
}
