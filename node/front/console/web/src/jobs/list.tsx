// The jobs of a queue that are in one state.

import { api } from '../core/api';
import { dateTime, fill, plural, t } from '../core/i18n';
import { refresh } from '../core/live';
import { usePages } from '../core/load';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { PagedList } from '../ui/page';
import type { State } from './queues';

type Job = Schemas['Job'];

function timing({ state, run_at, leased_until, finished_at, created_at }: Job) {
  const at = (moment = created_at) => ({ date: dateTime(moment) });
  return {
    waiting: t('Due {date}', at(run_at)),
    leased: t('Leased until {date}', at(leased_until)),
    done: t('Finished {date}', at(finished_at)),
    dead: t('Failed {date}', at(finished_at)),
  }[state];
}

const Data = ({ label, value }: { label: string; value: unknown }) =>
  value === undefined ? null : (
    <details>
      <summary>{label}</summary>
      <pre dir="ltr">{JSON.stringify(value, null, 2)}</pre>
    </details>
  );

const Failures = ({ errors }: { errors: Schemas['JobError'][] }) => (
  <details class="failures">
    <summary>{plural(errors.length, '{count} failed attempt', '{count} failed attempts')}</summary>
    <ul>
      {errors.map(({ attempt, at, error }) => (
        <li key={`${attempt} ${at}`}>
          {fill(t('Attempt {attempt}, {date}: {error}', { attempt, date: dateTime(at) }), { error: <bdi>{error}</bdi> })}
        </li>
      ))}
    </ul>
  </details>
);

function JobItem({ job }: { job: Job }) {
  const { id, state, attempts, max_attempts: max } = job;
  async function retry() {
    await api.post('/v1/jobs/{id}/retry', { id });
    await refresh();
    setTimeout(refresh, 1000); // a job that is due stays in the list until a worker leases it
  }
  return (
    <li class="item job" data-id={id}>
      <div class="row">
        <span class="grow">
          <code>{id}</code>
        </span>
        {state !== 'leased' && <Button onClick={retry}>{state === 'waiting' ? t('Run now') : t('Retry')}</Button>}
        <Button class="quiet danger" onClick={() => api.delete('/v1/jobs/{id}', { id }).then(refresh)}>
          {t('Delete')}
        </Button>
      </div>
      <p class="dim">
        {attempts ? t('Attempt {attempt} of {max}', { attempt: attempts, max }) : t('Not started')} · {timing(job)}
      </p>
      {job.error && (
        <p class="wrong" dir="auto">
          {job.error}
        </p>
      )}
      {job.errors && <Failures errors={job.errors} />}
      <Data label={t('Payload')} value={job.payload} />
      <Data label={t('Result')} value={job.result} />
    </li>
  );
}

export function JobList({ queue, state }: { queue: string; state: State }) {
  const read = (cursor?: string) => api.get('/v1/queues/{queue}/jobs', { queue, state, cursor });
  return (
    <PagedList pages={usePages(`jobs ${queue} ${state}`, read, { isLive: true })} nothing={t('No jobs.')}>
      {(job) => <JobItem key={job.id} job={job} />}
    </PagedList>
  );
}
