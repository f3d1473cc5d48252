// Followers, follows and friends, and the accounts that the viewer has blocked or muted.

import type { ComponentChildren } from 'preact';
import { api } from '../core/api';
import { dateTime, plural, t, tc } from '../core/i18n';
import { profilePath } from '../core/links';
import { useLoad } from '../core/load';
import { viewerID } from '../core/session';
import type { User } from '../core/types';
import { relationTo, setBlocking, setMuting } from '../store/relations';
import { findUser } from '../store/resolve';
import { nameOf, userOf } from '../store/users';
import { attempt } from '../ui/button';
import { Menu, MenuItem } from '../ui/menu';
import { Empty, LoadMore, Page, Pending, Tabs } from '../ui/page';
import { FollowButton } from '../ui/user';
import { Account, AccountList, useAccounts, Whose } from './accounts';
import { atName } from './address';
import { removeFollower } from './friends';
import { FollowRequestAnswers, FriendRequestAnswers } from './requests';
import './people.css';

type What = 'following' | 'followers' | 'friends' | 'common';

const ownTitles = () => ({
  following: t('People you follow'),
  followers: t('Your followers'),
  friends: t('Your friends'),
  common: t('Your followers'),
});

const titles = (name: string) => ({
  following: t('People {name} follows', { name }),
  followers: t('Followers of {name}', { name }),
  friends: t('Friends of {name}', { name }),
  common: t('People who follow you and {name}', { name }),
});

function Requests({ kind, onAnswer }: { kind: 'friend' | 'follow'; onAnswer: () => unknown }) {
  const read = (cursor?: string) => api.get(`/v1/users/{user}/${kind}-requests`, { user: 'me', cursor, limit: 100 });
  const { data, set, more } = useAccounts(`${kind} requests`, read, { isLive: true });
  if (!data?.items.length) return null;
  const Answers = kind === 'friend' ? FriendRequestAnswers : FollowRequestAnswers;
  const count = data.items.length;
  function answered(id: string) {
    if (data) set({ ...data, items: data.items.filter((each) => each !== id) });
    onAnswer();
  }
  return (
    <section id="requests" class="card people-requests">
      <h2>
        {kind === 'friend'
          ? plural(count, '{count} friend request', '{count} friend requests')
          : plural(count, '{count} follow request', '{count} follow requests')}
      </h2>
      <ul class="plain">
        {data.items.map((id) => (
          <Account key={id} id={id} controls={(user) => <Answers user={user} onDone={() => answered(id)} />} />
        ))}
      </ul>
      {data.next && <LoadMore key={data.next} load={more} />}
    </section>
  );
}

function People({ user, what }: { user: User; what: What }) {
  const isOwn = viewerID.value === user.id;
  const read = (cursor?: string) =>
    what === 'common'
      ? api.get('/v1/users/{user}/mutuals/{other}', { user: 'me', other: user.id, cursor })
      : api.get(`/v1/users/{user}/${what}`, { user: user.id, cursor });
  const pages = useAccounts(`${what} ${user.id}`, read, { isLive: isOwn && what !== 'following' });
  async function remove(id: string) {
    await removeFollower(id);
    if (pages.data) pages.set({ ...pages.data, items: pages.data.items.filter((each) => each !== id) });
  }
  const withRemoval = (follower: User) => (
    <>
      <FollowButton user={follower} />
      <Menu class="tool" label={t('More about {name}', { name: atName(follower.username) })}>
        <MenuItem icon="close" data-act="remove-follower" onClick={() => remove(follower.id)}>
          {t('Remove follower')}
        </MenuItem>
      </Menu>
    </>
  );
  return (
    <>
      {isOwn && what === 'followers' && <Requests kind="follow" onAnswer={pages.reload} />}
      {isOwn && what === 'friends' && <Requests kind="friend" onAnswer={pages.reload} />}
      {what === 'friends' && <p class="dim padded">{t('Friends follow each other, or one has accepted the other’s friend request.')}</p>}
      <AccountList
        pages={pages}
        nothing={user.private_follows && !isOwn ? t('This list is private.') : t('No one yet.')}
        controls={isOwn && what === 'followers' ? withRemoval : undefined}
      />
    </>
  );
}

export function Related({ user: ref, what }: { user: string; what: What }) {
  const found = useLoad(`account ${ref}`, async () => (await findUser(ref)).id);
  if (!found.data) return <Pending value={found} />;
  const user = userOf(found.data);
  const isOwn = viewerID.value === user.id;
  const path = profilePath(user);
  const links: [string, string][] = [
    [`${path}/following`, tc('accounts', 'Following')],
    [`${path}/followers`, t('Followers')],
  ];
  if (!user.origin) links.push([`${path}/friends`, t('Friends')]);
  if (viewerID.value && !isOwn) links.push([`${path}/common`, t('Mutual followers')]);
  return (
    <Page
      title={isOwn ? ownTitles()[what] : titles(`\u2068${nameOf(user)}\u2069`)[what]}
      back={path}
      tabs={<Tabs label={t('People')} links={links} current={`${path}/${what}`} />}
    >
      {what === 'common' && !viewerID.value ? (
        <Empty icon="people">
          <a href={`/login${path}/common`}>{t('Log in')}</a>
        </Empty>
      ) : (
        <People user={user} what={isOwn && what === 'common' ? 'followers' : what} />
      )}
    </Page>
  );
}

interface BarredProps {
  what: 'blocks' | 'mutes';
  title: string;
  nothing: string;
  controls: (user: User) => ComponentChildren;
}

/** An account stays in the list after its button is pressed, so that the reader can undo that. */
function Barred({ what, title, nothing, controls }: BarredProps) {
  const pages = useAccounts(what, (cursor) => api.get(`/v1/users/{user}/${what}`, { user: 'me', cursor }));
  const links: [string, string][] = [
    ['/muted', t('Muted accounts')],
    ['/blocked', t('Blocked accounts')],
  ];
  return (
    <Page title={title} back="/settings/blocks" tabs={<Tabs label={t('People')} links={links} />}>
      <AccountList pages={pages} nothing={nothing} controls={controls} />
    </Page>
  );
}

function BlockButton({ user }: { user: User }) {
  const isOn = relationTo(user.id)?.blocking ?? true;
  return (
    <button type="button" onClick={() => attempt(() => setBlocking(user.id, !isOn))}>
      {isOn ? t('Unblock') : t('Block')}
      <Whose user={user} />
    </button>
  );
}

function MuteButton({ user }: { user: User }) {
  const { muting = true, mute } = relationTo(user.id) ?? {};
  return (
    <div class="mute-state">
      <button type="button" onClick={() => attempt(() => setMuting(user.id, !muting))}>
        {muting ? t('Unmute') : t('Mute')}
        <Whose user={user} />
      </button>
      {mute?.expires_at && <small>{t('Muted until {time}', { time: dateTime(mute.expires_at) })}</small>}
    </div>
  );
}

export const Blocked = () => (
  <Barred
    what="blocks"
    title={t('Blocked accounts')}
    nothing={t('You have not blocked anyone.')}
    controls={(user) => <BlockButton user={user} />}
  />
);

export const Muted = () => (
  <Barred
    what="mutes"
    title={t('Muted accounts')}
    nothing={t('You have not muted anyone.')}
    controls={(user) => <MuteButton user={user} />}
  />
);
