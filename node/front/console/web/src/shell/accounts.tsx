// Switching accounts.

import { t } from '../core/i18n';
import { inactive, switchTo } from '../core/login';
import { navigate } from '../core/router';
import { Menu, MenuItem } from '../ui/menu';
import { Avatar, Handle, Name } from '../ui/user';
import { askToLogOut } from './log-out';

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
