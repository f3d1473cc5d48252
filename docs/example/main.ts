// The server of an app for runners: Zoe records runs, and Kim sees them live.

import { randomUUID } from 'node:crypto';
import { Cluster, must, type Schemas, watchHome } from './grapevine.ts';

const key = process.env.APPLICATION_KEY;
const nodes = process.argv.slice(2);
if (!key || !nodes.length) {
  console.error('usage: APPLICATION_KEY=KEY npm start -- NODE_URL...');
  process.exit(2);
}
const cluster = new Cluster(nodes);
const application = cluster.as(key);

/** Call this once your own login has succeeded. The first call for an ID creates the account. */
async function logIn(id: string, username: string) {
  const body = { external_id: id, username, data: { club: 'Harriers' } };
  const { token, user } = await must(application.POST('/v1/application/sessions', { body }));
  return { id: user.id, api: cluster.as(token) };
}

const zoe = await logIn('1042', 'zoe');
const kim = await logIn('1043', 'kim');
await must(kim.api.PUT('/v1/users/{user}/following/{other}', { params: { path: { user: 'me', other: zoe.id } } }));

// These stand for rows in the app's own database.
const runs = [5.2, 10, 3.5, 21.1, 8].map((km) => ({ id: randomUUID(), km }));

async function postRuns() {
  for (const { id, km } of runs) {
    // With the run's ID as the key, no retry creates a second post.
    const params = { header: { 'Idempotency-Key': id } };
    await must(zoe.api.POST('/v1/posts', { params, body: { text: 'A run.', data: { run: id, km } } }));
  }
}

const seen = new Set<string>();
const awaited = new Set<unknown>(runs.map((run) => run.id));

function show(post: Schemas['Post']) {
  // A resumed stream can repeat a post, and any client can write data.
  if (seen.has(post.id) || typeof post.data?.km !== 'number') return;
  seen.add(post.id);
  awaited.delete(post.data.run);
  console.log(`kim sees a run of ${post.data.km} km`);
}

let posting: Promise<void> | undefined;
for await (const { event, data } of watchHome(kim.api)) {
  if (event === 'open') posting ??= postRuns(); // from now on, the stream misses nothing
  if (event === 'post') show(data);
  if (event === 'gap') (await must(kim.api.GET('/v1/timelines/home'))).items.reverse().forEach(show);
  if (!awaited.size) break;
}
await posting;
