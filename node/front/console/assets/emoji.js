// Custom emoji in texts.

import { el } from './dom.js';
import { get } from './api.js';

let known = new Map();
let early = []; // the places that were drawn before the first answer, which may not be on the page yet
const shortcodes = /(?<![\p{L}\p{Nd}:]):(\w{2,128}):(?![\p{L}\p{Nd}:])/u;

export const emojiImage = (e, loading) => el('img', {
  class: 'emoji', loading, src: matchMedia('(prefers-reduced-motion: reduce)').matches ? e.static_url : e.url, alt: `:${e.shortcode}:`, title: `:${e.shortcode}:`,
});

function fill(place) {
  const { shortcode } = place.dataset;
  place.replaceChildren(known.has(shortcode) ? emojiImage(known.get(shortcode)) : `:${shortcode}:`);
  early?.push(place);
  return place;
}

export const offeredEmoji = () => [...known.values()].filter((e) => !e.hidden);

// emojify returns the pieces of a text, with images for its shortcodes. A text with an origin has only the emoji
// of that origin, which may touch letters and each other.
export function emojify(text, origin) {
  if (!origin) return text.split(shortcodes).map((piece, i) => (i % 2 ? fill(el('span', { 'data-shortcode': piece })) : piece));
  const { emoji } = origin;
  return emoji ? text.split(RegExp(`:(${emoji.map((e) => e.shortcode).join('|')}):`)).map((piece, i) => (i % 2 ? emojiImage(emoji.find((e) => e.shortcode === piece)) : piece)) : [text];
}

// loadEmoji reads and returns all emoji, and updates what is already on the page.
export async function loadEmoji() {
  const drawn = early ?? [];
  const { items } = await get('/v1/emoji').finally(() => { early = undefined; });
  known = new Map(items.map((e) => [e.shortcode, e]));
  [...drawn, ...document.querySelectorAll('[data-shortcode]')].forEach(fill);
  return items;
}
