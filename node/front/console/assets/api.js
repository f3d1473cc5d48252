// The HTTP API and the current login. Each response's Grapevine-Session header is sent with the next
// request, so that users read their own writes.

import { claimDrafts, clearDrafts } from './drafts.js';

const kept = (name, store) => ({
  get: () => store.getItem(name) ?? '',
  set: (value) => (value ? store.setItem(name, value) : store.removeItem(name)),
});

// isApart is true if the operator API is served on a separate address.
export const isApart = 'apart' in document.documentElement.dataset;

// A login is kept in the browser, for all its tabs.
export const token = kept('token', localStorage);
const seen = kept('seen', localStorage);
const me = kept('me', localStorage);
addEventListener('storage', ({ key }) => { if (key === 'me' || key === null) dispatchEvent(new Event('account')); });

// The operator token controls the cluster, so it is stored only for the life of a tab. Open tabs
// pass it to new ones.
const operators = kept('operator-token', sessionStorage);
const tabs = new BroadcastChannel('operator-token');
tabs.onmessage = ({ data }) => {
  if (data.asks) return operators.get() && tabs.postMessage({ token: operators.get() });
  if (data.token === operators.get()) return;
  operators.set(data.token);
  dispatchEvent(new Event('operator'));
};
if (!operators.get()) tabs.postMessage({ asks: true });

export const operatorToken = {
  get: operators.get,
  set(value) {
    operators.set(value);
    tabs.postMessage({ token: value });
  },
};

// federation is set while the community federates. It is stored, so that views need not wait for the settings.
export const federation = kept('federation', localStorage);

export const viewer = () => (me.get() ? JSON.parse(me.get()) : null);

// postingDefaults caches the visibility, language and sensitivity that new posts start with.
export const postingDefaults = {
  get: () => JSON.parse(localStorage.getItem('posting')) ?? { visibility: 'public', language: '', sensitive: false },
  set(value) {
    localStorage.setItem('posting', JSON.stringify(value));
    dispatchEvent(new Event('defaults'));
  },
  // load reads them again, since an app may have changed them. If that fails, the stored ones stay in use.
  async load() {
    const asker = token.get(), now = asker && await get('/v1/users/me/posting-defaults').catch(() => {});
    if (now && asker === token.get()) postingDefaults.set(now);
  },
};
addEventListener('storage', ({ key }) => { if (key === 'posting' && viewer()) dispatchEvent(new Event('defaults')); });

// plain rewords schema validation errors.
function plain(text) {
  const [, sign, n] = text.match(/^expected length ([<>])= (\d+)$/) ?? [];
  if (sign === '>') return n === '1' ? 'This field is required' : `Enter at least ${n} characters`;
  return sign === '<' ? `Enter at most ${n} characters` : text.replace(/^expected string to be /, 'This must be ');
}

export class Problem extends Error {
  constructor(status, problem) {
    const text = plain(problem.detail || problem.title || `The server returned status ${status}`);
    super(problem.field ? `${problem.field}: ${text}` : text);
    this.text = text;
    this.status = status;
    this.field = problem.field;
  }
}

export function headers(asOperator) {
  const h = {};
  const bearer = asOperator ? operatorToken.get() : token.get();
  if (bearer) h.Authorization = `Bearer ${bearer}`;
  if (seen.get()) h['Grapevine-Session'] = seen.get();
  return h;
}

// send returns the response to a request, or throws a Problem.
export async function send(method, path, { operator = false, anonymous = false, key, type, body } = {}) {
  const h = headers(operator);
  const before = seen.get();
  if (anonymous) delete h.Authorization;
  if (key) h['Idempotency-Key'] = key;
  if (type) h['Content-Type'] = type;
  let response;
  try {
    response = await fetch(path, { method, headers: h, body });
  } catch {
    throw new Problem(0, { detail: 'Cannot reach the server. Check your connection and try again.' });
  }
  // A read that started before a write must not overwrite the write's newer position.
  const session = response.headers.get('Grapevine-Session');
  if (session && !operator && token.get() && (method !== 'GET' || seen.get() === before)) seen.set(session);
  if (response.ok) return response;
  const problem = new Problem(response.status, await response.json().catch(() => ({})));
  if (problem.status === 401 && !operator && !anonymous && h.Authorization === `Bearer ${token.get()}`) end();
  throw problem;
}

