// The view for the address.

import { signal } from '@preact/signals';
import { type ComponentType, h } from 'preact';
import { useErrorBoundary, useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../core/i18n';
import { place, restoreScroll } from '../core/router';
import { viewerID } from '../core/session';
import { isShutOut } from '../store/community';
import { Empty, Loading, Page, Pending } from '../ui/page';
import { restoreFocus } from './focus';
import { isOutdated } from './outdated';
import { loginView, match, type Route, type View } from './routes';

const NotFound = () => (
  <Page title={t('Page not found')}>
    <Empty icon="search">
      <a href="/">{t('Go to the home page')}</a>
    </Empty>
  </Page>
);

// Browsers do not retry an import, so trying again takes a reload.
const Broken = ({ error }: { error: unknown }) => <Pending value={{ error, reload: async () => location.reload() }} />;

const Unavailable = () => <Broken error={t('Cannot reach the server. Check your connection and try again.')} />;

const keyAtLoad = place.peek().key;

/** Reports whether to reload for a view whose script is missing. Not twice in a row, and not once the reader has moved on. */
async function shouldReload(key: string) {
  const [load] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
  const isFirstAfterReload = load?.type === 'reload' && key === keyAtLoad;
  return !isFirstAfterReload && (await isOutdated()) && key === place.peek().key;
}

const loaded = signal(new Map<Route['view'], View | undefined>());

/** Returns a view, or undefined while its script loads. */
function resolve(view: Route['view']) {
  if (!('load' in view)) return view;
  const keep = (component: View) => {
    loaded.value = new Map(loaded.peek()).set(view, component);
  };
  if (!loaded.value.has(view)) {
    loaded.value.set(view, undefined);
    const { key } = place.peek();
    view.load().then(keep, async () => ((await shouldReload(key)) ? location.reload() : keep(Unavailable)));
  }
  return loaded.value.get(view);
}

function Boundary({ view, values }: { view: View; values: object }) {
  const [error] = useErrorBoundary(reportError);
  return error ? <Broken error={error} /> : h(view as ComponentType<object>, values);
}

export function CurrentView() {
  const { path, key } = place.value;
  const { route, values = {} } = match(path) ?? {};
  const mustLogIn = !viewerID.value && (route?.access === 'members' || (route?.access === 'visitors' && isShutOut.value));
  const view = resolve(mustLogIn ? loginView : (route?.view ?? NotFound));
  const main = useRef<HTMLElement>(null);
  const firstKey = useRef(key);

  useLayoutEffect(() => {
    if (!view) return;
    restoreScroll();
    if (key === firstKey.current || !main.current) return;
    firstKey.current = '';
    restoreFocus(main.current);
  }, [key, view]);

  const instance = `${viewerID.value} ${route?.group ? `${route.group} ${values.user}` : path}`;
  return (
    <main ref={main} id="main" tabIndex={-1} data-path={view && path}>
      {view ? <Boundary key={instance} view={view} values={values} /> : <Loading />}
    </main>
  );
}
