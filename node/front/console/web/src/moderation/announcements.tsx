// Writing announcements.

import { api } from '../core/api';
import { serverNow } from '../core/clock';
import { date, dateTime, number, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { emojify } from '../ui/emoji';
import { Check, Input, TextArea, type Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { Prose } from '../ui/text';
import { reloadAll, useList } from './data';
import { AddForm, Pill, Section } from './parts';

type Announcement = Schemas['Announcement'];

const isFuture = (at: string | undefined) => at !== undefined && Date.parse(at) > serverNow();

/** Returns a time as the value of a datetime-local input. */
const local = (at: string) => new Date(Date.parse(at) - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

const TimeInput = ({ at, ...rest }: { label: string; name: string; at: string | undefined; help?: string }) => (
  <Input type="datetime-local" defaultValue={at && local(at)} {...rest} />
);

const Fields = ({ of: a }: { of?: Announcement }) => (
  <>
    <TextArea label={t('Text')} name="text" defaultValue={a?.text} maxLength={5000} required />
    <TimeInput
      label={t('Publish at')}
      name="publish_at"
      at={isFuture(a?.published_at) ? a?.published_at : undefined}
      help={t('Leave it empty to publish now.')}
    />
    <TimeInput label={t('Event starts')} name="starts_at" at={a?.starts_at} />
    <TimeInput label={t('Event ends')} name="ends_at" at={a?.ends_at} help={t('Members no longer see the announcement after this.')} />
    <Check label={t('All-day event')} name="all_day" defaultChecked={a?.all_day} />
  </>
);

function bodyOf(values: Values) {
  const time = (name: string) => values[name] && new Date(values[name]).toISOString();
  const times = { publish_at: time('publish_at'), starts_at: time('starts_at'), ends_at: time('ends_at') };
  return { text: values.text ?? '', all_day: Boolean(values.all_day), ...times };
}

function State({ of: a }: { of: Announcement }) {
  if (isFuture(a.published_at)) return <Pill text={t('Scheduled for {time}', { time: dateTime(a.published_at) })} tone="degraded" />;
  return a.ends_at && !isFuture(a.ends_at) ? <Pill text={t('Ended')} /> : <Pill text={t('Published')} tone="ok" />;
}

function Item({ of: a }: { of: Announcement }) {
  const { id } = a;
  const when = (at: string) => (a.all_day ? date(at) : dateTime(at));
  const edit = () =>
    ask(
      { title: t('Edit announcement'), verb: t('Save'), about: id },
      (values) => api.put('/v1/moderation/announcements/{id}', { id, body: bodyOf(values) }).then(reloadAll),
      <Fields of={a} />,
    );
  const remove = () =>
    ask(
      { title: t('Remove announcement'), verb: t('Remove'), isDangerous: true },
      () => api.delete('/v1/moderation/announcements/{id}', { id }).then(reloadAll),
      <p>{t('Remove this announcement and its reactions?')}</p>,
    );
  return (
    <li class="item" data-id={id}>
      <div class="row">
        <State of={a} />
        {a.reactions?.map(({ emoji, count }) => (
          <span key={emoji}>
            {emojify(/^\w+$/.test(emoji) ? `:${emoji}:` : emoji)} {number(count)}
          </span>
        ))}
      </div>
      {a.starts_at && <p class="dim">{a.ends_at ? `${when(a.starts_at)} – ${when(a.ends_at)}` : when(a.starts_at)}</p>}
      <Prose text={a.text} entities={a.entities ?? []} />
      <div class="row answers">
        <Button class="small" onClick={edit}>
          {t('Edit')}
        </Button>
        <Button class="small danger" onClick={remove}>
          {t('Remove')}
        </Button>
      </div>
    </li>
  );
}

export function Announcements() {
  const pages = useList('announcements', () => api.get('/v1/moderation/announcements'));
  const publish = (values: Values) => api.post('/v1/moderation/announcements', { body: bodyOf(values) });
  return (
    <Section title={t('Announcements')}>
      <AddForm id="announce" label={t('New announcement')} verb={t('Publish')} onSubmit={publish}>
        <Fields />
      </AddForm>
      <PagedList pages={pages} icon="bell" nothing={t('No announcements.')}>
        {(a) => <Item key={a.id} of={a} />}
      </PagedList>
    </Section>
  );
}
