// The dialogs in which moderators act. Each names the accounts, and says how many reports it resolves.

import { signal } from '@preact/signals';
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
import { Select, TextArea, type Values } from '../ui/form';
import { Menu, MenuItem } from '../ui/menu';
import { Avatar, Handle, Name } from '../ui/user';
import { actOnReports, sayDone } from './bulk';
import { byAccount, canActOn, isComplaint, openReportsAbout, type Report, reloadAll, restricts, subjectOf } from './data';
import { Duration, endOf } from './duration';
import { loadPlans, PurgePlans, purge } from './purge';
import { categories } from './wording';

export type Act = Exclude<Schemas['NewBulkAction']['action'], 'assign' | 'unassign'>;

/** What an action is for: reports, or else an account, its post, its message or its profile. */
export type Target = { reports: Report[] } | ({ user: User } & Pick<Schemas['NewAction'], 'post' | 'message' | 'profile' | 'report'>);

/** What a report is about, unless that is the account. */
const contentOf = (r: Pick<Report, 'post' | 'message' | 'channel' | 'object'>) => r.post ?? r.message ?? r.channel ?? r.object;

const reportsOf = (target: Target) => ('reports' in target ? target.reports : []);
const accountsOf = (target: Target) => ('reports' in target ? byAccount(target.reports).map(([r]) => subjectOf(r)) : [target.user]);

export function labelOf(act: Act, target: Target) {
  const reports = reportsOf(target);
  const isRequest = 'user' in target ? target.user.standing === 'pending' : !reports.some(isComplaint);
  const isProfile = 'user' in target && target.profile;
  const arePosts = 'user' in target ? target.post : reports.every((r) => r.post);
  const posts = reports.length > 1 ? t('Remove posts') : t('Remove post');
  return {
    warn: t('Warn'),
    remove: isProfile ? t('Clear profile') : arePosts ? posts : t('Remove'),
    purge: isProfile ? t('Purge pictures') : t('Purge files'),
    disable: t('Disable login'),
    sensitive: t('Mark all media as sensitive'),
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
  if (act === 'delete') return t('This cannot be undone.');
  if (act === 'remove') return t('Only granting an appeal can undo this.');
  if (act === 'purge')
    return t(
      'This removes it, destroys its files and all their copies, including evidence, and refuses them from now on. It cannot be undone.',
    );
  if (act === 'disable') return t('A disabled account stays visible, but cannot be used.');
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
const isSevere = (act: Act) => ['suspend', 'remove', 'purge', 'delete'].includes(act);

/** Only members get warnings, and log in here. */
export const possibleFor = (user: User, acts: Act[]) =>
  acts.filter((act) => (act !== 'warn' && act !== 'disable') || !user.username.includes('@'));

/** Returns the reports that an action will resolve: the chosen ones, and those that the server adds. */
async function resolvedBy(act: Act, target: Target) {
  const chosen = reportsOf(target);
  const content = ('user' in target ? [target] : chosen).map(contentOf).filter(Boolean);
  const isSame = (r: Report) => isComplaint(r) && (content.includes(contentOf(r)) || ('user' in target && r.id === target.report));
  const rules: Partial<Record<Act, (report: Report) => boolean>> = {
    delete: () => true,
    remove: isSame,
    purge: isSame,
    approve: (r) => r.kind === 'sign_up' && 'user' in target,
  };
  const isAdded = restricts(act) ? isComplaint : rules[act];
  if (!isAdded) return chosen;
  const open = await Promise.all(accountsOf(target).map((user) => openReportsAbout(user.id, chosen)));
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
  const subjects = 'user' in target ? [{ ...target, user: target.user.id }] : target.reports.map((r) => ({ report: r.id }));
  const plans = action === 'purge' && signal(await loadPlans(subjects));
  const key = newKey();
  const about = 'user' in target ? [target.user.id, contentOf(target)] : target.reports.map((r) => r.id).slice(0, 3);
  const effect = effectOf(action, target);
  async function act({ reason, days }: Values) {
    if (plans) return purge(plans, reportsOf(target), reason, key);
    const order = { action, reason, ends_at: endOf(days) };
    if ('reports' in target) return actOnReports(target.reports, order, key);
    const deed = await api.post('/v1/moderation/actions', { body: { ...order, ...target, user: target.user.id } }, { key });
    await reloadAll();
    sayDone([deed]);
  }
  ask(
    { title: labelOf(action, target), about, isDangerous: isSevere(action) },
    act,
    <>
      <Accounts users={accountsOf(target)} reports={resolved} />
      {effect && <p>{effect}</p>}
      {plans && <PurgePlans plans={plans} />}
      <p class="resolves">{outcomeOf(action, resolved.length)}</p>
      <TextArea
        label={needsReason(action) ? t('Reason') : t('Reason (optional)')}
        name="reason"
        maxLength={2000}
        required={needsReason(action)}
        help={t('If the user is notified, they see the reason but not your name.')}
      />
      {restricts(action) && <Duration />}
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

export function ClassifyButton({ reports }: { reports: Report[] }) {
  async function classify({ reason }: Values) {
    for (const { id } of reports) await api.post('/v1/moderation/actions', { body: { action: 'classify', report: id, reason } });
    await reloadAll();
  }
  const choice = <Select label={t('Reason')} name="reason" options={categories()} defaultValue={reports[0]?.reason} />;
  return (
    <Button
      class="small"
      data-action="classify"
      onClick={() => ask({ title: t('Change reason'), about: reports[0]?.id }, classify, choice)}
    >
      {t('Change reason')}
    </Button>
  );
}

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
  const acts: Act[] = byStanding[user.standing ?? 'good'];
  if (!user.standing && (user.disabled || user.sensitive)) acts.unshift('restore');
  return canActOn(user) ? possibleFor(user, acts).filter(isAllowed) : [];
}

/** The rarer actions on an account, which may be the subject of a report about its profile. */
export function MoreActs({ user, report }: { user: User; report?: Report }) {
  const restrictions = possibleFor(user, ['disable', 'sensitive']).filter((act) => !(act === 'disable' ? user.disabled : user.sensitive));
  const hasPictures = report ? report.media : user.avatar || user.header;
  const profile = { user, profile: true, report: report?.id };
  const item = (act: Act, target: Target) => (
    <MenuItem key={act} data-action={act} onClick={() => askToAct(act, target)}>
      {labelOf(act, target)}
    </MenuItem>
  );
  return (
    <Menu class="tool" label={t('Actions for {name}', { name: `@${user.username}` })}>
      {restrictions.map((act) => item(act, { user }))}
      {item('remove', profile)}
      {hasPictures && item('purge', profile)}
    </Menu>
  );
}

/** The actions that decide an open report. */
export function answersTo(report: Report): Act[] {
  const byKind = {
    report: ['warn', 'silence', 'suspend', 'dismiss'],
    held: ['approve', 'dismiss', 'suspend'],
    sign_up: ['approve', 'delete'],
    appeal: ['restore', 'warn', 'dismiss'],
  } satisfies Record<Report['kind'], Act[]>;
  const onContent: Act[] = [];
  if (isComplaint(report) && contentOf(report)) onContent.push('remove');
  if (isComplaint(report) && report.post) onContent.push('mark_sensitive');
  if (report.media && (contentOf(report) || report.kind === 'held')) onContent.push('purge');
  return possibleFor(subjectOf(report), [...onContent, ...byKind[report.kind]]);
}
