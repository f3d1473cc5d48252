// Logging out of the account in use, or of all that this browser has.

import type { ComponentChildren } from 'preact';
import { draftNames } from '../core/drafts';
import { ignore } from '../core/http';
import { list, plural, t } from '../core/i18n';
import { forgetAccount, inactive, leaveAccount, revoke } from '../core/login';
import { navigate } from '../core/router';
import { token, viewer, viewerID } from '../core/session';
import { save } from '../core/stored';
import type { User } from '../core/types';
import { countPosts } from '../offline/outbox-view';
import { dropWishes } from '../offline/push-wish';
import { changeQueue, loadQueue, waitingOf } from '../offline/queue';
import { community } from '../store/community';
import { ask } from '../ui/dialog';
import type { Values } from '../ui/form';
import { Check } from '../ui/form';
import { say } from '../ui/toast';

const otherUsers = () => inactive.value.map(({ user }) => user);
const idsOf = (users: User[]) => users.map(({ id }) => id);

/** The isolates keep each @ before its name in a text that runs from right to left. */
const namesOf = (users: User[]) => list(users.map(({ username }) => `\u2066@${username}\u2069`));

/** Says who else is logged in. */
export const stayLoggedIn = () =>
  t('Anybody who uses this browser can still open {names} without a password.', { names: namesOf(otherUsers()) });

function unsentWarning(users: User[]) {
  const unsent = countPosts(waitingOf(idsOf(users)));
  if (unsent === 0) return undefined;
  return plural(
    unsent,
    '{count} post has not been sent. Logging out deletes it.',
    '{count} posts have not been sent. Logging out deletes them.',
  );
}

/** Ends the sessions of some accounts, in this browser at once and on the server as soon as it can be reached. */
async function logOut(ids: string[], keepsDrafts: boolean) {
  await changeQueue((all) => all.filter(({ user }) => !ids.includes(user))).catch(ignore);
  if (community.peek().settings.single_sign_on) save(localStorage, 'logged-out', 'true');
  // Another tab may have switched accounts, or renewed a token, since the question was asked.
  const tokens = inactive.peek().flatMap((session) => (ids.includes(session.user.id) ? session.token : []));
  if (ids.includes(viewerID.peek() ?? '')) tokens.push(token.peek());
  const ending = revoke(...tokens);
  dropWishes(ids);
  for (const id of ids) {
    if (keepsDrafts) leaveAccount(id);
    else forgetAccount(id);
  }
  if (!(await ending)) say(t('The session will be ended as soon as the server can be reached.'));
}

/** How to end the other sessions too, and the fields that this needs. */
interface Everywhere {
  end: (values: Values) => Promise<unknown>;
  fields: ComponentChildren;
}

/** Asks to log out of the account in use, and offers to include the others. If none is in use, it is about all of those. */
export async function askToLogOut(everywhere?: Everywhere) {
  await loadQueue().catch(ignore); // without storage, nothing waits
  const member = viewer.peek();
  const [leaving, staying] = member ? [[member], otherUsers()] : [otherUsers(), []];
  const unsent = unsentWarning(leaving);
  async function submit(values: Values) {
    const { all, keep } = values;
    if (member?.id === viewerID.peek()) await everywhere?.end(values);
    await logOut(idsOf(all ? [...otherUsers(), ...leaving] : leaving), Boolean(keep)); // the one in use last: other tabs react to that
    if (otherUsers().length > 0) navigate('/login'); // which shows who stays
  }
  const ownTitle = everywhere ? t('Log out everywhere') : t('Log out');
  ask(
    { title: member ? ownTitle : t('Log out of all accounts'), isDangerous: Boolean(unsent) },
    submit,
    <>
      <p>{namesOf(leaving)}</p>
      {unsent && <p>{unsent}</p>}
      {everywhere?.fields}
      {staying.length > 0 && (
        <>
          <p id="staying">{stayLoggedIn()}</p>
          <Check name="all" label={t('Log out of all accounts')} help={unsentWarning(staying)} />
        </>
      )}
      {[...leaving, ...staying].some(({ id }) => draftNames(id).length > 0) && (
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
