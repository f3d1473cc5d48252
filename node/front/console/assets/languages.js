// The languages that a post can be marked with.

const codes = `af am ar az be bg bn bo br bs ca cs cy da de el en eo es et eu fa fi fo fr fy ga gd gl gu ha he hi hr ht hu hy id ig is it ja jv ka kk km kn ko ku ky
la lb lo lt lv mg mi mk ml mn mr ms mt my nb ne nl nn oc om or pa pl ps pt qu ro ru rw sd si sk sl so sq sr su sv sw ta te tg th ti tk tl tr tt ug uk ur uz vi xh yi yo zh zu`.split(/\s+/);
const names = new Intl.DisplayNames('en', { type: 'language' });

export function languageName(code) {
  try {
    return names.of(code);
  } catch {
    return code; // valid in BCP 47, but not for Intl
  }
}

// languages returns names by code: none, the chosen one and the browser's first, then the rest alphabetically.
export function languages(chosen, none) {
  const first = [chosen, ...navigator.languages.map((tag) => tag.split('-')[0])].filter(Boolean);
  const rest = codes.map((code) => [code, languageName(code)]).sort(([, a], [, b]) => a.localeCompare(b));
  return Object.fromEntries([['', none], ...first.map((code) => [code, languageName(code)]), ...rest]);
}
