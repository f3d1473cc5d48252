// The text of posts and profiles, and who can read a post.

import { el } from './dom.js';
import { part, viewer } from './api.js';
import { emojify } from './emoji.js';

function link(address, piece) {
  if (!URL.canParse(address)) return piece;
  const short = piece.replace(/^https?:\/\/(www\.)?/i, '').replace(/\/$/, '');
  return el('a', { href: address, target: '_blank', rel: 'noopener noreferrer nofollow', title: address }, short.length > 40 ? `${short.slice(0, 38)}…` : short);
}

const leads = {
  mention: (e, piece) => el('a', { href: `#/user/${part(e.user)}`, dir: 'ltr' }, piece),
  tag: (e, piece) => el('a', { href: `#/tag/${part(e.tag)}`, dir: 'auto' }, piece),
  link: (e, piece) => link(e.url, piece),
};

// rich turns mentions, hashtags and URLs into links, and shortcodes into emoji. For posts the server
// supplies the positions of the links, in code points rather than UTF-16 units.
export function rich(text, entities) {
  if (!entities) return text.split(/(\s+)/).flatMap(word);
  const chars = [...text], pieces = [];
  let at = 0;
  for (const e of entities) {
    const piece = chars.slice(e.start, e.end).join('');
    pieces.push(...emojify(chars.slice(at, e.start).join('')), leads[e.type]?.(e, piece) ?? piece);
    at = e.end;
  }
  return [...pieces, ...emojify(chars.slice(at).join(''))];
}

// word links a URL or a mention in text that has no entities, such as a bio.
function word(w) {
  if (/^@\w+$/.test(w)) return leads.mention({ user: w }, w);
  return /^https?:/i.test(w) ? link(w, w) : emojify(w);
}

export const audiences = { public: 'Public', unlisted: 'Unlisted', followers: 'Followers only', direct: 'Direct message' };

// readersOf returns the recipients of a reply to a direct message: the other participants, or the
// viewer for a note to self.
export function readersOf(p) {
  const others = [...new Set([p.author, ...(p.mentions ?? [])])].filter((id) => id !== viewer().id);
  return others.length ? others : [viewer().id];
}

// warning returns what covers a post until the reader opens it, if anything does.
export const warning = (p) => p.content_warning ?? (p.sensitive ? 'Sensitive content' : undefined);

const kinds = { image: 'Image', video: 'Video', audio: 'Audio' };
export const mediaKind = (m) => kinds[m.type.split('/')[0]] ?? 'File';

// filteredBy returns the label for a post that matches the viewer's filters with an action.
export function filteredBy(p, action) {
  const titles = [...(p.filtered ?? []), ...(p.reposted?.filtered ?? [])].filter((m) => m.filter.action === action).map((m) => m.filter.title);
  return titles.length ? `Filtered: ${[...new Set(titles)].join(', ')}` : undefined;
}

// gist is a post's summary, for places where a content warning cannot be opened.
export const gist = (p) => filteredBy(p, 'warn') ?? (warning(p) ? `⚠ ${warning(p)}` : p.text || (p.media?.map(mediaKind).join(', ') ?? ''));
