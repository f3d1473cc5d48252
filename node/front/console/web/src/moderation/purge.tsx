// What a purge would destroy, and sending it so that it destroys nothing else.

import type { Signal } from '@preact/signals';
import { api } from '../core/api';
import { Problem } from '../core/http';
import { plural, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Check } from '../ui/form';
import { actOnReports, sayDone } from './bulk';
import { type Deed, type Report, reloadAll } from './data';
import { Evidence } from './evidence';
import { AccountLink } from './parts';

type Subject = Pick<Schemas['NewAction'], 'user' | 'post' | 'profile' | 'report'>;
type Use = Schemas['FileUse'];

export interface Plan extends Readonly<Schemas['PurgePlan']> {
  subject: Subject;
}

/** It leaves out subjects that have no files, unless none has any. */
export async function loadPlans(subjects: Subject[]) {
  const plans: Plan[] = [];
  let refusal: unknown;
  for (const subject of subjects) {
    try {
      plans.push({ ...(await api.get('/v1/moderation/purge-plan', subject)), subject });
    } catch (error) {
      if (!(error instanceof Problem) || error.status >= 429) throw error;
      refusal = error;
    }
  }
  if (plans.length === 0) throw refusal;
  return plans;
}

/** Reports about the same files have the same plan. */
const distinct = (plans: Plan[]) => [...new Map(plans.map((plan) => [plan.confirm, plan])).values()];

const useNames = (): Record<Use['kind'], string> => ({
  post: t('Post'),
  profile: t('Profile'),
  object: t('File in a bucket'),
  community: t('Picture or emoji of the community'),
  evidence: t('Evidence'),
  other: t('Attachment'),
});

const UseItem = ({ use: { kind, user, username = '', post } }: { use: Use }) => (
  <li>
    {user && <AccountLink id={user} name={username} />}{' '}
    {post ? (
      <a href={`/post/${post}`} target="_blank" rel="noreferrer">
        {useNames()[kind]}
      </a>
    ) : (
      useNames()[kind]
    )}
  </li>
);

export function PurgePlans({ plans: all }: { plans: Signal<Plan[]> }) {
  const plans = distinct(all.value);
  const checkbox = `others-${plans.map((plan) => plan.confirm).join('')}`; // so that a new plan is confirmed anew
  const sum = (of: (plan: Plan) => number) => plans.reduce((total, plan) => total + of(plan), 0);
  const others = sum((plan) => plan.other_files);
  return (
    <div class="purge-plan">
      <Evidence text={undefined} paths={[...new Set(plans.flatMap((plan) => plan.media))]} />
      <p>
        {plural(
          sum((plan) => plan.files),
          'It covers {count} file, including copies and earlier versions.',
          'It covers {count} files, including copies and earlier versions.',
        )}
      </p>
      {others > 0 && (
        <>
          <ul class="plain failures">
            {plans.flatMap((plan) => plan.others.map((use, i) => <UseItem key={`${plan.confirm} ${i}`} use={use} />))}
          </ul>
          <Check
            key={checkbox}
            name={checkbox}
            label={plural(others, 'Also destroy {count} file of others', 'Also destroy {count} files of others')}
            required
          />
        </>
      )}
    </div>
  );
}

/** If the plans are outdated, it replaces them and fails. */
export async function purge(plans: Signal<Plan[]>, reports: Report[], reason: string | undefined, key: string) {
  try {
    await send(plans.value, reports, reason, key);
  } catch (error) {
    if (!(error instanceof Problem) || error.field !== 'confirm') throw error;
    plans.value = await loadPlans(plans.value.map((plan) => plan.subject));
    throw new Problem(error.status, { detail: t('The files have changed. Check them again.') });
  }
}

/** A plan that needs confirming takes a request of its own. The remaining reports go together. */
async function send(plans: Plan[], reports: Report[], reason: string | undefined, key: string) {
  const order = { action: 'purge', reason } as const;
  const confirmed = distinct(plans).filter((plan) => plan.other_files > 0 || reports.length === 0);
  const deeds: Deed[] = [];
  for (const { subject, confirm } of confirmed) {
    deeds.push(await api.post('/v1/moderation/actions', { body: { ...order, ...subject, confirm } }, { key: `${key} ${confirm}` }));
  }
  const done = plans.filter((plan) => confirmed.some(({ confirm }) => confirm === plan.confirm));
  const rest = reports.filter((report) => !done.some(({ subject }) => subject.report === report.id));
  if (rest.length > 0) return actOnReports(rest, order, key);
  await reloadAll();
  sayDone(deeds);
}
