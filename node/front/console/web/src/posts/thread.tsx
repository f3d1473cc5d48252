// A post with what it replies to and its replies.

import { useLayoutEffect, useRef } from 'preact/hooks';
import { replyTo } from '../compose/open';
import { api } from '../core/api';
import { hasStatus } from '../core/http';
import { t } from '../core/i18n';
import { homeChannel, useChannel, useEvent } from '../core/live';
import { usePages } from '../core/load';
import { claimScroll, place, showAddress } from '../core/router';
import { viewer } from '../core/session';
import type { Post } from '../core/types';
import { type Entry, expectPosts, removePost } from '../store/posts';
import { Button } from '../ui/button';
import { classes } from '../ui/classes';
import { Empty, LoadMore, Page, Pending, topEdge } from '../ui/page';
import { Avatar } from '../ui/user';
import { asMember, pathOf } from './actions';
import { PostCard } from './card';
import { ThreadAuthor } from './post-menu';

const deepest = 3; // levels of replies that are indented

interface Item extends Entry {
  role: 'ancestor' | 'focus' | 'reply';
  parent?: string;
}

async function readThread(id: string, cursor?: string) {
  const store = expectPosts();
  const thread = await api.get('/v1/posts/{id}/thread', { id, cursor, author_first: true, limit: 50 }).catch((error) => {
    if (hasStatus(error, 404)) removePost(id, false);
    throw error;
  });
  const as = async (role: Item['role'], posts: Post[]) =>
    (await store(posts)).map((e) => ({ ...e, role, parent: e.held.post.peek()?.reply_to }));
  const parts = await Promise.all([
    as('ancestor', cursor ? [] : thread.ancestors),
    as('focus', cursor ? [] : [thread.post]),
    as('reply', thread.items),
  ]);
  return { items: parts.flat(), next: thread.next };
}

/** A reply that is the only one to its parent continues that at the same depth, joined by a line. */
function Replies({ focus, replies }: { focus: string; replies: Item[] }) {
  const siblings = new Map<string | undefined, number>();
  for (const { parent } of replies) siblings.set(parent, (siblings.get(parent) ?? 0) + 1);
  const continues = (reply?: Item) => reply && reply.parent !== focus && siblings.get(reply.parent) === 1;
  const depths = new Map([[focus, -1]]);
  return (
    <div class="feed">
      {replies.map((reply, i) => {
        const depth = (depths.get(reply.parent ?? '') ?? -1) + (continues(reply) && depths.has(reply.parent ?? '') ? 0 : 1);
        depths.set(reply.id, depth);
        const next = replies[i + 1];
        const isJoined = next?.parent === reply.id && continues(next);
        return (
          <PostCard
            key={reply.id}
            entry={reply}
            isInThread
            class={classes(depth > 0 && `deep${Math.min(depth, deepest)}`, isJoined && 'joined')}
          />
        );
      })}
    </div>
  );
}

export function Thread({ id }: { id: string }) {
  const thread = usePages(`thread ${id}`, (cursor) => readThread(id, cursor), { isLive: true });
  const items = thread.data?.items ?? [];
  const [ancestors, replies] = [items.filter((e) => e.role === 'ancestor'), items.filter((e) => e.role === 'reply')];
  const focus = items.find((e) => e.role === 'focus');
  const post = focus?.held.post.value;
  const path = post && pathOf(post);
  const ref = useRef<HTMLDivElement>(null);
  const wasShown = useRef(false);
  wasShown.current ||= Boolean(focus);

  const take = (p: Post) => items.some((e) => e.held.id === p.reply_to) && thread.reload();
  useChannel(post?.visibility === 'public' ? 'public' : viewer.value && homeChannel);
  useEvent('post', take);
  useEvent('posted', take);
  useEvent('notification', (n) => n.post && take(n.post));

  useLayoutEffect(() => {
    if (path) showAddress(path);
  }, [path]);

  const hasAncestors = ancestors.length > 0;
  useLayoutEffect(() => {
    if (!hasAncestors || !ref.current || place.peek().isReturn) return;
    claimScroll();
    scrollBy(0, ref.current.getBoundingClientRect().top - topEdge());
  }, [hasAncestors]);

  if (!wasShown.current) return <Pending value={thread} />;
  return (
    <Page title={t('Thread')} back="/">
      <div class={classes(hasAncestors && 'thread')}>
        <div class="feed ancestors">
          {ancestors.map((e) => (
            <PostCard key={e.id} entry={e} isInThread class="joined" />
          ))}
        </div>
        <div ref={ref} class="feed">
          {focus && post ? <PostCard entry={focus} isFocus isInThread /> : <Empty>{t('This post is no longer available.')}</Empty>}
        </div>
        {post && !post.viewer?.reply_denied && (
          <Button id="answer" class="answer" onClick={() => asMember(() => replyTo(post))}>
            {viewer.value && <Avatar user={viewer.value} />}
            {viewer.value ? t('Write a reply') : t('Log in to reply')}
          </Button>
        )}
        <ThreadAuthor.Provider value={items[0]?.held.post.value?.author}>
          {focus && <Replies focus={focus.held.id} replies={replies} />}
        </ThreadAuthor.Provider>
        {thread.data?.next && <LoadMore key={thread.data.next} load={thread.more} />}
      </div>
    </Page>
  );
}
