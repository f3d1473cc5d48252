// Sending an action on reports, and saying for which of them it failed.

import { api } from '../core/api';
import { Problem } from '../core/http';
import { dateTime, plural, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { openDialog } from '../ui/dialog';
import { say } from '../ui/toast';
import { byAccount, type Deed, isComplaint, maxAtOnce, type Report, reloadAll, restricts } from './data';
import { AccountLink } from './parts';

type Order = Omit<Schemas['NewBulkAction'], 'reports'>;

interface Failure {
  report: Report;
  problem: Problem;
}

/** Splits reports into requests. An account's stay together where they fit, so that it is acted on once. */
function batchesOf(reports: Report[], { action }: Order) {
  const resolvesAll = restricts(action);
  const batches: Report[][] = [];
  for (const group of byAccount(reports)) {
    const needed = resolvesAll ? [...group.filter((r) => !isComplaint(r)), ...group.filter(isComplaint)].slice(0, maxAtOnce) : group;
    for (let at = 0; at < needed.length; at += maxAtOnce) {
      const part = needed.slice(at, at + maxAtOnce);
      const last = batches.at(-1);
      if (last && last.length + part.length <= maxAtOnce) last.push(...part);
      else batches.push(part);
    }
  }
  return batches;
}

function showFailures(failures: Failure[], total: number) {
  const lines = new Map<string, Failure & { count: number }>();
  for (const failure of failures) {
    const key = `${failure.report.user} ${failure.problem.message}`;
    lines.set(key, { ...failure, count: (lines.get(key)?.count ?? 0) + 1 });
  }
  openDialog(t('Some reports were skipped'), (close) => (
    <>
      <p>
        {plural(total, 'The action was applied to {done} of {count} report.', 'The action was applied to {done} of {count} reports.', {
          done: total - failures.length,
        })}
      </p>
      <ul class="plain failures">
        {[...lines].map(([key, { report, problem, count }]) => (
          <li key={key}>
            <AccountLink id={report.user} name={report.username} />{' '}
            <span class="dim">{plural(count, '{count} report', '{count} reports')}</span>
            <p class="danger" dir="auto">
              {problem.message}
            </p>
          </li>
        ))}
      </ul>
      <div class="row end">
        <Button class="main" onClick={close}>
          {t('Close')}
        </Button>
      </div>
    </>
  ));
}

/** Says that actions were taken and, after a purge, where its files remain. */
export function sayDone(deeds: Deed[]) {
  const purges = deeds.flatMap((deed) => deed.purged ?? []);
  if (purges.length === 0) return say(t('Done'));
  const backups = [...new Set(purges.flatMap((p) => p.backups))];
  const since = Math.min(...purges.map((p) => Date.parse(p.since)));
  const content = () => (
    <>
      <p>{t('Backups made since {date} may still hold them. Tell the operator.', { date: dateTime(since) })}</p>
      <ul dir="ltr">
        {backups.map((name) => (
          <li key={name} class="text">
            {name}
          </li>
        ))}
      </ul>
    </>
  );
  setTimeout(() => openDialog(t('Files destroyed'), content)); // after the dialog that asked has closed
}

/** It throws if nothing was done for a single reason, so that the dialog stays open. A retry must have the same key. */
export async function actOnReports(reports: Report[], order: Order, key: string) {
  const failures: Failure[] = [];
  const deeds: Deed[] = [];
  try {
    for (const [i, batch] of batchesOf(reports, order).entries()) {
      const body = { ...order, reports: batch.map((r) => r.id) };
      const { results } = await api.post('/v1/moderation/reports/actions', { body }, { key: `${key} ${i}` });
      deeds.push(...results.flatMap((result) => result.action ?? []));
      for (const [at, report] of batch.entries()) {
        const problem = results[at]?.problem;
        if (problem) failures.push({ report, problem: new Problem(problem.status, problem) });
      }
    }
  } finally {
    await reloadAll();
  }
  const [first] = failures;
  if (!first) return sayDone(deeds);
  if (failures.length === reports.length && failures.every((f) => f.problem.message === first.problem.message)) throw first.problem;
  setTimeout(() => showFailures(failures, reports.length)); // after the dialog that asked has closed
}
