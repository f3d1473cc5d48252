// The list of suggested accounts.

import { signal } from '@preact/signals';
import { api } from '../core/api';
import { list, plural, t } from '../core/i18n';
import { onViewerChange } from '../core/session';
import type { Schemas } from '../core/types';
import { relationTo } from '../store/relations';
import { userOf } from '../store/users';
import { IconButton } from '../ui/button';
import { Empty } from '../ui/page';
import { Prose } from '../ui/text';
import { Avatar, FollowButton, Person } from '../ui/user';
import { holdAccounts } from './accounts';
import { atName } from './address';

type Cause = Schemas['SuggestionCause'];

/** So many more are read, to take the place of those that are dismissed. */
const spare = 5;

const dismissed = signal<string[]>([]);
onViewerChange(() => {
  dismissed.value = [];
});

async function dismiss(other: string) {
  dismissed.value = [...dismissed.value, other];
  await api.delete('/v1/users/{user}/suggestions/{other}', { user: 'me', other }).catch((error) => {
    dismissed.value = dismissed.value.filter((id) => id !== other);
    throw error;
  });
}

function explain({ common: [first, second], count }: Cause) {
  if (!first) return t('Active in this community');
  const names = [first, second ?? []].flat().map(atName);
  return count === names.length
    ? t('Followed by {names}', { names: list(names) })
    : plural(count - 1, 'Followed by {name} and {count} other', 'Followed by {name} and {count} others', { name: atName(first) });
}

function Suggestion({ id, reason }: { id: string; reason: Cause }) {
  const user = userOf(id);
  return (
    <li class="item account" data-id={id}>
      <Avatar user={user} />
      <Person user={user} />
      <FollowButton user={user} />
      <IconButton
        icon="close"
        data-act="dismiss"
        label={t('Dismiss {name}', { name: atName(user.username) })}
        onClick={() => dismiss(id)}
      />
      {user.bio && <Prose class="bio short" text={user.bio} html={user.bio_html} origin={user.origin} />}
      <small>{explain(reason)}</small>
    </li>
  );
}

const isWanted = (id: string) => !dismissed.value.includes(id) && !relationTo(id)?.blocking && !relationTo(id)?.muting;

export async function readSuggestions(most: number) {
  const { items } = await api.get('/v1/users/{user}/suggestions', { user: 'me', limit: most + spare });
  await holdAccounts(items.map((s) => s.user));
  return items.map(({ user, reason }) => ({ id: user.id, reason }));
}

export function SuggestionList({ all, most }: { all: { id: string; reason: Cause }[]; most: number }) {
  const shown = all.filter(({ id }) => isWanted(id)).slice(0, most);
  return (
    <section class="card suggestions">
      <h2>{t('Who to follow')}</h2>
      <ul class="plain">
        {shown.map(({ id, reason }) => (
          <Suggestion key={id} id={id} reason={reason} />
        ))}
      </ul>
      {shown.length === 0 && <Empty>{t('No suggestions yet.')}</Empty>}
    </section>
  );
}
