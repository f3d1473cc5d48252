// The operator token controls the cluster, so it is stored only for the life of a tab, and only until somebody logs in or out.
// Open tabs pass it to new ones.

import { signal } from '@preact/signals';
import { onViewerChange, viewerID } from './session';
import { save } from './stored';

/** True if the operator API is served on another address. */
export const isApart = 'apart' in document.documentElement.dataset;

const name = 'operator-token';
const holderName = 'operator-token-holder';
const tabs = new BroadcastChannel(name);
const holder = () => viewerID.peek() ?? 'visitor';

export const operatorToken = signal('');

function keep(token: string) {
  save(sessionStorage, name, token);
  save(sessionStorage, holderName, token && holder());
  operatorToken.value = token;
}

export function setOperatorToken(token: string) {
  keep(token);
  tabs.postMessage({ token, holder: holder() });
}

// A tab that was closed, asleep or on another site has missed the change.
keep(((sessionStorage.getItem(holderName) ?? holder()) === holder() && sessionStorage.getItem(name)) || '');
onViewerChange(() => keep(''));

tabs.onmessage = ({ data }: MessageEvent<{ token?: string; holder?: string }>) => {
  if (data.token === undefined) {
    if (operatorToken.value) tabs.postMessage({ token: operatorToken.value, holder: holder() });
  } else if (data.holder === holder()) keep(data.token);
};
if (!operatorToken.value) tabs.postMessage({});
