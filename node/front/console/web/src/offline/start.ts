// Starts what makes the app work offline and like an installed one.

import { effect } from '@preact/signals';
import { ignore } from '../core/http';
import { onLogOut } from '../core/login';
import { token, viewerID } from '../core/session';
import { unread } from '../store/unread';
import { followHome } from './home-copy';
import { forgetOthers, settleMember } from './member';
import { mayLoseUnsent } from './outbox-view';
import { pushWish } from './push-wish';
import { startWorker } from './register';
import { startSending } from './sender';

async function settle() {
  await settleMember();
  if (pushWish.peek() && viewerID.peek()) await (await import('./push')).resume();
}

export function startOffline() {
  startWorker();
  startSending();
  followHome();
  onLogOut({ confirm: mayLoseUnsent, forget: () => forgetOthers(undefined).catch(ignore) });

  let settling: Promise<unknown> = Promise.resolve();
  effect(() => {
    void [viewerID.value, token.value];
    settling = settling.then(settle).catch(ignore); // the app works without storage, and the next start tries again
  });
  effect(() => {
    if ('setAppBadge' in navigator) navigator.setAppBadge(unread.notifications.count.value).catch(ignore); // it is not installed
  });
}
