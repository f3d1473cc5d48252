// Selecting reports, and the bar with the actions for them.

import { useState } from 'preact/hooks';
import { plural, t } from '../core/i18n';
import { IconButton } from '../ui/button';
import { type Act, ActButtons, AssignButton, answersTo } from './actions';
import { byAccount, isComplaint, type Report } from './data';

export interface Selection {
  reports: Report[];
  has(report: Report): boolean;
  set(reports: Report[], isOn: boolean): void;
}

/** A report that leaves the list leaves the selection. One that arrives later is never a part of it. */
export function useSelection(listed: Report[]): Selection {
  const [ids, setIDs] = useState<ReadonlySet<string>>(new Set());
  const reports = listed.filter((r) => ids.has(r.id));
  return {
    reports,
    has: (report) => ids.has(report.id),
    set(changed, isOn) {
      const next = new Set(reports.map((r) => r.id));
      for (const { id } of changed) next[isOn ? 'add' : 'delete'](id);
      setIDs(next);
    },
  };
}

interface BoxProps {
  reports: Report[];
  selection: Selection;
  label: string;
  showsLabel?: boolean;
}

/** Selects some reports, or none of them. */
export function SelectBox({ reports, selection, label, showsLabel }: BoxProps) {
  const count = reports.filter(selection.has).length;
  return (
    <label class="select-box" title={label}>
      {showsLabel && <span class="dim">{label}</span>}
      <input
        type="checkbox"
        aria-label={label}
        checked={count === reports.length}
        indeterminate={count > 0 && count < reports.length}
        onChange={({ currentTarget }) => selection.set(reports, currentTarget.checked)}
      />
    </label>
  );
}

/** The actions that decide each of some reports. */
const sharedAnswers = (reports: Report[]): Act[] =>
  reports.map(answersTo).reduce((shared, acts) => shared.filter((act) => acts.includes(act)));

export function SelectionBar({ selection }: { selection: Selection }) {
  const { reports } = selection;
  if (reports.length === 0) return null;
  const acts = sharedAnswers(reports);
  return (
    <section class="selection-bar" aria-label={t('Selected reports')}>
      <div class="row">
        <p class="grow" role="status">
          <strong>{plural(reports.length, '{count} report selected', '{count} reports selected')}</strong>{' '}
          <span class="dim">{plural(byAccount(reports).length, '{count} account', '{count} accounts')}</span>
        </p>
        <IconButton icon="close" label={t('Clear selection')} onClick={() => selection.set(reports, false)} />
      </div>
      <div class="row answers">
        <ActButtons acts={acts} target={{ reports }} />
        {reports.every(isComplaint) && <AssignButton reports={reports} />}
        {acts.length === 0 && <span class="dim">{t('No action applies to all of these. Select reports of one kind.')}</span>}
      </div>
    </section>
  );
}
