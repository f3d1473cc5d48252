// What moderators and admins have to say to a member.

import { api } from '../core/api';
import { ignore } from '../core/http';
import { dateTime, fill, t, tc } from '../core/i18n';
import { type Loaded, useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { pathOf } from '../posts/actions';
import { gist } from '../posts/summary';
import { expectPosts } from '../store/posts';
import { Button } from '../ui/button';
import { Icon } from '../ui/icon';
import { Ago } from '../ui/time';
import { Announcements } from './announcements';
import { askToAppealAction } from './appeal';
import { WelcomeOffer } from './offer';
import './notices.css';

type Notice = Schemas['Notice'];

/** The titles of the decisions that can be appealed, by action. */
const appealable = (): Partial<Record<string, string>> => ({
  warn: t('You received a warning from a moderator'),
  remove: t('A moderator removed your post'),
  mark_sensitive: t('A moderator marked your post as sensitive'),
  silence: t('Your account was silenced: only your followers see your posts'),
  suspend: t('Your account was suspended'),
  purge: t('A moderator removed your post'),
  disable: t('Your account was disabled'),
  sensitive: t('All your media are now shown as sensitive'),
  reset: t('A moderator or admin created a password reset link for your account'),
});

function titleOf({ kind, action = '', post, excerpt }: Notice) {
  if (kind === 'renamed') return t('Your username has changed');
  if (action === 'restore')
    return post ? t('Your post is no longer marked as sensitive') : t('A moderation action against you was reversed');
  if (action === 'approve') return post ? t('Your post was approved') : t('Your account was approved');
  if (action === 'dismiss') return excerpt ? t('Your post was not approved') : t('Your appeal was rejected');
  if ((action === 'remove' || action === 'purge') && !post) return t('A moderator removed something of yours');
  return appealable()[action] ?? t('Notice from the moderators');
}

function explanationOf({ kind, action, reason, old_username, new_username }: Notice) {
  if (kind === 'renamed') {
    const names = { old: <bdi>@{old_username}</bdi>, new: <bdi>@{new_username}</bdi> };
    return fill(t('Someone else registered {old} first, during a network outage. You are now {new}. Use this name to log in.'), names);
  }
  return action !== 'reset' && reason ? fill(t('Reason: {reason}'), { reason: <bdi>{reason}</bdi> }) : undefined;
}

const Excerpt = ({ text }: { text: string }) => (
  <blockquote class="text short" dir="auto">
    {text}
  </blockquote>
);

/** The post that a notice is about, unless it is deleted. */
function Subject({ id }: { id: string }) {
  const { data } = useLoad(`subject ${id}`, async () => expectPosts()([await api.get('/v1/posts/{id}', { id })]).catch(ignore));
  const post = data?.[0]?.held.post.value;
  if (!post) return null;
  return (
    <>
      <Excerpt text={gist(post)} />
      <p>
        <a href={pathOf(post)}>{t('View post')}</a>
      </p>
    </>
  );
}

function NoticeCard({ notice, onDismissed }: { notice: Notice; onDismissed: () => unknown }) {
  const { id, at, action = '', excerpt, post } = notice;
  const explanation = explanationOf(notice);
  const canAppeal = action in appealable();
  return (
    <section class={canAppeal ? 'card bulletin told grave' : 'card bulletin told'}>
      <h2>
        <Icon name="shield" />
        <span class="grow">{titleOf(notice)}</span>{' '}
        <span class="dim">
          <Ago at={at} />
        </span>
      </h2>
      {excerpt ? <Excerpt text={excerpt} /> : post && <Subject id={post} />}
      {explanation && <p class="text">{explanation}</p>}
      {notice.ends_at && <p>{t('This ends on {date}.', { date: dateTime(notice.ends_at) })}</p>}
      <div class="row">
        <Button onClick={() => api.delete('/v1/users/{user}/notices/{id}', { user: 'me', id }).then(onDismissed)}>{t('Dismiss')}</Button>
        {canAppeal && <Button onClick={() => askToAppealAction(id)}>{tc('verb', 'Appeal')}</Button>}
      </div>
    </section>
  );
}

// The views work without it, so a failure is not shown.
const useAccount = () => useLoad('own account', () => api.get('/v1/users/{user}', { user: 'me' }), { isLive: true });

const NoticeCards = ({ account }: { account: Loaded<Schemas['Account']> }) => (
  <>
    {account.data?.notices?.map((notice) => (
      <NoticeCard key={notice.id} notice={notice} onDismissed={account.reload} />
    ))}
  </>
);

export const Notices = () => <NoticeCards account={useAccount()} />;

/** The notices, the unread announcements and, for an empty account, the offer of the welcome. */
export function HomeNotices() {
  const account = useAccount();
  return (
    <>
      <NoticeCards account={account} />
      <Announcements isUnreadOnly />
      {account.data && <WelcomeOffer account={account.data} />}
    </>
  );
}
