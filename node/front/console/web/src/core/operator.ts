// The operator token controls the cluster, so it is stored only for the life of a tab. Open tabs pass it to new ones.

import { signal } from '@preact/signals';
import { save } from './stored';

/** True if the operator API is served on another address. */
export const isApart = 'apart' in document.documentElement.dataset;

const name = 'operator-token';
const tabs = new BroadcastChannel(name);

export const operatorToken = signal(sessionStorage.getItem(name) ?? '');

function keep(token: string) {
  save(sessionStorage, name, token);
  operatorToken.value = token;
}

export function setOperatorToken(token: string) {
  keep(token);
  tabs.postMessage({ token });
}

tabs.onmessage = ({ data }: MessageEvent<{ token?: string }>) => {
  if (data.token !== undefined) keep(data.token);
  else if (operatorToken.value) tabs.postMessage({ token: operatorToken.value });
};
if (!operatorToken.value) tabs.postMessage({});
