// The list of conversations: direct messages, grouped by their participants.

import { writeMessage } from '../compose/open';
import { api } from '../core/api';
import { fill, t } from '../core/i18n';
import { useEvent } from '../core/live';
import { usePages } from '../core/load';
import { viewerID } from '../core/session';
import { gist } from '../posts/summary';
import { type Entry, expectPosts } from '../store/posts';
import { holdUsers, namesOf, userOf } from '../store/users';
import { Button } from '../ui/button';
import { classes } from '../ui/classes';
import { emojify } from '../ui/emoji';
import { Page, PagedList } from '../ui/page';
import { Ago } from '../ui/time';
import { Avatar } from '../ui/user';
import './conversations.css';

export { Conversation, ConversationOf } from './conversation';

interface Summary {
  id: string;
  people: string[];
  isUnread: boolean;
  last?: Entry;
}

async function readConversations(cursor: string | undefined) {
  const store = expectPosts();
  const { items, next } = await api.get('/v1/conversations', { cursor });
  holdUsers(items.flatMap((c) => c.people));
  const entries = await store(items.map((c) => c.last_post));
  return {
    items: items.map((c, i): Summary => ({ id: c.id, people: c.people.map((u) => u.id), isUnread: c.unread, last: entries[i] })),
    next,
  };
}

function Item({ summary: { id, people, isUnread, last } }: { summary: Summary }) {
  const post = last?.held.post.value;
  const text = post && <bdi>{emojify(gist(post, last.filtered), post.origin)}</bdi>;
  return (
    <li class={classes('item conversation', isUnread && 'unread')} data-id={id}>
      <a class="person" href={`/messages/${id}`} data-open>
        <span class="conversation-faces">
          {people.slice(0, 2).map((each) => (
            <Avatar key={each} user={userOf(each)} />
          ))}
        </span>
        <strong>
          <bdi>{namesOf(people) || t('Deleted account')}</bdi>
        </strong>
        <span class="dim">{post && <Ago at={post.created_at} />}</span>
        <span class="dim short conversation-last">{post?.author === viewerID.value ? fill(t('You: {text}'), { text }) : text}</span>
        {isUnread && <span class="conversation-dot" role="img" aria-label={t('Unread')} />}
      </a>
    </li>
  );
}

export function Conversations() {
  const pages = usePages('conversations', readConversations, { isLive: true });
  useEvent('post', ({ channel }) => channel === 'direct' && pages.reload());
  useEvent('post.deleted', ({ id }) => pages.data?.items.some((c) => c.last?.id === id) && pages.reload());
  useEvent('posted', ({ visibility }) => visibility === 'direct' && pages.reload());
  return (
    <Page
      title={t('Messages')}
      actions={
        <Button class="main" onClick={() => writeMessage()}>
          {t('New message')}
        </Button>
      }
    >
      <PagedList pages={pages} icon="direct" nothing={t('No messages yet. Only its recipients can see a direct message.')}>
        {(summary) => <Item key={summary.id} summary={summary} />}
      </PagedList>
    </Page>
  );
}
