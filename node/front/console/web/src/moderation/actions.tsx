// The dialogs in which moderators act. Each names the accounts, and says how many reports it resolves.

import { api } from '../core/api';
import { newKey } from '../core/http';
import { plural, t, tc } from '../core/i18n';
import { viewerID } from '../core/session';
import type { Schemas, User } from '../core/types';
import { managesAccounts } from '../store/community';
import { nameOf } from '../store/users';
import { Button } from '../ui/button';
import { classes } from '../ui/classes';
import { ask } from '../ui/dialog';
import { Select, TextArea } from '../ui/form';
import { say } from '../ui/toast';
import { Avatar, Handle, Name } from '../ui/user';
import { actOnReports } from './bulk';
import { byAccount, canActOn, isComplaint, openReportsAbout, type Report, reloadAll, subjectOf } from './data';

export type Act = Exclude<Schemas['NewBulkAction']['action'], 'assign' | 'unassign'>;

/** What an action is for: reports, or else an account or its post. */
export type Target = { reports: Report[] } | { user: User; post?: string };

const reportsOf = (target: Target) => ('reports' in target ? target.reports : []);
const accountsOf = (target: Target) => ('reports' in target ? byAccount(target.reports).map(([r]) => subjectOf(r)) : [target.user]);

export function labelOf(act: Act, target: Target) {
  const reports = reportsOf(target);
  const isRequest = 'user' in target ? target.user.standing === 'pending' : !reports.some(isComplaint);
  return {
    warn: t('Warn'),
    remove: reports.length > 1 ? t('Remove posts') : t('Remove post'),
    mark_sensitive: t('Mark as sensitive'),
    silence: t('Silence'),
    suspend: t('Suspend'),
    restore: 'reports' in target ? t('Grant appeal') : target.post ? t('Unmark as sensitive') : t('Restore'),
    delete: isRequest ? t('Reject') : t('Delete account'),
    approve: t('Approve'),
    dismiss: isRequest ? t('Reject') : tc('report', 'Dismiss'),
    reopen: t('Reopen'),
  }[act];
}

function effectOf(act: Act, target: Target) {
  const isOne = accountsOf(target).length === 1;
  const held = reportsOf(target).filter((r) => r.kind === 'held').length;
  if (act === 'remove' || act === 'delete') return t('This cannot be undone.');
  if (act === 'silence')
    return isOne ? t('Only followers will see this account’s posts.') : t('Only followers will see these accounts’ posts.');
  if (act === 'suspend') {
    return isOne
      ? t('The account is logged out, and its profile and posts are hidden until you restore it.')
      : t('The accounts are logged out, and their profiles and posts are hidden until you restore them.');
  }
  return act === 'dismiss' && held > 0 && plural(held, '{count} held post is discarded.', '{count} held posts are discarded.');
}

const needsReason = (act: Act) => !['restore', 'approve', 'dismiss', 'reopen'].includes(act);
const isSevere = (act: Act) => ['suspend', 'remove', 'delete'].includes(act);

/** Only members get warnings. */
export const possibleFor = (user: User, acts: Act[]) => acts.filter((act) => act !== 'warn' || !user.username.includes('@'));

/** Returns the reports that an action will resolve: the chosen ones, and those that the server adds. */
async function resolvedBy(act: Act, target: Target) {
  const chosen = reportsOf(target);
  const posts = 'user' in target ? [target.post] : chosen.map((r) => r.post);
  const rules: Partial<Record<Act, (report: Report) => boolean>> = {
    silence: isComplaint,
    suspend: isComplaint,
    delete: () => true,
    remove: (r) => isComplaint(r) && r.post !== undefined && posts.includes(r.post),
    approve: (r) => r.kind === 'sign_up' && 'user' in target,
  };
  const isAdded = rules[act];
  if (!isAdded) return chosen;
  const open = await Promise.all(accountsOf(target).map((user) => openReportsAbout(user.id)));
  return open.flat().filter((r) => isAdded(r) || chosen.some(({ id }) => id === r.id));
}

const Accounts = ({ users, reports }: { users: User[]; reports: Report[] }) => (
  <ul class="plain acted-on">
    {users.map((user) => (
      <li key={user.id} class="row">
        <Avatar user={user} />
        <span class="grow person">
          {nameOf(user) !== user.username && <Name user={user} />} <Handle user={user} />
        </span>
        {users.length > 1 && (
          <span class="dim">{plural(reports.filter((r) => r.user === user.id).length, '{count} report', '{count} reports')}</span>
        )}
      </li>
    ))}
  </ul>
);

