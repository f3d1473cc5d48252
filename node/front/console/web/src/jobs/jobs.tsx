// The member's job queues: /jobs lists them, and /jobs/QUEUE/TAB shows one.

import './jobs.css';
import { api } from '../core/api';
import { plural, t } from '../core/i18n';
import { refresh } from '../core/live';
import { Redirect } from '../shell/redirects';
import { Button } from '../ui/button';
import { Page, Tabs } from '../ui/page';
import { say } from '../ui/toast';
import { JobList } from './list';
import { Paused, Queues, queuePath, type State, stateNames, states, useQueues } from './queues';
import { WorkerTokens } from './tokens';

async function retryDead(queue: string) {
  let retried = 0;
  for (let after: string | undefined = ''; after !== undefined;) {
    const reply: { retried: number; next?: string } = await api.post('/v1/queues/{queue}/retry', { queue, after });
    retried += reply.retried;
    after = reply.next;
  }
  say(plural(retried, '{count} job will be retried', '{count} jobs will be retried'));
  await refresh();
}

function Queue({ name, tab }: { name: string; tab: State | 'tokens' }) {
  const queues = useQueues();
  const queue = queues.data?.items.find((other) => other.name === name);
  const isBuiltIn = name.startsWith('grapevine.');
  const toggle = () => api.post(`/v1/queues/{queue}/${queue?.paused ? 'resume' : 'pause'}`, { queue: name }).then(queues.reload);
  const links: [string, string][] = [['/jobs', t('All queues')]];
  for (const state of states) links.push([queuePath(name, state), stateNames()[state]]);
  if (!isBuiltIn) links.push([queuePath(name, 'tokens'), t('Worker tokens')]);
  const actions = queue && (
    <>
      {queue.paused && <Paused />}
      {tab === 'dead' && queue.dead > 0 && (
        <Button id="retry-dead" onClick={() => retryDead(name)}>
          {t('Retry all')}
        </Button>
      )}
      {!isBuiltIn && (
        <Button id="pause" onClick={toggle}>
          {queue.paused ? t('Resume') : t('Pause')}
        </Button>
      )}
    </>
  );
  return (
    <Page title={name} back="/jobs" actions={actions} tabs={<Tabs label={t('Jobs')} links={links} current={queuePath(name, tab)} />}>
      {tab === 'tokens' ? <WorkerTokens queue={name} /> : <JobList queue={name} state={tab} />}
    </Page>
  );
}

export function Jobs({ path }: { path: string }) {
  const [name, wanted] = path.split('/').map(decodeURIComponent);
  if (!name) return <Queues />;
  const tab = wanted === 'tokens' ? wanted : states.find((state) => state === wanted);
  return tab ? <Queue name={name} tab={tab} /> : <Redirect to={queuePath(name, 'waiting')} />;
}
