import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * Tells the dialog around an element which part of the window an on-screen keyboard leaves free.
 * Safari lays its keyboard over the page instead of shrinking that.
 */
export function useVisibleArea<T extends HTMLElement>() {
  const ref = useRef<T>(null);
  useLayoutEffect(() => {
    const [style, area] = [ref.current?.closest('dialog')?.style, visualViewport];
    if (!style || !area) return;
    const follow = () => {
      const isZoomed = area.scale > 1.01;
      style.setProperty('--visible-top', isZoomed ? null : `${area.offsetTop}px`);
      style.setProperty('--visible-height', isZoomed ? null : `${area.height}px`);
    };
    const ended = new AbortController();
    for (const type of ['resize', 'scroll']) area.addEventListener(type, follow, { signal: ended.signal });
    follow();
    return () => ended.abort();
  }, []);
  return ref;
}
