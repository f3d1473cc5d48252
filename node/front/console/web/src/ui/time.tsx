import { signal } from '@preact/signals';
import { age, dateTime } from '../core/i18n';

const now = signal(Date.now());
setInterval(() => {
  now.value = Date.now();
}, 20_000);

/** How long ago something was. It stays current. */
export const Ago = ({ at }: { at: string }) => (
  <time dateTime={at} title={dateTime(at)} dir="auto">
    {age(at, Math.max(now.value, Date.now()))}
  </time>
);

export const DateTime = ({ at }: { at: string }) => <time dateTime={at}>{dateTime(at)}</time>;
