// Opening and creating channels, and the members of a private one.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { segment } from '../core/links';
import { usePages } from '../core/load';
import { navigate } from '../core/router';
import { viewerID } from '../core/session';
import type { Schemas } from '../core/types';
import { holdUsers, userOf } from '../store/users';
import { Button } from '../ui/button';
import { ask, confirmAction, openDialog } from '../ui/dialog';
import { Form, Input, Submit, type Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { UserItem } from '../ui/user';

export const channelPath = (name: string) => `/channel/${segment(name)}`;

export const askToOpen = () =>
  ask(
    { title: t('Open a channel'), verb: t('Open channel') },
    ({ channel = '' }) => navigate(channelPath(channel.toLowerCase())),
    <Input
      id="channel-name"
      name="channel"
      label={t('Channel name')}
      required
      maxLength={64}
      autocapitalize="none"
      pattern="[A-Za-z0-9._\-]+"
      title={t('Letters, numbers, dots, hyphens and underscores')}
      help={t('Any name will do. Every member who knows it can read and post there.')}
    />,
  );

export const askToCreate = () =>
  ask(
    { title: t('New private channel'), verb: t('Create channel') },
    async ({ title = '' }) => navigate(channelPath((await api.post('/v1/channels', { body: { title } })).name)),
    <Input name="title" label={t('Title')} required maxLength={64} help={t('Only members can read and post in a private channel.')} />,
  );

function Members({ name: channel, owner }: Schemas['Channel']) {
  const isMine = owner === viewerID.value;
  const members = usePages(`members of ${channel}`, async (cursor) => {
    const { items, next } = await api.get('/v1/channels/{channel}/members', { channel, cursor });
    holdUsers(items);
    return { items: items.map((user) => user.id), next };
  });
  const setMember = (user: string, is: boolean) => api.set('/v1/channels/{channel}/members/{user}', { channel, user }, is);

  async function add({ user = '' }: Values, form: HTMLFormElement) {
    await setMember(`@${user.trim().replace(/^@/, '')}`, true);
    form.reset();
    await members.reload();
  }

  async function leave() {
    if (isMine) {
      const question = { title: t('Delete this channel and all its messages?'), verb: t('Delete') };
      if (!(await confirmAction(question, t('This cannot be undone.')))) return;
    }
    await (isMine ? api.delete('/v1/channels/{channel}', { channel }) : setMember('me', false));
    navigate(channelPath('lobby'), { replace: true });
  }

  return (
    <div id="members" class="channel-members">
      <PagedList pages={members} nothing={t('No members.')}>
        {(id) => (
          <UserItem key={id} user={userOf(id)}>
            {isMine && id !== owner && <Button onClick={() => setMember(id, false).then(members.reload)}>{t('Remove')}</Button>}
          </UserItem>
        )}
      </PagedList>
      {isMine && (
        <Form label={t('Add member')} onSubmit={add}>
          <Input name="user" label={t('Username')} required autocapitalize="none" help={t('New members can read earlier messages.')} />
          <Submit>{t('Add member')}</Submit>
        </Form>
      )}
      <div class="row end">
        <Button class="quiet danger" onClick={leave}>
          {isMine ? t('Delete channel') : t('Leave channel')}
        </Button>
      </div>
    </div>
  );
}

/** Shows who is in a private channel, and lets its owner change that. */
export const showMembers = (channel: Schemas['Channel']) => openDialog(t('Members'), () => <Members {...channel} />);
