// A typed client for a cluster. It reads its own writes, and goes on with another node when one fails.

import { setTimeout as sleep } from 'node:timers/promises';
import { EventSourceParserStream } from 'eventsource-parser/stream';
import createClient, { type Client } from 'openapi-fetch';
import type { components, paths } from './openapi';

export type Schemas = components['schemas'];
type API = Client<paths>;

const maxAttempts = 10;
const requestTimeout = 15_000;
const streamTimeout = 40_000; // a node sends a comment every 15 seconds

/** An error response. Decide what to do by `problem.code`. */
export class Refusal extends Error {
  readonly problem: Schemas['Problem'];

  constructor(problem: Schemas['Problem']) {
    super(`${problem.code}: ${problem.detail}`);
    this.problem = problem;
  }
}

/** Returns the body of a response, or throws a Refusal. */
export async function must<T>(call: Promise<{ data?: T; error?: unknown; response: Response }>): Promise<T> {
  const { data, error, response } = await call;
  if (response.ok) return data as T;
  const problem = error as Schemas['Problem'] | undefined; // that of a proxy has no code
  throw problem?.code ? new Refusal(problem) : new Error(`the response has the status ${response.status}`);
}

export class Cluster {
  readonly nodes: string[];
  #current = 0;
  /** The session tokens that no response has replaced yet. Parallel requests leave several. */
  #session = new Set<string>();

  constructor(nodes: string[]) {
    this.nodes = nodes;
  }

  /** Returns a client that sends an application key, or the token of a user. */
  as(token: string): API {
    const headers = { Authorization: `Bearer ${token}` };
    return createClient<paths>({ baseUrl: this.nodes[0], headers, fetch: (request) => this.#send(request) });
  }

  /** Repeats a request until a node takes it. So a POST that creates something needs an Idempotency-Key. */
  async #send(request: Request): Promise<Response> {
    for (let attempt = 1; ; attempt++) {
      const index = this.#current;
      let seconds = 0.1 * attempt;
      try {
        const response = await this.#sendTo(this.nodes[index], request.clone());
        if (![429, 502, 503, 504].includes(response.status) || attempt === maxAttempts) return response;
        seconds = Number(response.headers.get('Retry-After') ?? seconds);
      } catch (error) {
        if (attempt === maxAttempts) throw error;
      }
      this.#current = (index + 1) % this.nodes.length;
      await sleep(seconds * 1000);
    }
  }

  async #sendTo(node: string, request: Request): Promise<Response> {
    const { pathname, search } = new URL(request.url);
    const sent = [...this.#session];
    if (sent.length) request.headers.set('Grapevine-Session', sent.join(','));
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), requestTimeout);
    try {
      const response = await fetch(new URL(pathname + search, node), {
        method: request.method,
        headers: request.headers,
        body: request.body && (await request.blob()),
        signal: late.signal,
      });
      // A node can also fail in the middle of a body.
      if (response.headers.get('Content-Type') !== 'text/event-stream') await response.clone().blob();
      const token = response.headers.get('Grapevine-Session');
      if (token) {
        for (const old of sent) this.#session.delete(old);
        this.#session.add(token);
      }
      return response;
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Yields the events of a user's home timeline, and resumes after the last one when the connection ends. */
export async function* watchHome(api: API): AsyncGenerator<Schemas['StreamEvent']> {
  let last: string | undefined;
  for (;;) {
    const params = { query: { channels: ['home'], last_event_id: last } };
    const body = await must(api.GET('/v1/stream', { params, parseAs: 'stream' }));
    if (!body) throw new Error('the stream has no body');
    const end = new AbortController();
    const timer = setTimeout(() => end.abort(), streamTimeout);
    const events = body
      .pipeThrough(new TextDecoderStream(), { signal: end.signal })
      .pipeThrough(new EventSourceParserStream({ onComment: () => timer.refresh() }));
    try {
      for await (const { id, event, data } of events) {
        timer.refresh();
        last = id ?? last;
        yield { id, event, data: JSON.parse(data) } as Schemas['StreamEvent'];
      }
    } catch (error) {
      console.error(`the stream broke (${error}); resuming`);
    } finally {
      clearTimeout(timer);
      end.abort();
    }
  }
}
