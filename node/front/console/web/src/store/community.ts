// The community's name, rules and settings. They are stored, so that views need not wait for them.

import { computed } from '@preact/signals';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { t } from '../core/i18n';
import { isAdmin, viewerID } from '../core/session';
import { storedJSON } from '../core/stored';
import type { Schemas } from '../core/types';

export type Community = Schemas['Community'] & { settings: Partial<Schemas['Settings']> };

const stored = storedJSON<Community>('community');

export const community = computed<Community>(
  () => stored.value ?? { name: 'Grapevine', description: '', rules: [], contact: '', settings: {} },
);

export const isFederating = computed(() => (community.value.settings.federation ?? 'off') !== 'off');

/** Returns the URL of the community's own icon, or for a heading its logo. Each stands in for the other. */
export function iconURL(form: 'heading' | 'tab' | 'small') {
  const { icon, logo } = community.value;
  const image = form === 'heading' ? (logo ?? icon) : (icon ?? logo);
  return image && `/v1/media/${image.id}/original?icon=${form}`;
}

/** Says whether a member of the staff can reset passwords and delete accounts. */
export const managesAccounts = computed(() => isAdmin.value || !community.value.settings.restrict_moderators);

/** True for a visitor of a members-only community. */
export const isShutOut = computed(() => Boolean(community.value.settings.members_only) && !viewerID.value);

export const noEmail = () => t('This community cannot send email yet.');

/** Reads the community again. If that fails, what is stored stays in use. */
export async function loadCommunity() {
  const read = await Promise.all([api.get('/v1/community'), api.get('/v1/moderation/settings')]).catch(ignore);
  const now = read && { ...read[0], settings: read[1] };
  if (now && JSON.stringify(now) !== JSON.stringify(stored.peek())) stored.value = now;
  return community.peek();
}
