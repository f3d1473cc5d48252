// A search, as the address bar holds it.

const kinds = ['all', 'users', 'tags', 'posts', 'link'] as const;

/** link lists the posts that have a URL. */
export type Kind = (typeof kinds)[number];

export const searchPath = (q: string, type: Kind) => `/search?${new URLSearchParams(type === 'all' ? { q } : { q, type })}`;

export function parseSearch(query: URLSearchParams) {
  const q = query.get('q') ?? query.get('uri') ?? ''; // other servers send uri
  return { q: q.trim(), kind: kinds.find((kind) => kind === query.get('type')) ?? 'all' };
}
