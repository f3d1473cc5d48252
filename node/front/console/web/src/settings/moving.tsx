// Moving followers to this account, or away from it.

import { api } from '../core/api';
import { fill, t } from '../core/i18n';
import type { User } from '../core/types';
import { userOf } from '../store/users';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { Form, Input, Submit, type Values } from '../ui/form';
import { Await } from '../ui/page';
import { Person } from '../ui/user';
import { remember, useOwnAccount } from './own';
import { Group, Row } from './parts';
import { PasswordProof } from './proof';

interface Props {
  user: User;
  onChange: (user: User) => void;
}

const exampleAddress = '@ada@example.org';

const Address = (field: { label: string; name: string }) => (
  <Input {...field} placeholder={exampleAddress} autocapitalize="none" dir="ltr" required />
);

function MoveHere({ user: { aliases = [] }, onChange }: Props) {
  const setAliases = (all: string[]) => api.put('/v1/users/{user}/aliases', { user: 'me', body: { aliases: all } }).then(onChange);
  async function add(values: Values, form: HTMLFormElement) {
    await setAliases([...aliases, values.aliases ?? '']);
    form.reset();
  }
  return (
    <Group
      title={t('Move here from another account')}
      help={t('Add your old account as an alias. Then start the move on its server, and your followers follow you here.')}
    >
      <ul class="plain">
        {aliases.map((uri) => (
          <Row key={uri} title={<bdi>{uri}</bdi>}>
            <Button onClick={() => setAliases(aliases.filter((other) => other !== uri))}>{t('Remove')}</Button>
          </Row>
        ))}
      </ul>
      <Form id="alias" label={t('Add alias')} onSubmit={add}>
        <Address label={t('Your old account')} name="aliases" />
        <Submit>{t('Add alias')}</Submit>
      </Form>
      <p>
        <a href="/settings/import">{t('Import its posts and follows')}</a>
      </p>
    </Group>
  );
}

function MoveAway({ user: { moved_to: to }, onChange }: Props) {
  const move = () =>
    ask(
      { title: t('Move followers'), isDangerous: true },
      ({ to = '', password = '' }) => api.post('/v1/users/{user}/move', { user: 'me', body: { to, password } }).then(onChange),
      <>
        <Address label={t('Your new account')} name="to" />
        <PasswordProof label={t('Your password here')} />
      </>,
    );
  const cancel = () => api.delete('/v1/users/{user}/move', { user: 'me' }).then(onChange);
  const help = to
    ? fill(t('You have moved to {account}. This account takes no new followers.'), { account: <Person user={userOf(to)} /> })
    : t(
        'First add this account as an alias of the new one. Your followers then follow that instead, and cannot be moved back. Your posts stay here.',
      );
  return (
    <Group id="move" title={t('Move to another account')} help={help}>
      <Button onClick={to ? cancel : move}>{to ? t('Cancel the move') : t('Move followers')}</Button>
    </Group>
  );
}

export function Moving() {
  const account = useOwnAccount();
  const onChange = (user: User) => account.set(remember(user));
  return (
    <Await value={account}>
      {(user) => (
        <>
          <MoveHere user={user} onChange={onChange} />
          <MoveAway user={user} onChange={onChange} />
        </>
      )}
    </Await>
  );
}
