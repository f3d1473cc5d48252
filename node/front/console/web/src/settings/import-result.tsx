// What an import has brought, and what it has skipped.

import { urlOf } from '../core/api';
import { download } from '../core/download';
import { fill, list, number, plural, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { Titles } from '../ui/titles';
import { listNames } from './importing';

type Imported = Schemas['Imported'];

const maxFailedRows = 20;

function summary(made: Imported) {
  const parts = [
    made.profile && t('your profile'),
    made.posts && plural(made.posts, '{count} post', '{count} posts'),
    made.scheduled_posts && plural(made.scheduled_posts, '{count} scheduled post', '{count} scheduled posts'),
    made.following && plural(made.following, '{count} follow', '{count} follows'),
    made.list_members && plural(made.list_members, '{count} list member', '{count} list members'),
    made.blocks && plural(made.blocks, '{count} block', '{count} blocks'),
    made.mutes && plural(made.mutes, '{count} mute', '{count} mutes'),
    made.bookmarks && plural(made.bookmarks, '{count} bookmark', '{count} bookmarks'),
    made.blocked_domains && plural(made.blocked_domains, '{count} blocked domain', '{count} blocked domains'),
    made.files && plural(made.files, '{count} file', '{count} files'),
  ].filter((part) => typeof part === 'string');
  return parts.length > 0 ? t('Imported {things}.', { things: list(parts) }) : t('Imported nothing new.');
}

const skippedNames = (): Record<string, string> => ({
  profile: t('Profile'),
  post: t('Posts'),
  'scheduled-post': t('Scheduled posts'),
  email: t('Email address'),
  reply: t('Replies'),
  repost: t('Reposts'),
  quote: t('Quotes'),
  visibility: t('Visibility'),
  like: t('Likes'),
  file: t('Media'),
  follower: t('Followers'),
  friend: t('Friends'),
  filter: t('Filters'),
  following: listNames().following,
  list: listNames().lists,
  'list-member': t('List members'),
  block: listNames().blocks,
  mute: listNames().mutes,
  bookmark: listNames().bookmarks,
  'blocked-domain': listNames().domains,
});

const reasons = (): Record<Schemas['Skip']['reason'], string> => ({
  exists: t('Already here'),
  deleted: t('Being deleted'),
  future: t('Dated in the future'),
  invalid: t('Not allowed here'),
  malformed: t('Not readable'),
  'no-such-list': t('List not found'),
  'no-such-post': t('Post not found'),
  'no-such-user': t('Account not found, or its server did not answer'),
  'not-importable': t('Cannot be imported'),
  removed: t('Removed by a moderator'),
  repeated: t('Listed twice'),
  unknown: t('Unknown kind of data'),
  yourself: t('Your own account'),
});

const FailedRows = ({ job, count, rows = [] }: { job: string; count: number; rows: Imported['failed'] }) => (
  <>
    <p>{plural(count, '{count} row cannot be imported.', '{count} rows cannot be imported.')}</p>
    <ul class="import-skipped">
      {rows.slice(0, maxFailedRows).map((row) => (
        <li key={row.line}>
          {fill(t('Line {line}: {value}', { line: row.line }), { value: <bdi>{row.value}</bdi> })}
          <bdi class="dim line">{row.reason}</bdi>
        </li>
      ))}
    </ul>
    <Button onClick={() => download(urlOf('/v1/users/{user}/imports/{id}/failures', { user: 'me', id: job }), 'failed_rows.csv')}>
      {t('Download the failed rows')}
    </Button>
  </>
);

const Skipped = ({ all }: { all: Imported['skipped'] }) => (
  <details>
    <summary class="dim">{t('What was skipped')}</summary>
    <ul class="import-skipped">
      {all.map(({ type, count, reason, detail }) => (
        <li key={`${type} ${reason}`}>
          {skippedNames()[type] ?? t('Other data')} <span class="pill">{number(count)}</span>
          <span class="dim line">{reasons()[reason]}</span>
          {detail && <bdi class="dim line">{detail}</bdi>}
        </li>
      ))}
    </ul>
  </details>
);

export const ImportResult = ({ job, result }: { job: string; result: Imported }) => (
  <>
    <p class="ok">{summary(result)}</p>
    {!result.complete && <p>{t('The file is incomplete.')}</p>}
    {result.omitted && <p>{fill(t('Not part of an export: {things}'), { things: <bdi lang="en">{result.omitted.join(', ')}</bdi> })}</p>}
    <Titles lines={result.titles} />
    {result.failed_rows ? (
      <FailedRows job={job} count={result.failed_rows} rows={result.failed} />
    ) : (
      result.skipped.length > 0 && <Skipped all={result.skipped} />
    )}
  </>
);
