// Reading what people type and paste, on any keyboard.

const rightToLeft = /[\p{sc=Arab}\p{sc=Hebr}\p{sc=Syrc}\p{sc=Thaa}\p{sc=Nkoo}\p{sc=Adlm}]/u;

/** Returns the dir of a text field. Browsers would judge by the first letter, even if that is in a mention, a link or a shortcode. */
export function directionOf(text: string, isUsuallyRightToLeft: boolean) {
  const letter = /\p{L}/u.exec(text.replace(/@[\w.@-]+|https?:\S+|:\w+:/g, ''))?.[0];
  if (!letter) return isUsuallyRightToLeft ? 'rtl' : 'auto';
  return rightToLeft.test(letter) && letter !== /\p{L}/u.exec(text)?.[0] ? 'rtl' : 'auto';
}

/** Returns the key of a shortcut. On a keyboard of another script, that is the Latin letter in its place. */
export function shortcutOf({ key, code }: Pick<KeyboardEvent, 'key' | 'code'>) {
  if (/^[ -~\p{sc=Latn}]+$/u.test(key)) return key;
  return key === '؟' ? '?' : ({ Slash: '/', Period: '.' }[code] ?? code.replace(/^Key(.)$/, (_, letter) => letter.toLowerCase()));
}

/** Replaces full-width characters and the digits of other scripts, as in a username or a code. */
export const toASCII = (text: string) =>
  text.normalize('NFKC').replace(/\p{Nd}/gu, (digit) => {
    let value = 0; // Unicode has each set of digits in a row
    while (/\p{Nd}/u.test(String.fromCodePoint((digit.codePointAt(0) ?? 0) - value - 1))) value++;
    return String(value % 10);
  });

/** Says what is meant by files that come with text. Office programs add a picture of their text, and others the names or the URL of their files. */
export function meaningOf(text: string, types: readonly string[], names: string[]) {
  const isAboutFile = (line: string) => /^((https?|file|blob|data):\S+)?$/.test(line) || names.some((name) => line.endsWith(name));
  if (text.split(/[\r\n]/).every((line) => isAboutFile(line.trim()))) return 'files';
  return types.includes('text/html') || types.includes('text/rtf') ? 'text' : 'both';
}
