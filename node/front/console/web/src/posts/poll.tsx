import { api } from '../core/api';
import { dateTime, percent, plural, t } from '../core/i18n';
import { viewerID } from '../core/session';
import type { Post, Schemas } from '../core/types';
import { reloadPost } from '../store/posts';
import { Button } from '../ui/button';
import { emojify } from '../ui/emoji';
import { Icon } from '../ui/icon';
import { say } from '../ui/toast';
import { asMember } from './actions';

function facts(poll: Schemas['Poll'], isFinal: boolean) {
  const votes = plural(poll.voters, '{count} vote', '{count} votes');
  if (poll.closed) return [votes, t('Closed')];
  const hasEnd = poll.ends_at < '9999'; // the year of a poll without one
  return [
    votes,
    poll.multiple && t('Multiple choice'),
    hasEnd && t('Ends {time}', { time: dateTime(poll.ends_at) }),
    isFinal && t('Votes cannot be changed'),
  ];
}

interface Props {
  post: Post;
  poll: Schemas['Poll'];
  picked?: number[];
  setPicked(choices: number[]): void;
}

/**
 * Hides the results until the reader has voted, so that they do not sway the vote. Other servers count only
 * the first vote, so there the reader picks all choices before they are sent.
 */
export function Poll({ post: { id, author, origin }, poll, picked = [], setPicked }: Props) {
  const chosen = poll.choices ?? picked;
  const hasResults = poll.closed || (!poll.hide_totals && Boolean(poll.choices || author === viewerID.value));
  const isOver = poll.closed || Boolean(origin && poll.choices);
  const most = Math.max(1, ...poll.options.map((o) => o.votes));

  async function vote(choices: number[]) {
    await api.put('/v1/posts/{id}/vote', { id, body: { choices } });
    await reloadPost(id);
    say(t('Voted'));
  }

  function choose(choice: number) {
    const had = poll.multiple ? chosen : [];
    const choices = had.includes(choice) ? had.filter((c) => c !== choice) : [...had, choice];
    if (origin && poll.multiple) return setPicked(choices);
    return choices.length > 0 && vote(choices);
  }

  return (
    <div class="poll">
      {poll.options.map(({ text, votes }, i) => (
        <Button
          key={text}
          class={hasResults && votes === most ? 'leading' : undefined}
          data-act="vote"
          data-choice={i}
          disabled={isOver}
          aria-pressed={chosen.includes(i)}
          onClick={() => asMember(() => choose(i))}
        >
          {hasResults && <span class="bar" style={{ width: `${Math.min(100, (100 * votes) / (poll.voters || 1))}%` }} />}
          <bdi>{emojify(text, origin)}</bdi>
          {chosen.includes(i) && <Icon name="check" />}
          {hasResults && <span class="share">{percent(votes / (poll.voters || 1))}</span>}
        </Button>
      ))}
      <small>{facts(poll, Boolean(origin)).filter(Boolean).join(' · ')}</small>
      {origin && poll.multiple && !isOver && (
        <p>
          <Button class="main" data-act="cast" disabled={picked.length === 0} onClick={() => vote(picked)}>
            {t('Vote')}
          </Button>
        </p>
      )}
    </div>
  );
}
