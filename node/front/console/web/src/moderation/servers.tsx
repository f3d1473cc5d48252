// The state of other servers.

import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { fill, plural, t } from '../core/i18n';
import { segment } from '../core/links';
import { isAdmin } from '../core/session';
import type { Schemas } from '../core/types';
import { Input, Select, type Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { Ago } from '../ui/time';
import { useList } from './data';
import { ActionPill } from './domains';
import { chosen, Facts, Pill, Row, SearchForm, Section } from './parts';

const stateNames = () => ({ up: t('Up'), failing: t('Failing'), down: t('Down') });
const tones = { up: 'ok', failing: 'degraded', down: 'failing' } as const;

function Server({ server: s }: { server: Schemas['Server'] }) {
  const addRule = isAdmin.value && (
    <a class="button small" href={`/moderation/federation/${segment(s.host)}`} aria-label={t('Add rule for {host}', { host: s.host })}>
      {t('Add rule')}
    </a>
  );
  return (
    <Row buttons={addRule}>
      <strong dir="ltr">{s.host}</strong> <Pill text={stateNames()[s.state]} tone={tones[s.state]} />
      <ActionPill action={s.rule} />
      <Facts>
        {plural(s.followers, '{count} follower', '{count} followers')}
        {t('{number} followed', { number: s.following })}
        {t('{number} waiting', { number: s.backlog })}
        {s.last_success && fill(t('last delivery {time}'), { time: <Ago at={s.last_success} /> })}
      </Facts>
      {s.last_error && (
        <span class="dim line">
          {fill(t('Last error {time}: {error}'), { time: s.last_failure && <Ago at={s.last_failure} />, error: <bdi>{s.last_error}</bdi> })}
        </span>
      )}
    </Row>
  );
}

export function Servers() {
  const [sought, setSought] = useState<Values>({ order: 'backlog' });
  const orders = { backlog: t('Backlog'), followers: t('Followers'), following: t('Followed'), host: t('Name') };
  const query = { q: sought.q, state: chosen(stateNames(), sought.state), order: chosen(orders, sought.order) };
  const pages = useList(`servers ${JSON.stringify(query)}`, (cursor) => api.get('/v1/moderation/servers', { ...query, cursor }));
  const search = (values: Values) => (JSON.stringify(values) === JSON.stringify(sought) ? pages.reload() : setSought(values));
  return (
    <Section title={t('Servers')}>
      <SearchForm id="find-servers" label={t('Servers')} onSubmit={search}>
        <Input label={t('Server')} name="q" type="search" maxLength={255} autocapitalize="none" />
        <div class="side-by-side">
          <Select label={t('State')} name="state" options={{ '': t('Any'), ...stateNames() }} />
          <Select label={t('Sort by')} name="order" options={orders} />
        </div>
      </SearchForm>
      <PagedList pages={pages} icon="cluster" nothing={t('No servers.')}>
        {(server) => <Server key={server.host} server={server} />}
      </PagedList>
    </Section>
  );
}
