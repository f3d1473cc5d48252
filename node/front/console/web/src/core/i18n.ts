// Translation, and numbers and dates by locale. Messages are English, and are looked up in gettext catalogues.

import type { ComponentChildren } from 'preact';
import { messageKey } from './message-key';
import { preferences } from './preferences';

type Catalog = Record<number, string | string[]>;
type Values = Record<string, string | number>;

const byLanguage = (files: Record<string, () => Promise<Catalog>>) =>
  new Map(Object.entries(files).map(([path, load]) => [path.split('/').at(-2) ?? '', load]));
const loaders = byLanguage(import.meta.glob<Catalog>('../../../../../locales/*/app.po', { import: 'default' }));
const deferredLoaders = byLanguage(import.meta.glob<Catalog>('../../../../../locales/*/app.po', { import: 'default', query: '?deferred' }));

/** The languages of the app. */
export const languages = ['en', ...loaders.keys()];

const base = (tag: string) => tag.split('-')[0]?.toLowerCase() ?? '';
const wanted = [preferences.language.value, ...navigator.languages];

/** The reader's language, even if the app lacks it. */
export const ownLanguage = base(wanted.find(Boolean) ?? '');

/** The language of the app's text. */
export let language = wanted.map(base).find((code) => languages.includes(code)) ?? 'en';

/** The locale of numbers and dates: the language, with the reader's region if the browser names one. */
export const locale = () => navigator.languages.find((tag) => base(tag) === language && /^[a-z]+(-[a-z\d]{2,4})*$/i.test(tag)) ?? language;

let catalog: Catalog = {};

/** Loads the catalogue of the reader's language. The app is in English if that fails. */
export async function loadCatalog() {
  try {
    catalog = (await loaders.get(language)?.()) ?? {};
  } catch {
    language = 'en';
  }
  document.documentElement.lang = language;
  document.documentElement.dir = isRightToLeft() ? 'rtl' : 'ltr';
}

/** Adds the messages of Moderation, Settings and other rare views, which are half of all. They are in English if that fails. */
export async function loadDeferredCatalog() {
  Object.assign(
    catalog,
    await deferredLoaders
      .get(language)?.()
      .catch(() => undefined),
  );
}

export const isRightToLeft = (tag = language) => ['ar', 'fa', 'he', 'ps', 'sd', 'ug', 'ur', 'yi'].includes(base(tag));

function format(text: string, values: Values = {}) {
  return text.replace(/\{(\w+)\}/g, (placeholder, name: string) => {
    const value = values[name] ?? placeholder;
    return typeof value === 'number' ? number(value) : value;
  });
}

function lookUp(message: string, context?: string) {
  const found = catalog[messageKey(message, context)];
  return typeof found === 'string' ? found : message;
}

/** Translates a message, and fills in its {placeholders}. Those without a value stay, for fill. */
export const t = (message: string, values?: Values) => format(lookUp(message), values);

/** Is like t, for a message that has several meanings, such as "Post". */
export const tc = (context: string, message: string, values?: Values) => format(lookUp(message, context), values);

const formats = new Map<string, unknown>();

// Constructing a formatter costs a hundred times as much as using it.
function cached<T>(key: string, create: () => T) {
  if (!formats.has(key)) formats.set(key, create());
  return formats.get(key) as T;
}

/** Translates a message that depends on a number, which is its {count}. */
export function plural(count: number, one: string, other: string, values?: Values) {
  const forms = catalog[messageKey(one)];
  let text = count === 1 ? one : other;
  if (Array.isArray(forms)) {
    // Catalogues have their forms in the order of Unicode's categories. Many omit one for millions, and end with "other".
    const rules = cached('plural', () => new Intl.PluralRules(language));
    const used = rules.resolvedOptions().pluralCategories;
    const order = (['zero', 'one', 'two', 'few', 'many', 'other'] as const).filter((category) => used.includes(category));
    text = forms[order.indexOf(rules.select(count))] ?? forms.at(-1) ?? text;
  }
  return format(text, { count, ...values });
}

/** Fills the placeholders of a translated message with elements. What users wrote goes in here, not through t. */
export const fill = (text: string, values: Record<string, ComponentChildren>) =>
  text.split(/\{(\w+)\}/).map((piece, i) => (i % 2 ? values[piece] : piece));

export const number = (n: number, options: Intl.NumberFormatOptions = {}) =>
  cached(`number ${JSON.stringify(options)}`, () => new Intl.NumberFormat(locale(), options)).format(n);

/** Returns a number as 1.2K. */
export const compact = (n: number) => number(n, { notation: 'compact' });

export const percent = (share: number) => number(share, { style: 'percent' });

export function bytes(n: number) {
  const step = Math.min(4, Math.floor(Math.log10(Math.max(n, 1)) / 3));
  const unit = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte'][step];
  return number(n / 1000 ** step, { style: 'unit', unit, maximumFractionDigits: 1 });
}

/** Returns a length of time, such as "5 minutes". */
export const duration = (n: number, unit: 'second' | 'minute' | 'hour' | 'day') => number(n, { style: 'unit', unit, unitDisplay: 'long' });

type Moment = string | number | Date;

export const date = (at: Moment, options: Intl.DateTimeFormatOptions = { dateStyle: 'medium' }) =>
  cached(`date ${JSON.stringify(options)}`, () => new Intl.DateTimeFormat(locale(), options)).format(new Date(at));

export const dateTime = (at: Moment) => date(at, { dateStyle: 'medium', timeStyle: 'short' });

/** Returns how long ago something was, or its date after a week. */
export function age(at: Moment, now: number) {
  const minutes = Math.floor((now - new Date(at).getTime()) / 60_000);
  const short = (n: number, unit: string) =>
    number(Math.floor(n), { style: 'unit', unit, unitDisplay: language === 'en' ? 'narrow' : 'short' });
  if (minutes < 1) return t('now');
  if (minutes < 60) return short(minutes, 'minute');
  if (minutes < 24 * 60) return short(minutes / 60, 'hour');
  if (minutes < 7 * 24 * 60) return short(minutes / 24 / 60, 'day');
  const isThisYear = new Date(at).getFullYear() === new Date(now).getFullYear();
  return date(at, { day: 'numeric', month: 'short', year: isThisYear ? undefined : 'numeric' });
}

/** Joins texts as "a, b and c". */
export const list = (texts: string[]) => cached('list', () => new Intl.ListFormat(locale())).format(texts);

/** Returns the name of a language, by default in the reader's. */
export function languageName(code: string, inLanguage = language) {
  try {
    return cached(`languages ${inLanguage}`, () => new Intl.DisplayNames(inLanguage, { type: 'language' })).of(code) ?? code;
  } catch {
    return code; // valid in BCP 47, but not for Intl
  }
}
