// Back returns the focus to where it was.

import { Recent } from '../core/recent';
import { onLeave, place } from '../core/router';

/** Selectors, by the keys of the history. */
const focused = new Recent<string>(100);

function selectorOf(element: Element) {
  const name = ['data-id', 'data-act', 'href', 'name', 'id'].find((each) => element.hasAttribute(each));
  return name && `${element.localName}[${name}="${CSS.escape(element.getAttribute(name) ?? '')}"]`;
}

onLeave(() => {
  const path = [];
  for (let at = document.activeElement; at?.matches('main *'); at = at.parentElement) path.unshift(selectorOf(at));
  focused.set(place.peek().key, path.filter(Boolean).join(' '));
});

/** Waits for the element to be drawn, unless the reader moves the focus first. */
export function restoreFocus(main: HTMLElement) {
  const { key, isReturn } = place.peek();
  const [selector, end] = [isReturn && focused.get(key), performance.now() + 3000];
  function step() {
    if (!selector || document.activeElement !== main || place.peek().key !== key || performance.now() > end) return;
    const element = main.querySelector<HTMLElement>(`${selector}:not([aria-hidden])`);
    if (element && element.tabIndex < 0) element.tabIndex = -1;
    if (element) element.focus({ preventScroll: true });
    else requestAnimationFrame(step);
  }
  if (!main.contains(document.activeElement)) main.focus({ preventScroll: true });
  step();
}
