// The counts in the navigation.

import { type ReadonlySignal, signal } from '@preact/signals';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { on } from '../core/live';
import { isStaff, viewerID } from '../core/session';

function counter(read: () => Promise<{ count: number }>, applies: ReadonlySignal<unknown>) {
  const count = signal(0);
  let asked = 0;
  let answered = 0;
  return {
    count,
    async reload() {
      const turn = ++asked;
      const answer = applies.peek() ? await read().catch(ignore) : { count: 0 }; // the next refresh retries
      if (!answer || turn < answered) return;
      answered = turn;
      count.value = answer.count;
    },
  };
}

export const unread = {
  notifications: counter(() => api.get('/v1/notifications/unread'), viewerID),
  messages: counter(() => api.get('/v1/conversations/unread'), viewerID),
  moderation: counter(() => api.get('/v1/moderation/queue'), isStaff),
};

export const recount = () => Promise.all(Object.values(unread).map((c) => c.reload()));

on('refresh', recount);
on('notification', unread.notifications.reload);
on('post', ({ channel }) => channel === 'direct' && unread.messages.reload());
