import type { PublicKeyCredentialCreationOptionsJSON } from '@simplewebauthn/browser';
import { api } from '../core/api';
import { Problem } from '../core/http';
import { date, t } from '../core/i18n';
import { useLoad } from '../core/load';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { Input, type Values } from '../ui/form';
import { Await } from '../ui/page';
import { supportsPasskeys } from '../welcome/tickets';
import { Group, Row } from './parts';
import { PasswordProof, withPassword } from './proof';

const me = { user: 'me' };

async function create({ name = '', password = '' }: Values) {
  const [{ startRegistration }, { publicKey }] = await Promise.all([
    import('@simplewebauthn/browser'),
    api.post('/v1/users/{user}/passkeys/options', { ...me, body: { password } }),
  ]);
  const made = await startRegistration({ optionsJSON: publicKey as PublicKeyCredentialCreationOptionsJSON }).catch(() => {
    throw new Problem(400, { detail: t('No passkey was created. This device may already have one.') });
  });
  return api.post('/v1/users/{user}/passkeys', { ...me, body: { name, credential: { ...made } } });
}

export function Passkeys({ onCodes }: { onCodes: (codes: string[]) => void }) {
  const keys = useLoad('passkeys', () => api.get('/v1/users/{user}/passkeys', me));
  const add = () =>
    ask(
      { title: t('Add a passkey'), verb: t('Continue') },
      async (values) => {
        const { recovery_codes: codes } = await create(values);
        if (codes) onCodes(codes);
        void keys.reload();
      },
      <>
        <Input name="name" label={t('Name')} maxLength={64} required />
        <PasswordProof />
      </>,
    );
  const remove = (id: string) =>
    withPassword(t('Remove'), (body) => api.post('/v1/users/{user}/passkeys/{id}/remove', { ...me, id, body }).then(keys.reload));
  return (
    <Group
      id="passkeys"
      title={t('Passkeys and security keys')}
      help={t('Once you have one, your password alone no longer logs you in.')}
      action={
        supportsPasskeys && (
          <Button data-act="add" onClick={add}>
            {t('Add a passkey')}
          </Button>
        )
      }
    >
      <Await value={keys}>
        {({ items }) => (
          <ul class="plain">
            {items.map(({ id, name, created_at, passwordless }) => (
              <Row
                key={id}
                title={<strong dir="auto">{name}</strong>}
                detail={`${passwordless ? t('Replaces your password') : t('Second factor only')} · ${t('Created {date}', { date: date(created_at) })}`}
              >
                <Button data-act="remove" onClick={() => remove(id)}>
                  {t('Remove')}
                  <span class="visually-hidden"> {name}</span>
                </Button>
              </Row>
            ))}
          </ul>
        )}
      </Await>
    </Group>
  );
}
