import { viewerID } from '../core/session';
import type { Post } from '../core/types';

/** Returns the IDs of the others who take part in a direct message, sorted. A note to self has the viewer's. */
export function participantsOf({ author, mentions = [] }: Post) {
  const others = [...new Set([author, ...mentions])].filter((id) => id !== viewerID.value);
  return others.length > 0 ? others.sort() : [author];
}
