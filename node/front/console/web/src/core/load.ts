// Reading data for a view.

import { signal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { Problem } from './http';
import { on } from './live';
import { isPartial } from './partial';
import { Recent } from './recent';
import { place } from './router';
import { onViewerChange } from './session';

export interface Loaded<T> {
  /** Undefined until the first read has succeeded. */
  data: T | undefined;
  error: unknown;
  /** Reads again. It never fails. */
  reload(): Promise<void>;
  /** Replaces the data, as after a write that returns it. */
  set(data: T): void;
}

const cache = new Recent<unknown>(50);
onViewerChange(() => cache.clear());

/**
 * Calls read when key changes and, if isLive, at each refresh. key must name all that read depends on.
 * After Back, the previous result is there at once. A temporary failure leaves the data as it is.
 */
export function useLoad<T>(key: string, read: () => Promise<T>, { isLive = false } = {}): Loaded<T> {
  const { state, reload, set } = useMemo(() => {
    const state = signal<{ data?: T; error?: unknown }>({ data: place.peek().isReturn ? (cache.get(key) as T) : undefined });
    let started = 0;
    let applied = 0;
    function set(data: T, turn = ++started) {
      if (turn < applied) return;
      applied = turn;
      cache.set(key, data);
      state.value = { data };
    }
    async function reload() {
      const turn = ++started;
      try {
        set(await read(), turn);
      } catch (error) {
        const isKept = error instanceof Problem && error.isTemporary && state.peek().data !== undefined;
        if (turn > applied && !isKept) state.value = { error };
      }
    }
    return { state, reload, set };
  }, [key]);

  useEffect(() => {
    void reload();
    return on('refresh', () => (isLive || isPartial.peek() || state.peek().error) && reload());
  }, [state, reload, isLive]);

  return { data: state.value.data, error: state.value.error, reload, set };
}

export interface Page<T> {
  items: T[];
  next?: string;
}

export interface Pages<T> extends Loaded<Page<T>> {
  /** Appends the next page. */
  more(): Promise<void>;
}

/** Is like useLoad, for a list that has pages. A reload reads as many as were loaded. Timelines use Feed instead. */
export function usePages<T>(key: string, read: (cursor: string | undefined) => Promise<Page<T>>, options?: { isLive?: boolean }): Pages<T> {
  type Counted = Page<T> & { pages?: number };
  const loadedSoFar = useMemo(() => ({ pages: 1 }), [key]);
  async function extend({ items, next, pages = 0 }: Counted): Promise<Counted> {
    const page = await read(next);
    return { items: [...items, ...page.items], next: page.next, pages: pages + 1 };
  }
  const loaded = useLoad<Counted>(
    key,
    async () => {
      let all = await extend({ items: [] });
      while (all.next && (all.pages ?? 0) < loadedSoFar.pages) all = await extend(all);
      return all;
    },
    options,
  );
  loadedSoFar.pages = Math.max(loadedSoFar.pages, loaded.data?.pages ?? 1);
  return {
    ...loaded,
    async more() {
      if (loaded.data?.next) loaded.set(await extend({ ...loaded.data, pages: loadedSoFar.pages }));
    },
  };
}
