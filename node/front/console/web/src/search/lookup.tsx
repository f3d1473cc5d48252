// The account or post at an address or a URL.

import type { ComponentChildren } from 'preact';
import { api } from '../core/api';
import { hasStatus, messageOf } from '../core/http';
import { t } from '../core/i18n';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { Account, holdAccounts } from '../people/accounts';
import { ownHost } from '../people/address';
import { PostCard } from '../posts/card';
import { type Entry, expectPosts } from '../store/posts';
import { canResolve } from '../store/resolve';
import { Empty, Failure } from '../ui/page';

interface Lookup {
  read(): Promise<Schemas['Resolved']>;
  isRemote?: boolean;
}

const account = (user: string): Lookup => ({ read: async () => ({ user: await api.get('/v1/users/{user}', { user }) }) });

/** Returns how to look up a text, if it is an address or a URL. Those of this community also work for visitors, and without federation. */
export function lookupOf(q: string): Lookup | undefined {
  const [, name, host] = /^@?([^\s@/]+)@([^\s@/]+)$/.exec(q) ?? [];
  if (host?.toLowerCase() === ownHost()) return account(`@${name}`);
  const path = q.startsWith(`${location.origin}/`) ? q.slice(location.origin.length) : '';
  const [, user, id] = /^\/(@[^/?#]+)(?:\/(\w{20,}|\d+))?/.exec(path) ?? [];
  if (id) return { read: async () => ({ post: await api.get('/v1/posts/{id}', { id }) }) };
  if (user) return account(user);
  if (canResolve(q)) return { read: () => api.get('/v1/resolve', { q }), isRemote: true };
  return host && q.startsWith('@') ? account(q) : undefined;
}

function explain(error: unknown) {
  if (hasStatus(error, 404)) return t('No account or post was found at this address.');
  if (hasStatus(error, 503)) return t('The other server is not answering.');
  return messageOf(error);
}

type Outcome = { user?: string; entry?: Entry; failure?: string };

/** A failure is an outcome too, so that another server is not asked again at each refresh. */
async function look({ read }: Lookup): Promise<Outcome> {
  const store = expectPosts();
  try {
    const { user, post } = await read();
    return post ? { entry: (await store([post]))[0] } : { user: user && (await holdAccounts([user]))[0] };
  } catch (error) {
    return { failure: explain(error) };
  }
}

/** children are the ordinary results, which appear only if nothing is found. */
export function LookedUp({ q, lookup, children }: { q: string; lookup: Lookup; children: ComponentChildren }) {
  const { data, reload } = useLoad(`lookup ${q}`, () => look(lookup));
  return (
    <>
      <div id="resolved" role="status">
        {!data && <Empty>{lookup.isRemote ? t('Asking the other server…') : t('Loading…')}</Empty>}
        {data?.failure && <Failure error={data.failure} retry={reload} />}
        {data?.entry && <PostCard entry={data.entry} />}
        {data?.user && (
          <ul class="plain">
            <Account id={data.user} />
          </ul>
        )}
      </div>
      {data?.failure && children}
    </>
  );
}
