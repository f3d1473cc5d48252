// The reading position in the home timeline, which is shared with the member's other devices and apps.

import { api } from '../core/api';
import { ignore } from '../core/http';
import { viewerID } from '../core/session';
import { save } from '../core/stored';
import type { Marker } from './feed-view';

/**
 * The name under which a tab keeps the markers that the server may have from it: the last that it is sure of, and those
 * that it has sent since. A write can fail, or be cut off by a reload, and what stays must not pass for another device's.
 */
const name = () => `marker ${viewerID.peek()}`;
const known = (key: string) => sessionStorage.getItem(key)?.split(' ') ?? [];
const maxUnsure = 20;

let writing: Promise<unknown> = Promise.resolve();

export const homeMarker: Marker = {
  async moved() {
    await writing;
    const [key, before] = [name(), known(name())];
    const id = (await api.get('/v1/markers').catch(ignore))?.home?.last_read_id; // the timeline works without it
    if (!id || before.includes(id) || before.join() !== known(name()).join()) return undefined;
    save(sessionStorage, key, id);
    return id;
  },

  rest(id) {
    const [key, before] = [name(), known(name())];
    if (before.join() === id) return;
    save(sessionStorage, key, [...before.toSpliced(1, before.length - maxUnsure), id].join(' '));
    async function write() {
      await api.put('/v1/markers/{timeline}', { timeline: 'home', body: { last_read_id: id } });
      const all = known(key);
      if (all.includes(id)) save(sessionStorage, key, all.slice(all.lastIndexOf(id)).join(' '));
    }
    writing = writing.then(write).catch(ignore); // the next rest tries again
  },
};
