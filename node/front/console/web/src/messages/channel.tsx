// A channel: a chat room whose messages are not posts.

import { api } from '../core/api';
import { t, tc } from '../core/i18n';
import { useChannel, useEvent } from '../core/live';
import { useLoad } from '../core/load';
import { useSendOnce } from '../core/once';
import { isTouch } from '../core/preferences';
import { isStaff, viewerID } from '../core/session';
import type { Schemas } from '../core/types';
import { askToReportContent } from '../people/safety';
import { loadUsers, userOf } from '../store/users';
import { IconButton } from '../ui/button';
import { isComposing } from '../ui/composing';
import { ask } from '../ui/dialog';
import { Form, Submit, TextArea, type Values } from '../ui/form';
import { Icon } from '../ui/icon';
import { Menu, MenuItem } from '../ui/menu';
import { Loading, Page, Pending, Tabs } from '../ui/page';
import { Prose } from '../ui/text';
import { askToCreate, askToOpen, channelPath, showMembers } from './channel-dialogs';
import { Bubble, Clock, Log, pageSize, useMessages } from './chat';

type ChannelMessage = Schemas['ChannelMessage'];

/** A phone's keyboard has no other way to start a new line. */
function sendOnEnter(event: KeyboardEvent & { currentTarget: HTMLTextAreaElement }) {
  if (event.key !== 'Enter' || event.shiftKey || isComposing(event) || (isTouch() && !event.ctrlKey && !event.metaKey)) return;
  event.preventDefault();
  if (event.currentTarget.value.trim()) event.currentTarget.form?.requestSubmit();
}

function Composer({ channel, onSent }: { channel: string; onSent: (message: ChannelMessage) => unknown }) {
  const sendOnce = useSendOnce();
  async function send(_: Values, form: HTMLFormElement) {
    const field = form.querySelector('textarea');
    if (!field) return;
    const message = field.value;
    field.focus(); // which keeps a phone's keyboard open
    onSent(await sendOnce(message, (key) => api.post('/v1/notifications', { body: { channel, message } }, { key })));
    if (field.value.startsWith(message)) field.value = field.value.slice(message.length); // what was typed meanwhile stays
    field.dispatchEvent(new Event('input', { bubbles: true }));
  }
  return (
    <Form class="chat-foot channel-form" label={t('Write a message')} draft={`channel ${channel}`} onSubmit={send}>
      <textarea
        id="message"
        name="message"
        dir="auto"
        rows={1}
        required
        maxLength={4096}
        aria-label={t('Write a message')}
        placeholder={tc('noun', 'Message')}
        onKeyDown={sendOnEnter}
      />
      <Submit title={t('Send')} aria-label={t('Send')}>
        <Icon name="send" />
      </Submit>
    </Form>
  );
}

function MessageMenu({ of: { id, author, message }, onRemoved }: { of: ChannelMessage; onRemoved: () => unknown }) {
  const remove = ({ reason }: Values) =>
    api.post('/v1/moderation/actions', { body: { action: 'remove', message: id, reason } }).then(onRemoved);
  const reason = <TextArea label={t('Reason')} name="reason" maxLength={2000} required />;
  return (
    <Menu>
      <MenuItem icon="flag" data-act="report" class="danger" onClick={() => askToReportContent(userOf(author), { message: id }, message)}>
        {t('Report message')}
      </MenuItem>
      {isStaff.value && (
        <MenuItem icon="shield" data-act="remove" onClick={() => ask({ title: t('Remove'), about: id, isDangerous: true }, remove, reason)}>
          {t('Remove')}
        </MenuItem>
      )}
    </Menu>
  );
}

async function reportChannel({ owner, name, title }: Schemas['Channel']) {
  await loadUsers([owner]);
  await askToReportContent(userOf(owner), { channel: name }, title);
}

export function Channel({ name: typed }: { name: string }) {
  const name = typed.toLowerCase();
  const joined = useLoad('channels', () => api.get('/v1/channels'), { isLive: true });
  const { pages, messages, add, drop } = useMessages(`channel ${name}`, async (cursor) => {
    const page = await api.get('/v1/channels/{channel}', { channel: name, cursor, limit: pageSize });
    await loadUsers(page.items.map((m) => m.author));
    return page;
  });
  useChannel(pages.data && `channel:${name}`); // a channel that is refused would end the whole stream
  useEvent('message', (message) => message.channel === name && loadUsers([message.author]).then(() => add(message)));

  if (!pages.data) return <Pending value={pages} />;
  if (!joined.data && !joined.error) return <Loading />;
  const all = joined.data?.items ?? [];
  const own = all.find((c) => c.name === name);
  const title = own?.title ?? t('Channel {name}', { name });
  const open = [...new Set(['lobby', ...(own ? [] : [name])])];
  const links = [...open.map((each) => ({ name: each, title: `#${each}` })), ...all];
  return (
    <Page
      title={title}
      actions={
        <span>
          {own && <IconButton id="show-members" icon="people" label={t('Members')} onClick={() => showMembers(own)} />}
          {own && own.owner !== viewerID.value && (
            <IconButton id="report-channel" icon="flag" label={t('Report channel')} onClick={() => reportChannel(own)} />
          )}
          <IconButton id="open-channel" icon="hash" label={t('Open a channel')} onClick={askToOpen} />
          <IconButton id="new-channel" icon="plus" label={t('New private channel')} onClick={askToCreate} />
        </span>
      }
      tabs={
        <Tabs
          label={t('Channels')}
          current={channelPath(name)}
          links={links.map((c) => [channelPath(c.name), <bdi key={c.name}>{c.title}</bdi>])}
        />
      }
    >
      <Log
        label={t('Messages in {channel}', { channel: own?.title ?? name })}
        messages={messages.map((m) => ({ ...m, at: m.created_at }))}
        pages={pages}
        isGroup
        nothing={t('No messages in the last 7 days.')}
      >
        {(one) => (
          <>
            <Bubble note={<Clock at={one.at} />}>
              <Prose text={one.message} />
            </Bubble>
            {one.author !== viewerID.value && <MessageMenu of={one} onRemoved={() => drop(one.id)} />}
          </>
        )}
      </Log>
      <Composer channel={name} onSent={add} />
    </Page>
  );
}
