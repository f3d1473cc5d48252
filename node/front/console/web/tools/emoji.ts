// The names and keywords of Unicode's emoji, from emoji-picker-element-data, in each language of the app that it has.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { Plugin } from 'vite';
import { localesDir } from './catalogs.ts';

interface Source {
  emoji: string;
  annotation: string;
  tags?: string[];
  shortcodes?: string[];
  group: number;
  order: number;
  version: number;
  skins?: { emoji: string; tone: number | number[] }[];
}

const moduleName = 'virtual:emoji';
const components = 2; // the group of skin tones and hair styles, which are no emoji by themselves
const dataDir = dirname(createRequire(import.meta.url).resolve('emoji-picker-element-data/package.json'));
const fileOf = (language: string) => join(dataDir, language, language === 'en' ? 'emojibase' : 'cldr', 'data.json');

/** Returns the language of a module, if that is one of the data files. */
export const emojiLanguageOf = (file: string) => /emoji-picker-element-data[\\/]([\w-]+)[\\/]\w+[\\/]data\.json$/.exec(file)?.[1];

/** Returns the rows that src/compose/emoji-data.d.ts describes. */
function reduce(file: string, isEnglish: boolean) {
  const all: Source[] = JSON.parse(readFileSync(file, 'utf8'));
  return all
    .filter(({ group }) => group !== components)
    .sort((a, b) => a.order - b.order)
    .map(({ emoji, annotation, tags = [], shortcodes = [], group, version, skins = [] }) => {
      const named = annotation.toLowerCase().split(' ');
      const keywords = tags.filter((tag) => !named.includes(tag)).join(' ');
      if (!isEnglish) return [emoji, annotation, keywords];
      const codes = shortcodes.filter((code) => code !== named.join('_')).join(' ');
      const tones = skins.filter(({ tone }) => typeof tone === 'number').map((skin) => skin.emoji);
      return [emoji, annotation, keywords, codes, group, version, ...tones];
    });
}

/** The data files stay modules of their package, so that its licence is listed with the others. */
export const emoji: Plugin = {
  name: 'emoji',
  enforce: 'pre',
  resolveId: (id) => (id === moduleName ? `\0${moduleName}` : null),
  load(id) {
    const language = emojiLanguageOf(id);
    if (language) return { code: JSON.stringify(reduce(id, language === 'en')), moduleType: 'json' };
    if (id !== `\0${moduleName}`) return null;
    const loader = (code: string) => `() => import(${JSON.stringify(fileOf(code))}).then((data) => data.default)`;
    const others = readdirSync(localesDir).filter((code) => code !== 'en' && existsSync(fileOf(code)));
    const translated = others.sort().map((code) => `${JSON.stringify(code)}: ${loader(code)}`);
    return { code: `export const english = ${loader('en')}; export const translated = { ${translated} };`, moduleType: 'js' };
  },
};
