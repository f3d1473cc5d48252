// Starts what makes the app work offline and like an installed one.

import { effect } from '@preact/signals';
import { ignore } from '../core/http';
import { logins, token, viewerID } from '../core/session';
import { iconURL } from '../store/community';
import { unread } from '../store/unread';
import { followHome } from './home-copy';
import { settleMember } from './member';
import { keepIcons } from './pictures';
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

  let settling: Promise<unknown> = Promise.resolve();
  effect(() => {
    void [viewerID.value, token.value, logins.value?.length];
    settling = settling.then(settle).catch(ignore); // the app works without storage, and the next start tries again
  });
  let keeping: Promise<unknown> = Promise.resolve();
  effect(() => {
    const urls = [iconURL('heading'), iconURL('tab')].filter((url) => url !== undefined);
    keeping = keeping.then(() => keepIcons(urls)).catch(ignore); // the next start tries again
  });
  effect(() => {
    if ('setAppBadge' in navigator) navigator.setAppBadge(unread.notifications.count.value).catch(ignore); // it is not installed
  });
}
