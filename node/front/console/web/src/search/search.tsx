// The search page.

import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../core/i18n';
import { navigate, place } from '../core/router';
import { Form } from '../ui/form';
import { Icon } from '../ui/icon';
import { Page, Tabs } from '../ui/page';
import { Explore } from './explore';
import { LookedUp, lookupOf } from './lookup';
import { type Kind, parseSearch, searchPath } from './query';
import { Results } from './results';
import './search.css';

function SearchBox({ q }: { q: string }) {
  const input = useRef<HTMLInputElement>(null);
  const { key, hash } = place.value;
  useLayoutEffect(() => {
    if (!input.current) return;
    input.current.value = q;
    if (hash === 'q') input.current.focus();
  }, [q, key, hash]);
  function search({ q: typed = '' }) {
    input.current?.blur(); // a phone's keyboard would cover the results
    navigate(searchPath(typed.trim(), 'all'));
  }
  return (
    <Form role="search" class="search-box" label={t('Search')} draft={false} onSubmit={search}>
      <input
        ref={input}
        id="q"
        type="search"
        name="q"
        dir="auto"
        maxLength={500}
        autocapitalize="none"
        enterkeyhint="search"
        aria-label={t('Search terms')}
        placeholder={t('Posts, people, tags')}
      />
      <button type="submit" class="tool" title={t('Search')} aria-label={t('Search')}>
        <Icon name="search" />
      </button>
    </Form>
  );
}

function KindTabs({ q, kind }: { q: string; kind: Kind }) {
  const links: [string, string][] = [
    [searchPath(q, 'all'), t('All')],
    [searchPath(q, 'users'), t('People')],
    [searchPath(q, 'tags'), t('Hashtags')],
    [searchPath(q, 'posts'), t('Posts')],
  ];
  return <Tabs label={t('Result type')} links={links} current={searchPath(q, kind)} />;
}

export function Search() {
  const { q, kind } = parseSearch(place.value.query);
  const hasTabs = q !== '' && kind !== 'link';
  const lookup = hasTabs ? lookupOf(q) : undefined;
  const tabs = hasTabs && <KindTabs q={q} kind={kind} />;
  const results = q ? <Results key={q} q={q} kind={kind} /> : <Explore />;
  return (
    <Page title={t('Search')} actions={<SearchBox q={q} />} tabs={!lookup && tabs}>
      {lookup ? (
        <LookedUp q={q} lookup={lookup}>
          {tabs}
          {results}
        </LookedUp>
      ) : (
        results
      )}
    </Page>
  );
}
