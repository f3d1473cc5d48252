// The dialog that puts an account into lists, and takes it out of them.

import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { t } from '../core/i18n';
import { useLoad } from '../core/load';
import type { Schemas, User } from '../core/types';
import { attempt } from '../ui/button';
import { openDialog } from '../ui/dialog';
import { Check, Form, Input, Submit } from '../ui/form';
import { Await } from '../ui/page';
import { atName } from './address';

type List = Schemas['List'];

const maxLists = 100;

export const readLists = async (member?: string) => (await api.get('/v1/lists', { limit: maxLists, member })).items;

export const setMember = (id: string, user: string, isOn: boolean) => api.set('/v1/lists/{id}/members/{user}', { id, user }, isOn);

export function NewList({ help, onMade }: { help?: string; onMade: (list: List) => unknown }) {
  return (
    <Form
      label={t('New list')}
      class="one-line-form"
      onSubmit={async ({ title = '' }, form) => {
        const list = await api.post('/v1/lists', { body: { title } });
        form.reset();
        await onMade(list);
      }}
    >
      <Input id="list-title" label={t('New list')} name="title" maxLength={256} required autocomplete="off" help={help} />
      <Submit>{t('Create list')}</Submit>
    </Form>
  );
}

/** Shows a change at once, and undoes it if its request fails. */
function Membership({ list, user, was }: { list: List; user: string; was: boolean }) {
  const [chosen, setChosen] = useState<boolean>();
  const [writing, setWriting] = useState<Promise<unknown>>(Promise.resolve());
  const isOn = chosen ?? was;
  function toggle() {
    setChosen(!isOn);
    const write = () =>
      setMember(list.id, user, !isOn).catch((error) => {
        setChosen(isOn);
        throw error;
      });
    setWriting(writing.then(() => attempt(write))); // in order, however fast the reader clicks
  }
  return <Check label={<bdi>{list.title}</bdi>} checked={isOn} onChange={toggle} />;
}

function Picker({ user }: { user: string }) {
  const lists = useLoad(`lists with ${user}`, async () => {
    const [all, containing] = await Promise.all([readLists(), readLists(user)]);
    return all.map((list) => ({ list, was: containing.some((each) => each.id === list.id) }));
  });
  return (
    <>
      <p class="dim">{t('Only you see your lists. The account is not notified.')}</p>
      <div class="list-choices">
        <Await value={lists}>{(all) => all.map(({ list, was }) => <Membership key={list.id} list={list} user={user} was={was} />)}</Await>
      </div>
      <NewList onMade={(list) => setMember(list.id, user, true).finally(lists.reload)} />
    </>
  );
}

export const chooseLists = (user: User) =>
  openDialog(t('Lists with {name}', { name: atName(user.username) }), () => <Picker user={user.id} />);
