// The emoji picker. Arrows move, Enter chooses, Escape closes.

import { isComposing } from '../ui/composing';
import './emoji-picker.css';
import { render } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isRightToLeft, t, tc } from '../core/i18n';
import { isTouch } from '../core/preferences';
import { closeOnBack } from '../core/router';
import { EmojiImage } from '../ui/emoji';
import { Empty, Loading } from '../ui/page';
import { placePopup } from '../ui/popup';
import { type Choice, loadEmojiSet, recentEmoji, remember, searchEmoji, skinTone, textOf } from './emoji-set';

interface Group {
  title: string;
  choices: Choice[];
}

const columns = 8; // as in the style sheet
const maxFound = 160;

function groupsOf(all: Choice[]): Group[] {
  const titles: Record<number, string> = {
    0: t('Smileys'),
    1: tc('emoji', 'People'),
    3: t('Animals and nature'),
    4: t('Food and drink'),
    5: t('Travel and places'),
    6: t('Activities'),
    7: t('Objects'),
    8: t('Symbols'),
    9: t('Flags'),
  };
  const recent = (recentEmoji.value ?? []).flatMap((id) => all.find((choice) => choice.id === id) ?? []);
  const groups = new Map<string, Choice[]>(recent.length > 0 ? [[t('Recently used'), recent]] : []);
  for (const choice of all) {
    const title = (typeof choice.group === 'number' ? titles[choice.group] : choice.group) || t('Custom emoji');
    if (!groups.get(title)?.push(choice)) groups.set(title, [choice]);
  }
  return [...groups].map(([title, choices]) => ({ title, choices }));
}

const Glyph = ({ choice }: { choice: Choice }) => (choice.custom ? <EmojiImage emoji={choice.custom} /> : textOf(choice));

function SkinTone() {
  const names = [
    t('No skin tone'),
    tc('skin tone', 'Light'),
    tc('skin tone', 'Medium-light'),
    tc('skin tone', 'Medium'),
    tc('skin tone', 'Medium-dark'),
    tc('skin tone', 'Dark'),
  ];
  const hands = ['✋', '✋🏻', '✋🏼', '✋🏽', '✋🏾', '✋🏿'];
  const tone = skinTone.value ?? 0;
  return (
    <span class="tool skin-tone">
      <span aria-hidden="true">{hands[tone]}</span>
      <select
        aria-label={t('Skin tone')}
        title={t('Skin tone')}
        value={tone}
        onInput={({ currentTarget }) => {
          skinTone.value = currentTarget.selectedIndex;
        }}
      >
        {names.map((name, i) => (
          <option key={name} value={i}>
            {hands[i]} {name}
          </option>
        ))}
      </select>
    </span>
  );
}

/** Returns the button above or below one: in its column, or else the last of that row. */
function inNextRow(button: HTMLButtonElement, by: 1 | -1) {
  const rows = [...(button.closest('.picker-list')?.children ?? [])].flatMap((group) => {
    const buttons = [...group.querySelectorAll('button')];
    return Array.from({ length: Math.ceil(buttons.length / columns) }, (_, i) => buttons.slice(i * columns, (i + 1) * columns));
  });
  const at = rows.findIndex((row) => row.includes(button));
  const next = rows[at + by];
  return next?.[rows[at]?.indexOf(button) ?? 0] ?? next?.at(-1);
}

