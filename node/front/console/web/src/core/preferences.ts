// What a reader has chosen for this browser. Each is '' by default.

import { storedText } from './stored';

export const preferences = {
  /** light or dark, instead of the system's. */
  theme: storedText('theme'),
  /** A language of the catalogues, instead of the browser's. It applies after a reload. */
  language: storedText('language'),
  /** all: load profile images from other sites, which then see the reader's IP address. */
  pictures: storedText('pictures'),
  /** open: show the text behind content warnings. */
  warnings: storedText('warnings'),
  /** show: do not blur sensitive media. */
  sensitiveMedia: storedText('sensitive-media'),
  /** off: animated GIFs play only when opened. */
  animations: storedText('animations'),
  /** off: no single-key shortcuts. */
  shortcuts: storedText('shortcuts'),
  /** on: show the node's name and the link to the cluster dashboard. */
  serverDetails: storedText('server-details'),
};

export const mayAnimate = () => preferences.animations.value !== 'off' && !matchMedia('(prefers-reduced-motion: reduce)').matches;

/** Reports whether the main input is a finger, so that there is probably no Shift key. */
export const isTouch = () => matchMedia('(pointer: coarse)').matches;
