// Requests to the node that served the page.

import { signal } from '@preact/signals';
import { serverNow, setClock } from './clock';
import { type Code, explain, type Params } from './errors';
import { language, t } from './i18n';
import { endSession, seen, token, viewerID } from './session';
import type { Schemas } from './types';

/** False from a request that found no server until one that does. */
export const isReachable = signal(true);

/** A failed request. Its status is 0 if there was no response. */
export class Problem extends Error {
  readonly field: string | undefined;
  /** Absent from the app's own problems, and those of a proxy. */
  readonly code: Code | undefined;
  readonly params: Params;

  constructor(
    readonly status: number,
    problem: Partial<Schemas['Problem']>,
    /** How many milliseconds the server asks to wait before another attempt. */
    readonly retryAfter = 0,
  ) {
    const { detail = '', field, params = {}, title } = problem; // the app's own have no title, and are translated
    const code = problem.code as Code | undefined; // that of a later release matches no case
    super(title || !detail ? explain(status, { code, field, detail, params }) : detail);
    this.code = code;
    this.field = field;
    this.params = params;
  }

  /** True if the same request may succeed later. */
  get isTemporary() {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }
}

/** Returns the error of a failed job, which begins with its field if it has one. */
export function problemOf({ error = '', error_code: code }: Schemas['Job']) {
  const [, field = '', detail = error] = /^([\w.[\]]+): (.*)/s.exec(error) ?? [];
  return new Problem(422, { code, field, detail: explain(422, { code: code as Code | undefined, field, detail, params: {} }) });
}

export const hasStatus = (error: unknown, status: number) => error instanceof Problem && error.status === status;
export const hasCode = (error: unknown, ...codes: Code[]): error is Problem =>
  error instanceof Problem && codes.some((code) => code === error.code);
export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** Is the handler for a failure that the page can live with. Say why where it is used. */
export const ignore = () => undefined;

export interface Options {
  /** The Idempotency-Key. Repeat it in a retry. */
  key?: string;
  /** The token to send instead of the member's; '' sends none. */
  token?: string;
  signal?: AbortSignal;
}

function headers(bearer = token.peek()): Record<string, string> {
  return {
    'Accept-Language': language, // of the emails that a request causes
    ...(bearer && { Authorization: `Bearer ${bearer}` }),
    ...(seen.peek() && { 'Grapevine-Session': seen.peek() }),
  };
}

const unreachable = () => new Problem(0, { detail: t('Cannot reach the server. Check your connection and try again.') });

/** Reads Retry-After, which is a number of seconds or, from some proxies, a date. */
function retryAfter({ headers }: Response) {
  const value = headers.get('Retry-After') ?? '0';
  return (/^\d+$/.test(value) ? 1000 * Number(value) : Date.parse(value) - serverNow()) || 0;
}

/** Returns the response to a request, or throws a Problem. */
export async function send(method: string, url: string, options: Options & { type?: string; body?: BodyInit } = {}) {
  const { key, type, body, signal } = options;
  const [asker, before, askedAt] = [token.peek(), seen.peek(), Date.now()];
  const all = { ...headers(options.token), ...(key && { 'Idempotency-Key': key }), ...(type && { 'Content-Type': type }) };
  const response = await fetch(url, { method, headers: all, body, signal }).catch(ignore);
  if (!response && signal?.aborted) throw unreachable();
  isReachable.value = Boolean(response) && response?.status !== 502 && response?.status !== 504; // those are a proxy's
  if (!response) throw unreachable();
  setClock(response, askedAt);
  const isMember = options.token === undefined && asker !== '' && asker === token.peek();
  // A read that started before a write must not overwrite the write's newer position.
  const session = response.headers.get('Grapevine-Session');
  if (session && isMember && (method !== 'GET' || seen.peek() === before)) seen.value = session;
  if (response.ok) return response;
  if (response.status === 401 && isMember) endSession();
  throw new Problem(response.status, await response.json().catch(() => ({})), retryAfter(response));
}

/** Sends JSON, and returns the JSON of the response. */
export async function call(method: string, url: string, body?: unknown, options?: Options): Promise<unknown> {
  const content = body === undefined ? {} : { type: 'application/json', body: JSON.stringify(body) };
  const reader = viewerID.peek();
  const response = await send(method, url, { ...options, ...content });
  const text = await response.text().catch(() => Promise.reject(unreachable()));
  // The stores were emptied when that account left, and are now another's.
  if (method === 'GET' && reader && reader !== viewerID.peek()) throw new Problem(401, {});
  return text ? JSON.parse(text) : undefined;
}

export const interrupted = () => new Problem(0, { detail: t('The upload was interrupted.') });

/** Sends a file and reports progress from 0 to 1, which fetch cannot do. */
export function upload<T>(method: 'POST' | 'PUT', url: string, file: Blob, progress?: (done: number) => void, signal?: AbortSignal) {
  return new Promise<T>((resolve, reject) => {
    if (signal?.aborted) return reject(interrupted());
    const asker = token.peek();
    const request = new XMLHttpRequest();
    request.open(method, url);
    request.responseType = 'json';
    for (const [name, value] of Object.entries(headers())) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded, total }) => progress?.(loaded / total);
    request.onerror = request.onabort = () => reject(interrupted());
    signal?.addEventListener('abort', () => request.abort());
    request.onload = () => {
      if (request.status >= 300) return reject(new Problem(request.status, request.response ?? {}));
      if (asker === token.peek()) seen.value = request.getResponseHeader('Grapevine-Session') ?? seen.peek();
      resolve(request.response);
    };
    request.send(file);
  });
}

/** Returns an idempotency key. crypto.randomUUID is missing on plain HTTP. */
export const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join('-');
