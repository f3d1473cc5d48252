// Who an account is, and how it stands with the viewer.

import type { ComponentChildren } from 'preact';
import { compact, date, dateTime, fill, number, plural, t } from '../core/i18n';
import { profilePath } from '../core/links';
import { preferences } from '../core/preferences';
import { viewerID } from '../core/session';
import type { Relation, Schemas, User } from '../core/types';
import { relationTo } from '../store/relations';
import { nameOf, userOf } from '../store/users';
import { Button, IconButton } from '../ui/button';
import { copy } from '../ui/clipboard';
import { emojify } from '../ui/emoji';
import { formatted, Outward, Prose, rich } from '../ui/text';
import { Avatar, allowedPicture, hueOf, Person, roleNames, standingNames } from '../ui/user';
import { addressOf } from './address';
import { areFriends, followEachOther } from './friends';
import { ProfileActions } from './profile-actions';
import { FollowRequestAnswers, FriendRequestAnswers } from './requests';

export type Counts = Pick<Schemas['Account'], 'posts_count' | 'following_count' | 'followers_count' | 'friends_count'>;

/** The vineyard shows until the picture has loaded, and stays if that fails. */
function Banner({ user }: { user: User }) {
  const src = allowedPicture(user.header);
  return (
    <div class={`banner vineyard ${hueOf(user)}`}>
      {src && <img key={src} src={src} alt="" onError={({ currentTarget }) => currentTarget.toggleAttribute('hidden', true)} />}
    </div>
  );
}

const Pills = ({ labels }: { labels: (string | false | undefined)[] }) => (
  <>
    {labels.filter(Boolean).map((label) => (
      <span key={label} class="pill">
        {label}
      </span>
    ))}
  </>
);

const kindLabels = (user: User) => [
  user.bot && t('Automated'),
  user.group && t('Group'),
  user.role && roleNames()[user.role],
  user.standing && standingNames()[user.standing],
  user.locked && t('Approves followers'),
];

function RelationPills({ r }: { r: Relation }) {
  const end = r.mute?.expires_at;
  return (
    <>
      {areFriends(r) && <span class="pill ok">{followEachOther(r) ? t('Friends: you follow each other') : t('Friends')}</span>}
      <Pills
        labels={[
          r.followed_by && !r.following && t('Follows you'),
          r.requested && !areFriends(r) && t('Friend request sent'),
          r.muting && (end ? t('Muted until {time}', { time: dateTime(end) }) : t('Muted')),
        ]}
      />
      {r.blocking && <span class="pill failing">{t('Blocked')}</span>}
      {r.domain_blocking && (
        <a class="pill failing" href="/settings/blocks">
          {t('Domain blocked')}
        </a>
      )}
    </>
  );
}

const Request = ({ text, user, children }: { text: string; user: User; children: ComponentChildren }) => (
  <div class="profile-notice row">
    <span>{fill(text, { name: <bdi>{nameOf(user)}</bdi> })}</span>
    {children}
  </div>
);

function Notices({ user, r }: { user: User; r?: Relation }) {
  const needsConsent = [user.avatar, user.header].some((url) => url?.startsWith('https://') && !allowedPicture(url));
  function showImages() {
    preferences.pictures.value = 'all';
  }
  return (
    <>
      {user.moved_to && (
        <p class="profile-notice" id="moved">
          {fill(t('This account has moved to {account}'), { account: <Person user={userOf(user.moved_to)} /> })}
        </p>
      )}
      {r?.follow_asked && (
        <Request text={t('{name} has asked to follow you')} user={user}>
          <FollowRequestAnswers user={user} />
        </Request>
      )}
      {r?.asked && (
        <Request text={t('{name} has sent you a friend request')} user={user}>
          <FriendRequestAnswers user={user} />
        </Request>
      )}
      {needsConsent && (
        <p class="profile-notice row">
          <span>{t('The images in this profile are hosted on another website, which would see your IP address.')}</span>
          <Button onClick={showImages}>{t('Show images')}</Button>
        </p>
      )}
      {r?.note && (
        <p class="profile-notice" id="note">
          <small class="line">{t('Your note')}</small>
          <span class="text line">{r.note}</span>
        </p>
      )}
    </>
  );
}

