// Pop-up menus and lists, which always stay inside the visible part of the window.

import { el, icon } from './dom.js';

const margin = 8; // pixels

// place puts a box below its anchor, or above it if there is more room there. Their right edges
// align, or with isLeft their left ones.
export function place(box, anchor, isLeft) {
  const at = anchor.getBoundingClientRect(), { offsetTop, height } = visualViewport; // without an on-screen keyboard
  const bar = document.querySelector('header').getBoundingClientRect(); // at the bottom on phones
  const top = offsetTop + margin, bottom = Math.min(offsetTop + height, bar.top > 0 && !box.closest('dialog') ? bar.top : Infinity) - margin;
  box.style.maxHeight = `${bottom - top}px`;
  const isBelow = bottom - at.bottom >= Math.min(box.offsetHeight, at.top - top);
  const clamp = (n, least, most) => `${Math.max(least, Math.min(n, most))}px`;
  box.style.top = clamp(isBelow ? at.bottom : at.top - box.offsetHeight, top, bottom - box.offsetHeight);
  box.style.left = clamp(isLeft ? at.left : at.right - box.offsetWidth, margin, document.documentElement.clientWidth - margin - box.offsetWidth);
}

// menu returns a "More" button that opens a list of links and buttons.
export const menu = (...items) => el('details', { class: 'menu' },
  el('summary', { class: 'act', title: 'More' }, icon('more'), el('span', { class: 'visually-hidden' }, 'More')), el('div', {}, items));

const opened = () => [...document.querySelectorAll('details.menu[open]')];
const placeAll = () => opened().forEach((m) => place(m.lastChild, m.firstChild));

// Unlike the toggle event, an observer runs before the menu is painted.
new MutationObserver(placeAll).observe(document.body, { subtree: true, attributeFilter: ['open'] });
addEventListener('resize', placeAll);
addEventListener('scroll', () => {
  for (const m of opened()) {
    const { top, bottom } = m.getBoundingClientRect();
    if (bottom < 0 || top > innerHeight) m.open = false;
  }
  placeAll();
}, { passive: true });

document.addEventListener('keydown', ({ key }) => {
  if (key !== 'Escape') return;
  for (const m of opened()) {
    m.open = false;
    m.firstChild.focus();
  }
});

document.addEventListener('click', ({ target }) => {
  for (const m of opened()) if (!m.firstChild.contains(target)) m.open = false;
});
