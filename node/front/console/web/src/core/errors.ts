// The server's errors are English, and written for developers. These are for members.

import { bytes, language, plural, t } from './i18n';
import type { Schemas } from './types';

export type Code = Schemas['ErrorCode'];
export type Params = Schemas['ErrorParams'];

interface Refusal {
  code?: Code;
  field?: string;
  detail: string;
  params: Params;
}

/** Words the common ones. The error of a job has no params. */
function byCode({ code, field, params: { limit } }: Refusal) {
  switch (code) {
    case 'required':
      return t('This field is required');
    case 'too_short':
      return limit && plural(limit, 'Enter at least {count} character', 'Enter at least {count} characters');
    case 'too_long':
      return limit && plural(limit, 'Enter at most {count} character', 'Enter at most {count} characters');
    case 'post_not_found':
      return field === 'reply_to' ? t('The post that you are replying to is no longer available.') : t('This post is no longer available.');
    case 'too_many_attachments':
      return limit && t('You can attach up to {count} images, or one video or audio file', { count: limit });
    case 'upload_unusable':
      return t('An attachment has expired. Remove it, and attach it again.');
    case 'file_too_large':
      return limit && t('The file is too large. The limit is {size}.', { size: bytes(limit) });
    case 'file_unreadable':
      return t('This file cannot be read. Save a picture as JPEG or PNG, video as MP4, and audio as MP3.');
    case 'content_not_allowed':
      return t('This community does not allow some of these words, links or files.');
    case 'import_type_required':
      return t('The file does not say what it lists. Choose that above.');
    case 'duplicate_poll_option':
      return t('The options of a poll must differ.');
    case 'poll_ended':
      return t('This poll has ended.');
    case 'blocked':
    case 'reply_not_allowed':
    case 'quote_not_allowed':
      return t('The other account does not allow this.');
    case 'new_account_limited':
      return t('New accounts cannot post links, or this often, during their first days.');
    case 'not_in_future':
      return t('Choose a time in the future.');
    case 'wrong_password':
      return t('This password is wrong.');
    default:
      return undefined;
  }
}

function inGeneral(status: number) {
  if (status === 429) return t('Too many attempts. Wait a few minutes and try again.');
  if (status >= 500) return t('The server is busy. Try again in a moment.');
  return status === 404 ? t('Not found') : status === 403 ? t('You are not allowed to do this.') : t('The server did not accept this.');
}

/** Returns what to tell the reader. The reason for a rare error stays in English, which is better than none. */
export function explain(status: number, refusal: Refusal) {
  const known = byCode(refusal);
  if (known) return known;
  const { detail } = refusal;
  if (detail && language === 'en') return detail;
  return detail && status < 429 ? `${inGeneral(status)} \u2068(${detail})\u2069` : inGeneral(status);
}
