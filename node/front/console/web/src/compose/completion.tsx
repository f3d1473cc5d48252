// Suggestions while typing: @names, #hashtags and :emoji.
// biome-ignore-all lint/a11y: a list is the usual markup of a listbox, and the focus and the keys stay with the field

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { api } from '../core/api';
import { hasStatus } from '../core/http';
import { t } from '../core/i18n';
import { toASCII } from '../core/input';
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
  /** What was typed may be complete as it is, so Enter takes this offer only if it was chosen with the arrows. */
  isGuess?: boolean;
}

const mentionOrTag = /(?<![\p{L}\p{N}_/])([@#])([\p{L}\p{M}\p{N}_]+(?:[\w.-]*@[\w.:-]*)?)$/u;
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

/** A hashtag that exists as it was typed comes first, and keeps its capitals. Any other may be meant as a new one. */
async function findTags(word: string): Promise<Offer[]> {
  const found = await api.get('/v1/search', { q: word, type: 'tags', limit });
  const tags = found.type === 'tags' ? found.items.map(({ tag }) => tag) : [];
  const others = tags.filter((tag) => tag.toLowerCase() !== word.toLowerCase());
  return (others.length < tags.length ? [word, ...others] : others).map((tag) => ({
    text: `#${tag}`,
    shown: <bdi>#{tag}</bdi>,
    isGuess: tag !== word,
  }));
}

/** The account of exactly that name comes first, even if search leaves it out. An address may be that of one which is not known here. */
async function findAccounts(word: string): Promise<Offer[]> {
  const name = word.toLowerCase();
  const found = await api.get('/v1/search', { q: word, type: 'users', limit });
  const users = found.type === 'users' ? found.items.filter((u) => !name.includes('@') || u.username.toLowerCase().startsWith(name)) : [];
  if (users.length === 0) return [];
  const exact =
    users.find((u) => u.username.toLowerCase() === name) ??
    (await api.get('/v1/users/{user}', { user: `@${word}` }).catch((error) => (hasStatus(error, 404) ? undefined : Promise.reject(error))));
  return [...(exact ? [exact] : []), ...users.filter((u) => u.id !== exact?.id)].map((user) => ({
    text: `@${user === exact ? word : user.username}`,
    user,
    shown: <Account user={user} />,
    isGuess: user !== exact && /@.+\../.test(name),
  }));
}

const find = (sign: string, word: string) => (sign === ':' ? findEmoji : sign === '#' ? findTags : findAccounts)(word);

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
  const asked = useRef<{ word?: string; timer?: ReturnType<typeof setTimeout>; isAnswered?: boolean; isChosen?: boolean }>({});
  const [offers, setOffers] = useState<Offer[]>([]);
  const [at, setAt] = useState(0);
  const isOpen = offers.length > 0;

  function word() {
    const before = field.current?.value.slice(0, field.current.selectionStart ?? 0).replace(/[！-～]/g, toASCII) ?? '';
    if (/^[\w@]/.test(field.current?.value.slice(before.length) ?? '')) return []; // the caret is within a word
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
    if (offer && whole && whole === asked.current.word && field.current) {
      if (pick && offer.user) pick(offer.user);
      else insert(field.current, `${offer.text} `, (field.current.selectionStart ?? 0) - whole.length);
      offer.onTaken?.();
    }
    dismiss();
  }

  function onInput(target: TextField) {
    field.current = target;
    const [whole, sign = '', begun] = word();
    if (!begun) return dismiss();
    outdate();
    const mine = asked.current;
    mine.word = whole;
    setAt(-1);
    mine.timer = setTimeout(async () => {
      const found = await find(sign, begun).catch(() => []); // typing goes on without them
      if (mine !== asked.current) return;
      mine.isAnswered = true;
      mine.isChosen = false;
      setOffers(word()[0] === whole ? found : []);
      setAt(0);
    }, pause);
  }

  /** Returns whether it has handled the key. */
  function onKeyDown(event: KeyboardEvent) {
    if (!isOpen || event.ctrlKey || event.metaKey || isComposing(event)) return false;
    const now = asked.current;
    // Suggestions for an earlier word, or for another place in the text, may name someone else.
    const isMeant = word()[0] === now.word && (now.isChosen || (now.isAnswered && !(event.key === 'Enter' && offers[at]?.isGuess)));
    if (!isMeant && (event.key === 'Enter' || event.key === 'Tab')) {
      dismiss();
      return false;
    }
    const accept = () => take(offers[at]);
    const move = (by: number) => () => {
      now.isChosen = true;
      setAt((was) => (Math.max(was + by, -1) + offers.length) % offers.length);
    };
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
    'aria-activedescendant': isOpen && at >= 0 ? `${id}-offers-${at}` : undefined,
    onBlur: dismiss,
  } as const;

  const list = <Offers id={`${id}-offers`} offers={offers} at={at} anchor={field.current?.parentElement} take={take} />;
  return { attributes, list, isOpen, onInput, onKeyDown };
}
