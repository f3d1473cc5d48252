// What a reader can do with the account of a profile.

import { writeMessage } from '../compose/open';
import { t, tc } from '../core/i18n';
import { profilePath } from '../core/links';
import { isStaff, viewerID } from '../core/session';
import type { Relation, User } from '../core/types';
import { isFederating } from '../store/community';
import { relationTo, setBlocking, setMuting } from '../store/relations';
import { Button, IconButton } from '../ui/button';
import { copy } from '../ui/clipboard';
import { Menu, MenuItem, MenuLink } from '../ui/menu';
import { say } from '../ui/toast';
import { FollowButton } from '../ui/user';
import { atName } from './address';
import { befriend, followEachOther, removeFollower, unfriend } from './friends';
import { chooseLists } from './list-picker';
import { askForLanguages, askForNote, setFeatured, setFollowOptions } from './options';
import { askToBlock, askToBlockDomain, askToMute, askToReport } from './safety';

interface Props {
  user: User;
  r: Relation;
}

const CopyLink = ({ user }: { user: User }) => (
  <MenuItem icon="link" data-act="copy" onClick={() => copy(user.origin?.url ?? location.origin + profilePath(user))}>
    {t('Copy link')}
  </MenuItem>
);

function FriendItem({ user, r }: Props) {
  async function end() {
    await unfriend(user.id);
    if (followEachOther(r)) say(t('You are friends for as long as you follow each other'));
  }
  if (r.friends || r.requested) {
    return (
      <MenuItem icon="people" data-act="unfriend" onClick={end}>
        {r.friends ? t('Remove friend') : t('Cancel friend request')}
      </MenuItem>
    );
  }
  if (user.origin || r.asked || r.blocking || followEachOther(r)) return null;
  return (
    <MenuItem icon="people" data-act="befriend" onClick={() => befriend(user.id)}>
      {t('Add friend')}
    </MenuItem>
  );
}

const FollowItems = ({ user, r }: Props) => (
  <>
    <hr />
    <MenuItem icon="repost" data-act="reposts" onClick={() => setFollowOptions(user.id, { hide_reposts: !r.hide_reposts })}>
      {r.hide_reposts ? t('Show reposts') : t('Hide reposts')}
    </MenuItem>
    <MenuItem icon="language" data-act="languages" onClick={() => askForLanguages(user, r)}>
      {t('Choose languages')}
    </MenuItem>
    <MenuItem icon="pin" data-act="feature" onClick={() => setFeatured(user.id, !r.featured)}>
      {r.featured ? t('Stop featuring') : t('Feature on my profile')}
    </MenuItem>
  </>
);

function SafetyItems({ user, r }: Props) {
  const name = atName(user.username);
  const domain = user.origin?.domain;
  return (
    <>
      <hr />
      {r.followed_by && (
        <MenuItem icon="close" data-act="remove-follower" onClick={() => removeFollower(user.id)}>
          {t('Remove follower')}
        </MenuItem>
      )}
      <MenuItem icon="mute" data-act="mute-author" onClick={() => (r.muting ? setMuting(user.id, false) : askToMute(user))}>
        {r.muting ? t('Unmute {name}', { name }) : t('Mute {name}', { name })}
      </MenuItem>
      {r.muting && (
        <MenuItem icon="clock" data-act="mute-options" onClick={() => askToMute(user)}>
          {t('Change mute options')}
        </MenuItem>
      )}
      {!r.blocking && (
        <MenuItem icon="block" data-act="block" onClick={() => askToBlock(user)}>
          {t('Block {name}', { name })}
        </MenuItem>
      )}
      {domain && !r.domain_blocking && (
        <MenuItem icon="public" data-act="block-domain" onClick={() => askToBlockDomain(user, domain)}>
          {t('Block {domain}', { domain })}
        </MenuItem>
      )}
      <MenuItem icon="flag" data-act="report" class="danger" onClick={() => askToReport(user)}>
        {t('Report {name}', { name })}
      </MenuItem>
      {isStaff.value && (
        <MenuLink icon="shield" href={`/moderation/user/${user.id}`}>
          {t('Moderate')}
        </MenuLink>
      )}
    </>
  );
}

const ForMember = ({ user, r }: Props) => (
  <>
    <Menu class="tool">
      <CopyLink user={user} />
      {!r.blocking && (
        <MenuItem icon="list" data-act="lists" onClick={() => chooseLists(user)}>
          {t('Add to or remove from lists')}
        </MenuItem>
      )}
      <FriendItem user={user} r={r} />
      <MenuLink icon="user" href={`${profilePath(user)}/common`}>
        {t('Mutual followers')}
      </MenuLink>
      <MenuItem icon="write" data-act="note" onClick={() => askForNote(user, r)}>
        {r.note ? t('Edit note') : t('Add note')}
      </MenuItem>
      {r.following && <FollowItems user={user} r={r} />}
      <SafetyItems user={user} r={r} />
    </Menu>
    {!r.blocking && <IconButton icon="direct" data-act="message" label={tc('verb', 'Message')} onClick={() => writeMessage(user.id)} />}
    {r.following && (
      <IconButton
        icon="bell"
        data-act="notify"
        label={t('Notify me of posts')}
        aria-pressed={Boolean(r.notify)}
        onClick={() => setFollowOptions(user.id, { notify: !r.notify })}
      />
    )}
    {r.blocking && <Button onClick={() => setBlocking(user.id, false)}>{t('Unblock')}</Button>}
    <FollowButton user={user} id="follow" />
  </>
);

const ForOwner = ({ user }: { user: User }) => (
  <>
    <Menu class="tool">
      <CopyLink user={user} />
      <MenuLink icon="clock" href="/scheduled">
        {t('Scheduled posts')}
      </MenuLink>
      <MenuLink icon="mute" href="/muted">
        {t('Muted accounts')}
      </MenuLink>
      <MenuLink icon="block" href="/blocked">
        {t('Blocked accounts')}
      </MenuLink>
    </Menu>
    <a class="button" href="/settings/profile">
      {t('Edit profile')}
    </a>
  </>
);

function ForVisitor({ user }: { user: User }) {
  const isFollowable = isFederating.value && !user.origin;
  return (
    <>
      <a class={isFollowable ? 'button' : 'button main'} href={`/login${profilePath(user)}`}>
        {t('Log in to follow')}
      </a>
      {isFollowable && (
        // The form is a page of the server, and a target keeps the router from taking it for a view.
        <a class="button main" href={`${profilePath(user)}/follow`} target="_self">
          {t('Follow from your server')}
        </a>
      )}
    </>
  );
}

export function ProfileActions({ user }: { user: User }) {
  if (!viewerID.value) return <ForVisitor user={user} />;
  if (viewerID.value === user.id) return <ForOwner user={user} />;
  const r = relationTo(user.id);
  return r ? <ForMember user={user} r={r} /> : null;
}
