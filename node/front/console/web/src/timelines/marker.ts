// The reading position in the home timeline, which is shared with the member's other devices and apps.

import { api } from '../core/api';
import { ignore } from '../core/http';
import { viewerID } from '../core/session';
import { save } from '../core/stored';
import type { Marker } from './feed-view';

/** The name under which a tab keeps the marker that it last read or wrote. */
const name = () => `marker ${viewerID.peek()}`;

let writing: Promise<unknown> = Promise.resolve();

export const homeMarker: Marker = {
  async moved() {
    await writing;
    const before = sessionStorage.getItem(name());
    const id = (await api.get('/v1/markers').catch(ignore))?.home?.last_read_id; // the timeline works without it
    if (!id || id === before || before !== sessionStorage.getItem(name())) return undefined;
    save(sessionStorage, name(), id);
    return id;
  },

  rest(id) {
    const [key, before] = [name(), sessionStorage.getItem(name())];
    if (id === before) return;
    save(sessionStorage, key, id);
    const write = () => api.put('/v1/markers/{timeline}', { timeline: 'home', body: { last_read_id: id } });
    // After a failure the server has the earlier marker, which must not pass for another device's.
    writing = writing.then(write).catch(() => save(sessionStorage, key, before ?? undefined));
  },
};
