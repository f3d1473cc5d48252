// Suggestions while typing: @names, #hashtags and :emoji.
// biome-ignore-all lint/a11y: a list is the usual markup of a listbox, and the focus and the keys stay with the field

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { api } from '../core/api';
import { t } from '../core/i18n';
import type { User } from '../core/types';
import { isComposing } from '../ui/composing';
import { EmojiImage } from '../ui/emoji';
import { placePopup } from '../ui/popup';
import { Avatar, Handle, Name } from '../ui/user';
import { insert, type TextField } from './fields';

interface Offer {
  text: string;
  shown: ComponentChildren;
  user?: User;
  onTaken?: () => void;
}

const mentionOrTag = /(?<![\p{L}\p{N}_/])([@#])([\p{L}\p{N}_]+(?:[\w.-]*@[\w.:-]*)?)$/u;
const shortcode = /(?<!\S)(:)([\p{L}\p{N}_+][\p{L}\p{N}_+-]+)$/u;
const wholeName = /^(@?)([^@].*)$/;
const pause = 150; // milliseconds after the last keystroke
const limit = 6;

export const Account = ({ user }: { user: User }) => (
  <>
    <Avatar user={user} />
    <span class="person">
      <Name user={user} /> <Handle user={user} />
    </span>
  </>
);

async function findEmoji(word: string): Promise<Offer[]> {
  const { loadEmojiSet, remember, searchEmoji, textOf } = await import('./emoji-set');
  return searchEmoji(await loadEmojiSet(), word)
    .slice(0, limit)
    .map((emoji) => ({
      text: textOf(emoji),
      onTaken: () => remember(emoji),
      shown: (
        <>
          <span class="glyph" aria-hidden="true">
            {emoji.custom ? <EmojiImage emoji={emoji.custom} /> : textOf(emoji)}
          </span>
          <bdi>{emoji.name}</bdi>
        </>
      ),
    }));
}

/**
 * Puts the account of exactly that name first. An address gets only accounts that begin with it, so that Enter
 * cannot replace it with one on another server.
 */
async function find(sign: string, word: string): Promise<Offer[]> {
  if (sign === ':') return findEmoji(word);
  const found = await api.get('/v1/search', { q: word, type: sign === '#' ? 'tags' : 'users', limit });
  if (found.type === 'tags') return found.items.map(({ tag }) => ({ text: `#${tag}`, shown: <bdi>#{tag}</bdi> }));
  if (found.type !== 'users') return [];
  const name = word.toLowerCase();
  return found.items
    .filter(({ username }) => !name.includes('@') || username.toLowerCase().startsWith(name))
    .sort((a, b) => Number(b.username.toLowerCase() === name) - Number(a.username.toLowerCase() === name))
    .map((user) => ({ text: `@${user.username}`, user, shown: <Account user={user} /> }));
}

interface OffersProps {
  id: string;
  offers: Offer[];
  at: number;
  anchor: Element | null | undefined;
  take: (offer: Offer) => void;
}

function Offers({ id, offers, at, anchor, take }: OffersProps) {
  const ref = useRef<HTMLUListElement>(null);
  useLayoutEffect(() => {
    ref.current?.togglePopover(offers.length > 0);
    if (ref.current && anchor && offers.length > 0) placePopup(ref.current, anchor, 'start');
  }, [offers, anchor]);

  function press(event: PointerEvent, offer: Offer) {
    event.preventDefault(); // the field keeps the focus
    if (event.pointerType !== 'touch') take(offer); // a finger would go on to click what lies below
  }

  return (
    <ul
      ref={ref}
      id={id}
      class="popup offers"
      popover="manual"
      role="listbox"
      aria-label={t('Suggestions')}
      onMouseDown={(event) => event.preventDefault()}
    >
      {offers.map((offer, i) => (
        <li
          key={offer.text}
          id={`${id}-${i}`}
          role="option"
          aria-selected={i === at}
          onPointerDown={(event) => press(event, offer)}
          onClick={() => take(offer)}
        >
          {offer.shown}
        </li>
      ))}
    </ul>
  );
}

/**
 * Suggests completions for the word at the caret or, with pick, accounts for the whole text, of which pick gets the
 * accepted one. Arrows select, Enter and Tab accept, Escape dismisses. The field passes its events on to the handlers.
 */
export function useCompletion(id: string, pick?: (user: User) => void) {
  const field = useRef<TextField | null>(null);
  const asked = useRef<{ timer?: ReturnType<typeof setTimeout>; isAnswered?: boolean }>({});
  const [offers, setOffers] = useState<Offer[]>([]);
  const [at, setAt] = useState(0);
  const isOpen = offers.length > 0;

  function word() {
    const before = field.current?.value.slice(0, field.current.selectionStart ?? 0) ?? '';
    return (pick ? wholeName.exec(before) : (mentionOrTag.exec(before) ?? shortcode.exec(before))) ?? [];
  }

  /** An answer that is still on its way is outdated from now on. */
  function outdate() {
    clearTimeout(asked.current.timer);
    asked.current = {};
  }

  function dismiss() {
    outdate();
    if (isOpen) setOffers([]);
  }

  function take(offer: Offer | undefined) {
    const [whole] = word();
    if (offer && whole && field.current) {
      if (pick && offer.user) pick(offer.user);
      else insert(field.current, `${offer.text} `, (field.current.selectionStart ?? 0) - whole.length);
      offer.onTaken?.();
    }
    dismiss();
  }

  function onInput(target: TextField) {
    field.current = target;
    const [, sign = '', begun] = word();
    if (!begun) return dismiss();
    outdate();
    const mine = asked.current;
    mine.timer = setTimeout(async () => {
      const found = await find(sign, begun).catch(() => []); // typing goes on without them
      if (mine !== asked.current) return;
      mine.isAnswered = true;
      setOffers(word()[0] ? found : []);
      setAt(0);
    }, pause);
  }

  /** Returns whether it has handled the key. */
  function onKeyDown(event: KeyboardEvent) {
    if (!isOpen || event.ctrlKey || event.metaKey || isComposing(event)) return false;
    // Suggestions for an earlier word may name someone else.
    const accept = asked.current.isAnswered || !pick ? () => take(offers[at]) : undefined;
    const move = (by: number) => () => setAt((now) => (now + by + offers.length) % offers.length);
    const act = { ArrowDown: move(1), ArrowUp: move(-1), Enter: accept, Tab: accept, Escape: dismiss }[event.key];
    if (!act) return false;
    event.preventDefault();
    event.stopPropagation();
    act();
    return true;
  }

  useEffect(() => outdate, []);

  const attributes = {
    autocomplete: 'off',
    'aria-autocomplete': 'list',
    'aria-controls': `${id}-offers`,
    'aria-activedescendant': isOpen ? `${id}-offers-${at}` : undefined,
    onBlur: dismiss,
  } as const;

  const list = <Offers id={`${id}-offers`} offers={offers} at={at} anchor={field.current?.parentElement} take={take} />;
  return { attributes, list, isOpen, onInput, onKeyDown };
}
