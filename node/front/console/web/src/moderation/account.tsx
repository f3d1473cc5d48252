// All that moderators know of one account.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { date, t } from '../core/i18n';
import { profilePath } from '../core/links';
import { type Pages, useLoad } from '../core/load';
import { isAdmin, viewer, viewerID } from '../core/session';
import type { Schemas, User } from '../core/types';
import { managesAccounts } from '../store/community';
import { Button } from '../ui/button';
import { Secret } from '../ui/clipboard';
import { Editor, Select, type Values } from '../ui/form';
import { Await, Pending } from '../ui/page';
import { Outward } from '../ui/text';
import { Avatar, Handle, Name, roleNames } from '../ui/user';
import { ActButtons, MoreActs, remediesFor } from './actions';
import { canActOn, maxAtOnce, reloadAll, useCurrent, useList, withPeople } from './data';
import { Links } from './links';
import { DeedItem } from './log';
import { Notes } from './notes';
import { AppData, chosen, Facts, Pill, Section, StatePills, Words } from './parts';
import { PostsOf } from './posts';
import { OpenReports } from './queue';
import { ResolvedReport } from './report';
import { SelectionBar, useSelection } from './selection';

const Summary = ({ user }: { user: User }) => (
  <section class="card account-summary">
    <div class="row beside">
      <Avatar user={user} />
      <div class="grow">
        <h2 class="person">
          <Name user={user} /> <Handle user={user} />
        </h2>
        <StatePills user={user} />
        <Pill text={!user.standing && !user.disabled && !user.sensitive && t('In good standing')} tone="ok" />
        <Facts>
          {!user.origin && t('Joined on {date}', { date: date(user.created_at) })}
          {user.standing !== 'suspended' && user.standing !== 'pending' && <a href={profilePath(user)}>{t('View profile')}</a>}
          {user.origin && <Outward href={user.origin.url}>{t('View the original on {host}', { host: user.origin.domain })}</Outward>}
        </Facts>
      </div>
    </div>
    <Words text={user.bio} />
    <AppData data={user.data} />
    <div class="row answers">
      <ActButtons acts={remediesFor(user)} target={{ user }} />
      {canActOn(user) && user.standing !== 'pending' && <MoreActs user={user} />}
    </div>
  </section>
);

const MoreButton = ({ pages }: { pages: Pages<unknown> }) =>
  pages.data?.next ? (
    <Button class="quiet small unfold" onClick={pages.more}>
      {t('Load more')}
    </Button>
  ) : null;

interface ExcerptProps<T> {
  id: string;
  title: string;
  nothing: string;
  pages: Pages<T>;
  children: (item: T) => ComponentChildren;
}

const excerptLength = 5;

/** A list that grows only on request, since others follow it. */
const Excerpt = <T,>({ id, title, nothing, pages, children }: ExcerptProps<T>) => (
  <section class="card" id={id}>
    <h2>{title}</h2>
    <Await value={pages}>
      {({ items, next }) => (items.length > 0 || next ? <ul class="plain">{items.map(children)}</ul> : <p class="dim">{nothing}</p>)}
    </Await>
    <MoreButton pages={pages} />
  </section>
);

function Open({ user }: { user: User }) {
  const read = (cursor?: string) => withPeople(api.get('/v1/moderation/users/{user}/reports', { user: user.id, cursor, limit: maxAtOnce }));
  const pages = useList(`open ${user.id}`, read, { isLive: true });
  const selection = useSelection(pages.data?.items ?? []);
  return (
    <section class="card" id="open-reports">
      <h2>{t('Open reports')}</h2>
      <Await value={pages}>
        {({ items }) =>
          items.length > 0 ? <OpenReports user={user} reports={items} selection={selection} /> : <p class="dim">{t('No open reports.')}</p>
        }
      </Await>
      <MoreButton pages={pages} />
      <SelectionBar selection={selection} />
    </section>
  );
}

function History({ user }: { user: string }) {
  const page = (cursor?: string) => ({ user, cursor, limit: cursor ? undefined : excerptLength });
  const log = useList(`log ${user}`, (cursor) => api.get('/v1/moderation/users/{user}/log', page(cursor)));
  const resolved = useList(`resolved ${user}`, (cursor) =>
    withPeople(api.get('/v1/moderation/users/{user}/reports', { ...page(cursor), state: 'resolved' })),
  );
  return (
    <>
      <Excerpt id="history" title={t('History')} nothing={t('No moderation actions yet.')} pages={log}>
        {(deed) => <DeedItem key={deed.id} deed={deed} />}
      </Excerpt>
      <Excerpt id="resolved-reports" title={t('Resolved reports')} nothing={t('No resolved reports.')} pages={resolved}>
        {(report) => <ResolvedReport key={report.id} report={report} />}
      </Excerpt>
    </>
  );
}

function Password({ user }: { user: string }) {
  const [code, setCode] = useState<Schemas['ResetCode']>();
  async function reset(hasTwoFactor: boolean) {
    setCode(await api.post('/v1/moderation/users/{user}/reset', { user, two_factor: hasTwoFactor }));
    await reloadAll();
  }
  if (!managesAccounts.value) return null;
  return (
    <section class="card" id="password">
      <h2>{t('Password')}</h2>
      <div class="row answers">
        <Button class="small" onClick={() => reset(false)}>
          {t('Reset password')}
        </Button>
        {isAdmin.value && (
          <Button class="small" onClick={() => reset(true)}>
            {t('Reset password and two-factor')}
          </Button>
        )}
      </div>
      <div role="status">
        {code?.mailed && <p>{t('The link was sent to the account’s email address.')}</p>}
        {code?.url && (
          <>
            <p>{t('Send this link to the account’s owner only. It is valid for 24 hours.')}</p>
            <Secret text={location.origin + code.url} />
          </>
        )}
      </div>
    </section>
  );
}

function Role({ user }: { user: User }) {
  async function save(values: Values) {
    const body = { role: chosen(roleNames(), values.role) ?? 'member' };
    const { role } = await api.put('/v1/users/{user}/role', { user: user.id, body });
    if (viewer.value?.id === user.id) viewer.value = { ...viewer.value, role };
    await reloadAll();
  }
  return (
    <Editor class="card" id="role" label={t('Role')} onSubmit={save}>
      <Select label={t('Role')} name="role" options={roleNames()} defaultValue={user.role ?? 'member'} />
    </Editor>
  );
}

/** reference is an ID or an @name. */
export function Account({ reference }: { reference: string }) {
  const loaded = useCurrent(useLoad(`moderation user ${reference}`, () => api.get('/v1/moderation/users/{user}', { user: reference })));
  const user = loaded.data;
  if (!user) return <Pending value={loaded} />;
  const isOwn = user.id === viewerID.value;
  return (
    <Section title={`@${user.username}`} heading={<span dir="ltr">@{user.username}</span>} back="/moderation/user">
      <Summary user={user} />
      {isOwn ? <p class="padded dim">{t('Reports and notes about you are hidden from you.')}</p> : <Open user={user} />}
      {!isOwn && <Notes user={user.id} />}
      {!user.origin && !isOwn && isAdmin.value && <Links user={user.id} />}
      <History user={user.id} />
      {!user.origin && canActOn(user) && <Password user={user.id} />}
      {!user.origin && isAdmin.value && (user.role !== 'admin' || isOwn) && <Role user={user} />}
      <PostsOf user={user.id} />
    </Section>
  );
}
