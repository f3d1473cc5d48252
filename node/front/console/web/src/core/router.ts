// The address bar and the history.

import { computed, signal } from '@preact/signals';
import { newKey } from './http';
import { pathOfFragment } from './links';
import { Recent } from './recent';

export interface Place {
  path: string;
  query: URLSearchParams;
  /** The fragment, without its #. */
  hash: string;
  /** Identifies the entry in the history. */
  key: string;
  /** True after Back, Forward or a reload: the reader expects the view as it was. */
  isReturn: boolean;
}

interface Entry {
  key: string;
  /** The number of the app's entries before this one. */
  depth: number;
  /** Set on the extra entry of open dialogs, so that Back closes them. */
  isOverlay?: boolean;
}

const entry = (): Entry | null => (history.state?.key ? history.state : null);
const resolve = (url: URL | Location) => (url.hash.startsWith('#/') ? pathOfFragment(url.hash) : url.pathname + url.search + url.hash);

function read(isReturn: boolean): Place {
  const state = entry() ?? { key: newKey(), depth: 0 };
  history.replaceState(state, '', resolve(location));
  return { path: location.pathname, query: new URLSearchParams(location.search), hash: location.hash.slice(1), key: state.key, isReturn };
}

history.scrollRestoration = 'manual';
if (entry()?.isOverlay) history.replaceState({ ...entry(), isOverlay: false }, '');

// A member who reloads a public page comes by way of a fragment.
export const place = signal(read(entry() !== null || location.hash.startsWith('#/')));

/** The first segment of the path, such as home. */
export const section = computed(() => place.value.path.split('/')[1] ?? '');

/** How far the page was scrolled when the reader left an entry. */
const scrollPositions = new Recent<number>(100);
const leavers = new Set<() => void>();
let claimed = '';

/** Calls a function just before the view changes, until the function that it returns is called. */
export function onLeave(leave: () => void) {
  leavers.add(leave);
  return () => void leavers.delete(leave);
}

function arrive(isReturn: boolean) {
  scrollPositions.set(place.peek().key, scrollY);
  for (const leave of leavers) leave();
  claimed = '';
  place.value = read(isReturn);
}

/** Is for a view that scrolls the page itself. */
export function claimScroll() {
  claimed = place.peek().key;
}

/** Scrolls a new view to its top, or to where the reader left it, as soon as it is long enough. */
export function restoreScroll() {
  const { key, isReturn } = place.peek();
  const top = (isReturn && scrollPositions.get(key)) || 0;
  const end = performance.now() + 2000;
  let reached: number | undefined;
  function step() {
    if (claimed === key || place.peek().key !== key || (reached !== undefined && scrollY !== reached)) return;
    scrollTo(0, top);
    reached = scrollY;
    if (top - reached > 1 && performance.now() < end) requestAnimationFrame(step);
  }
  step();
}

/** The functions that close what lies over the page, the topmost last. */
const overlays: (() => void)[] = [];

/** What waits for the overlays' entry to be gone. history.back is asynchronous. */
let afterBack: (() => void)[] | undefined;

function syncOverlays() {
  const state = entry();
  if (afterBack) return;
  if (overlays.length > 0 && !state?.isOverlay) history.pushState({ ...state, isOverlay: true }, '');
  else if (overlays.length === 0 && state?.isOverlay) {
    afterBack = [];
    history.back();
  }
}

/** Makes Back call close instead of leaving the page, until the function that it returns is called. */
export function closeOnBack(close: () => void) {
  overlays.push(close);
  syncOverlays();
  return () => {
    if (overlays.includes(close)) overlays.splice(overlays.indexOf(close), 1);
    queueMicrotask(syncOverlays); // another may open at once
  };
}

function afterOverlays(act: () => void) {
  for (const close of overlays.splice(0)) close();
  syncOverlays();
  if (afterBack) afterBack.push(act);
  else act();
}

/** Shows another view. */
export function navigate(to: string, { replace = false } = {}) {
  afterOverlays(() => {
    const url = resolve(new URL(to, location.href));
    const isSame = replace || url === resolve(location);
    history[isSame ? 'replaceState' : 'pushState']({ key: newKey(), depth: (entry()?.depth ?? 0) + (isSame ? 0 : 1) }, '', url);
    arrive(false);
  });
}

/** Corrects the address bar, and leaves the view as it is. */
export function showAddress(path: string) {
  if (path !== location.pathname) history.replaceState(history.state, '', path);
}

/** Returns to the previous view of the app, or else goes to a path. */
export function goBack(otherwise = '/') {
  afterOverlays(() => (entry()?.depth ? history.back() : navigate(otherwise, { replace: true })));
}

addEventListener('popstate', () => {
  const state = entry();
  const waiting = afterBack;
  afterBack = undefined;
  if (state?.key !== place.peek().key) {
    for (const close of overlays.splice(0)) close();
    arrive(state !== null);
  } else if (!waiting) {
    overlays.pop()?.();
  }
  for (const act of waiting ?? []) act();
  syncOverlays();
});

/** Follows links within the app without loading a page. isView tells its paths from the server's other ones. */
export function followLinks(isView: (path: string) => boolean) {
  addEventListener('click', (event) => {
    const link = event.target instanceof Element && event.target.closest('a');
    const isPlain = event.button === 0 && !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.altKey;
    if (!link || !isPlain || event.defaultPrevented || link.target || link.hasAttribute('download')) return;
    if (link.origin !== location.origin || !isView(link.pathname)) return;
    event.preventDefault();
    navigate(link.href);
  });
}
