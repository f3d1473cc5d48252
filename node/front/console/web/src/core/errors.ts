// The server's errors are English, and written for developers. These are for members.

import { bytes, language, plural, t } from './i18n';

/** The common ones, by a part of "FIELD: DETAIL". n is the first number in the detail. */
const known = (n: number): [RegExp, string][] => [
  [/expected length >= 1$|must not be blank|^text: is required|^text: .*expected required/, t('This field is required')],
  [/expected length >=/, plural(n, 'Enter at least {count} character', 'Enter at least {count} characters')],
  [
    /expected length <=|: must (have|be) at most \d+ characters/,
    plural(n, 'Enter at most {count} character', 'Enter at most {count} characters'),
  ],
  [/^reply_to: there is no/, t('The post that you are replying to is no longer available.')],
  [/there is no (such )?post/, t('This post is no longer available.')],
  [/must be the only attachment|images, or one video/, t('You can attach up to {count} images, or one video or audio file', { count: 4 })],
  [/expire after a day|upload it again/, t('An attachment has expired. Remove it, and attach it again.')],
  [/exceeds the limit of \d+ MiB/, t('The file is too large. The limit is {size}.', { size: bytes(n * 2 ** 20) })],
  [
    /^file: .*(supported formats|unreadable|damaged|is empty|must be an image|send it as|save it as)/,
    t('This file cannot be read. Save it as JPEG, PNG, MP4 or MP3.'),
  ],
  [
    /this community does not allow|is not allowed in this community/,
    t('This community does not allow some of these words, links or files.'),
  ],
  [/^type: is required/, t('The file does not say what it lists. Choose that above.')],
  [/^poll.*listed twice/, t('The options of a poll must differ.')],
  [/the poll has ended/, t('This poll has ended.')],
  [/takes replies only|does not allow you|blocks the other/, t('The other account does not allow this.')],
  [/cannot have a link until|a new account can post/, t('New accounts cannot post links, or this often, during their first days.')],
  [/must be in the future/, t('Choose a time in the future.')],
  [/is not the account's password/, t('This password is wrong.')],
];

function inGeneral(status: number) {
  if (status === 429) return t('Too many attempts. Wait a few minutes and try again.');
  if (status >= 500) return t('The server is busy. Try again in a moment.');
  return status === 404 ? t('Not found') : status === 403 ? t('You are not allowed to do this.') : t('The server did not accept this.');
}

/** Returns what to tell the reader. The reason for a rare error stays in English, which is better than none. */
export function explain(status: number, field: string, detail: string) {
  const found = known(Number(/\d+/.exec(detail)?.[0] ?? 0)).find(([pattern]) => pattern.test(`${field}: ${detail}`));
  if (found) return found[1];
  const rest = detail.replace(/^expected (string|number) (to be )?/, 'must be ');
  const reason = /^(is|must|has|cannot|contains|does|lacks) /.test(rest) ? `This ${rest}` : rest;
  if (reason && language === 'en') return reason;
  return reason && status < 429 ? `${inGeneral(status)} \u2068(${reason})\u2069` : inGeneral(status);
}
