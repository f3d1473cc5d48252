import { api } from '../core/api';
import { t } from '../core/i18n';
import { forgetAccount } from '../core/login';
import { navigate } from '../core/router';
import { viewer } from '../core/session';
import { Form, Input, Submit, type Values } from '../ui/form';
import { Group, LinkRow } from './parts';

async function deleteAccount({ confirm }: Values) {
  const username = viewer.peek()?.username ?? '';
  if (confirm?.toLowerCase() !== username.toLowerCase()) throw new Error(t('Type {username} to confirm.', { username }));
  await api.delete('/v1/users/{user}', { user: 'me' });
  await forgetAccount();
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
        <Submit class="main danger">{t('Delete account permanently')}</Submit>
      </Form>
    </Group>
  </>
);
