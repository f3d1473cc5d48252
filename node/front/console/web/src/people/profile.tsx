// An account's profile, with its posts.

import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { t } from '../core/i18n';
import { profilePath, segment } from '../core/links';
import { useLoad } from '../core/load';
import { claimScroll, goBack, place, showAddress } from '../core/router';
import { viewerID } from '../core/session';
import type { User } from '../core/types';
import { PostCard } from '../posts/card';
import { type Entry, expectPosts } from '../store/posts';
import { loadRelations, relationTo } from '../store/relations';
import { findUser } from '../store/resolve';
import { holdUsers, loadUsers, nameOf, userOf } from '../store/users';
import type { Query } from '../timelines/feed';
import { PostFeed } from '../timelines/feed-view';
import { IconButton } from '../ui/button';
import { Pending, Tabs, useTitle } from '../ui/page';
import { Name } from '../ui/user';
import { MediaGrid } from './media-grid';
import { ProfileHeader } from './profile-header';
import './people.css';

/** Reads all that stands above the posts at once, so that they do not move after they have appeared. */
async function readProfile(ref: string) {
  const account = await findUser(ref);
  const user = account.id;
  const store = expectPosts();
  const [tags, pins, featured] = await Promise.all([
    api.get('/v1/users/{user}/featured-tags', { user }),
    api.get('/v1/users/{user}/pins', { user }).then(({ items }) => store(items)),
    api.get('/v1/users/{user}/featured-accounts', { user }),
    loadUsers([account.moved_to]),
    viewerID.value && viewerID.value !== user && loadRelations([user]),
  ]);
  holdUsers(featured.items);
  return { account, tags: tags.items, pins, featured: featured.items.map((u) => u.id), wasFollowing: relationTo(user)?.following };
}

const answerDelay = 3000;

/** Shows the answer of another server to a follow, which most give within seconds. */
function useRemoteAnswer(user: User) {
  const isWaiting = Boolean(user.origin && relationTo(user.id)?.follow_requested);
  useEffect(() => {
    if (!isWaiting) return;
    const timer = setTimeout(() => loadRelations([user.id]).catch(ignore), answerDelay); // each refresh asks again
    return () => clearTimeout(timer);
  }, [user.id, isWaiting]);
}

/** Puts the address of the public page in the address bar, and leaves the window where it is when only the tab changes. */
function useAddress(path: string) {
  const { key, isReturn } = place.value;
  const last = useRef(path);
  useLayoutEffect(() => {
    showAddress(path);
    if (path !== last.current && !isReturn) claimScroll();
    last.current = path;
  }, [path, key, isReturn]);
}

function Pins({ entries }: { entries: Entry[] }) {
  const pinned = entries.filter((e) => e.held.post.value?.pinned);
  if (pinned.length === 0) return null;
  return (
    <section class="feed" id="pins" aria-label={t('Pinned posts')}>
      {pinned.map((entry) => (
        <PostCard key={entry.id} entry={entry} />
      ))}
    </section>
  );
}

function Posts({ user, hasReplies, tag }: { user: string; hasReplies: boolean; tag?: string }) {
  const read = (query: Query) =>
    api.get('/v1/users/{user}/posts', { ...query, user, tag, exclude_direct: true, replies: hasReplies ? undefined : 'false' });
  return (
    <PostFeed
      source={{ key: `posts ${user} ${hasReplies} ${tag}`, isTimeline: true, read }}
      nothing={relationTo(user)?.blocking ? t('You have blocked this account, so its posts are hidden.') : t('No posts yet.')}
    />
  );
}

interface TabProps {
  tab?: 'with_replies' | 'replies' | 'media' | 'tagged';
  tag?: string;
}

function suffixOf({ tab, tag = '' }: TabProps) {
  if (tab === 'tagged') return `/tagged/${segment(tag)}`;
  if (tab === 'media') return '/media';
  return tab ? '/with_replies' : '';
}

function Shown({ profile, tab, tag }: TabProps & { profile: Awaited<ReturnType<typeof readProfile>> }) {
  const { account, tags, pins, featured, wasFollowing } = profile;
  const user = userOf(account.id);
  const path = profilePath(user);
  const current = path + suffixOf({ tab, tag });
  useTitle(`${nameOf(user)} (@${user.username})`);
  useAddress(current);
  useRemoteAnswer(user);

  const gained = Number(relationTo(user.id)?.following ?? false) - Number(wasFollowing ?? false);
  const isFeatured = tags.some((each) => each.tag === tag);
  const tagTabs = tag && !isFeatured ? [...tags, { tag, name: tag }] : tags;
  const links: [string, string][] = [
    [path, t('Posts')],
    [`${path}/with_replies`, t('Posts and replies')],
    [`${path}/media`, t('Media')],
    ...tagTabs.map((each): [string, string] => [`${path}/tagged/${segment(each.tag)}`, `\u2068#${each.name}\u2069`]),
  ];
  return (
    <>
      <div class="top">
        <div class="row title profile-bar">
          <IconButton icon="back" label={t('Back')} onClick={() => goBack()} />
          <span class="person grow">
            <Name user={user} />
          </span>
        </div>
      </div>
      <ProfileHeader
        user={user}
        counts={{ ...account, followers_count: Math.max(0, account.followers_count + gained) }}
        featured={featured}
      />
      <Tabs label={t('Profile')} links={links} current={current} />
      <div class="profile-posts">
        {!tab && <Pins entries={pins} />}
        {tab === 'media' ? <MediaGrid user={user.id} /> : <Posts user={user.id} hasReplies={Boolean(tab)} tag={tag} />}
      </div>
    </>
  );
}

/** user is an ID, an @name or "me". */
export function Profile({ user, tab, tag }: TabProps & { user: string }) {
  const profile = useLoad(`profile ${user}`, () => readProfile(user), { isLive: true });
  return profile.data ? <Shown profile={profile.data} tab={tab} tag={tag} /> : <Pending value={profile} />;
}
