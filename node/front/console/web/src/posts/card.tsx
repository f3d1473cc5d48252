// A post in a list or a thread.

import type { ComponentChildren } from 'preact';
import { replyTo } from '../compose/open';
import { compact, fill, languageName, plural, t, tc } from '../core/i18n';
import { profilePath } from '../core/links';
import { navigate } from '../core/router';
import type { Post } from '../core/types';
import { isFederating } from '../store/community';
import type { Entry, HeldPost } from '../store/posts';
import { nameOf, namesOf, userOf } from '../store/users';
import { attempt } from '../ui/button';
import { classes } from '../ui/classes';
import { Icon, type IconName } from '../ui/icon';
import { Menu } from '../ui/menu';
import { Outward } from '../ui/text';
import { Ago, DateTime } from '../ui/time';
import { Avatar, Person } from '../ui/user';
import { asMember, pathOf, toggleLike, toggleRepost } from './actions';
import { PostContent } from './content';
import { PostMenu } from './post-menu';
import { audienceNames, gist, isShareable } from './summary';

interface ActProps {
  name: IconName;
  label: string;
  count?: number;
  isOn?: boolean;
  disabled?: boolean;
  act: () => unknown;
}

const Act = ({ name, label, count, isOn, disabled, act }: ActProps) => (
  <button
    type="button"
    class={`act ${name}`}
    data-act={name}
    title={label}
    aria-label={count ? `${label} ${compact(count)}` : label}
    aria-pressed={isOn}
    disabled={disabled}
    onClick={() => attempt(() => asMember(act))}
  >
    <Icon name={name} />
    {count ? compact(count) : null}
  </button>
);

function Acts({ held, post, onReply }: { held: HeldPost; post: Post; onReply: (post: Post) => unknown }) {
  const { counts, viewer } = post;
  return (
    <div class="acts">
      <Act name="reply" label={tc('verb', 'Reply')} count={counts?.replies} disabled={viewer?.reply_denied} act={() => onReply(post)} />
      <Act
        name="repost"
        label={tc('verb', 'Repost')}
        count={counts?.reposts}
        isOn={Boolean(viewer?.reposted)}
        disabled={!isShareable(post)}
        act={() => toggleRepost(held)}
      />
      <Act name="like" label={tc('verb', 'Like')} count={counts?.likes} isOn={Boolean(viewer?.liked)} act={() => toggleLike(held)} />
      <Menu>
        <PostMenu held={held} post={post} />
      </Menu>
    </div>
  );
}

const Mark = ({ icon, label }: { icon: IconName; label: string }) => (
  <span class="pill">
    <Icon name={icon} />
    {label}
  </span>
);

const Marks = ({ post }: { post: Post }) => (
  <>
    {post.edited_at && (
      <a class="dim" href={`${pathOf(post)}/history`} title={t('Edit history')}>
        {t('edited')}
      </a>
    )}
    {post.viewer?.muted && <Mark icon="mute" label={t('Muted')} />}
    {post.local_only && isFederating.value && <Mark icon="home" label={t('Local only')} />}
    {post.reply_policy && post.visibility !== 'direct' && <Mark icon="reply" label={t('Limited replies')} />}
    {post.viewer?.hidden && <Mark icon="hide" label={t('Hidden by you')} />}
    {post.pinned && <Mark icon="pin" label={t('Pinned')} />}
    {post.visibility !== 'public' && <Mark icon={post.visibility} label={audienceNames()[post.visibility]} />}
  </>
);

/** What only the post that a thread was opened at shows. */
function Details({ post }: { post: Post }) {
  const { likes = 0, reposts = 0 } = post.counts ?? {};
  return (
    <p class="details dim">
      <DateTime at={post.created_at} />
      {post.language && <span>{languageName(post.language)}</span>}
      {reposts > 0 && <a href={`${pathOf(post)}/reblogs`}>{plural(reposts, '{count} repost', '{count} reposts')}</a>}
      {likes > 0 && <a href={`${pathOf(post)}/favourites`}>{plural(likes, '{count} like', '{count} likes')}</a>}
      {post.origin && <Outward href={post.origin.url}>{t('View the original on {host}', { host: new URL(post.origin.url).host })}</Outward>}
    </p>
  );
}

const Note = ({ icon, children }: { icon: IconName; children: ComponentChildren }) => (
  <p class="note">
    <Icon name={icon} />
    <span>{children}</span>
  </p>
);

export interface CardProps {
  entry: Entry;
  /** The post that a thread was opened at. */
  isFocus?: boolean;
  /** Its parent is shown above it, so that it need not name that. */
  isInThread?: boolean;
  /** It follows an earlier post of its thread, but its parent is deleted or hidden. */
  isAfterGap?: boolean;
  /** Its parent, if that is shown elsewhere in the list. The card repeats how it begins. */
  answers?: Entry;
  class?: string;
  /** Replaces the dialog for a reply. */
  onReply?: (post: Post) => unknown;
  /** Follows the post's actions. */
  children?: ComponentChildren;
}

const interactive = 'a, button, summary, input, textarea, select, form, video, audio, .popup';

/** Follows the post's changes, and is nothing once it is deleted. */
export function PostCard({ entry, isFocus, isInThread, isAfterGap, answers, class: name, onReply = replyTo, children }: CardProps) {
  const post = entry.held.post.value;
  if (!post) return null;
  const author = userOf(post.author);
  const path = pathOf(post);
  const parent = answers?.held.post.value;
  function open(event: MouseEvent) {
    const isControl = event.composedPath().some((node) => node instanceof Element && node.matches(interactive));
    if (!isFocus && !isControl && getSelection()?.isCollapsed) navigate(path);
  }
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: the time is a link to the same view
    <article
      class={classes('post', isFocus && 'focus', name)}
      data-id={entry.id}
      data-post={post.id}
      tabIndex={-1}
      aria-label={t('Post by {name}', { name: nameOf(author) })}
      onClick={open}
    >
      {entry.repostedBy && <Note icon="repost">{fill(t('{name} reposted'), { name: <Person user={userOf(entry.repostedBy)} /> })}</Note>}
      {/* biome-ignore lint/a11y/useAnchorContent: it repeats the link of the name, for the mouse alone */}
      <a class="portrait" href={profilePath(author)} tabIndex={-1} aria-hidden="true">
        <Avatar user={author} />
      </a>
      <div class="body">
        <div class="who">
          <Person user={author} />
          <a class="dim when" href={path} data-open>
            <Ago at={post.created_at} />
          </a>
        </div>
        <div class="marks">
          {post.reply_to_author && !isInThread && !isAfterGap && (
            <Note icon="reply">
              {post.reply_to_author === post.author
                ? t('Continues a thread')
                : fill(t('Replying to {name}'), { name: <bdi>{nameOf(userOf(post.reply_to_author))}</bdi> })}
              {parent && <q dir="auto">{gist(parent, answers.filtered).slice(0, 200)}</q>}
            </Note>
          )}
          {(post.missing_parent || isAfterGap) && <Note icon="reply">{t('Replying to a post that is not available here')}</Note>}
          {post.visibility === 'direct' && post.mentions && <p class="note">{t('To {names}', { names: namesOf(post.mentions) })}</p>}
          <Marks post={post} />
        </div>
        <PostContent entry={entry} isWhole={isFocus} />
        {isFocus && <Details post={post} />}
        <Acts held={entry.held} post={post} onReply={onReply} />
        {children}
      </div>
    </article>
  );
}
