// Reading the moderators' lists, and keeping them current.

import { useEffect } from 'preact/hooks';
import { api } from '../core/api';
import { hasStatus } from '../core/http';
import { t } from '../core/i18n';
import { type Loaded, type Page, usePages } from '../core/load';
import { viewer } from '../core/session';
import type { Schemas, User } from '../core/types';
import { unread } from '../store/unread';
import { loadUsers, userOf } from '../store/users';
import { sayError } from '../ui/toast';

export type Report = Schemas['Report'];
export type Deed = Schemas['Action'];

/** What stands for the operator where the API has the ID of a moderator. */
export const operatorID = 'operator';

/** The most items of a page, and the most reports of a request. */
export const maxAtOnce = 100;

const shown = new Set<() => Promise<void>>();

/** Makes reloadAll read some data again. */
export function useCurrent<L extends Pick<Loaded<unknown>, 'reload'>>(loaded: L) {
  useEffect(() => {
    shown.add(loaded.reload);
    return () => void shown.delete(loaded.reload);
  }, [loaded.reload]);
  return loaded;
}

/** Follows a change, which can affect several lists of a view, and the count in the navigation. */
export async function reloadAll() {
  await Promise.all([unread.moderation.reload(), ...[...shown].map((reload) => reload())]);
}

type Read<T> = (cursor: string | undefined) => Promise<Page<T> & { shards?: Schemas['Coverage'] }>;

/** Is usePages for a list that reloadAll reads again. It warns if a part of the cluster did not answer. */
export function useList<T>(key: string, read: Read<T>, options?: { isLive?: boolean }) {
  async function checked(cursor: string | undefined) {
    const page = await read(cursor);
    if (page.shards && page.shards.answered < page.shards.asked)
      sayError(t('Some servers did not respond, so this list may be incomplete'));
    return page;
  }
  return useCurrent(usePages(`moderation ${key}`, checked, options));
}

/** Waits for the accounts that a page of reports names. */
export async function withPeople<P extends Page<Report>>(reading: Promise<P>) {
  const page = await reading;
  await loadUsers(page.items.flatMap((r) => [r.user, r.reporter, r.assignee]).filter((id) => id !== operatorID));
  return page;
}

const maxPagesCounted = 20;

/** Returns an account's open reports, which the queue may not have loaded yet. Of a deleted account, it returns those in known. */
export async function openReportsAbout(user: string, known: Report[]) {
  function unlessDeleted(error: unknown): Page<Report> {
    if (!hasStatus(error, 404)) throw error;
    return { items: known.filter((r) => r.user === user) };
  }
  const all: Report[] = [];
  let cursor: string | undefined;
  for (let pages = 0; pages < maxPagesCounted && (pages === 0 || cursor); pages++) {
    const page = await api.get('/v1/moderation/users/{user}/reports', { user, cursor, limit: maxAtOnce }).catch(unlessDeleted);
    all.push(...page.items);
    cursor = page.next;
  }
  return all;
}

/** Returns the account that a report is about. Members cannot look up a hidden one, which therefore has only its username. */
export function subjectOf(report: Pick<Report, 'user' | 'username'>): User {
  const known = userOf(report.user);
  return known.username ? known : { ...known, username: report.username, display_name: '' };
}

/** Groups reports by their account, in the order of each account's first. */
export function byAccount(reports: Report[]) {
  const groups = new Map<string, [Report, ...Report[]]>();
  for (const report of reports) {
    const group = groups.get(report.user);
    if (group) group.push(report);
    else groups.set(report.user, [report]);
  }
  return [...groups.values()];
}

export const isComplaint = (report: Report) => report.kind === 'report';

/** Such an action lasts until it ends or is lifted, and resolves all complaints about its account. */
export const restricts = (action: string) => ['silence', 'suspend', 'disable', 'sensitive'].includes(action);

const rankOf = (user: User | undefined) => ['member', 'moderator', 'admin'].indexOf(user?.role ?? 'member');

/** Only someone with a higher role can act on an account. */
export const canActOn = (user: User, moderator = viewer.value) => rankOf(moderator) > rankOf(user);
