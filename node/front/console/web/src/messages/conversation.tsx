// An open conversation.

import { useEffect, useRef } from 'preact/hooks';
import { ChatComposer } from '../compose/inline';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { t } from '../core/i18n';
import { profilePath } from '../core/links';
import { useEvent } from '../core/live';
import { useLoad } from '../core/load';
import { navigate } from '../core/router';
import type { Post } from '../core/types';
import { pathOf } from '../posts/actions';
import { PostContent } from '../posts/content';
import { PostMenu } from '../posts/post-menu';
import { Redirect } from '../shell/redirects';
import { type Entry, expectPosts, holdPosts } from '../store/posts';
import { unread } from '../store/unread';
import { fullName, namesOf, userOf } from '../store/users';
import { Menu, MenuItem, MenuLink } from '../ui/menu';
import { Page, Pending } from '../ui/page';
import { say } from '../ui/toast';
import { Avatar } from '../ui/user';
import { Bubble, Clock, Log, pageSize, useMessages } from './chat';
import { participantsOf } from './participants';

function DirectMessage({ entry, post }: { entry: Entry; post: Post }) {
  const note = (
    <>
      {post.edited_at && `${t('edited')} · `}
      <a href={pathOf(post)}>
        <Clock at={post.created_at} />
      </a>
    </>
  );
  return (
    <>
      <Bubble note={note}>
        <PostContent entry={entry} />
      </Bubble>
      <Menu>
        <PostMenu held={entry.held} post={post} />
      </Menu>
    </>
  );
}

function ConversationMenu({ id, people }: { id: string; people: string[] }) {
  async function hide() {
    await api.delete('/v1/conversations/{id}', { id });
    navigate('/messages', { replace: true });
    say(t('The conversation is hidden until it has a new message'));
  }
  return (
    <Menu class="tool" label={t('Conversation options')}>
      {people.map(userOf).map((user) => (
        <MenuLink key={user.id} icon="user" href={profilePath(user)}>
          <bdi>{fullName(user)}</bdi>
        </MenuLink>
      ))}
      <hr />
      <MenuItem icon="hide" data-act="hide" onClick={hide}>
        {t('Hide conversation')}
      </MenuItem>
    </Menu>
  );
}

/** Marks the messages up to the newest that was listed as read, once the page is visible. */
function useReading(id: string, listed: { items: Entry[] } | undefined) {
  const marked = useRef<string>(undefined);
  useEffect(() => {
    const newest = listed?.items[0]?.id;
    if (!newest || newest === marked.current || document.hidden) return;
    api.post('/v1/conversations/{id}/read', { id, up_to: newest }).then(() => {
      marked.current = newest;
      return unread.messages.reload();
    }, ignore); // the next refresh tries again
  }, [id, listed]);
}

export function Conversation({ id }: { id: string }) {
  const { pages, messages, add } = useMessages(`conversation ${id}`, async (cursor) => {
    const store = expectPosts();
    const { items, next } = await api.get('/v1/conversations/{id}/posts', { id, cursor, limit: pageSize });
    return { items: await store(items), next };
  });
  const shown = messages.flatMap((entry) => {
    const post = entry.held.post.value;
    return post ? [{ id: post.id, author: post.author, at: post.created_at, entry, post }] : [];
  });
  const last = shown.at(-1)?.post;
  const people = last ? participantsOf(last) : [];

  async function take(post: Post) {
    if (post.visibility !== 'direct' || (last && participantsOf(post).join() !== people.join())) return;
    if (last) (await holdPosts([post])).forEach(add);
    await pages.reload();
  }
  useEvent('post', (post) => post.channel === 'direct' && take(post));
  useEvent('posted', take);
  useReading(id, pages.data);

  if (!pages.data) return <Pending value={pages} />;
  const title = last ? namesOf(people) : t('Messages');
  const heading = (
    <span class="chat-title">
      {people.length === 1 && people.map((each) => <Avatar key={each} user={userOf(each)} />)}
      <span class="grow">{title}</span>
    </span>
  );
  return (
    <Page title={title} heading={heading} back="/messages" actions={last && <ConversationMenu id={id} people={people} />}>
      <Log
        label={t('Messages')}
        messages={shown}
        pages={pages}
        isGroup={people.length > 1}
        nothing={t('This conversation has no messages.')}
      >
        {({ entry, post }) => <DirectMessage entry={entry} post={post} />}
      </Log>
      {last && (
        <div class="chat-foot">
          <ChatComposer conversation={id} last={last} />
        </div>
      )}
    </Page>
  );
}

/** Leads on to the conversation that contains a direct message, or to the message if that is not listed. */
export function ConversationOf({ id }: { id: string }) {
  const path = useLoad(`conversation of ${id}`, async () => {
    const [post, { items }] = await Promise.all([api.get('/v1/posts/{id}', { id }), api.get('/v1/conversations', { limit: 100 })]);
    const found = items.find((c) => participantsOf(c.last_post).join() === participantsOf(post).join());
    return found && post.visibility === 'direct' ? `/messages/${found.id}` : `/post/${post.id}`;
  });
  return path.data ? <Redirect to={path.data} /> : <Pending value={path} />;
}
