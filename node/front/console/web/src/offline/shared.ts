// What the pages and the service worker share. It must need no DOM.

import { createStore, get } from 'idb-keyval';

/** What is kept for the account that is logged in. It is emptied when that is no longer so. */
export const memberStore = createStore('member', 'values');

/** The cache of the pictures in the stored copy of Home. It is emptied with memberStore. */
export const picturesCache = 'pictures';

/** The cache of the community's own icon and logo. */
export const iconsCache = 'icons';

/** Reports whether a path is that of an uploaded picture. */
export const isPicturePath = (path: string) => /^\/v1\/media\/[^/]+\/(preview|original)$/.test(path);

export interface Member {
  id: string;
  language: string;
  /** The titles of notifications by their type, with {name} for the actor. The worker has no catalogues. */
  titles: Record<string, string>;
  /** The title of a notification whose details cannot be read. */
  otherTitle: string;
}

/** Returns the account that is logged in. Without storage there is none. */
export const storedMember = () => get<Member>('member', memberStore).catch(() => undefined);

/** A page tells the worker which files it has loaded. */
export interface Started {
  loaded: string[];
}

/** The worker tells a page which view to show. */
export interface Show {
  show: string;
}
