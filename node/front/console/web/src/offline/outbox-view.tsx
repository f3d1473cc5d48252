// Shows the member what waits to be sent.

import './offline.css';
import { useEffect } from 'preact/hooks';
import { date, plural, t } from '../core/i18n';
import { Button } from '../ui/button';
import { classes } from '../ui/classes';
import { copy } from '../ui/clipboard';
import { confirmAction, openDialog } from '../ui/dialog';
import { Icon } from '../ui/icon';
import { Ago } from '../ui/time';
import { discard, type Outgoing, type Waiting, waiting } from './queue';
import { retry } from './sender';

const textOf = ({ body }: Outgoing) => [body.content_warning, body.text, ...(body.poll?.options ?? [])].filter(Boolean).join('\n');
export const countPosts = (threads: Waiting[]) => threads.reduce((sum, thread) => sum + thread.posts.length, 0);

async function askToDiscard({ id, triedAt, refusal }: Waiting) {
  const warning =
    triedAt && !refusal?.status ? t('If it has already reached the server, it stays published.') : t('This cannot be undone.');
  if (await confirmAction({ title: t('Discard this post?'), verb: t('Discard') }, warning)) await discard(id);
}

function PostText({ post }: { post: Outgoing }) {
  const files = (post.body.media?.length ?? 0) + (post.files?.length ?? 0);
  return (
    <div class="outbox-post">
      <p dir="auto">{textOf(post)}</p>
      {files > 0 && (
        <span class="pill">
          <Icon name="media" />
          {plural(files, '{count} attachment', '{count} attachments')}
        </span>
      )}
    </div>
  );
}

function Thread({ thread }: { thread: Waiting }) {
  const { id, posts, refusal, writtenAt, notBefore } = thread;
  return (
    <li>
      <div class="row">
        <span class={classes('pill', refusal ? 'failing' : 'degraded')}>{refusal ? t('Not sent') : t('Waiting')}</span>
        <small>
          <Ago at={new Date(writtenAt).toISOString()} />
        </small>
      </div>
      {posts.map((post) => (
        <PostText key={post.key} post={post} />
      ))}
      {refusal && (
        <p class="wrong" dir="auto">
          {refusal.detail}
        </p>
      )}
      {!refusal && notBefore > Date.now() && (
        <p class="dim">{t('The server is busy. The next attempt is at {time}.', { time: date(notBefore, { timeStyle: 'short' }) })}</p>
      )}
      <div class="row">
        {!refusal?.isFinal && (
          <Button class="small" onClick={() => retry(id)}>
            {t('Try again')}
          </Button>
        )}
        <Button class="small" onClick={() => copy(posts.map(textOf).join('\n\n'))}>
          {t('Copy text')}
        </Button>
        <Button class="small quiet danger" onClick={() => askToDiscard(thread)}>
          {t('Discard')}
        </Button>
      </div>
    </li>
  );
}

function Outbox({ close }: { close: () => void }) {
  const threads = waiting.value;
  useEffect(() => {
    if (threads.length === 0) close();
  });
  return (
    <>
      {threads.some((w) => !w.refusal) && (
        <p class="dim">{t('Waiting posts are sent when the server can be reached and this app is open.')}</p>
      )}
      <ul id="outbox" class="plain">
        {threads.map((thread) => (
          <Thread key={thread.id} thread={thread} />
        ))}
      </ul>
    </>
  );
}

const showOutbox = () => openDialog(t('Unsent posts'), (close) => <Outbox close={close} />);

/** Says that posts wait or were refused, and opens the list of them. */
export function OutboxNotice() {
  const delayed = waiting.value.filter((w) => w.isDelayed);
  const refused = countPosts(delayed.filter((w) => w.refusal));
  return (
    <div class="outbox-notice" role="status">
      {delayed.length > 0 && (
        <button type="button" id="unsent" class={classes(refused > 0 && 'refused')} onClick={showOutbox}>
          <Icon name={refused > 0 ? 'warning' : 'clock'} />
          {refused > 0
            ? plural(refused, '{count} post was not sent', '{count} posts were not sent')
            : plural(countPosts(delayed), '{count} post is waiting', '{count} posts are waiting')}
        </button>
      )}
    </div>
  );
}
