// One report: who filed it and why, its evidence, and what became of it.

import { fill, t } from '../core/i18n';
import { viewerID } from '../core/session';
import { userOf } from '../store/users';
import { Ago } from '../ui/time';
import { ActButtons } from './actions';
import { canActOn, isComplaint, operatorID, type Report, subjectOf } from './data';
import { Evidence } from './evidence';
import { AccountLink, AppData, accountPath, Facts, Pill, reviewPath, Username, Words } from './parts';
import { DeedText, reasonOf } from './wording';

const kinds = () => ({
  report: { title: t('Report'), reason: t('Reason:'), comment: t('Comment:') },
  held: { title: t('Post awaiting approval'), reason: t('Why it was held:'), comment: t('Comment:') },
  sign_up: { title: t('Sign-up awaiting approval'), reason: t('Reason for joining:'), comment: t('Bio:') },
  appeal: { title: t('Appeal'), reason: t('Decision:'), comment: t('Appeal:') },
});

function Reporter({ id, server }: { id: string; server: string | undefined }) {
  if (server) return <bdi>{server}</bdi>;
  const { username, display_name: name } = userOf(id);
  return username ? <AccountLink id={id} name={username} /> : <a href={accountPath(id)}>{name}</a>;
}

function Assignee({ id }: { id: string }) {
  if (id === viewerID.value) return <span class="pill ok assignee">{t('Assigned to you')}</span>;
  if (id === operatorID) return <span class="pill assignee">{t('Assigned to the operator')}</span>;
  const { username, display_name: name } = userOf(id);
  return (
    <span class="pill assignee">
      <span>{fill(t('Assigned to {name}'), { name: username ? <Username name={username} /> : name })}</span>
    </span>
  );
}

export function ReportDetails({ report }: { report: Report }) {
  const { kind, reporter, assignee, post, state } = report;
  const labels = kinds()[kind];
  return (
    <>
      <div class="row report-head">
        {kind !== 'report' && <Pill text={labels.title} tone={state === 'open' ? 'degraded' : undefined} />}
        <Facts>
          {reporter && fill(t('Reported by {name}'), { name: <Reporter id={reporter} server={report.server} /> })}
          {report.message && t('A message in a channel')}
          {report.channel && t('The title of a channel')}
          {report.object && t('A public file')}
          {report.profile && (report.text || report.media) && t('Profile')}
          {report.forwarded && t('Forwarded to its server')}
          <Ago at={report.created_at} />
          {post && <a href={reviewPath(post)}>{t('View post')}</a>}
        </Facts>
        {assignee && state === 'open' && <Assignee id={assignee} />}
      </div>
      <Words label={labels.reason} text={reasonOf(report)} />
      {report.rules?.map((rule) => (
        <Words key={rule.number} label={t('Rule {number}:', { number: rule.number })} text={rule.text || t('No longer a rule')} />
      ))}
      <Words label={labels.comment} text={report.comment} />
      <Evidence text={report.text} paths={report.media} />
      <AppData data={report.data} />
    </>
  );
}

export const ResolvedReport = ({ report }: { report: Report }) => (
  <li class="item report" data-id={report.id}>
    {report.outcome && <DeedText deed={report.outcome} hasPostLink={false} />}
    <div class="resolved-report">
      <ReportDetails report={report} />
    </div>
    {isComplaint(report) && canActOn(subjectOf(report)) && (
      <div class="row answers">
        <ActButtons acts={['reopen']} target={{ reports: [report] }} />
      </div>
    )}
  </li>
);
