import { useRef } from 'preact/hooks';
import { newKey } from './http';

/** Returns a function that sends a text with an idempotency key. After a failure the same text gets the same key, and any other a new one. */
export function useSendOnce() {
  const last = useRef<{ text: string; key: string }>(undefined);
  return async <T>(text: string, send: (key: string) => Promise<T>) => {
    if (last.current?.text !== text) last.current = { text, key: newKey() };
    const result = await send(last.current.key);
    last.current = undefined;
    return result;
  };
}