function outcomeOf(act: Act, count: number) {
  if (act === 'reopen') return plural(count, 'This reopens {count} report.', 'This reopens {count} reports.');
  return count === 0 ? t('This resolves no reports.') : plural(count, 'This resolves {count} report.', 'This resolves {count} reports.');
}

/** Asks for a reason, and acts. */
export async function askToAct(action: Act, target: Target) {
  const resolved = await resolvedBy(action, target);
  const key = newKey();
  const about = 'user' in target ? [target.user.id, target.post] : target.reports.map((r) => r.id).slice(0, 3);
  const effect = effectOf(action, target);
  async function act({ reason }: { reason?: string }) {
    if ('reports' in target) return actOnReports(target.reports, { action, reason }, key);
    await api.post('/v1/moderation/actions', { body: { action, reason, user: target.user.id, post: target.post } }, { key });
    await reloadAll();
    say(t('Done'));
  }
  ask(
    { title: labelOf(action, target), about, isDangerous: isSevere(action) },
    act,
    <>
      <Accounts users={accountsOf(target)} reports={resolved} />
      {effect && <p>{effect}</p>}
      <p class="resolves">{outcomeOf(action, resolved.length)}</p>
      <TextArea
        label={needsReason(action) ? t('Reason') : t('Reason (optional)')}
        name="reason"
        maxLength={2000}
        required={needsReason(action)}
        help={t('If the user is notified, they see the reason but not your name.')}
      />
    </>,
  );
}

/** Asks who is to handle some users' reports. */
export async function askToAssign(reports: Report[]) {
  const users = accountsOf({ reports });
  const { items: staff } = await api.get('/v1/moderation/staff');
  const others = staff.filter((one) => one.id !== viewerID.value && users.every((user) => canActOn(user, one)));
  const options = {
    [viewerID.value ?? '']: t('Me'),
    ...Object.fromEntries(others.map((one) => [one.id, `@${one.username}`])),
    '': t('Nobody'),
  };
  const key = newKey();
  ask(
    { title: t('Assign'), about: key },
    ({ assignee }) => actOnReports(reports, { action: assignee ? 'assign' : 'unassign', assignee }, key),
    <>
      <Accounts users={users} reports={reports} />
      <Select label={plural(reports.length, 'Assign {count} report to', 'Assign {count} reports to')} name="assignee" options={options} />
    </>,
  );
}

/** label replaces that of a single action. */
export const ActButtons = ({ acts, target, label }: { acts: Act[]; target: Target; label?: string }) => (
  <>
    {acts.map((act) => (
      <Button
        key={act}
        class={classes('small', act === 'approve' && 'main', isSevere(act) && 'danger')}
        data-action={act}
        onClick={() => askToAct(act, target)}
      >
        {label ?? labelOf(act, target)}
      </Button>
    ))}
  </>
);

export const AssignButton = ({ reports }: { reports: Report[] }) => (
  <Button class="small" data-action="assign" onClick={() => askToAssign(reports)}>
    {t('Assign')}
  </Button>
);

/** The actions that apply to an account in its present state. */
export function remediesFor(user: User): Act[] {
  const byStanding = {
    good: ['warn', 'silence', 'suspend', 'delete'],
    pending: ['approve', 'delete'],
    silenced: ['warn', 'restore', 'suspend', 'delete'],
    suspended: ['restore', 'delete'],
  } satisfies Record<string, Act[]>;
  const isAllowed = (act: Act) => act !== 'delete' || user.standing === 'pending' || managesAccounts.value;
  return canActOn(user) ? possibleFor(user, byStanding[user.standing ?? 'good']).filter(isAllowed) : [];
}

/** The actions that decide an open report. */
export function answersTo(report: Report): Act[] {
  const byKind = {
    report: ['warn', 'silence', 'suspend', 'dismiss'],
    held: ['approve', 'dismiss', 'suspend'],
    sign_up: ['approve', 'delete'],
    appeal: ['restore', 'warn', 'dismiss'],
  } satisfies Record<Report['kind'], Act[]>;
  const onPost: Act[] = isComplaint(report) && report.post ? ['remove', 'mark_sensitive'] : [];
  return possibleFor(subjectOf(report), [...onPost, ...byKind[report.kind]]);
}
