// The shared worker that holds the stream of all tabs.

import { createHub, type Listener } from './stream';

const wish = createHub();

addEventListener('connect', (event) => {
  for (const port of (event as MessageEvent).ports) {
    const listener: Listener = (...message) => port.postMessage(message);
    port.onmessage = ({ data }) => wish(listener, data);
  }
});