const Fields = ({ user: { fields = [], fields_html: html, verified_links: verified, origin } }: { user: User }) =>
  fields.length > 0 ? (
    <dl class="fields">
      {fields.map(({ name, value }, i) => (
        <div key={`${name} ${value}`}>
          <dt dir="auto">{emojify(name, origin)}</dt>
          <dd dir="auto">
            {html?.[i] ? formatted(html[i], origin) : rich(value, undefined, origin)}{' '}
            {verified?.some(({ url }) => url === value) && <span class="pill">✓ {t('Verified')}</span>}
          </dd>
        </div>
      ))}
    </dl>
  ) : null;

/** label has a {number}, which is set in bold and shortened if it is large. */
const counted = (n: number, label: string) =>
  fill(label, { number: <strong title={number(n)}>{n < 10_000 ? number(n) : compact(n)}</strong> });

function Numbers({ user, counts }: { user: User; counts: Counts }) {
  const { posts_count: posts = 0, following_count: following, followers_count: followers, friends_count: friends } = counts;
  const path = profilePath(user);
  return (
    <p class="profile-counts">
      {user.origin && <span>{counted(posts, plural(posts, '{number} post', '{number} posts'))}</span>}
      <a href={`${path}/following`}>{counted(following, plural(following, '{number} following', '{number} following'))}</a>
      <a href={`${path}/followers`}>{counted(followers, plural(followers, '{number} follower', '{number} followers'))}</a>
      {!user.origin && (
        <>
          <a href={`${path}/friends`}>{counted(friends, plural(friends, '{number} friend', '{number} friends'))}</a>
          <time dateTime={user.created_at}>{t('Joined {date}', { date: date(user.created_at, { year: 'numeric', month: 'long' }) })}</time>
        </>
      )}
    </p>
  );
}

const Featured = ({ users }: { users: User[] }) => (
  <div id="featured" class="profile-featured">
    <h2 class="dim">{t('Featured accounts')}</h2>
    <ul class="plain row">
      {users.map((user) => (
        <li key={user.id}>
          <Avatar user={user} />
          <Person user={user} />
        </li>
      ))}
    </ul>
  </div>
);

export function ProfileHeader({ user, counts, featured }: { user: User; counts: Counts; featured: string[] }) {
  const r = viewerID.value === user.id ? undefined : relationTo(user.id);
  const address = addressOf(user);
  return (
    <section class="profile">
      <Banner user={user} />
      <div class="profile-top">
        <Avatar user={user} />
        <div class="profile-actions">
          <ProfileActions user={user} />
        </div>
      </div>
      <h1 dir="auto">{emojify(nameOf(user), user.origin)}</h1>
      <div class="profile-address">
        <span dir="ltr">{address}</span>
        <IconButton icon="copy" data-act="copy-address" label={t('Copy address')} onClick={() => copy(address)} />
      </div>
      <div class="profile-labels">
        <Pills labels={kindLabels(user)} />
        {r && <RelationPills r={r} />}
      </div>
      <Notices user={user} r={r} />
      {user.bio && <Prose class="bio" text={user.bio} html={user.bio_html} origin={user.origin} />}
      <Fields user={user} />
      <Numbers user={user} counts={counts} />
      {user.origin && (
        <p class="dim">
          {t('This account is on another server, so some posts and people may be missing.')}{' '}
          <Outward href={user.origin.url}>{t('View the original on {host}', { host: new URL(user.origin.url).host })}</Outward>
        </p>
      )}
      {featured.length > 0 && <Featured users={featured.map(userOf)} />}
    </section>
  );
}
