// The admins' announcements, as members see them.

import { api } from '../core/api';
import { date, dateTime, number, t } from '../core/i18n';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { emojify } from '../ui/emoji';
import { Icon } from '../ui/icon';
import { Prose } from '../ui/text';
import { Ago } from '../ui/time';
import './notices.css';

type Announcement = Schemas['Announcement'];

const offered = ['👍', '❤️', '🎉'];
const maxReactions = 8;

function periodOf({ starts_at, ends_at, all_day }: Announcement) {
  if (!starts_at) return undefined;
  const when = (at: string) => (all_day ? date(at) : dateTime(at));
  return ends_at ? t('{start} – {end}', { start: when(starts_at), end: when(ends_at) }) : when(starts_at);
}

/** Returns the reactions that members have made, and some more to choose from while there is room. */
function reactionsTo({ reactions = [] }: Announcement): Schemas['AnnouncementReaction'][] {
  const unused = reactions.length < maxReactions ? offered.filter((emoji) => !reactions.some((r) => r.emoji === emoji)) : [];
  return [...reactions, ...unused.map((emoji) => ({ emoji, count: 0 }))];
}

function Card({ announcement, onChange }: { announcement: Announcement; onChange: () => unknown }) {
  const { id, text, entities = [], published_at, dismissed } = announcement;
  const period = periodOf(announcement);
  return (
    <section class="card bulletin announcement" data-id={id}>
      <h2>
        <Icon name="info" />
        <span class="grow">{t('Announcement')}</span>{' '}
        <span class="dim">
          <Ago at={published_at} />
        </span>
      </h2>
      {period && <p class="dim">{period}</p>}
      <Prose text={text} entities={entities} />
      <div class="row">
        {reactionsTo(announcement).map(({ emoji, count, mine = false }) => (
          <Button
            key={emoji}
            class="reaction"
            aria-pressed={mine}
            onClick={() => api.set('/v1/announcements/{id}/reactions/{name}', { id, name: emoji }, !mine).then(onChange)}
          >
            {emojify(/^\w+$/.test(emoji) ? `:${emoji}:` : emoji)}
            {count > 0 && ` ${number(count)}`}
          </Button>
        ))}
        {!dismissed && (
          <Button class="quiet dismiss" onClick={() => api.put('/v1/announcements/{id}/dismissed', { id }).then(onChange)}>
            {t('Dismiss')}
          </Button>
        )}
      </div>
    </section>
  );
}

/** Is for members. The views work without announcements, so a failure to read them is not shown. */
export function Announcements({ isUnreadOnly }: { isUnreadOnly?: boolean }) {
  const { data, reload } = useLoad('current announcements', () => api.get('/v1/announcements'), { isLive: true });
  const shown = data?.items.filter((a) => !(isUnreadOnly && a.dismissed));
  return (
    <>
      {shown?.map((a) => (
        <Card key={a.id} announcement={a} onChange={reload} />
      ))}
    </>
  );
}
