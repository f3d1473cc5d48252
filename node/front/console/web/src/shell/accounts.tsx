// Switching accounts, and logging out.

import { api } from '../core/api';
import { draftNames } from '../core/drafts';
import { ignore } from '../core/http';
import { plural, t } from '../core/i18n';
import { forgetAccount, inactive, revoke, switchTo } from '../core/login';
import { navigate } from '../core/router';
import { endSession, token, viewer, viewerID } from '../core/session';
import { save } from '../core/stored';
import { countPosts } from '../offline/outbox-view';
import { pushWish } from '../offline/push-wish';
import { changeQueue, loadQueue, waiting } from '../offline/queue';
import { community } from '../store/community';
import { ask } from '../ui/dialog';
import type { Values } from '../ui/form';
import { Check } from '../ui/form';
import { Menu, MenuItem } from '../ui/menu';
import { say } from '../ui/toast';
import { Avatar, Handle, Name } from '../ui/user';

/** Buttons for the other accounts that are logged in. */
export const OtherAccounts = () => (
  <>
    {inactive.value.map((session) => (
      <button key={session.user.id} type="button" class="switch" onClick={() => switchTo(session)}>
        <Avatar user={session.user} />
        <span class="person">
          <Name user={session.user} /> <Handle user={session.user} />
        </span>
      </button>
    ))}
  </>
);

function addAccount() {
  switchTo();
  navigate('/login');
}

export async function askToLogOut(isEverywhere = false) {
  await loadQueue().catch(ignore); // without storage, nothing waits
  const [id, unsent] = [viewerID.peek(), countPosts(waiting.peek())];
  async function logOut({ keep }: Values) {
    if (isEverywhere) await api.delete('/v1/sessions');
    await changeQueue((all) => all.filter(({ user }) => user !== id)).catch(ignore);
    if (id !== viewerID.peek()) return;
    if (community.peek().settings.single_sign_on) save(localStorage, 'logged-out', 'true');
    const ending = isEverywhere || revoke(token.peek());
    pushWish.value = undefined;
    if (keep) endSession();
    else forgetAccount();
    if (!(await ending)) say(t('The session will be ended as soon as the server can be reached.'));
  }
  ask(
    { title: isEverywhere ? t('Log out everywhere') : t('Log out'), isDangerous: unsent > 0 },
    logOut,
    <>
      <p dir="auto">@{viewer.peek()?.username}</p>
      {unsent > 0 && (
        <p>
          {plural(
            unsent,
            '{count} post has not been sent. Logging out deletes it.',
            '{count} posts have not been sent. Logging out deletes them.',
          )}
        </p>
      )}
      {draftNames().length > 0 && (
        <Check
          name="keep"
          label={t('Keep my drafts in this browser')}
          help={t('They are deleted if somebody else logs in.')}
          defaultChecked
        />
      )}
    </>,
  );
}

export const AccountMenu = () => (
  <Menu label={t('Switch account or log out')} class="tool">
    <OtherAccounts />
    <MenuItem icon="plus" data-act="add-account" onClick={addAccount}>
      {t('Add another account')}
    </MenuItem>
    <hr />
    <MenuItem icon="leave" data-act="log-out" onClick={() => askToLogOut()}>
      {t('Log out')}
    </MenuItem>
  </Menu>
);
