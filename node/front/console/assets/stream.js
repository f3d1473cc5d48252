// Live events. One stream serves all tabs, because browsers open only six connections to a node.

const first = 500, longest = 15000; // milliseconds between attempts
const maxChannels = 16;
const types = 'post,notification,message,post.updated,post.deleted,post.counts';

// hub returns the owner of the stream. Each tab, known by its function that takes events, says what
// it wants: {token, seen, channels}; undefined ends that.
export function hub() {
  const tabs = new Map();
  let asked, state, abort, last = '';
  const tell = (event, data) => tabs.forEach((_, take) => take(event, data));
  return (take, wish) => {
    tabs.delete(take);
    if (wish) tabs.set(take, wish);
    const all = [...tabs.values()].reverse(); // those of the tab that spoke last must not be missing
    const channels = [...new Set(all.flatMap((w) => w.channels))].slice(0, maxChannels).sort();
    const next = { token: all[0]?.token, seen: all[0]?.seen, channels: channels.join() };
    if (asked && next.token === asked.token && next.channels === asked.channels) return take('state', state);
    if (next.token !== asked?.token) last = '';
    asked = next;
    abort?.abort();
    abort = new AbortController();
    if (!channels.length) return tell('state', state = 'off');
    return follow(next, abort.signal, (event, data, id) => {
      if (id) last = id;
      if (event === 'state') state = data;
      tell(event, data);
    }, () => last);
  };
}

// follow receives events until the signal. After a disconnect it resumes after the last event.
async function follow({ token, seen, channels }, signal, take, last) {
  let resume = true;
  for (let wait = first; !signal.aborted; wait = Math.min(2 * wait, longest)) {
    try {
      const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...(seen && { 'Grapevine-Session': seen }), ...(resume && last() && { 'Last-Event-ID': last() }) };
      const response = await fetch(`/v1/stream?types=${types}&channels=${encodeURIComponent(channels)}`, { headers, signal });
      resume = response.status !== 400;
      if (response.status === 401) return take('state', 'off');
      if (!response.ok) throw new Error(`status ${response.status}`);
      take('state', 'live');
      take('gap'); // since the views were read
      wait = first;
      for await (const e of events(response.body)) {
        if (signal.aborted) return;
        if (e.event === 'closed') break;
        take(e.event, JSON.parse(e.data), e.id);
      }
    } catch {
      // Reconnect after any error.
    }
    if (signal.aborted) return;
    take('state', 'reconnecting');
    await new Promise((resolve) => { setTimeout(resolve, wait); });
  }
}

async function* events(body) {
  const decoder = new TextDecoder();
  const reader = body.getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    rest += decoder.decode(value, { stream: true });
    const blocks = rest.split('\n\n');
    rest = blocks.pop();
    for (const block of blocks) {
      const e = {};
      for (const line of block.split('\n')) {
        const at = line.indexOf(': ');
        if (at > 0) e[line.slice(0, at)] = line.slice(at + 2);
      }
      if (e.event) yield e;
    }
  }
}

// connect returns a function that says which events this tab wants. take(event, data) gets those of
// all tabs; a 'state' is live, reconnecting or off. In a browser without shared workers, each tab has a
// stream while it is seen.
export function connect(take) {
  let wanted;
  if (!self.SharedWorker) {
    const say = hub();
    document.addEventListener('visibilitychange', () => say(take, document.hidden ? undefined : wanted));
    return (wish) => say(take, wanted = wish);
  }
  const file = '/console/worker.js';
  const { port } = new SharedWorker(self.trustedTypes?.createPolicy('worker', { createScriptURL: () => file }).createScriptURL('') ?? file, { type: 'module', name: 'events' });
  port.onmessage = ({ data }) => take(...data);
  addEventListener('pagehide', () => port.postMessage(undefined));
  addEventListener('pageshow', ({ persisted }) => { if (persisted) port.postMessage(wanted); });
  return (wish) => port.postMessage(wanted = wish);
}
