// The imports of this tab. They outlive their form, so that a member can go on and come back for the results.

import { type Signal, signal } from '@preact/signals';
import { api, urlOf } from '../core/api';
import { checkSize } from '../core/file-size';
import { messageOf, Problem, problemOf, upload } from '../core/http';
import { t } from '../core/i18n';
import { onViewerChange } from '../core/session';
import type { Schemas } from '../core/types';

/** The lists that a CSV file can hold, by their type in the API. */
export const listNames = () => ({
  following: t('Follows'),
  lists: t('Lists'),
  blocks: t('Blocked accounts'),
  mutes: t('Muted accounts'),
  bookmarks: t('Bookmarks'),
  domains: t('Blocked domains'),
});

/** Several of Mastodon's lists have no header, so only their names say what they are. The shorter names are those of our exports. */
const typesByName = new Map([
  ['following_accounts', 'following'],
  ['blocked_accounts', 'blocks'],
  ['muted_accounts', 'mutes'],
  ['blocked_domains', 'domains'],
  ...['following', 'lists', 'blocks', 'mutes', 'bookmarks', 'domains'].map((type) => [type, type] as const),
]);

/** Browsers number repeated downloads, as in "lists (2).csv". */
const typeOf = (file: File) => typesByName.get(/^(\D+?)[ ()\d-]*\.csv$/.exec(file.name.toLowerCase())?.[1] ?? '');

const maxListBytes = 4 << 20;

export type Step =
  | { is: 'uploading'; share: number }
  | { is: 'running'; progress?: Schemas['JobProgress'] }
  | { is: 'done'; job: string; result: Schemas['Imported'] }
  | { is: 'empty' }
  | { is: 'failed'; why: string };

export interface Import {
  file: File;
  step: Signal<Step>;
}

export const imports = signal<Import[]>([]);
onViewerChange(() => {
  imports.value = [];
});

const isShown = (one: Import) => imports.peek().includes(one);
const isImported = (result: unknown): result is Schemas['Imported'] => result instanceof Object && 'skipped' in result;

function fail({ step }: Import, error: unknown) {
  step.value = { is: 'failed', why: messageOf(error) };
}

async function watch(one: Import, started: Schemas['Job']) {
  let job = started;
  for (let pause = 100; job.state !== 'done'; pause = Math.min(2 * pause, 2000)) {
    if (job.state === 'dead') throw problemOf(job);
    one.step.value = { is: 'running', progress: job.progress };
    await new Promise((wake) => setTimeout(wake, pause));
    if (!isShown(one)) return;
    try {
      job = await api.get('/v1/jobs/{id}', { id: job.id });
    } catch (error) {
      if (!(error instanceof Problem && error.isTemporary)) throw error;
    }
  }
  one.step.value = isImported(job.result) ? { is: 'done', job: job.id, result: job.result } : { is: 'empty' };
}

async function send(one: Import, type = typeOf(one.file)) {
  if (/\.(csv|txt)$/i.test(one.file.name)) checkSize(one.file, maxListBytes);
  const job = await upload<Schemas['Job']>('POST', urlOf('/v1/users/{user}/imports', { user: 'me', type }), one.file, (share) => {
    one.step.value = { is: 'uploading', share };
  });
  watch(one, job).catch((error) => fail(one, error));
}

/** Uploads files, the smallest first, and returns when the server has them all. Without a type, each file's is detected. */
export async function startImports(files: File[], type: string | undefined) {
  // Mastodon exports an empty file for a list without entries.
  const added = files
    .toSorted((a, b) => a.size - b.size)
    .map((file) => ({ file, step: signal<Step>(file.size > 0 ? { is: 'uploading', share: 0 } : { is: 'empty' }) }));
  imports.value = [...added, ...imports.peek().filter(({ step }) => ['uploading', 'running'].includes(step.peek().is))];
  for (const one of added) if (one.file.size > 0 && isShown(one)) await send(one, type).catch((error) => fail(one, error));
}
