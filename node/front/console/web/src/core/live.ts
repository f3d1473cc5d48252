// What keeps views up to date: the events of the stream, and a refresh for what the stream does not tell.

import { effect, signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { ignore } from './http';
import { recheckPartial } from './partial';
import { workerURL } from './scripts';
import { seen, token } from './session';
import { createHub, type Listener, type StreamState, type Wish } from './stream';
import workerFile from './stream-worker?sharedworker&url';
import type { Post, Schemas } from './types';

type OnChannel<T> = T & { channel: string };

export interface Events {
  post: OnChannel<Post>;
  notification: Schemas['NotificationPost'];
  message: Schemas['ChannelMessage'];
  'post.updated': Post;
  'post.deleted': OnChannel<Schemas['PostDeleted']>;
  'post.counts': Schemas['PostCounted'];
  /** This tab has published a post. It comes before the stream's event, if there is one. */
  posted: Post;
  /** A post, or all posts of an account, have been taken out of every view. */
  removed: { id: string };
  /** Anything may have changed. A handler reads again what is in view, and returns its promise. */
  refresh: undefined;
}

type Handler<E extends keyof Events> = (data: Events[E]) => unknown;

const handlers = new Map<string, Set<(data: never) => unknown>>();

/** Calls a handler for each event of a type, until the function that it returns is called. */
export function on<E extends keyof Events>(event: E, handler: Handler<E>) {
  const all = handlers.get(event) ?? new Set();
  handlers.set(event, all.add(handler));
  return () => void all.delete(handler);
}

/** Calls the handlers of an event. One that fails has another chance at the next refresh. */
export async function emit<E extends keyof Events>(event: E, data: Events[E]) {
  await Promise.allSettled([...(handlers.get(event) ?? [])].map(async (handler) => handler(data as never)));
}

/** Is like on, for as long as a component is shown. */
export function useEvent<E extends keyof Events>(event: E, handler: Handler<E>) {
  const latest = useRef(handler);
  latest.current = handler;
  useEffect(() => on(event, (data) => latest.current(data)), [event]);
}

const refreshInterval = 20_000;
let isAsked = false;
let isRefreshing = false;

/** Brings everything in view up to date. A refresh in progress runs once more. */
export async function refresh() {
  isAsked = true;
  if (document.hidden || isRefreshing) return;
  isRefreshing = true;
  while (isAsked) {
    isAsked = false;
    // One request that hangs must not hold up the others for good.
    await Promise.race([recheckPartial(() => emit('refresh', undefined)), new Promise((resolve) => setTimeout(resolve, refreshInterval))]);
  }
  isRefreshing = false;
}

export const streamState = signal<StreamState>('off');

/** The channel of the home timeline. Members always receive it, so that its posts are current wherever they are shown. */
export const homeChannel = 'concise:home';

const viewChannels = signal<string[]>([]);

/** Receives the events of a channel, such as tag:NAME, for as long as a component is shown. */
export function useChannel(channel: string | undefined) {
  useEffect(() => {
    if (!channel) return;
    viewChannels.value = [...viewChannels.peek(), channel];
    return () => {
      viewChannels.value = viewChannels.peek().toSpliced(viewChannels.peek().indexOf(channel), 1);
    };
  }, [channel]);
}

const listener: Listener = (event, data) => {
  if (event === 'state') streamState.value = data as StreamState;
  else if (event === 'gap') refresh().catch(ignore);
  else void emit(event as keyof Events, data as never);
};

/** Returns the function that says which events this tab wants. Without shared workers, each visible tab has a stream. */
function connect(): (wish: Wish | undefined) => void {
  if (!('SharedWorker' in self)) {
    const hub = createHub();
    return (wish) => hub(listener, document.hidden ? undefined : wish);
  }
  const { port } = new SharedWorker(workerURL(workerFile), { type: 'module', name: 'events' });
  port.onmessage = ({ data }: MessageEvent<Parameters<Listener>>) => listener(...data);
  return (wish) => port.postMessage(wish);
}

/** Opens the stream, and starts the periodic refresh. */
export function goLive() {
  const tell = connect();
  let wish: Wish;
  effect(() => {
    const own = token.value ? ['notifications', 'direct', homeChannel] : [];
    wish = { token: token.value, seen: seen.peek(), channels: [...own, ...viewChannels.value] };
    const timer = setTimeout(() => tell(wish)); // once for the view that leaves and the one that comes
    return () => clearTimeout(timer);
  });
  addEventListener('pagehide', () => tell(undefined));
  addEventListener('pageshow', ({ persisted }) => persisted && tell(wish));
  addEventListener('online', refresh);
  addEventListener('visibilitychange', () => {
    tell(wish);
    void refresh();
  });
  setInterval(refresh, refreshInterval);
}
