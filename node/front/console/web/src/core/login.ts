// Logging in and out.

import { batch } from '@preact/signals';
import { api } from './api';
import { claimDrafts, clearDrafts } from './drafts';
import { endSession, seen, token, viewer } from './session';
import type { Schemas, User } from './types';

export function begin(newToken: string, user: User) {
  claimDrafts(user.id);
  batch(() => {
    token.value = newToken;
    seen.value = '';
    viewer.value = user;
  });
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

interface Leaver {
  /** Resolves to false if the member would rather stay. */
  confirm(): Promise<boolean>;
  forget(): Promise<unknown>;
}

const leavers: Leaver[] = [];

/** Is for what outlasts an expired session, and is deleted only when the member logs out. */
export const onLogOut = (leaver: Leaver) => void leavers.push(leaver);

export async function logOut(everywhere = false) {
  for (const { confirm } of leavers) if (!(await confirm())) return;
  for (const { forget } of leavers) await forget();
  try {
    await api.delete(everywhere ? '/v1/sessions' : '/v1/sessions/current');
  } finally {
    endSession();
    clearDrafts();
  }
}

/** Is like logOut, for an account that has been deleted with its sessions. There is nothing to stay for. */
export async function forgetAccount() {
  await Promise.allSettled(leavers.map(({ forget }) => forget()));
  endSession();
  clearDrafts();
}
