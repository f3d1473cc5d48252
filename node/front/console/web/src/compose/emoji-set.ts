// The emoji on offer, Unicode's and the community's, and searching them.

import { english, translated } from 'virtual:emoji';
import { ignore } from '../core/http';
import { language } from '../core/i18n';
import { storedJSON } from '../core/stored';
import { customEmoji, type Emoji } from '../store/emoji';

export interface Choice {
  /** The emoji without a skin tone, or :shortcode:. */
  id: string;
  name: string;
  /** The number of one of Unicode's groups, or the category of a custom emoji. */
  group: number | string;
  /** Its names and shortcodes, and the words of those and of its keywords, folded. */
  names: string[];
  words: string[];
  tones?: string[];
  custom?: Emoji;
}

const maxRecent = 16;

/** From 1, the lightest, to 5. */
export const skinTone = storedJSON<number>('skin-tone');
export const recentEmoji = storedJSON<string[]>('recent-emoji');

export const textOf = ({ id, tones }: Choice) => tones?.[(skinTone.value ?? 0) - 1] ?? id;

export function remember({ id }: Choice) {
  recentEmoji.value = [...new Set([id, ...(recentEmoji.peek() ?? [])])].slice(0, maxRecent);
}

/** Returns the words of a text, without case and accents. */
const wordsOf = (text: string) =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replace(/[\u0300-\u036f]/g, '')
    .split(/[\s_:,“”()]+/)
    .filter(Boolean);

const indexed = (names: string[], keywords: string) => ({
  names: names.map((name) => wordsOf(name).join(' ')),
  words: wordsOf(`${names.join(' ')} ${keywords}`),
});

/** The version of Unicode's list that is offered on every device. */
const oldestVersion = 13.1;

/** Returns the newest version that this device has a font for. It would show later emoji as boxes, which have no colour. */
function supportedVersion(rows: Awaited<ReturnType<typeof english>>) {
  const samples = new Map<number, string>();
  for (const [id, , , , , version] of rows) {
    // A sequence that the font lacks is drawn as its parts, in colour.
    if (version > oldestVersion && [...id].length === 1 && !samples.has(version)) samples.set(version, id);
  }
  const pen = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
  function isColoured(sample: string) {
    if (!pen) return false;
    pen.clearRect(0, 0, 20, 20);
    pen.font = '16px sans-serif';
    pen.fillText(sample, 0, 16);
    return pen.getImageData(0, 0, 20, 20).data.some((value, i) => i % 4 === 0 && value > 100);
  }
  return Math.max(oldestVersion, ...[...samples].filter(([, sample]) => isColoured(sample)).map(([version]) => version));
}

async function loadUnicode(): Promise<Choice[]> {
  const [rows, localRows] = await Promise.all([english(), translated[language]?.().catch(ignore)]); // English will do
  const local = new Map(localRows?.map(([id, name, keywords]) => [id, { name, keywords }]));
  const newest = supportedVersion(rows);
  return rows.flatMap(([id, englishName, englishKeywords, shortcodes, group, version, ...tones]) => {
    const { name = englishName, keywords = '' } = local.get(id) ?? {};
    const index = indexed([name, englishName, ...shortcodes.split(' ')], `${keywords} ${englishKeywords}`);
    return version > newest ? [] : { id, name, group, tones, ...index };
  });
}

let unicode: Choice[] | undefined;

export async function loadEmojiSet(): Promise<Choice[]> {
  unicode ??= await loadUnicode();
  const offered = [...customEmoji.peek().values()].filter(({ hidden }) => !hidden);
  const own = offered.map((custom) => {
    const { shortcode: name, category = '' } = custom;
    return { id: `:${name}:`, name, group: category, custom, ...indexed([name], category) };
  });
  return [...own, ...unicode];
}

/** Returns the emoji that match every word of a query: by name before by keyword, and by whole words before by their beginnings. */
export function searchEmoji(all: Choice[], query: string) {
  const wanted = wordsOf(query);
  const phrase = wanted.join(' ');
  const hasNoSpaces = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]/u.test(phrase);
  const tests: ((choice: Choice) => boolean)[] = [
    ({ id, names }) => id === query.trim() || names.includes(phrase),
    ({ names }) => names.some((name) => ` ${name} `.includes(` ${phrase} `)),
    ({ words }) => wanted.every((word) => words.includes(word)),
    ({ names }) => names.some((name) => name.startsWith(phrase)),
    ({ words }) => wanted.every((begun) => words.some((word) => (hasNoSpaces ? word.includes(begun) : word.startsWith(begun)))),
  ];
  return phrase ? [...new Set(tests.flatMap((test) => all.filter(test)))] : [];
}
