// What moderators have done.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { PagedList } from '../ui/page';
import { ActButtons } from './actions';
import { type Deed, subjectOf, useList, withPeople } from './data';
import { Section } from './parts';
import { ResolvedReport } from './report';
import { DeedText } from './wording';

export const DeedItem = ({ deed }: { deed: Deed }) => (
  <li class="item">
    <DeedText deed={deed} />
    {deed.action === 'remove' && deed.post && (
      <ActButtons
        acts={['purge']}
        target={{ user: subjectOf({ user: deed.user ?? '', username: deed.username ?? '' }), post: deed.post }}
      />
    )}
  </li>
);

export function AuditLog() {
  const pages = useList('log', (cursor) => api.get('/v1/moderation/log', { cursor }));
  return (
    <Section title={t('Audit log')}>
      <PagedList pages={pages} icon="clock" nothing={t('No moderation actions yet.')}>
        {(deed) => <DeedItem key={deed.id} deed={deed} />}
      </PagedList>
    </Section>
  );
}

export function Resolved() {
  const pages = useList('resolved', (cursor) => withPeople(api.get('/v1/moderation/reports', { state: 'resolved', cursor })));
  return (
    <Section title={t('Resolved')}>
      <PagedList pages={pages} icon="check" nothing={t('No resolved reports.')}>
        {(report) => <ResolvedReport key={report.id} report={report} />}
      </PagedList>
    </Section>
  );
}
