// Filters, which hide posts or put them behind a warning, and muted words.

import { api } from '../core/api';
import { serverNow } from '../core/clock';
import { dateTime, fill, list, t } from '../core/i18n';
import { useLoad } from '../core/load';
import { Button } from '../ui/button';
import { confirmAction } from '../ui/dialog';
import { Editor, TextArea, type Values } from '../ui/form';
import { Await, Empty } from '../ui/page';
import { actionNames, contextNames, editFilter, type Filter, linesOf } from './filter-form';
import { Group, LinkRow } from './parts';

const expiry = (at: string) =>
  Date.parse(at) < serverNow() ? t('Expired {date}', { date: dateTime(at) }) : t('Expires {date}', { date: dateTime(at) });

function FilterItem({ filter, reload }: { filter: Filter; reload: () => Promise<void> }) {
  async function remove() {
    const question = fill(t('Delete the filter “{title}”?'), { title: <bdi>{filter.title}</bdi> });
    if (!(await confirmAction({ title: t('Delete filter'), verb: t('Delete') }, question))) return;
    await api.delete('/v1/filters/{id}', { id: filter.id });
    await reload();
  }
  return (
    <li class="item settings-filter" data-id={filter.id}>
      <div class="row">
        <strong dir="auto">{filter.title}</strong>
        <span class="pill">{actionNames()[filter.action]}</span>
      </div>
      <p dir="auto">{filter.keywords.map((k) => k.keyword).join(', ')}</p>
      <p class="dim">
        {list(filter.contexts.map((name) => contextNames()[name]))}
        {filter.expires_at && <span class="line">{expiry(filter.expires_at)}</span>}
      </p>
      {filter.muted_words ? (
        <Button onClick={() => document.getElementById('words')?.focus()}>{t('Edit')}</Button>
      ) : (
        <div class="row">
          <Button onClick={() => editFilter(filter, reload)}>{t('Edit')}</Button>
          <Button class="quiet danger" onClick={remove}>
            {t('Delete')}
          </Button>
        </div>
      )}
    </li>
  );
}

function MutedWords({ onChange }: { onChange: () => Promise<void> }) {
  const muted = useLoad('muted words', () => api.get('/v1/users/{user}/muted-words', { user: 'me' }));
  async function save({ words }: Values) {
    await api.put('/v1/users/{user}/muted-words', { user: 'me', body: { words: linesOf(words) } });
    await Promise.all([muted.reload(), onChange()]);
  }
  return (
    <Await value={muted}>
      {({ words }) => (
        <Editor id="muted-words" label={t('Muted words')} onSubmit={save}>
          <TextArea
            id="words"
            name="words"
            label={t('Muted words, one per line')}
            help={t('Posts that contain them are hidden.')}
            defaultValue={words.join('\n')}
          />
        </Editor>
      )}
    </Await>
  );
}

export function Filters() {
  const filters = useLoad('filters', () => api.get('/v1/filters'));
  const add = (
    <Button class="main" onClick={() => editFilter(undefined, filters.reload)}>
      {t('Add filter')}
    </Button>
  );
  return (
    <>
      <Group title={t('Your filters')} action={add}>
        <Await value={filters}>
          {({ items }) =>
            items.length > 0 ? (
              <ul class="plain">
                {items.map((filter) => (
                  <FilterItem key={filter.id} filter={filter} reload={filters.reload} />
                ))}
              </ul>
            ) : (
              <Empty icon="filter">
                {t('You have no filters. A filter hides posts that contain certain words, or puts them behind a warning.')}
              </Empty>
            )
          }
        </Await>
      </Group>
      <Group>
        <MutedWords onChange={filters.reload} />
      </Group>
      <Group>
        <LinkRow href="/tags" icon="hash" label={t('Followed hashtags')} />
      </Group>
    </>
  );
}