export async function call(method, path, body, options) {
  const response = await send(method, path, { ...options, ...(body !== undefined && { type: 'application/json', body: JSON.stringify(body) }) });
  const text = await response.text();
  return text ? JSON.parse(text) : undefined;
}

// upload sends a file and reports progress from 0 to 1, which fetch cannot do.
export function upload(path, file, progress, method = 'POST') {
  return new Promise((done, failed) => {
    const x = new XMLHttpRequest();
    x.open(method, path);
    for (const [name, value] of Object.entries(headers())) x.setRequestHeader(name, value);
    x.upload.onprogress = ({ loaded, total }) => progress?.(loaded / total);
    x.onerror = () => failed(new Problem(0, { detail: 'The upload was interrupted.' }));
    x.onload = () => {
      let reply = {};
      try { reply = JSON.parse(x.responseText); } catch { /* not from a node */ }
      if (x.status >= 300) return failed(new Problem(x.status, reply));
      seen.set(x.getResponseHeader('Grapevine-Session') ?? seen.get());
      done(reply);
    };
    x.send(file);
  });
}

export const newKey = () => crypto.randomUUID?.() ?? `${Date.now()}-${Math.random()}`;
export const get = (path) => call('GET', path);
export const put = (path, on = true) => call(on ? 'PUT' : 'DELETE', path);
export const post = (path, body, key = newKey()) => call('POST', path, body, { key });
export const asOperator = (path) => call('GET', path, undefined, { operator: true });
export const part = encodeURIComponent;

// canResolve reports whether a text is an address or a URL that the viewer can look up on other servers.
export const canResolve = (text) => federation.get() && viewer() && /^(@?[^\s@/]+@[^\s@/]+|https:\/\/\S+)$/i.test(text);
export const resolve = (text) => get(`/v1/resolve?q=${part(text)}`);

// findUser returns the account with an ID or an @name. For an unknown address, it asks that server.
export const findUser = (ref) => get(`/v1/users/${part(ref)}`).catch(async (error) => {
  if (ref[0] === '@' && canResolve(ref)) return (await resolve(ref)).user;
  throw error;
});

function begin(session, user) {
  token.set(session.token);
  seen.set('');
  claimDrafts(user.id);
  remember(user);
}

// remember stores the profile of the logged-in account.
export function remember(user) {
  me.set(JSON.stringify(user));
  learn(user);
  dispatchEvent(new Event('account'));
}

// end forgets the login. Drafts remain, so that an expired session does not lose them.
function end() {
  if (viewer()) claimDrafts(viewer().id);
  for (const each of [token, seen, me]) each.set('');
  localStorage.removeItem('posting');
  dispatchEvent(new Event('account'));
}

// signUp returns false if the new account is awaiting approval.
export async function signUp(form) {
  const { session, ...user } = await call('POST', '/v1/users', form, { anonymous: true });
  if (!user.standing) begin(session, user);
  return !user.standing;
}

export async function logIn(form) {
  const session = await call('POST', '/v1/sessions', form, { anonymous: true });
  begin(session, session.user);
}

export async function logOut(everywhere) {
  try {
    await call('DELETE', everywhere ? '/v1/sessions' : '/v1/sessions/current');
  } finally {
    if (token.get()) end();
    clearDrafts();
  }
}

const users = new Map(); // by id, most recently seen last
const maxUsers = 2000;
const maxLookup = 100;
const recent = new Set(); // ids of users that need no lookup; after an hour they do, since the URLs of images may expire
setInterval(() => recent.clear(), 36e5);

export function learn(user) {
  users.delete(user.id);
  users.set(user.id, user);
  recent.add(user.id);
  if (users.size > maxUsers) users.delete(users.keys().next().value);
}

// meet looks up the users of some ids, so that whoIs knows them.
export async function meet(ids) {
  const missing = [...new Set(ids)].filter((id) => id && !(users.has(id) && recent.has(id)));
  for (let i = 0; i < missing.length; i += maxLookup) {
    const asked = missing.slice(i, i + maxLookup);
    try {
      const { items } = await get(`/v1/users?ids=${asked}`);
      asked.forEach((id) => learn({ id, username: 'deleted', display_name: 'Deleted account' }));
      items.forEach(learn);
    } catch {
      return; // whoIs returns a placeholder until the next attempt
    }
  }
}

export const whoIs = (id) => users.get(id) ?? { id, username: '', display_name: 'Unknown account' };
