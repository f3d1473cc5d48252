// The text of posts and profiles. It is never parsed as markup by the browser.

import { type ComponentChild, type ComponentChildren, h } from 'preact';
import { segment, tagPath } from '../core/links';
import type { Origin, Schemas } from '../core/types';
import { isFederating } from '../store/community';
import { classes } from './classes';
import { emojify } from './emoji';

/** A link to another site. */
export const Outward = ({ href, children, ...rest }: { href: string; class?: string; title?: string; children: ComponentChildren }) => (
  <a href={href} target="_blank" rel="noopener noreferrer nofollow" {...rest}>
    {children}
  </a>
);

function link(address: string, piece: string) {
  if (!URL.canParse(address)) return piece;
  const short = piece.replace(/^https?:\/\/(www\.)?/i, '').replace(/\/$/, '');
  const most = Math.max(38, `${short}/`.indexOf('/') + 1); // a part of a host could pass for another
  return (
    <Outward href={address} title={address}>
      <bdi>{short.length > most + 2 ? `${short.slice(0, most)}…` : short}</bdi>
    </Outward>
  );
}

/** user is an ID or an @name. */
const mention = (user: string, label: ComponentChildren) => (
  <a href={user.startsWith('@') ? `/${segment(user)}` : `/user/${segment(user)}`} dir="ltr">
    {label}
  </a>
);

const hashtag = (tag: string, label: ComponentChildren) => (
  <a href={tagPath(tag)} dir="auto">
    {label}
  </a>
);

// Finds URLs, mentions and hashtags in text that has no entities, such as a bio. A URL does not end in
// punctuation or in a bracket that it did not open. Without a scheme, it needs www or a common domain.
const linked =
  /(?<![\p{L}\p{N}_@#&/=.-])((?:https?:\/\/|www\.|(?=[a-z\d][a-z\d.-]*\.(?:com|org|net|io|dev|social)(?![\w@-]|\.\w)))(?:\([^\s()]*\)|[^\s()<>"])+(?<![.,;:!?'’”\]])|@\w[\w.-]*@[\w-]+(?:\.[\w-]+)+|@\w+(?![\p{L}\w@]|\.\w)|#[\p{N}_]*\p{L}[\p{L}\p{M}\p{N}_]*)/iu;

function guess(piece: string, origin?: Origin) {
  // On another server, @ada is not our member.
  if (piece[0] === '@') return (piece.includes('@', 1) ? isFederating.value : !origin) ? mention(piece, piece) : piece;
  if (piece[0] === '#') return hashtag(piece.slice(1), piece);
  return link(/^https?:/i.test(piece) ? piece : `https://${piece}`, piece);
}

/**
 * Turns mentions, hashtags and URLs into links, and shortcodes into emoji. For posts the server supplies the
 * positions of the links, in code points rather than UTF-16 units. origin is that of a remote text.
 */
export function rich(text: string, entities?: Schemas['Entity'][], origin?: Origin): ComponentChild[] {
  if (!entities) return text.split(linked).map((piece, i) => (i % 2 ? guess(piece, origin) : emojify(piece, origin)));
  const chars = [...text];
  const pieces: ComponentChild[] = [];
  let at = 0;
  for (const { start, end, user, tag, url } of entities) {
    const piece = chars.slice(start, end).join('');
    pieces.push(emojify(chars.slice(at, start).join(''), origin));
    pieces.push((user && mention(user, piece)) || (tag && hashtag(tag, piece)) || (url && link(url, piece)) || piece);
    at = end;
  }
  return [...pieces, emojify(chars.slice(at).join(''), origin)];
}

const elements = /^(p|br|span|abbr|del|s|pre|blockquote|code|b|strong|u|sub|sup|i|em|h[1-5]|ul|ol|li|ruby|rt|rp)$/;
const schemes = /^(https?|dat|dweb|ipfs|ipns|ssb|gopher|xmpp|magnet|gemini):/i;
const entityNames: Record<string, string> = { amp: '&', lt: '<', gt: '>' };
const unescaped = (text: string) =>
  text.replace(/&(?:#(\d+)|(amp|lt|gt));/g, (_, code, name) => (code ? String.fromCharCode(code) : (entityNames[name] ?? '')));

interface Open {
  name: string;
  attributes: Record<string, string | undefined>;
  children: ComponentChild[];
  text: string;
}

function element({ name, attributes: a, children, text }: Open) {
  if (a['data-tag']) return hashtag(a['data-tag'], children);
  if ('data-user' in a) return mention(a['data-user'] || text, children);
  if (name === 'a' && a.href && schemes.test(a.href)) return h(Outward, { href: a.href, title: a.href, children });
  const kept = { lang: a.lang, title: a.title, start: a.start, value: a.value, reversed: 'reversed' in a || undefined };
  return h(elements.test(name) ? name : 'span', { ...kept, class: /^(invisible|ellipsis)$/.exec(a.class ?? '')?.[0] }, ...children);
}

/**
 * Builds the elements for the HTML of another server. The server has sanitized it and gives it one spelling.
 * All the same, only the elements and attributes above are created.
 */
export function formatted(html: string, origin?: Origin) {
  const root: Open = { name: '', attributes: {}, children: [], text: '' };
  const open: Open[] = [];
  const top = () => open.at(-1) ?? root;
  function close() {
    const done = open.pop();
    if (!done) return;
    top().children.push(element(done));
    top().text += done.text;
  }
  for (const [, isEnd, name, attributes = '', escaped] of html.matchAll(/(?:<(\/?)(\w+)([^>]*)>|^)([^<]*)/g)) {
    const pairs = [...attributes.matchAll(/([\w-]+)="([^"]*)"/g)].map(([, key, value = '']) => [key, unescaped(value)]);
    if (name && !isEnd) open.push({ name, attributes: Object.fromEntries(pairs), children: [], text: '' });
    if (isEnd || name === 'br') close();
    if (!escaped) continue;
    const text = unescaped(escaped);
    top().children.push(open.some((o) => o.name === 'pre' || o.name === 'code') ? text : emojify(text, origin ?? {}));
    top().text += text;
  }
  while (open.length > 0) close();
  return root.children;
}

interface ProseProps {
  text: string;
  html?: string;
  entities?: Schemas['Entity'][];
  origin?: Origin;
  class?: string;
  lang?: string;
}

/** The text of a post or a profile, which is formatted if it has html. Each line has its own direction. */
export const Prose = ({ text, html, entities, origin, class: name = 'text', lang }: ProseProps) =>
  html ? (
    <div class={classes(name, 'formatted')} dir="auto" lang={lang}>
      {formatted(html, origin)}
    </div>
  ) : (
    <p class={name} dir="auto" lang={lang}>
      {rich(text, entities, origin)}
    </p>
  );
