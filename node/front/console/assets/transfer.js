// Importing and exporting an account's data.

import { button, choice, el, field, form, many, number, table, values } from './dom.js';
import { get, part, send, upload } from './api.js';

export async function download(path, name) {
  const href = URL.createObjectURL(await (await send('GET', path)).blob());
  el('a', { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

// failedRows shows the first rows of a CSV file that an import has skipped.
export const failedRows = ({ failed = [], failed_rows: all }) => all > 0 && [el('p', {}, `${many(all, 'row')} cannot be imported.`),
  el('ul', { class: 'plain' }, failed.slice(0, 20).map((row) => el('li', { class: 'text' }, `Line ${row.line}: ${row.value}`, el('span', { class: 'dim line' }, row.reason))))];

const lists = { following: 'Follows', lists: 'Lists', blocks: 'Blocked accounts', mutes: 'Muted accounts', bookmarks: 'Bookmarks', domains: 'Blocked domains' };
const counted = { posts: 'post', following: 'follow', list_members: 'list member', blocks: 'block', mutes: 'mute', bookmarks: 'bookmark', blocked_domains: 'blocked domain', files: 'file' };

function outcome(path, { id, result: made }) {
  const parts = Object.entries(counted).filter(([name]) => made[name]).map(([name, one]) => many(made[name], one));
  return [el('p', {}, `Imported ${parts.length ? new Intl.ListFormat('en').format(parts) : 'nothing new'}.${made.complete ? '' : ' The file is incomplete.'}`),
    made.failed_rows ? [failedRows(made), button('Download the failed rows', () => download(`${path}/imports/${part(id)}/failures`, 'failed_rows.csv'))]
      : made.skipped.length > 0 && table('Skipped', ['Skipped', 'Count', 'Why'], made.skipped.map((s) => [s.type, number(s.count), s.detail ?? s.reason.replaceAll('-', ' ')]))];
}

// follow shows the progress of an import until it ends, or the page is left.
async function follow(path, job, status) {
  const bar = el('progress', { 'aria-label': 'Import' }), note = el('span', {});
  status.replaceChildren(el('p', {}, bar, ' ', note), el('p', { class: 'dim' }, 'You can leave this page. The import goes on.'));
  for (let now = job, pause = 100; status.isConnected; pause = Math.min(2 * pause, 2000)) {
    if (now.state === 'dead') throw new Error(now.error);
    if (now.state === 'done') return status.replaceChildren(el('div', {}, outcome(path, now)));
    const { done, total } = now.progress ?? {};
    note.textContent = total ? `${number(done)} of ${number(total)}` : 'Importing…';
    if (total) Object.assign(bar, { max: total, value: done });
    await new Promise((wake) => { setTimeout(wake, pause); });
    now = await get(`/v1/jobs/${part(job.id)}`);
  }
  return undefined;
}

// transfer returns the controls for the account at a path.
export function transfer(path) {
  const file = el('input', { id: 'archive', type: 'file', accept: '.ndjson,.csv,.txt,.zip,.gz,.tar', required: true }), status = el('div', { id: 'imported', role: 'status' });
  return [el('p', {}, 'Download all your data as one file, for any Grapevine community. Mastodon and GoToSocial import the lists.'),
    form({ 'aria-label': 'Export', draft: false }, (f) => {
      const { what } = values(f);
      return what ? download(`${path}/export?type=${what}`, `${what}.csv`) : download(`${path}/export`, 'grapevine-export.ndjson');
    }, choice('What to export', 'what', { '': 'Everything', ...lists }), el('button', { type: 'submit', id: 'export' }, 'Export')),
    form({ id: 'import', 'aria-label': 'Import', draft: false }, async (f) => {
      const sent = (share) => status.replaceChildren(`Uploading: ${Math.round(100 * share)}%`);
      try {
        await follow(path, await upload(`${path}/imports?${new URLSearchParams(values(f))}`, file.files[0], sent), status);
      } catch (error) {
        status.replaceChildren();
        throw new Error(error.message.replace(/^body: /, 'The file ').replace(/^type: is required.*/, 'The file does not say what it lists. Choose that above.'));
      }
    }, field('Import a file', file, 'An export of Grapevine, Mastodon’s archive, or one of its CSV files.'), choice('What it contains', 'type', { '': 'Detect it', ...lists }), el('button', { type: 'submit' }, 'Import')), status];
}
