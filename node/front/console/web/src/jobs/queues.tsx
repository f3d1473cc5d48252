// The member's queues, with their numbers of jobs.

import { api } from '../core/api';
import { serverNow } from '../core/clock';
import { fill, number, t, tc } from '../core/i18n';
import { segment } from '../core/links';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { Await, Empty, Page } from '../ui/page';
import { Ago } from '../ui/time';

export const states = ['waiting', 'leased', 'done', 'dead'] as const;
export type State = (typeof states)[number];

export const stateNames = () => ({
  waiting: tc('jobs', 'Waiting'),
  leased: tc('jobs', 'Running'),
  done: tc('jobs', 'Done'),
  dead: tc('jobs', 'Dead'),
});

export const queuePath = (queue: string, tab: State | 'tokens') => `/jobs/${segment(queue)}/${tab}`;
export const useQueues = () => useLoad('queues', () => api.get('/v1/queues'), { isLive: true });
export const Paused = () => <span class="pill degraded">{t('Paused')}</span>;

const QueueRow = ({ queue }: { queue: Schemas['Queue'] }) => (
  <tr>
    <th scope="row">
      <a href={queuePath(queue.name, 'waiting')}>{queue.name}</a> {queue.paused && <Paused />}
    </th>
    {states.map((state) => (
      <td key={state}>{queue[state] ? <a href={queuePath(queue.name, state)}>{number(queue[state])}</a> : number(0)}</td>
    ))}
    <td>{queue.oldest_seconds ? <Ago at={new Date(serverNow() - queue.oldest_seconds * 1000).toISOString()} /> : '–'}</td>
  </tr>
);

const QueueTable = ({ queues }: { queues: Schemas['Queue'][] }) => (
  <div class="scroll padded">
    <table aria-label={t('Your queues')}>
      <thead>
        <tr>
          {[t('Queue'), ...states.map((state) => stateNames()[state]), t('Oldest')].map((head) => (
            <th key={head} scope="col">
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {queues.map((queue) => (
          <QueueRow key={queue.name} queue={queue} />
        ))}
      </tbody>
    </table>
  </div>
);

export const Queues = () => (
  <Page title={t('Jobs')} back="/settings/developers">
    <Await value={useQueues()}>
      {({ items }) => (
        <div id="queues">
          {items.length > 0 ? (
            <QueueTable queues={items} />
          ) : (
            <Empty icon="list">
              {fill(t('No queues yet. A queue is created when you add its first job. See the {reference}.'), {
                reference: <a href="/docs">{t('API reference')}</a>,
              })}
            </Empty>
          )}
        </div>
      )}
    </Await>
  </Page>
);
