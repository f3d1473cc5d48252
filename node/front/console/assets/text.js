// The text of posts and profiles, and who can read a post.

import { el } from './dom.js';
import { federation, part, viewer, whoIs } from './api.js';
import { emojify } from './emoji.js';
import { fullName } from './users.js';

const outward = (href, ...label) => el('a', { href, target: '_blank', rel: 'noopener noreferrer nofollow', title: href }, label);

function link(address, piece) {
  if (!URL.canParse(address)) return piece;
  const short = piece.replace(/^https?:\/\/(www\.)?/i, '').replace(/\/$/, '');
  const most = Math.max(38, `${short}/`.indexOf('/') + 1); // a part of a host could pass for another
  return outward(address, short.length > most + 2 ? `${short.slice(0, most)}…` : short);
}

const leads = {
  mention: (e, piece) => el('a', { href: `#/user/${part(e.user)}`, dir: 'ltr' }, piece),
  tag: (e, piece) => el('a', { href: `#/tag/${part(e.tag)}`, dir: 'auto' }, piece),
  link: (e, piece) => link(e.url, piece),
};

// rich turns mentions, hashtags and URLs into links, and shortcodes into emoji. For posts the server
// supplies the positions of the links, in code points rather than UTF-16 units. origin is that of a remote text.
export function rich(text, entities, origin) {
  if (!entities) return text.split(linked).flatMap((piece, i) => (i % 2 ? guess(piece, origin) : emojify(piece, origin)));
  const chars = [...text], pieces = [];
  let at = 0;
  for (const e of entities) {
    const piece = chars.slice(e.start, e.end).join('');
    pieces.push(...emojify(chars.slice(at, e.start).join(''), origin), leads[e.type]?.(e, piece) ?? piece);
    at = e.end;
  }
  return [...pieces, ...emojify(chars.slice(at).join(''), origin)];
}

const elements = /^(p|br|span|abbr|del|s|pre|blockquote|code|b|strong|u|sub|sup|i|em|h[1-5]|ul|ol|li|ruby|rt|rp)$/;
const schemes = /^(https?|dat|dweb|ipfs|ipns|ssb|gopher|xmpp|magnet|gemini):/i;
const unescaped = (s) => s.replace(/&(?:#(\d+)|(amp|lt|gt));/g, (_, code, name) => (code ? String.fromCharCode(code) : { amp: '&', lt: '<', gt: '>' }[name]));

function opened(name, a, label) {
  if (a['data-tag']) return leads.tag({ tag: a['data-tag'] });
  if ('data-user' in a) return leads.mention({ user: a['data-user'] || label });
  if (name === 'a' && schemes.test(a.href)) return outward(a.href);
  const node = el(elements.test(name) ? name : 'span', { lang: a.lang, title: a.title, start: a.start, reversed: a.reversed, class: /^(invisible|ellipsis)$/.exec(a.class)?.[0] });
  if (a.value) node.setAttribute('value', a.value);
  return node;
}

// formatted builds the nodes for the HTML of another server. The server has sanitized it and gives it one spelling.
// All the same, only the elements and attributes above are created, and the browser parses nothing.
export function formatted(html, origin) {
  const open = [el('div')];
  for (const [, end, name, attributes, text] of html.matchAll(/(?:<(\/?)(\w+)([^>]*)>|^)([^<]*)/g)) {
    if (end) open.length = Math.max(1, open.length - 1);
    else if (name) {
      const node = opened(name, Object.fromEntries([...attributes.matchAll(/([\w-]+)="([^"]*)"/g)].map((m) => [m[1], unescaped(m[2])])), text);
      open.at(-1).append(node);
      if (name !== 'br') open.push(node);
    }
    if (text) open.at(-1).append(...emojify(unescaped(text), open.at(-1).closest('pre, code') ? {} : origin ?? {}));
  }
  return [...open[0].childNodes];
}

// prose returns the element for the text of a post or a profile, which is formatted if it has html.
export const prose = (attributes, { text, html, entities, origin }) => (html
  ? el('div', { dir: 'auto', ...attributes, class: `${attributes.class} formatted` }, formatted(html, origin))
  : el('p', { dir: 'auto', ...attributes }, rich(text, entities, origin)));

// linked finds URLs, mentions and hashtags in text that has no entities, such as a bio. A URL does not end
// in punctuation or in a bracket that it did not open. Without a scheme, it needs www or a common domain.
const linked = /(?<![\p{L}\p{N}_@#&/=.-])((?:https?:\/\/|www\.|(?=[a-z\d][a-z\d.-]*\.(?:com|org|net|io|dev|social)(?![\w@-]|\.\w)))(?:\([^\s()]*\)|[^\s()<>"])+(?<![.,;:!?'’”\]])|@\w[\w.-]*@[\w-]+(?:\.[\w-]+)+|@\w+(?![\p{L}\w@]|\.\w)|#[\p{N}_]*\p{L}[\p{L}\p{M}\p{N}_]*)/iu;

function guess(piece, origin) {
  // On another server, @ada is not our member.
  if (piece[0] === '@') return (piece.includes('@', 1) ? federation.get() : !origin) ? leads.mention({ user: piece }, piece) : piece;
  if (piece[0] === '#') return leads.tag({ tag: piece.slice(1) }, piece);
  return link(/^https?:/i.test(piece) ? piece : `https://${piece}`, piece);
}

const linkLength = 23;
const clusters = (text) => [...(Intl.Segmenter ? new Intl.Segmenter().segment(text) : text)].length;
const asLink = (address) => 'x'.repeat(Math.min(clusters(address), linkLength));

// lengthOf counts as the server does: characters as readers see them, a link as at most 23, and a mention without
// its domain. Only the server knows all top-level domains, which links without a scheme need.
export const lengthOf = (text) => clusters(text.replace(/https?:\/\/\S+/gi, asLink).replace(/(@\w[\w.-]*)@[\p{L}\p{N}_.-]*[\p{L}\p{N}_]/gu, '$1')
  .replace(/(?<![\w.@+-])[\w.@+-]+\.[a-z]{2,}\b(?:[/?#]\S*[\w/])?/g, asLink));

export const audiences = { public: 'Public', unlisted: 'Unlisted', followers: 'Followers only', direct: 'Direct message' };

// readersOf returns the recipients of a reply to a direct message: the other participants, or the
// viewer for a note to self.
export function readersOf(p) {
  const others = [...new Set([p.author, ...(p.mentions ?? [])])].filter((id) => id !== viewer().id);
  return others.length ? others : [viewer().id];
}

export const namesOf = (ids) => ids.map((id) => fullName(whoIs(id))).join(', ');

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
