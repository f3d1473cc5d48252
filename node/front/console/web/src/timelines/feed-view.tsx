// Draws a Feed, and keeps the reader's place in it.

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { plural, t } from '../core/i18n';
import { useChannel, useEvent } from '../core/live';
import { Recent } from '../core/recent';
import { claimScroll, onLeave, place } from '../core/router';
import { onViewerChange, viewerID } from '../core/session';
import { restore, save } from '../core/stored';
import type { Post } from '../core/types';
import { Icon } from '../ui/icon';
import { Empty, Failure, Loading, LoadMore, topEdge } from '../ui/page';
import type { Block } from './blocks';
import { Feed, type Position, type Source, standIns } from './feed';
import { ThreadView } from './thread-view';

const nearMargin = '1500px';
const patience = 4000; // milliseconds, after which a stored copy stands in for a server that does not answer
const topZone = 80; // pixels: a reader who has scrolled less sees new posts at once

/** The lists that the reader may return to. */
const feeds = new Recent<Feed>(12);
onViewerChange(() => feeds.clear());

/** Returns the posts in the window. */
function postsInView(list: Element | null): Position[] {
  const edge = topEdge();
  return [...(list?.querySelectorAll<HTMLElement>('.post[data-id]') ?? [])].flatMap((card) => {
    const { top, bottom } = card.getBoundingClientRect();
    return bottom > edge + 1 && top < innerHeight ? { id: card.dataset.id ?? '', offset: top - edge } : [];
  });
}

function firstInView(feed: Feed, list: Element | null): Position | undefined {
  const [first] = postsInView(list);
  return first && { ...first, thread: feed.threadOf(first.id) };
}

const isInUse = (block: Element) =>
  block.contains(document.activeElement) || [...block.querySelectorAll<HTMLMediaElement>('audio, video')].some((m) => !m.paused && !m.loop);

function BlockView({ feed, block, lastRead }: { feed: Feed; block: Block; lastRead?: string }) {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = ref.current;
    if (!element) return;
    const near = new IntersectionObserver(
      (changes) => {
        for (const { isIntersecting, boundingClientRect } of changes) {
          block.height = boundingClientRect.height;
          feed.setNear(block, isIntersecting || isInUse(element));
        }
      },
      { rootMargin: nearMargin },
    );
    near.observe(element);
    return () => near.disconnect();
  }, [feed, block]);
  const groups = block.groups.value;
  // A block whose posts have all joined threads further up takes no room.
  const isDrawn = groups.length === 0 || (block.isNear.value && block.entries);
  return (
    <div ref={ref} class="block" style={isDrawn ? undefined : { height: `${block.height}px` }}>
      {isDrawn &&
        groups.map((group) => (
          <ThreadView
            key={group.thread.ids[0]}
            group={group}
            class={group.thread.ids.includes(lastRead ?? '') ? 'last-read' : undefined}
            onUnfold={() => feed.unfold(group.thread)}
          />
        ))}
    </div>
  );
}

/** A position that is kept elsewhere, such as on the server. */
export interface Marker {
  /** Returns the ID to open the list at, if it has changed since this tab last knew it. */
  moved(): Promise<string | undefined>;
  /** Is told where the reader has come to rest. */
  rest(id: string): void;
}

export interface FeedProps {
  source: Source;
  /** What an empty list shows. */
  nothing: ComponentChildren;
  /** The channel that brings its new posts. */
  channel?: string;
  /** Reports whether a post that this tab has just published belongs here. */
  has?: (post: Post) => boolean;
  /** Keeps the reader's place however they return, not only with Back. */
  keepsPlace?: boolean;
  marker?: Marker;
}

/** Opens a feed where the reader left it, and notes where that is. Returns the ID of the entry that a marker led to. */
function usePosition(feed: Feed, list: { current: Element | null }, { source, marker }: FeedProps, isResumed: boolean) {
  const [lastRead, setLastRead] = useState<string>();
  const { key, isReturn } = place.value;
  const mountedAt = useRef(key);

  useLayoutEffect(() => {
    const reader = viewerID.peek();
    const name = `position ${reader} ${source.key}`;
    const left = isResumed ? restore<Position>(sessionStorage, name) : undefined;
    let timer: ReturnType<typeof setTimeout>;

    async function follow() {
      const id = await marker?.moved();
      if (id) await feed.open({ id });
      if (id && list.current)
        setLastRead(
          feed.blocks
            .peek()
            ?.flatMap((b) => b.ids)
            .sort()
            .findLast((each) => each <= id),
        );
      return id;
    }
    async function start() {
      if (feed.blocks.peek()) {
        feed.target = left;
        if (!(await follow())) await feed.refresh();
      } else if (!(await follow())) await feed.open(left);
      later();
    }
    function note() {
      const at = firstInView(feed, list.current);
      if (!at || feed.target || reader !== viewerID.peek()) return;
      save(sessionStorage, name, scrollY < topZone ? undefined : JSON.stringify(at));
      marker?.rest(at.thread?.at ?? at.id);
    }
    function later() {
      clearTimeout(timer);
      timer = setTimeout(() => document.hidden || note(), 1000);
    }
    function leave() {
      note();
      const elements = list.current?.children ?? [];
      feed.blocks.peek()?.forEach((block, i) => {
        block.height = elements[i]?.getBoundingClientRect().height ?? block.height;
      });
    }

    feed.inView = () => postsInView(list.current).filter((at) => scrollY >= topZone || feed.newer.peek() || feed.isUnfolded(at));
    if (left) claimScroll();
    start().catch(() => undefined); // the next refresh tries again
    const late = setTimeout(() => feed.openCopy(left), patience);
    const ended = new AbortController();
    addEventListener('scroll', later, { signal: ended.signal, passive: true });
    addEventListener('pagehide', note, { signal: ended.signal });
    addEventListener('visibilitychange', () => (document.hidden ? note() : follow()), { signal: ended.signal });
    const stop = onLeave(leave);
    return () => {
      feed.inView = () => [];
      ended.abort();
      stop();
      clearTimeout(late);
      clearTimeout(timer);
    };
  }, [feed]);

  // A link to the list that is already shown leads to its top.
  useEffect(() => {
    if (key !== mountedAt.current && !isReturn && feed.newer.peek()) void feed.open();
  }, [feed, key, isReturn]);

  return lastRead;
}

