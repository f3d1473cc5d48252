// The open reports, by account.

import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { plural, t } from '../core/i18n';
import { place } from '../core/router';
import { viewerID } from '../core/session';
import type { User } from '../core/types';
import { Button } from '../ui/button';
import { classes } from '../ui/classes';
import { Await, Empty, LoadMore, Tabs } from '../ui/page';
import { Avatar } from '../ui/user';
import { type Act, ActButtons, AssignButton, answersTo, ClassifyButton, MoreActs, possibleFor } from './actions';
import { byAccount, canActOn, isComplaint, maxAtOnce, type Report, subjectOf, useList, withPeople } from './data';
import { Byline, Facts, Section, StatePills } from './parts';
import { ReportDetails } from './report';
import { SelectBox, type Selection, SelectionBar, useSelection } from './selection';

const shownAtFirst = 3;
const onAccount: Act[] = ['warn', 'silence', 'suspend'];

interface Props {
  user: User;
  reports: Report[];
  selection: Selection;
}

/** The open reports about one account. What answers all its complaints is offered once, below them. */
export function OpenReports({ user, reports, selection }: Props) {
  const [isWhole, setWhole] = useState(false);
  const canAct = canActOn(user);
  const complaints = reports.filter(isComplaint);
  // Appeals and held posts come first, so that complaints never bury them.
  const shown = [...reports.filter((r) => !isComplaint(r)), ...complaints].slice(0, isWhole ? undefined : shownAtFirst);
  const isOwn = (act: Act) => !onAccount.includes(act) && (act !== 'dismiss' || complaints.length > 1);
  return (
    <>
      <ul class="plain">
        {shown.map((report) => (
          <li key={report.id} class="row beside report" data-id={report.id}>
            {canAct && reports.length > 1 && <SelectBox reports={[report]} selection={selection} label={t('Select this report')} />}
            <div class="grow">
              <ReportDetails report={report} />
              {canAct && (
                <div class={classes('row answers', isComplaint(report) && 'minor')}>
                  <ActButtons acts={answersTo(report).filter((act) => !isComplaint(report) || isOwn(act))} target={{ reports: [report] }} />
                </div>
              )}
            </div>
          </li>
        ))}
      </ul>
      {reports.length > shownAtFirst && (
        <Button class="quiet small unfold" aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
          {isWhole ? t('Show less') : plural(reports.length - shownAtFirst, 'Show {count} more report', 'Show {count} more reports')}
        </Button>
      )}
      {!canAct && <p class="dim verdict">{t('Only someone with a higher role can act on this account.')}</p>}
      {canAct && complaints.length > 0 && (
        <div class="row answers verdict">
          <ActButtons acts={possibleFor(user, onAccount)} target={{ reports: complaints }} />
          <ActButtons acts={['dismiss']} target={{ reports: complaints }} label={complaints.length > 1 ? t('Dismiss all') : undefined} />
          <AssignButton reports={complaints} />
          <ClassifyButton reports={complaints} />
          <MoreActs user={user} report={complaints.find((r) => r.profile)} />
        </div>
      )}
    </>
  );
}

function Case({ user, reports, selection }: Props) {
  const reporters = new Set(reports.flatMap((r) => r.reporter ?? [])).size;
  return (
    <li class={classes('item case', reports.some(selection.has) && 'selected')} data-id={user.id}>
      <div class="row case-head">
        <Avatar user={user} />
        <div class="grow">
          <h2>
            <Byline user={user} /> <StatePills user={user} />
          </h2>
          {reporters > 0 && (
            <Facts>
              {plural(reports.filter(isComplaint).length, '{count} report', '{count} reports')}
              {plural(reporters, '{count} reporter', '{count} reporters')}
            </Facts>
          )}
        </div>
        {canActOn(user) && (
          <SelectBox reports={reports} selection={selection} label={t('Select all reports about {name}', { name: `@${user.username}` })} />
        )}
      </div>
      <OpenReports user={user} reports={reports} selection={selection} />
    </li>
  );
}

const views: Record<string, (report: Report) => boolean> = {
  mine: (r) => r.assignee === viewerID.value,
  unassigned: (r) => !r.assignee,
};

export function Queue() {
  const pages = useList('open', (cursor) => withPeople(api.get('/v1/moderation/reports', { cursor, limit: maxAtOnce })), { isLive: true });
  const [view, matches] = Object.entries(views).find(([name]) => name === place.value.query.get('show')) ?? ['', () => true];
  const reports = pages.data?.items.filter(matches) ?? [];
  const selectable = reports.filter((r) => canActOn(subjectOf(r)));
  const selection = useSelection(selectable);
  const pathOf = (name: string) => (name ? `/moderation/open?show=${name}` : '/moderation/open');
  const links: [string, string][] = [
    [pathOf(''), t('All')],
    [pathOf('mine'), t('Assigned to you')],
    [pathOf('unassigned'), t('Unassigned')],
  ];
  return (
    <Section
      title={t('Reports')}
      tabs={<Tabs label={t('Reports')} links={links} current={pathOf(view)} />}
      actions={selectable.length > 1 && <SelectBox reports={selectable} selection={selection} label={t('Select all')} showsLabel />}
    >
      <Await value={pages}>
        {({ next }) => (
          <>
            <ul class="plain feed">
              {byAccount(reports).map((group) => (
                <Case key={group[0].user} user={subjectOf(group[0])} reports={group} selection={selection} />
              ))}
            </ul>
            {next && <LoadMore key={next} load={pages.more} />}
            {!next && reports.length === 0 && <Empty icon="check">{t('No open reports.')}</Empty>}
          </>
        )}
      </Await>
      <SelectionBar selection={selection} />
    </Section>
  );
}
