// The admins' page for custom emoji.

import { again, ask, button, check, el, empty, form, input, submit } from './dom.js';
import { call, part, upload } from './api.js';
import { emojiImage, loadEmoji } from './emoji.js';

const pathOf = (shortcode) => `/v1/emoji/${part(shortcode)}`;

const edit = (e) => ask({ title: `Edit :${e.shortcode}:`, verb: 'Save', about: e }, async ({ category = '', hidden }) => {
  await call('PATCH', pathOf(e.shortcode), { category, hidden: Boolean(hidden) });
  again();
}, input('Category', 'category', { value: e.category, maxlength: 64, required: false }), check('Hide it from the pickers of apps', { name: 'hidden', checked: e.hidden }));

const remove = (e) => ask({ title: `Remove :${e.shortcode}:`, verb: 'Remove' }, async () => {
  await call('DELETE', pathOf(e.shortcode));
  again();
}, el('p', {}, 'Posts and profiles that use it will show its shortcode. This cannot be undone.'));

const row = (e) => el('li', { class: 'item row' }, emojiImage(e),
  el('span', { class: 'grow' }, el('code', {}, `:${e.shortcode}:`), ' ', [e.category, e.hidden && 'Hidden'].map((label) => label && el('span', { class: 'pill', dir: 'auto' }, label))),
  button('Edit', () => edit(e), { 'aria-label': `Edit :${e.shortcode}:` }), button('Remove', () => remove(e), { 'aria-label': `Remove :${e.shortcode}:` }));

export async function emojiPage() {
  const all = await loadEmoji();
  return [form({ class: 'card', id: 'emoji', 'aria-label': 'Add emoji', draft: false }, async ({ elements: { shortcode, file } }) => {
    await upload(pathOf(shortcode.value.replace(/^:|:$/g, '')), file.files[0], null, 'PUT');
    again();
  }, input('Shortcode', 'shortcode', { maxlength: 128 }, 'Letters, digits and underscores. If it exists, its image is replaced.'),
  input('Image', 'file', { type: 'file', accept: 'image/png,image/gif,image/webp,image/jpeg' }, 'Up to 256 KiB. It may be animated.'), submit('Add emoji')),
  all.length ? el('ul', { class: 'plain feed' }, all.map(row)) : empty('No custom emoji.')];
}
