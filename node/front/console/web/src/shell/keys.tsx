// Keyboard shortcuts.

import { writePost } from '../compose/open';
import { t, tc } from '../core/i18n';
import { shortcutOf } from '../core/input';
import { preferences } from '../core/preferences';
import { navigate } from '../core/router';
import { viewerID } from '../core/session';
import { openDialog } from '../ui/dialog';
import { Check } from '../ui/form';
import { topEdge } from '../ui/page';

const items = '.post, li.item';
const chosen = () => document.activeElement?.closest<HTMLElement>(`main :is(${items})`);
const click = (selector: string, within: ParentNode | null | undefined) => within?.querySelector<HTMLElement>(selector)?.click();

function step(by: number) {
  const all = [...document.querySelectorAll<HTMLElement>(`main :is(${items})`)].filter((n) => !n.parentElement?.closest(items));
  // After scrolling away from it, the reader goes on from what is in view.
  const isNear = ({ top, bottom }: DOMRect) => bottom > 0 && top < innerHeight;
  const at = all.findIndex((n) => n.contains(document.activeElement) && isNear(n.getBoundingClientRect()));
  const next = at >= 0 ? all[at + by] : all.find((n) => n.getBoundingClientRect().top >= topEdge() - 1);
  if (!next) return;
  next.tabIndex = -1;
  next.focus({ preventScroll: true });
  next.scrollIntoView({ block: 'nearest' });
}

/** A post, or an item that is about one, marks its link with data-open. Other items lead to their first link. */
const open = () => click(chosen()?.querySelector('[data-open]') ? '[data-open]' : 'a', chosen());

function seek() {
  const field = document.getElementById('q');
  if (field) field.focus();
  else navigate('/search#q');
}

const keys = (): Record<string, [string, () => unknown]> => ({
  j: [t('Next post'), () => step(1)],
  k: [t('Previous post'), () => step(-1)],
  o: [t('Open post'), open],
  r: [tc('verb', 'Reply'), () => click('[data-act=reply]', chosen())],
  l: [tc('verb', 'Like'), () => click('[data-act=like]', chosen())],
  b: [tc('verb', 'Repost'), () => click('[data-act=repost]', chosen())],
  x: [t('Show or hide what a warning covers'), () => click('[data-act=uncover], [data-act=unveil]', chosen())],
  c: [t('New post'), () => viewerID.value && writePost()],
  '.': [t('Show new posts'), () => click('.marker button', document)],
  '/': [t('Search'), seek],
  '?': [t('Show this help'), showShortcuts],
});

/** The keys that follow g. */
const places = (): Record<string, [string, string]> => ({
  h: [t('Home'), '/home'],
  p: [tc('timeline', 'Public'), '/public'],
  n: [t('Notifications'), '/notifications'],
  m: [t('Mentions'), '/mentions'],
  s: [t('Settings'), '/settings'],
  u: [t('Your profile'), '/me'],
});

export function showShortcuts() {
  const rows = [
    ...Object.entries(keys()).map(([key, [what]]) => [key, what]),
    ...Object.entries(places()).map(([key, [what]]) => [`g ${key}`, what]),
    ['Ctrl Enter', t('Send post')],
  ];
  openDialog(t('Keyboard shortcuts'), () => (
    <>
      <dl class="keys">
        {rows.map(([combination, what]) => (
          <div key={combination}>
            <dt dir="ltr">
              {combination?.split(' ').map((key) => (
                <kbd key={key}>{key}</kbd>
              ))}
            </dt>
            <dd>{what}</dd>
          </div>
        ))}
      </dl>
      <Check
        id="shortcuts"
        label={t('Enable single-key shortcuts')}
        checked={preferences.shortcuts.value !== 'off'}
        onChange={({ currentTarget }) => {
          preferences.shortcuts.value = currentTarget.checked ? '' : 'off';
        }}
      />
    </>
  ));
}

let isGoing = false; // after g, until the next key

export function onKey(event: KeyboardEvent) {
  const [key, target] = [shortcutOf(event), event.target];
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || event.isComposing) return;
  if (target instanceof Element && target.closest('input, textarea, select, dialog, .popup, [contenteditable]')) return;
  if (preferences.shortcuts.value === 'off' && key !== '?') return;
  const path = isGoing && places()[key]?.[1];
  isGoing = !isGoing && key === 'g';
  const act = path ? () => navigate(path) : keys()[key]?.[1];
  if (!act) return;
  event.preventDefault();
  act();
}
