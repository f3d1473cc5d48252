// How an account is shown.

import type { ComponentChildren } from 'preact';
import { t } from '../core/i18n';
import { profilePath } from '../core/links';
import { preferences } from '../core/preferences';
import { viewerID } from '../core/session';
import type { User } from '../core/types';
import { relationTo, setFollowing } from '../store/relations';
import { nameOf } from '../store/users';
import { attempt } from './button';
import { classes } from './classes';
import { emojify } from './emoji';
import { Prose } from './text';

/** Returns an image's URL if it may be loaded. Images on other sites reveal the reader's IP address, so they need consent. */
export const allowedPicture = (url = '') =>
  /^\/(?![/\\])/.test(url) || (preferences.pictures.value === 'all' && url.startsWith('https://')) ? url : undefined;

export const roleNames = () => ({ member: t('Member'), moderator: t('Moderator'), admin: t('Admin') });
export const standingNames = () => ({ silenced: t('Silenced'), suspended: t('Suspended'), pending: t('Awaiting approval') });

/** The class that gives an account its colour, as on the public pages. */
export const hueOf = (user: User) => `hue${[...user.id].reduce((hue, c) => (hue * 31 + c.charCodeAt(0)) % 8, 0)}`;

export function Avatar({ user }: { user: User }) {
  const src = allowedPicture(user.avatar);
  return (
    <span class={`face ${hueOf(user)}`} aria-hidden="true">
      {[...nameOf(user)][0]?.toUpperCase() ?? '?'}
      {src && (
        <img key={src} src={src} alt="" loading="lazy" onError={({ currentTarget }) => currentTarget.toggleAttribute('hidden', true)} />
      )}
    </span>
  );
}

/** The display name, with its emoji and in its own direction. */
export const Name = ({ user }: { user: User }) => <strong dir="auto">{emojify(nameOf(user), user.origin)}</strong>;

export const Handle = ({ user }: { user: User }) =>
  user.username ? (
    <span class={classes('dim', user.origin && 'address')} dir="ltr">
      @{user.username}
    </span>
  ) : null;

/** A link to an account, with its name and handle. */
export const Person = ({ user }: { user: User }) => (
  <a class="person" href={profilePath(user)}>
    <Name user={user} /> <Handle user={user} />
  </a>
);

/** An account in a list, with children as its controls. */
export const UserItem = ({ user, children }: { user: User; children?: ComponentChildren }) => (
  <li class="item row beside account" data-id={user.id}>
    <Avatar user={user} />
    <div class="grow">
      <Person user={user} />
      {user.bio && <Prose class="dim bio short" text={user.bio} html={user.bio_html} origin={user.origin} />}
    </div>
    {children}
  </li>
);

/** Shows the change at once. For a visitor and the viewer's own account it is nothing. */
export function FollowButton({ user, id }: { user: User; id?: string }) {
  const r = viewerID.value && viewerID.value !== user.id && relationTo(user.id);
  if (!r || r.blocking) return null;
  const isOn = Boolean(r.following || r.follow_requested);
  const off = user.locked ? t('Request to follow') : r.followed_by ? t('Follow back') : t('Follow');
  const on = r.following ? t('Unfollow') : user.origin ? t('Requested') : t('Cancel request');
  return (
    <button type="button" id={id} class={classes('follow', !isOn && 'main')} onClick={() => attempt(() => setFollowing(user, !isOn))}>
      {isOn ? on : off}
      <span class="visually-hidden"> @{user.username}</span>
    </button>
  );
}
