// The stream of live events. One serves all tabs, because browsers open only six connections to a node.

export type StreamState = 'live' | 'reconnecting' | 'off';

/** What a tab wants to receive. */
export interface Wish {
  token: string;
  seen: string;
  channels: string[];
}

/** Takes an event of the server, or a change of the connection's state as the event "state". */
export type Listener = (event: string, data?: unknown) => void;

const firstWait = 500;
const longestWait = 15_000;
const maxChannels = 16;
const types = 'post,notification,message,post.updated,post.deleted,post.counts';

/** Returns the owner of the stream. Each tab, known by its listener, tells it what it wants; undefined ends that. */
export function createHub() {
  const tabs = new Map<Listener, Wish>();
  const position = { lastID: '' };
  let asked: Wish | undefined;
  let abort: AbortController | undefined;
  let state: unknown;

  const tell: Listener = (event, data) => {
    if (event === 'state') state = data;
    for (const listener of tabs.keys()) listener(event, data);
  };

  return (listener: Listener, wish: Wish | undefined) => {
    tabs.delete(listener);
    if (wish) tabs.set(listener, wish);
    const all = [...tabs.values()].reverse(); // those of the tab that spoke last must not be missing
    const channels = [...new Set(all.flatMap((w) => w.channels))].slice(0, maxChannels).sort();
    const next = { token: all[0]?.token ?? '', seen: all[0]?.seen ?? '', channels };
    if (next.token === asked?.token && channels.join() === asked.channels.join()) return listener('state', state);
    if (next.token !== asked?.token) position.lastID = '';
    asked = next;
    abort?.abort();
    abort = new AbortController();
    if (channels.length > 0) void follow(next, position, abort.signal, tell);
    else tell('state', 'off');
  };
}

/** Receives events until the signal. After a disconnect it resumes after the last event. */
async function follow({ token, seen, channels }: Wish, position: { lastID: string }, signal: AbortSignal, tell: Listener) {
  for (let wait = firstWait; !signal.aborted; wait = Math.min(2 * wait, longestWait)) {
    try {
      const headers = {
        ...(token && { Authorization: `Bearer ${token}` }),
        ...(seen && { 'Grapevine-Session': seen }),
        ...(position.lastID && { 'Last-Event-ID': position.lastID }),
      };
      const response = await fetch(`/v1/stream?types=${types}&channels=${encodeURIComponent(channels.join())}`, { headers, signal });
      if (response.status === 400) position.lastID = '';
      if (response.status === 401) return tell('state', 'off');
      if (!response.ok || !response.body) throw new Error(`status ${response.status}`);
      tell('state', 'live');
      tell('gap'); // since the views were read
      wait = firstWait;
      for await (const { event, data, id } of events(response.body)) {
        if (signal.aborted || event === 'closed') break;
        if (id) position.lastID = id;
        if (event && data) tell(event, JSON.parse(data));
      }
    } catch {
      // Reconnect after any error.
    }
    if (signal.aborted) return;
    tell('state', 'reconnecting');
    await new Promise((resolve) => setTimeout(resolve, wait));
  }
}

/** Parses server-sent events. EventSource cannot send headers. */
async function* events(body: ReadableStream<Uint8Array>) {
  const decoder = new TextDecoder();
  const reader = body.getReader();
  let rest = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const blocks = (rest + decoder.decode(chunk.value, { stream: true })).split('\n\n');
    rest = blocks.pop() ?? '';
    for (const block of blocks) {
      const fields: Record<string, string | undefined> = {};
      for (const line of block.split('\n')) {
        const at = line.indexOf(': ');
        if (at > 0) fields[line.slice(0, at)] = line.slice(at + 2);
      }
      yield fields;
    }
  }
}
