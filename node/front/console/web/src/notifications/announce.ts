import { on } from '../core/live';
import { section } from '../core/router';
import { fullName } from '../store/users';
import { say } from '../ui/toast';

/** Shows a toast for a notification that arrives while the view does not show it. */
export function announceNotifications() {
  on('notification', async (n) => {
    const { isDirectMessage, sentence } = await import('./wording');
    const isInView = section.value === 'notifications' || (section.value === 'messages' && isDirectMessage(n));
    if (!document.hidden && !isInView) say(sentence(n, fullName).join(''));
  });
}
