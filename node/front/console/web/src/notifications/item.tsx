// A notification in the list.

import { useRef, useState } from 'preact/hooks';
import { InlineReply } from '../compose/inline';
import { ignore } from '../core/http';
import { t } from '../core/i18n';
import { profilePath } from '../core/links';
import { viewer } from '../core/session';
import type { Post, User } from '../core/types';
import { FollowRequestAnswers, FriendRequestAnswers } from '../people/requests';
import { pathOf } from '../posts/actions';
import { PostCard } from '../posts/card';
import { Thumbnails } from '../posts/media';
import { filterLabel, gist } from '../posts/summary';
import { type Kind, type Notification, relationKinds } from '../store/notifications';
import type { Entry } from '../store/posts';
import { loadRelations, relationTo } from '../store/relations';
import { fullName, userOf } from '../store/users';
import { classes } from '../ui/classes';
import { emojify } from '../ui/emoji';
import { Icon } from '../ui/icon';
import { Ago } from '../ui/time';
import { Avatar, FollowButton, Handle, Name, UserItem } from '../ui/user';
import { type Happening, iconOf, isDirectMessage, sentence } from './wording';

/** The kinds whose post is the reader's own, and so needs only an excerpt. */
export const reactionKinds: Kind[] = ['like', 'repost'];

/** A remote account has its address, since its name could be that of a member. */
const actorLink = (user: User) => (
  <a class="person" href={profilePath(user)} title={`@${user.username}`}>
    <Name user={user} />
    {user.origin && (
      <>
        {' '}
        <Handle user={user} />
      </>
    )}
  </a>
);

/** A post that is addressed to the reader, who can answer it in place. */
function WholePost({ what, entry }: { what: Happening; entry: Entry }) {
  const [isReplying, setReplying] = useState(false);
  const ref = useRef<HTMLDivElement>(null);
  function endReply() {
    setReplying(false);
    ref.current?.querySelector<HTMLElement>('[data-act=reply]')?.focus({ preventScroll: true });
  }
  return (
    <div ref={ref}>
      <p class="notice-line">
        <Icon name={iconOf(what)} />
        <span class="grow">{sentence(what, actorLink)}</span>
        {isDirectMessage(what) && (
          <a href={`/messages/post/${entry.id}`} data-open>
            {t('Open conversation')}
          </a>
        )}
      </p>
      <PostCard entry={entry} isInThread={what.kind === 'reply'} onReply={() => setReplying(!isReplying)} />
      {isReplying && what.post && (
        <div class="notice-reply">
          <InlineReply post={what.post} onDone={endReply} />
        </div>
      )}
    </div>
  );
}

function Excerpt({ post, entry: { filtered } }: { post: Post; entry: Entry }) {
  const isCovered = post.content_warning || post.sensitive || filterLabel(filtered, 'warn') || filterLabel(filtered, 'blur');
  return (
    <a class="notice-excerpt" href={pathOf(post)} data-open>
      <span class="dim text short grow" dir="auto">
        {emojify(gist(post, filtered) || t('View post'), post.origin)}
      </span>
      {!isCovered && <Thumbnails media={post.media?.slice(0, 1)} />}
    </a>
  );
}

/** An account with what the reader can do about it: answer its request while that is pending, or else follow it. */
function Actor({ kind, user }: { kind: Kind; user: User }) {
  const { asked, follow_asked } = relationTo(user.id) ?? {};
  const Answers =
    (kind === 'friend_request' && asked && FriendRequestAnswers) || (kind === 'follow_request' && follow_asked && FollowRequestAnswers);
  return (
    <UserItem user={user}>
      {Answers ? <Answers user={user} onDone={() => void loadRelations([user.id]).catch(ignore)} /> : <FollowButton user={user} />}
    </UserItem>
  );
}

function Summary({ what, notification: { at, entry } }: { what: Happening; notification: Notification }) {
  const { kind, actors, count, post } = what;
  const isAboutPeople = relationKinds.includes(kind);
  return (
    <>
      <span class={`sign ${kind}`}>
        <Icon name={iconOf(what)} />
      </span>
      <div class="grow">
        {!isAboutPeople && (
          <div class="notice-faces">
            {actors.map((user) => (
              <a key={user.id} class="portrait" href={profilePath(user)} title={fullName(user)} aria-label={fullName(user)} tabIndex={-1}>
                <Avatar user={user} />
              </a>
            ))}
          </div>
        )}
        <p class="notice-sentence">
          <span class="grow">{sentence(what, actorLink)}</span>{' '}
          <span class="dim">
            <Ago at={at} />
          </span>
        </p>
        {post && entry && <Excerpt post={post} entry={entry} />}
        {isAboutPeople && (
          <ul class="plain notice-people">
            {actors.map((user) => (
              <Actor key={user.id} kind={kind} user={user} />
            ))}
          </ul>
        )}
        {kind === 'follow' && count > actors.length && viewer.value && (
          <a href={`${profilePath(viewer.value)}/followers`}>{t('See all followers')}</a>
        )}
      </div>
    </>
  );
}

/** It is nothing once its post is deleted. */
export function NotificationItem({ notification, isNew }: { notification: Notification; isNew: boolean }) {
  const { id, kind, actors, count, entry } = notification;
  const post = entry?.held.post.value;
  if (post === null) return null;
  const what = { kind, actors: actors.map(userOf), count, post };
  const isWhole = entry && !reactionKinds.includes(kind);
  return (
    <li class={classes('item notice', isWhole ? 'notice-post' : 'notice-summary', isNew && 'unread')} data-id={id}>
      {isNew && <span class="visually-hidden">{t('Unread')} </span>}
      {isWhole ? <WholePost what={what} entry={entry} /> : <Summary what={what} notification={notification} />}
    </li>
  );
}
