// The languages that a post can be marked with.

import { languageName, locale } from '../core/i18n';

const codes = `af am ar az be bg bn bo br bs ca cs cy da de el en eo es et eu fa fi fo fr fy ga gd gl gu ha he hi hr ht hu hy id ig is it ja
  jv ka kk km kn ko ku ky la lb lo lt lv mg mi mk ml mn mr ms mt my nb ne nl nn oc om or pa pl ps pt qu ro ru rw sd si sk sl so sq sr su sv
  sw ta te tg th ti tk tl tr tt ug uk ur uz vi xh yi yo zh zu`.split(/\s+/);

/** Returns names by code: the chosen one and the browser's first, then the rest alphabetically. */
export function postLanguages(chosen: string) {
  const named = (code: string) => [code, languageName(code)] as const;
  const first = [chosen, ...navigator.languages.map((tag) => tag.replace(/-.*/, ''))].filter(Boolean);
  return Object.fromEntries([...first.map(named), ...codes.map(named).sort(([, a], [, b]) => a.localeCompare(b, locale()))]);
}
