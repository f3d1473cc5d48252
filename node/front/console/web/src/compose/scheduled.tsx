// The member's scheduled posts. Each is a job in the queue grapevine.posts.

import { useEffect, useState } from 'preact/hooks';
import { api } from '../core/api';
import { problemOf } from '../core/http';
import { fill, t } from '../core/i18n';
import { segment } from '../core/links';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { Thumbnails } from '../posts/media';
import { audienceNames } from '../posts/summary';
import { namesOf } from '../store/users';
import { Button } from '../ui/button';
import { confirmAction } from '../ui/dialog';
import { Icon } from '../ui/icon';
import { Await, Empty, Page } from '../ui/page';
import { Prose } from '../ui/text';
import { DateTime } from '../ui/time';
import { say } from '../ui/toast';
import './scheduled.css';

type Job = Schemas['Job'];

/** How long a node takes to publish a post that is due, in milliseconds. */
const publishingTime = 1000;

async function readJobs(state: 'dead' | 'waiting', cursor?: string): Promise<Job[]> {
  const { items, next } = await api.get('/v1/queues/{queue}/jobs', { queue: 'grapevine.posts', state, limit: 100, cursor });
  return next ? [...items, ...(await readJobs(state, next))] : items;
}

async function readAll() {
  const [failed, waiting] = await Promise.all([readJobs('dead'), readJobs('waiting')]);
  return [...failed, ...waiting.sort((a, b) => Date.parse(a.run_at ?? '') - Date.parse(b.run_at ?? ''))];
}

/** The API describes a payload as any JSON. In this queue it is the request that made the job. */
const postOf = ({ payload }: Job): Schemas['NewPost'] => (typeof payload === 'object' && payload) || {};

function Attachments({ ids }: { ids: string[] }) {
  const { data, error } = useLoad(`uploads ${ids}`, () => Promise.all(ids.map((id) => api.get('/v1/media/{id}', { id }))));
  return error ? <p class="dim">{t('Attachments could not be loaded.')}</p> : <Thumbnails media={data} />;
}

function Item({ job, reload }: { job: Job; reload: () => Promise<void> }) {
  const { id, run_at } = job;
  const { visibility = 'public', local_only, to, reply_to, quote, content_warning, text, media, poll } = postOf(job);
  const hasFailed = job.state === 'dead';
  const [retries, setRetries] = useState(0);
  useEffect(() => {
    const timer = retries > 0 ? setTimeout(reload, publishingTime) : undefined; // the periodic refresh tries again
    return () => clearTimeout(timer);
  }, [retries]);

  async function publishNow() {
    await api.post('/v1/jobs/{id}/retry', { id });
    say(t('Publishing…'));
    setRetries(retries + 1);
  }

  async function remove() {
    if (!(await confirmAction({ title: t('Delete this scheduled post?'), verb: t('Delete') }, t('This cannot be undone.')))) return;
    await api.delete('/v1/jobs/{id}', { id });
    await reload();
  }

  return (
    <li class="item scheduled-post" data-id={id}>
      <div class="row">
        <Icon name={hasFailed ? 'warning' : 'clock'} />
        <strong>{hasFailed ? t('Could not be published') : run_at && <DateTime at={run_at} />}</strong>
        <span class="pill">
          <Icon name={visibility} />
          {audienceNames()[visibility]}
        </span>
        {local_only && <span class="pill">{t('Local only')}</span>}
      </div>
      {visibility === 'direct' && to && <p class="note">{t('To {names}', { names: namesOf(to) })}</p>}
      {reply_to && (
        <a class="note" href={`/post/${segment(reply_to)}`}>
          <Icon name="reply" />
          {t('Reply to a post')}
        </a>
      )}
      {quote && (
        <a class="note" href={`/post/${segment(quote)}`}>
          <Icon name="quote" />
          {t('Quotes a post')}
        </a>
      )}
      {content_warning && <p class="dim">{fill(t('Content warning: {warning}'), { warning: <bdi>{content_warning}</bdi> })}</p>}
      {text && <Prose text={text} />}
      {media && <Attachments ids={media} />}
      {poll && (
        <ul class="plain scheduled-options">
          {poll.options.map((option) => (
            <li key={option} dir="auto">
              {option}
            </li>
          ))}
        </ul>
      )}
      {hasFailed && (
        <p class="wrong" dir="auto">
          {problemOf(job).message}
        </p>
      )}
      <div class="row">
        <Button class="small" onClick={publishNow}>
          {hasFailed ? t('Try again') : t('Publish now')}
        </Button>
        <Button class="small quiet danger" onClick={remove}>
          {t('Delete')}
        </Button>
      </div>
    </li>
  );
}

export function Scheduled() {
  const jobs = useLoad('scheduled', readAll, { isLive: true });
  return (
    <Page title={t('Scheduled posts')} back="/">
      <Await value={jobs}>
        {(all) => (
          <>
            <ul class="plain feed">
              {all.map((job) => (
                <Item key={job.id} job={job} reload={jobs.reload} />
              ))}
            </ul>
            <div class="foot">
              {all.length === 0 && <Empty icon="clock">{t('No scheduled posts. Choose “Schedule” when you write a post.')}</Empty>}
            </div>
          </>
        )}
      </Await>
    </Page>
  );
}
