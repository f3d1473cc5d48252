import { signal } from '@preact/signals';
import { serverNow } from '../core/clock';
import { age, dateTime } from '../core/i18n';

const ticks = signal(0);
setInterval(() => ticks.value++, 20_000);

/** A component that calls it is drawn again at each tick. */
function now() {
  void ticks.value;
  return serverNow();
}

/** How long ago something was. It stays current. */
export const Ago = ({ at }: { at: string }) => (
  <time dateTime={at} title={dateTime(at)} dir="auto">
    {age(at, now())}
  </time>
);

export const DateTime = ({ at }: { at: string }) => <time dateTime={at}>{dateTime(at)}</time>;
