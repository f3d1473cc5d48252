// What a member must do before a change that a stranger at an unlocked device must not make.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { useLoad } from '../core/load';
import { viewer } from '../core/session';
import type { Schemas } from '../core/types';
import { community } from '../store/community';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { Input } from '../ui/form';
import { keepProof, passkeyTicket, proof, signOn, supportsPasskeys } from '../welcome/tickets';

export const useSecurity = () => useLoad('security', () => api.get('/v1/users/{user}/security', { user: 'me' }));

/** Asks for the password, or for a ticket in its place. */
export function PasswordProof({ label = t('Your password'), name = 'password', id }: { label?: string; name?: string; id?: string }) {
  const security = useSecurity().data;
  const provider = community.value.settings.single_sign_on?.name ?? '';
  if (proof.value && proof.value.username === viewer.value?.username) {
    return (
      <p class="dim" role="status">
        <input type="hidden" name={name} value={proof.value.ticket} />
        {t('Confirmed. You can make your change now.')}
      </p>
    );
  }
  return (
    <>
      <Input
        {...{ label, name, id }}
        type="password"
        autocomplete="current-password"
        maxLength={256}
        required
        help={security?.no_password && t('Your account has no password.')}
      />
      {security?.single_sign_on && (
        <p>
          <Button data-act="sso" onClick={() => signOn('proof')}>
            {t('Confirm with {provider}', { provider })}
          </Button>
        </p>
      )}
      {security?.passkeys && supportsPasskeys && (
        <p>
          <Button data-act="passkey" onClick={() => passkeyTicket().then(keepProof)}>
            {t('Confirm with a passkey')}
          </Button>
        </p>
      )}
    </>
  );
}

export const withPassword = (verb: string, act: (body: Schemas['Proof']) => Promise<unknown>) =>
  ask({ title: t('Confirm your password'), verb }, ({ password = '' }) => act({ password }), <PasswordProof />);
