// The visibility, language and sensitivity that the member's new posts start with.

import { computed } from '@preact/signals';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { onViewerChange, token, viewerID } from '../core/session';
import { storedJSON } from '../core/stored';
import type { Schemas } from '../core/types';

type Defaults = Schemas['PostingDefaults'];

const stored = storedJSON<Defaults>('posting');

export const postingDefaults = computed<Defaults>(() => stored.value ?? { visibility: 'public', language: '', sensitive: false });

export function setPostingDefaults(now: Defaults | undefined) {
  if (JSON.stringify(now) !== JSON.stringify(stored.peek())) stored.value = now;
}

/** Reads them again, since an app may have changed them. If that fails, the stored ones stay in use. */
export async function loadPostingDefaults() {
  const asker = token.peek();
  const now = asker && (await api.get('/v1/users/{user}/posting-defaults', { user: 'me' }).catch(ignore));
  if (now && asker === token.peek()) setPostingDefaults(now);
}

onViewerChange(() => viewerID.value || setPostingDefaults(undefined));
