// The dialogs that change a list.

import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { plural, t } from '../core/i18n';
import { navigate } from '../core/router';
import type { Schemas, User } from '../core/types';
import { findUser } from '../store/resolve';
import { Button } from '../ui/button';
import { ask, confirmAction, openDialog } from '../ui/dialog';
import { Check, Form, Input, Select, Submit, type Values } from '../ui/form';
import { LoadMore } from '../ui/page';
import { say } from '../ui/toast';
import { Account, useAccounts, Whose } from './accounts';
import { setMember } from './list-picker';

type List = Schemas['List'];

function Members({ id, initial }: { id: string; initial: string[] }) {
  const [members, setMembers] = useState(initial);
  // An account keeps its row when it is added or removed, so that the focus stays and a slip can be undone.
  const [listed, setListed] = useState(initial);
  const following = useAccounts('following me', (cursor) => api.get('/v1/users/{user}/following', { user: 'me', cursor }));

  async function change(user: string, isOn: boolean) {
    await setMember(id, user, isOn);
    setMembers((all) => [...all.filter((each) => each !== user), ...(isOn ? [user] : [])]);
  }
  async function addByName({ user: name = '' }: Values, form: HTMLFormElement) {
    const user = await findUser(`@${name.trim().replace(/^@/, '')}`);
    await change(user.id, true);
    setListed((all) => [...new Set([user.id, ...all])]);
    form.reset();
    say(t('Added'));
  }
  function toggle(user: User) {
    const isOn = members.includes(user.id);
    return (
      <Button class={isOn ? undefined : 'main'} onClick={() => change(user.id, !isOn)}>
        {isOn ? t('Remove') : t('Add')}
        <Whose user={user} />
      </Button>
    );
  }
  const rows = (ids: string[]) => (
    <ul class="plain">
      {ids.map((each) => (
        <Account key={each} id={each} controls={toggle} />
      ))}
    </ul>
  );
  const others = following.data?.items.filter((each) => !listed.includes(each)) ?? [];
  return (
    <div class="list-members">
      <Form label={t('Add to list')} class="one-line-form" draft={false} onSubmit={addByName}>
        <Input
          id="list-add"
          label={t('Add a member')}
          name="user"
          required
          maxLength={320}
          autocapitalize="none"
          placeholder={t('@name')}
        />
        <Submit>{t('Add')}</Submit>
      </Form>
      <h3>{plural(members.length, '{count} member', '{count} members')}</h3>
      {rows(listed)}
      {others.length > 0 && <h3>{t('People you follow')}</h3>}
      {rows(others)}
      {following.data?.next && <LoadMore key={following.data.next} load={following.more} />}
    </div>
  );
}

export const editMembers = (list: List, members: string[], onClose: () => void) =>
  openDialog(t('Members of the list'), () => <Members id={list.id} initial={members} />, { onClose });

const policies = ['all', 'followed', 'list', 'none'] as const;

const policyNames = (): Record<(typeof policies)[number], string> => ({
  all: t('Anyone'),
  followed: t('Accounts that you follow'),
  list: t('Members of the list'),
  none: t('No one else'),
});

export function editList(list: List, onSaved: () => unknown) {
  async function save({ title, replies_policy: policy, exclusive }: Values) {
    const body = { title, replies_policy: policies.find((each) => each === policy), exclusive: Boolean(exclusive) };
    await api.patch('/v1/lists/{id}', { id: list.id, body });
    await onSaved();
  }
  ask(
    { title: t('List settings'), verb: t('Save'), about: list.id },
    save,
    <>
      <Input id="list-title" label={t('Title')} name="title" required maxLength={256} defaultValue={list.title} />
      <Select label={t('Show replies to')} name="replies_policy" options={policyNames()} defaultValue={list.replies_policy} />
      <Check name="exclusive" label={t('Hide the members’ posts from Home')} defaultChecked={list.exclusive} />
    </>,
  );
}

export async function deleteList({ id, title }: List) {
  const text = t('Delete the list “{title}”? You will still follow the same accounts.', { title });
  if (!(await confirmAction({ title: t('Delete list') }, text))) return;
  await api.delete('/v1/lists/{id}', { id });
  navigate('/lists', { replace: true });
}
