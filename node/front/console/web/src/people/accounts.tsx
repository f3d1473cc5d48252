// Lists of accounts.

import type { ComponentChildren } from 'preact';
import { ignore } from '../core/http';
import { type Page, type Pages, usePages } from '../core/load';
import { viewerID } from '../core/session';
import type { User } from '../core/types';
import { loadRelations } from '../store/relations';
import { holdUsers, userOf } from '../store/users';
import { PagedList } from '../ui/page';
import { FollowButton, UserItem } from '../ui/user';

/** Stores accounts and returns their IDs, once the viewer's relations to them are known: buttons then appear with the names. */
export async function holdAccounts(users: User[]) {
  holdUsers(users);
  const ids = users.map((u) => u.id);
  if (viewerID.value && ids.length > 0) await loadRelations(ids).catch(ignore); // each button reads its own later
  return ids;
}

/** Loads pages of accounts, as IDs. */
export const useAccounts = (key: string, read: (cursor: string | undefined) => Promise<Page<User>>, options?: { isLive?: boolean }) =>
  usePages(
    key,
    async (cursor) => {
      const { items, next } = await read(cursor);
      return { items: await holdAccounts(items), next };
    },
    options,
  );

type Controls = (user: User) => ComponentChildren;

const follow: Controls = (user) => <FollowButton user={user} />;

export function Account({ id, controls = follow }: { id: string; controls?: Controls }) {
  const user = userOf(id);
  return <UserItem user={user}>{controls(user)}</UserItem>;
}

export const AccountList = ({ pages, nothing, controls }: { pages: Pages<string>; nothing: string; controls?: Controls }) => (
  <PagedList pages={pages} nothing={nothing} icon="people">
    {(id) => <Account key={id} id={id} controls={controls} />}
  </PagedList>
);

/** Tells screen readers which account a button in a list is for. */
export const Whose = ({ user }: { user: User }) => <span class="visually-hidden"> @{user.username}</span>;
