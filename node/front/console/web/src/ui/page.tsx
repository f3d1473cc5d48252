// The parts that most views are made of.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { hasStatus, messageOf } from '../core/http';
import { t } from '../core/i18n';
import { useEvent } from '../core/live';
import type { Loaded, Pages } from '../core/load';
import { isPartial } from '../core/partial';
import { goBack, place } from '../core/router';
import { Button, IconButton } from './button';
import { Icon, type IconName } from './icon';

export const pageTitle = signal('');

/** Names the view in the browser's title. Page does so itself. */
export function useTitle(title: string) {
  useLayoutEffect(() => {
    pageTitle.value = title;
  }, [title]);
}

interface PageProps {
  title: string;
  /** Replaces the title in the heading, as for a name with emoji. */
  heading?: ComponentChildren;
  /** Adds a Back button, which leads to this path if the app has no earlier view. */
  back?: string;
  actions?: ComponentChildren;
  /** Tabs, which stay in view with the heading. */
  tabs?: ComponentChildren;
  children?: ComponentChildren;
}

/** A view with its one h1. */
export function Page({ title, heading, back, actions, tabs, children }: PageProps) {
  useTitle(title);
  return (
    <>
      <div class="top">
        <div class="row title">
          {back && <IconButton icon="back" label={t('Back')} onClick={() => goBack(back)} />}
          <h1 class="grow">
            <bdi>{heading ?? title}</bdi>
          </h1>
          {actions}
        </div>
        {tabs}
        {isPartial.value && (
          <p class="list-note dim" id="partial" role="status">
            {t('Some posts and accounts cannot be reached right now. They will appear by themselves.')}
          </p>
        )}
      </div>
      {children}
    </>
  );
}

/** The bottom edge of what stays at the top of the window. */
export const topEdge = () => Math.max(0, document.querySelector('main .top')?.getBoundingClientRect().bottom ?? 0);

/** A bar of [href, label] links, which scrolls sideways if it is too wide. current is the href of the selected one. */
export function Tabs({
  label,
  links,
  current = place.value.path,
}: {
  label: string;
  links: [string, ComponentChildren][];
  current?: string;
}) {
  const ref = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const [bar, tab] = [ref.current, ref.current?.querySelector('[aria-current]')].map((n) => n?.getBoundingClientRect());
    if (bar && tab) ref.current?.scrollBy({ left: tab.left + tab.width / 2 - bar.left - bar.width / 2 });
  }, [current]);
  return (
    <nav ref={ref} class="tabs" aria-label={label}>
      {links.map(([href, text]) => (
        <a key={href} href={href} aria-current={href === current ? 'page' : undefined}>
          {text}
        </a>
      ))}
    </nav>
  );
}

/** Says that there is nothing to show, and what to do about it. */
export const Empty = ({ icon, children }: { icon?: IconName; children: ComponentChildren }) => (
  <p class="empty">
    {icon && <Icon name={icon} />}
    {children}
  </p>
);

export const Loading = () => (
  <p class="loading">
    <span class="visually-hidden">{t('Loading…')}</span>
  </p>
);

export const Failure = ({ error, retry }: { error: unknown; retry: () => unknown }) => (
  <Empty>
    <bdi>{messageOf(error)}</bdi>{' '}
    <Button class="quiet" onClick={retry}>
      {t('Try again')}
    </Button>
  </Empty>
);

/** Shows data once it is there, or why it is not. */
export function Await<T>({ value, children }: { value: Loaded<T>; children: (data: T) => ComponentChildren }) {
  if (value.data !== undefined) return <>{children(value.data)}</>;
  return value.error ? <Failure error={value.error} retry={value.reload} /> : <Loading />;
}

/** Stands in for a whole view whose data is not there. */
export function Pending({ value: { error, reload } }: { value: Pick<Loaded<unknown>, 'error' | 'reload'> }) {
  if (!error) return <Loading />;
  const isMissing = hasStatus(error, 404);
  return (
    <Page title={isMissing ? t('Not found') : t('Could not load this page')} back="/">
      {isMissing ? (
        <Empty icon="search">{t('This page does not exist, has been deleted, or is not visible to you.')}</Empty>
      ) : (
        <Failure error={error} retry={reload} />
      )}
    </Page>
  );
}

/** A button that loads more of a list, and does so by itself when it comes near. Key it by the cursor. */
export function LoadMore({
  load,
  label = t('Load more'),
  margin = 1500,
}: {
  load: () => Promise<unknown>;
  label?: string;
  margin?: number;
}) {
  const ref = useRef<HTMLDivElement>(null);
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    const near = new IntersectionObserver((all) => all.at(-1)?.isIntersecting && ref.current?.querySelector('button')?.click(), {
      rootMargin: `${margin}px`,
    });
    if (ref.current) near.observe(ref.current);
    return () => near.disconnect();
  }, [margin]);
  const run = () => load().then(() => setError(undefined), setError);
  useEvent('refresh', () => error && run());
  return (
    <div ref={ref} class="foot">
      {error ? (
        <Failure error={error} retry={run} />
      ) : (
        <Button class="quiet" onClick={run}>
          {label}
        </Button>
      )}
    </div>
  );
}

interface ListProps<T> {
  pages: Pages<T>;
  /** What an empty list shows. */
  nothing: string;
  icon?: IconName;
  id?: string;
  /** Returns an li, usually with the class item, and a key. */
  children: (item: T) => ComponentChildren;
}

/** A list that loads its pages as the reader scrolls. */
export const PagedList = <T,>({ pages, nothing, icon, id, children }: ListProps<T>) => (
  <Await value={pages}>
    {({ items, next }) => (
      <>
        <ul class="plain feed" id={id}>
          {items.map(children)}
        </ul>
        {next && <LoadMore key={next} load={pages.more} />}
        {!next && items.length === 0 && (
          <div class="foot">
            <Empty icon={icon}>{nothing}</Empty>
          </div>
        )}
      </>
    )}
  </Await>
);
