// What each kind of notification says.

import type { ComponentChildren } from 'preact';
import { fill, list, plural, t } from '../core/i18n';
import { viewerID } from '../core/session';
import type { Post, User } from '../core/types';
import type { Kind } from '../store/notifications';
import type { IconName } from '../ui/icon';

export interface Happening {
  kind: Kind;
  actors: User[];
  count: number;
  post?: Post | null;
}

interface Wording {
  icon: IconName;
  /** {names} stands for the actors. Those of a group are counted, since many languages inflect the verb. */
  says: (what: Happening) => string;
}

const wordings: Record<Kind, Wording> = {
  mention: { icon: 'reply', says: () => t('{names} mentioned you') },
  reply: { icon: 'reply', says: () => t('{names} replied to your post') },
  like: { icon: 'like', says: ({ count }) => plural(count, '{names} liked your post', '{names} liked your post') },
  repost: { icon: 'repost', says: ({ count }) => plural(count, '{names} reposted your post', '{names} reposted your post') },
  quote: { icon: 'quote', says: () => t('{names} quoted your post') },
  poll: {
    icon: 'poll',
    says: ({ actors }) => (actors[0]?.id === viewerID.value ? t('Your poll has ended') : t('A poll you voted in has ended')),
  },
  edit: { icon: 'write', says: () => t('{names} edited a post you reposted') },
  new_post: { icon: 'bell', says: () => t('{names} published a post') },
  follow: { icon: 'follow', says: ({ count }) => plural(count, '{names} followed you', '{names} followed you') },
  follow_request: { icon: 'follow', says: () => t('{names} requested to follow you') },
  friend_request: { icon: 'people', says: () => t('{names} sent you a friend request') },
  friend_accept: { icon: 'people', says: () => t('{names} accepted your friend request') },
  sign_up: { icon: 'user', says: ({ count }) => plural(count, '{names} signed up', '{names} signed up') },
  report: { icon: 'flag', says: () => t('{names} filed a report') },
  warning: { icon: 'shield', says: () => t('You received a warning from a moderator') },
};

const direct: Wording = { icon: 'direct', says: () => t('{names} sent you a direct message') };

/** For a kind that the server has learned since this page was loaded. */
const unknown: Wording = { icon: 'bell', says: () => t('A notification from {names}') };

export const isDirectMessage = ({ kind, post }: Happening) => post?.visibility === 'direct' && (kind === 'mention' || kind === 'reply');

const wordingOf = (what: Happening) => (isDirectMessage(what) ? direct : (wordings[what.kind] ?? unknown));

export const iconOf = (what: Happening) => wordingOf(what).icon;

/** Returns the pieces of a sentence such as "Ada, Bo, and 2 others followed you". name shows an actor. */
export function sentence(what: Happening, name: (user: User) => ComponentChildren) {
  const { actors, count } = what;
  const others = count > actors.length ? [plural(count - actors.length, '{count} other', '{count} others')] : [];
  const names = actors.length > 0 ? list([...actors.map((_, i) => `{${i}}`), ...others]) : t('Someone');
  return fill(wordingOf(what).says(what).replace('{names}', names), Object.fromEntries(actors.map(name).entries()));
}