function Picker({ anchor, finish }: { anchor: Element; finish: (choice?: Choice) => void }) {
  const box = useRef<HTMLDivElement>(null);
  const search = useRef<HTMLInputElement>(null);
  const list = useRef<HTMLDivElement>(null);
  const [all, setAll] = useState<Choice[]>();
  const [error, setError] = useState<unknown>();
  const [query, setQuery] = useState('');
  const find = (words: string) => searchEmoji(all ?? [], words).slice(0, maxFound);
  const isSearching = query.trim() !== '';
  const groups = isSearching ? [{ title: t('Search results'), choices: find(query) }] : groupsOf(all ?? []);

  useEffect(() => void loadEmojiSet().then(setAll, setError), []);
  useLayoutEffect(() => list.current?.scrollTo(0, 0), [query]);

  useLayoutEffect(() => {
    const element = box.current;
    if (!element) return;
    const ended = new AbortController();
    const listen = (type: string, handler: (event: Event) => void) =>
      addEventListener(type, handler, { signal: ended.signal, capture: true });
    const isIn = (area: Element, { target }: Event) => target instanceof Node && area.contains(target);
    const follow = () => placePopup(element, anchor, 'start');
    element.showPopover();
    follow();
    (isTouch() ? element : search.current)?.focus({ preventScroll: true }); // an on-screen keyboard would cover it
    for (const type of ['resize', 'scroll']) listen(type, (event) => isIn(element, event) || follow());
    visualViewport?.addEventListener('resize', follow, { signal: ended.signal });
    for (const type of ['pointerdown', 'focusin']) listen(type, (event) => isIn(element, event) || isIn(anchor, event) || finish());
    listen('click', (event) => {
      if (!isIn(anchor, event)) return;
      event.stopPropagation(); // it would open another
      finish();
    });
    return () => ended.abort();
  }, []);

  function onKeyDown(event: KeyboardEvent) {
    const buttons = [...(list.current?.querySelectorAll('button') ?? [])];
    const at = event.target instanceof HTMLButtonElement ? buttons.indexOf(event.target) : -1;
    const button = buttons[at];
    const forward = isRightToLeft() ? -1 : 1;
    const inSearch = event.target === search.current && {
      ArrowDown: () => buttons[0]?.focus(),
      Enter() {
        const words = search.current?.value.trim(); // the list may be a keystroke behind
        const choice = words ? find(words)[0] : groups[0]?.choices[0];
        if (choice) finish(choice);
      },
    };
    const inList = button && {
      ArrowDown: () => inNextRow(button, 1)?.focus(),
      ArrowUp: () => (inNextRow(button, -1) ?? search.current)?.focus(),
      ArrowLeft: () => buttons[at - forward]?.focus(),
      ArrowRight: () => buttons[at + forward]?.focus(),
    };
    const acts: Record<string, (() => void) | undefined> = { Escape: () => finish(), ...inSearch, ...inList };
    const act = acts[event.key];
    if (!act || isComposing(event)) return;
    event.preventDefault();
    act();
  }

  return (
    <div ref={box} class="popup picker" popover="manual" role="dialog" aria-label={t('Emoji')} tabIndex={-1} onKeyDown={onKeyDown}>
      <div class="row beside">
        <input
          ref={search}
          type="search"
          dir="auto"
          aria-label={t('Search emoji')}
          placeholder={t('Search')}
          onInput={({ currentTarget }) => setQuery(currentTarget.value)}
        />
        <SkinTone />
      </div>
      <div class="picker-groups">
        {!isSearching &&
          groups.map(({ title, choices: [first] }, i) => (
            <button
              key={title}
              type="button"
              class="tool"
              title={title}
              aria-label={title}
              onClick={() => {
                const group = list.current?.children[i];
                if (!(group instanceof HTMLElement)) return;
                list.current?.scrollTo(0, group.offsetTop);
                group.querySelector('button')?.focus({ preventScroll: true });
              }}
            >
              {title === t('Recently used') ? '🕘' : first && <Glyph choice={first} />}
            </button>
          ))}
      </div>
      <div ref={list} class="picker-list">
        {groups.map(({ title, choices }, i) => (
          <fieldset key={title} aria-label={title} hidden={choices.length === 0} style={{ '--rows': Math.ceil(choices.length / columns) }}>
            <small aria-hidden="true">{title}</small>
            {choices.map((choice, j) => (
              <button
                key={choice.id}
                type="button"
                class="tool"
                tabIndex={i + j === 0 ? 0 : -1}
                title={choice.name}
                aria-label={choice.name}
                onClick={() => finish(choice)}
              >
                <Glyph choice={choice} />
              </button>
            ))}
          </fieldset>
        ))}
        {all && groups[0]?.choices.length === 0 && <Empty>{t('No emoji found.')}</Empty>}
        {!all && (error ? <Empty>{t('Cannot reach the server. Check your connection and try again.')}</Empty> : <Loading />)}
      </div>
    </div>
  );
}

/** Opens the picker at a button, and resolves to an emoji or a :shortcode:, or to undefined if none is chosen. */
export function pickEmoji(anchor: Element): Promise<string | undefined> {
  return new Promise((resolve) => {
    // What is outside a modal dialog is inert.
    const root = (anchor.closest('dialog') ?? document.body).appendChild(document.createElement('div'));
    const release = closeOnBack(finish);
    function finish(choice?: Choice) {
      const hadFocus = root.contains(document.activeElement);
      release();
      render(null, root);
      root.remove();
      if (hadFocus && anchor instanceof HTMLElement) anchor.focus({ preventScroll: true });
      if (choice) remember(choice);
      resolve(choice && textOf(choice));
    }
    render(<Picker anchor={anchor} finish={finish} />, root);
  });
}
