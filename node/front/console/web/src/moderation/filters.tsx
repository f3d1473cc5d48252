// The words and links that are blocked or held for review.

import { api } from '../core/api';
import { t, tc } from '../core/i18n';
import { Input, Select, type Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { useList } from './data';
import { AddForm, Change, chosen, Pill, Row, Section } from './parts';

export function WordFilters() {
  const pages = useList('filters', () => api.get('/v1/moderation/filters'));
  const actions = { hold: t('Held for review'), block: tc('post', 'Blocked') };
  const add = ({ phrase = '', action }: Values) =>
    api.post('/v1/moderation/filters', { body: { phrase, action: chosen(actions, action) ?? 'hold' } });
  return (
    <Section title={t('Filters')}>
      <AddForm id="filter" label={t('Add filter')} onSubmit={add}>
        <div class="side-by-side">
          <Input label={t('Phrase or domain')} name="phrase" maxLength={100} required />
          <Select label={t('Posts that contain it are')} name="action" options={actions} />
        </div>
      </AddForm>
      <PagedList pages={pages} icon="filter" nothing={t('No filters.')}>
        {({ id, action, phrase }) => (
          <Row key={id} buttons={<Change act={() => api.delete('/v1/moderation/filters/{id}', { id })}>{t('Remove')}</Change>}>
            <Pill text={actions[action]} tone={action === 'hold' ? 'degraded' : 'failing'} />
            <bdi>{phrase}</bdi>
          </Row>
        )}
      </PagedList>
    </Section>
  );
}
