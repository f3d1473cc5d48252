// Navigations. The server answers where it can, since it has the newest version and knows the redirects.

import { storedMember } from '../shared';
import { storedPage } from './files';
import { bundle, networkOr } from './scope';

/** How long the server may take before the stored page stands in, in milliseconds. */
const patience = 3000;

/** Reports whether a path has both a public page and a view of the app. */
const isPublic = (path: string) => /^\/(about\/?$|tags\/[^/]+\/?$|@[^/])/.test(path);

/** Reports whether a public page leads on to another path, which the app would not know. */
const isAlias = (path: string) =>
  /^\/@.+\/(embed|featured|follow|reply)\/?$/.test(path) || path.toLowerCase().includes(`@${location.hostname}`);

export const isView = (path: string) => !/\.rss\/?$/.test(path) && (isPublic(path) || bundle.sections.includes(path.split('/')[1] ?? ''));

/** Returns the response to a navigation to a path for which isView holds. */
export async function answerPage(request: Request, path: string) {
  if (isPublic(path)) {
    const page = !isAlias(path) && (await storedMember()) && (await storedPage());
    return page || fetch(request).catch(async () => (await storedPage()) ?? Response.error());
  }
  const answer = networkOr(request, storedPage);
  const late = new Promise((resolve) => setTimeout(resolve, patience)).then(async () => (await storedPage()) ?? answer);
  return Promise.race([answer, late]);
}
