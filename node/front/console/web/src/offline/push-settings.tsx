import { useEffect, useState } from 'preact/hooks';
import { messageOf } from '../core/http';
import { t } from '../core/i18n';
import { useEvent } from '../core/live';
import { isStaff } from '../core/session';
import { Button } from '../ui/button';
import { Check } from '../ui/form';
import { say, sayError } from '../ui/toast';
import { InstallButton } from './install';
import { canPush, resume, subscribe, unsubscribe } from './push';
import { pushWish } from './push-wish';

/** The labels of what can be pushed, by the type's name in the Mastodon API. */
const labels = (): Record<string, string> => ({
  mention: t('Mentions, replies and direct messages'),
  favourite: t('Likes'),
  reblog: t('Reposts'),
  quote: t('Quotes'),
  follow: t('New followers'),
  follow_request: t('Follow requests'),
  poll: t('Poll results'),
  update: t('Edits of posts I reposted'),
  status: t('Posts of accounts I get notified about'),
  moderation_warning: t('Warnings from moderators'),
  ...(isStaff.value && { 'admin.report': t('Reports'), 'admin.sign_up': t('Sign-ups') }),
});

const offByDefault = ['favourite', 'reblog', 'update', 'admin.sign_up'];

/** Returns why this browser cannot get push notifications now, if it cannot. */
function obstacle() {
  if (!isSecureContext) return t('Push notifications need HTTPS, which this server does not use.');
  if (!canPush()) {
    // Only Apple's browsers have this member.
    return 'standalone' in navigator && navigator.standalone === false && navigator.maxTouchPoints > 0
      ? t('On an iPhone or iPad, first add this app to the Home Screen: choose Share, then “Add to Home Screen”. Then open it from there.')
      : t('This browser does not support push notifications.');
  }
  if (Notification.permission !== 'denied') return undefined;
  return t('Notifications from this site are blocked. Allow them in the settings of your browser.');
}

let saving: Promise<unknown> = Promise.resolve();

/** Shows a choice at once, and undoes it if it cannot be saved. Choices are saved in order. */
function Types({ saved }: { saved: string[] }) {
  const [chosen, setChosen] = useState<string[]>();
  const types = chosen ?? saved;
  function toggle(type: string) {
    const next = types.includes(type) ? types.filter((other) => other !== type) : [...types, type];
    setChosen(next);
    saving = saving
      .then(() => pushWish.peek() && subscribe(next))
      .then(() => say(t('Changes saved')), sayError)
      .then(() => setChosen((latest) => (latest === next ? undefined : latest)));
  }
  return (
    <fieldset>
      <legend>{t('Notify me about')}</legend>
      <div class="side-by-side">
        {Object.entries(labels()).map(([type, label]) => (
          <Check key={type} name={type} label={label} checked={types.includes(type)} onChange={() => toggle(type)} />
        ))}
      </div>
    </fieldset>
  );
}

/** The card in Settings > Notifications that turns Web Push on and off for this browser. */
export function PushSettings() {
  const [reason, setReason] = useState(obstacle);
  const [error, setError] = useState<unknown>();
  useEvent('refresh', () => setReason(obstacle())); // the member may return from the browser's settings
  useEffect(() => void resume().catch(setError), [reason]);
  const wanted = pushWish.value;
  const wish = !reason && Notification.permission === 'granted' && wanted;

  async function turnOn() {
    setError(undefined);
    const permission = await Notification.requestPermission(); // first, while the click still counts
    setReason(obstacle());
    if (permission !== 'granted') return;
    await subscribe(pushWish.peek()?.types ?? Object.keys(labels()).filter((type) => !offByDefault.includes(type))).catch(setError);
  }

  async function turnOff() {
    setError(undefined);
    await saving;
    await unsubscribe();
  }

  return (
    <section id="push" class="card" aria-labelledby="push-title">
      <h2 id="push-title">{t('Push notifications')}</h2>
      <p class="dim" role="status">
        {reason ??
          (wish
            ? t('This device is notified, even while the app is closed.')
            : t('Get notified on this device, even while the app is closed.'))}
      </p>
      {wish && <Types saved={wish.types} />}
      {error !== undefined && (
        <p class="wrong" role="alert" dir="auto">
          {messageOf(error)}
        </p>
      )}
      <div class="row">
        {!reason && (
          <Button id="push-switch" class={wish ? undefined : 'main'} onClick={wish ? turnOff : turnOn}>
            {wish ? t('Turn off push notifications') : t('Turn on push notifications')}
          </Button>
        )}
        <InstallButton />
      </div>
    </section>
  );
}
