import { api } from '../core/api';
import { t } from '../core/i18n';
import { forgetAccount } from '../core/login';
import { navigate } from '../core/router';
import { viewer } from '../core/session';
import { Form, Input, Submit, type Values } from '../ui/form';
import { Group, LinkRow } from './parts';
import { PasswordProof } from './proof';

async function deleteAccount({ confirm, password = '' }: Values) {
  const { id, username = '' } = viewer.peek() ?? {};
  if (confirm?.toLowerCase() !== username.toLowerCase()) throw new Error(t('Type {username} to confirm.', { username }));
  await api.post('/v1/users/{user}/deletion', { user: 'me', body: { password } });
  forgetAccount(id);
  navigate('/', { replace: true });
}

export const Removal = () => (
  <>
    <Group>
      <LinkRow href="/settings/import" icon="download" label={t('Export your data first')} />
    </Group>
    <Group id="removal">
      <Form label={t('Delete account')} draft={false} onSubmit={deleteAccount}>
        <p>{t('This deletes your profile, posts, follows and lists. It cannot be undone.')}</p>
        <Input id="confirm" name="confirm" label={t('Type your username to confirm')} autocomplete="off" autocapitalize="none" required />
        <PasswordProof />
        <Submit class="main danger">{t('Delete account permanently')}</Submit>
      </Form>
    </Group>
  </>
);