function FeedView(props: FeedProps) {
  const { source, nothing, channel, has, keepsPlace } = props;
  const [{ feed, isResumed }] = useState(() => {
    const isResumed = Boolean(keepsPlace) || place.peek().isReturn;
    const feed = (isResumed && feeds.get(source.key)) || new Feed(source);
    feeds.set(source.key, feed);
    return { feed, isResumed };
  });
  const list = useRef<HTMLDivElement>(null);
  const lastRead = usePosition(feed, list, props, isResumed);
  const { blocks, older, newer, waiting, error } = feed;

  useChannel(channel);
  useEvent('post', (post) => post.channel === channel && feed.add(post));
  useEvent('posted', (post) => (has ? has(post) && feed.add(post) : feed.refresh()));
  useEvent('post.deleted', (gone) => (gone.channel === channel || !gone.channel.startsWith('concise:')) && feed.remove(gone.id));
  useEvent('removed', () => queueMicrotask(() => feed.regroup()));
  useEvent('refresh', () =>
    feed.isCopy.peek() ? feed.open(scrollY < topZone ? undefined : firstInView(feed, list.current)) : feed.refresh(),
  );

  useLayoutEffect(() => {
    const { target } = feed;
    if (!target) return;
    feed.target = undefined;
    if (target === 'top') return scrollTo(0, 0);
    // The post may be deleted, or its block not drawn.
    const at = feed.threadOf(target.id)?.at ?? target.thread?.at ?? target.id;
    const block = list.current?.children[blocks.peek()?.findIndex((b) => b.ids.includes(at)) ?? -1];
    const cardOf = (id: string) => list.current?.querySelector(`[data-id="${CSS.escape(id)}"]`);
    const id = standIns(target).find(cardOf) ?? target.id;
    const card = cardOf(id) ?? block;
    if (!card) return;
    claimScroll();
    const distance = card.getBoundingClientRect().top - topEdge() - ((id === target.id && target.offset) || 0);
    if (Math.abs(distance) >= 0.5) scrollBy(0, distance); // any call would end the glide of a touch screen
  });

  useLayoutEffect(() => {
    if (waiting.value.length > 0 && scrollY < topZone) void feed.showNewest(feed.inView());
  });

  async function showNewest() {
    await feed.showNewest();
    scrollTo(0, 0);
  }

  const count = waiting.value.length;
  const isEmpty = !older.value && !newer.value && blocks.value?.every((b) => b.groups.value.length === 0);
  return (
    <section aria-label={t('Posts')}>
      <div class="marker">
        {(newer.value || count > 0) && (
          <button type="button" class="main" onClick={showNewest}>
            <Icon name="up" />
            {newer.value ? t('Newest posts') : plural(count, '{count} new post', '{count} new posts')}
          </button>
        )}
      </div>
      {newer.value && <LoadMore key={newer.value} label={t('Load newer posts')} margin={600} load={() => feed.loadNewer()} />}
      {feed.isCopy.value && <p class="stored-copy dim">{t('These posts were saved for reading offline.')}</p>}
      <div ref={list} class="feed">
        {blocks.value?.map((block) => (
          <BlockView key={block.key} feed={feed} block={block} lastRead={lastRead} />
        ))}
      </div>
      {older.value && <LoadMore key={older.value} load={() => feed.loadOlder()} />}
      {!blocks.value && (error.value ? <Failure error={error.value} retry={() => feed.open()} /> : <Loading />)}
      {isEmpty && <div class="foot">{typeof nothing === 'string' ? <Empty>{nothing}</Empty> : nothing}</div>}
    </section>
  );
}

/** A list of posts that loads as the reader scrolls, and stays up to date. A view has at most one. */
export const PostFeed = (props: FeedProps) => <FeedView key={props.source.key} {...props} />;
