// The proof of work for signing up, in ALTCHA's format.

import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { api } from '../core/api';

const guessesAtOnce = 10_000;

export async function prove(username: string) {
  const task = await api.get('/v1/sign-up-challenge', { username }, { token: '' });
  let number = 0;
  for (; number < task.maxNumber && bytesToHex(sha256(utf8ToBytes(task.salt + number))) !== task.challenge; number++) {
    if (number % guessesAtOnce === 0) await new Promise((resume) => setTimeout(resume)); // the page stays usable
  }
  return btoa(JSON.stringify({ ...task, number }));
}
