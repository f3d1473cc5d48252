// The shared worker that holds the stream of all tabs.

import { hub } from './stream.js';

const say = hub();

self.onconnect = ({ ports: [port] }) => {
  const take = (...event) => port.postMessage(event);
  port.onmessage = ({ data }) => say(take, data);
};
