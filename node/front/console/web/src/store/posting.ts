// The visibility, language and sensitivity that the member's new posts start with.

import { computed } from '@preact/signals';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { isKept, logins, viewerID } from '../core/session';
import { restore, storedJSON } from '../core/stored';
import type { Schemas } from '../core/types';

type Defaults = Schemas['PostingDefaults'];

/** By account, so that one never writes with another's, not even offline. */
const stored = storedJSON<Record<string, Defaults>>('posting-defaults');

export const postingDefaults = computed<Defaults>(
  () => stored.value?.[viewerID.value ?? ''] ?? { visibility: 'public', language: '', sensitive: false },
);

function keep(all: Record<string, Defaults> = {}) {
  const kept = Object.fromEntries(Object.entries(all).filter(([id]) => isKept(id)));
  if (JSON.stringify(kept) !== JSON.stringify(stored.peek() ?? {})) stored.value = kept;
}

export const setPostingDefaults = (now: Defaults) => keep({ ...stored.peek(), [viewerID.peek() ?? '']: now });

/** Reads them again, since an app may have changed them. If that fails, the stored ones stay in use. */
export async function loadPostingDefaults() {
  const asker = viewerID.peek();
  const now = asker && (await api.get('/v1/users/{user}/posting-defaults', { user: 'me' }).catch(ignore));
  if (now && asker === viewerID.peek()) setPostingDefaults(now);
}

// Earlier releases keep those of one account.
const earlier = restore<Defaults>(localStorage, 'posting');
if (earlier) setPostingDefaults(earlier);
localStorage.removeItem('posting');

logins.subscribe(() => keep(stored.peek()));
