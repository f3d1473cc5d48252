// What conversations and channels have in common: messages from the oldest down to the newest.

import { type ComponentChildren, Fragment } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { serverNow } from '../core/clock';
import { date, dateTime, t } from '../core/i18n';
import { profilePath } from '../core/links';
import { type Page, usePages } from '../core/load';
import { viewerID } from '../core/session';
import { fullName, userOf } from '../store/users';
import { classes } from '../ui/classes';
import { Empty, LoadMore } from '../ui/page';
import { Avatar, Person } from '../ui/user';
import './chat.css';

export interface Message {
  id: string;
  author: string;
  at: string;
}

export const pageSize = 50;
const maxArrived = 100;
const pause = 10 * 60_000; // a longer one ends a run of messages

/** Reads messages by pages. add shows one that has just arrived, which the server lists only a moment later. */
export function useMessages<T extends { id: string }>(key: string, read: (cursor: string | undefined) => Promise<Page<T>>) {
  const pages = usePages(key, read, { isLive: true });
  const [arrived, setArrived] = useState<T[]>([]);
  const [dropped, setDropped] = useState<string[]>([]);
  const listed = pages.data?.items ?? [];
  const oldest = (pages.data?.next && listed.at(-1)?.id) || '';
  useEffect(() => setArrived((all) => all.filter(({ id }) => id > oldest && !listed.some((m) => m.id === id))), [pages.data]);
  const byID = new Map([...arrived, ...listed].map((m) => [m.id, m]));
  return {
    pages,
    messages: [...byID.values()].filter((m) => !dropped.includes(m.id)).sort((a, b) => (a.id < b.id ? -1 : 1)),
    add: (message: T) => setArrived((all) => [...all, message].slice(-maxArrived)),
    drop: (id: string) => setDropped((all) => [...all, id]),
  };
}

const dayOf = (at: string | number) => new Date(at).toDateString();

const dayName = (at: string) => (dayOf(at) === dayOf(serverNow()) ? t('Today') : date(at, { dateStyle: 'full' }));

export const Clock = ({ at }: { at: string }) => (
  <time dateTime={at} title={dateTime(at)}>
    {date(at, { timeStyle: 'short' })}
  </time>
);

const continues = (message: Message, before?: Message) =>
  before?.author === message.author && dayOf(before.at) === dayOf(message.at) && Date.parse(message.at) - Date.parse(before.at) < pause;

interface LogProps<T> {
  label: string;
  messages: T[];
  pages: { data?: { next?: string }; more(): Promise<void> };
  /** More than two people write here, so their names are shown. */
  isGroup: boolean;
  nothing: string;
  /** Returns a Bubble, and what goes beside it. */
  children: (message: T) => ComponentChildren;
}

export function Log<T extends Message>({ label, messages, pages, isGroup, nothing, children }: LogProps<T>) {
  const ref = useRef<HTMLDivElement>(null);
  const older = pages.data?.next;
  const lastOwn = messages.findLast((m) => m.author === viewerID.value)?.id ?? '';
  const shownOwn = useRef(lastOwn);
  // The box scrolls from its end. Only the reader's own new message takes them there from an older one.
  useLayoutEffect(() => {
    if (lastOwn > shownOwn.current && lastOwn === messages.at(-1)?.id) ref.current?.scrollTo(0, 0);
    shownOwn.current = lastOwn;
  }, [lastOwn]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <div ref={ref} class="messages" role="log" aria-label={label} tabIndex={0}>
      <div>
        {older && <LoadMore key={older} label={t('Load older messages')} load={pages.more} />}
        {messages.length === 0 && <Empty icon="reply">{nothing}</Empty>}
        {messages.map((message, i) => {
          const before = messages[i - 1];
          const author = userOf(message.author);
          const isMine = author.id === viewerID.value;
          const isFirst = !continues(message, before);
          return (
            <Fragment key={message.id}>
              {(!before || dayOf(before.at) !== dayOf(message.at)) && <p class="chat-day">{dayName(message.at)}</p>}
              <div class={classes('said', isMine && 'mine', isFirst && 'first')} data-id={message.id}>
                {isFirst && (
                  <div class={isGroup && !isMine ? 'chat-author' : 'visually-hidden'}>
                    {isGroup && !isMine ? <Person user={author} /> : fullName(author)}
                  </div>
                )}
                {isFirst && !isMine && (
                  <a class="portrait" href={profilePath(author)} aria-label={fullName(author)} tabIndex={-1}>
                    <Avatar user={author} />
                  </a>
                )}
                {children(message)}
              </div>
            </Fragment>
          );
        })}
      </div>
    </div>
  );
}

/** What a message says, with a line of small print. */
export const Bubble = ({ note, children }: { note: ComponentChildren; children: ComponentChildren }) => (
  <div class="bubble">
    {children}
    <div class="bubble-note">{note}</div>
  </div>
);
