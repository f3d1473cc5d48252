// The list of accounts.

import { signal } from '@preact/signals';
import { api } from '../core/api';
import { date, t } from '../core/i18n';
import { onViewerChange } from '../core/session';
import type { User } from '../core/types';
import { isFederating } from '../store/community';
import { Input, Select, type Values } from '../ui/form';
import { Menu, MenuItem, MenuLink } from '../ui/menu';
import { PagedList } from '../ui/page';
import { Avatar, roleNames, standingNames } from '../ui/user';
import { askToAct, labelOf, remediesFor } from './actions';
import { useList } from './data';
import { accountPath, Byline, chosen, SearchForm, Section, StatePills } from './parts';

/** The last search, which is kept while the moderator looks at an account. */
const sought = signal<Values>({});
onViewerChange(() => {
  sought.value = {};
});

const Member = ({ user }: { user: User }) => (
  <li class="item row beside member">
    <Avatar user={user} />
    <div class="grow">
      <Byline user={user} /> <StatePills user={user} />
      <span class="dim line">{t('Joined on {date}', { date: date(user.created_at) })}</span>
    </div>
    <Menu class="tool" label={t('Actions for {name}', { name: `@${user.username}` })}>
      <MenuLink href={accountPath(user.id)}>{t('History, notes and posts')}</MenuLink>
      {remediesFor(user).map((act) => (
        <MenuItem key={act} data-action={act} onClick={() => askToAct(act, { user })}>
          {labelOf(act, { user })}
        </MenuItem>
      ))}
    </Menu>
  </li>
);

export function Members() {
  const { q, state, role, origin } = sought.value;
  const states = { active: t('Active'), ...standingNames(), disabled: t('Login disabled'), sensitive: t('All media are sensitive') };
  const origins = { local: t('This community'), remote: t('Other servers') };
  const query = { q, state: chosen(states, state), role: chosen(roleNames(), role), origin: chosen(origins, origin) };
  const pages = useList(`users ${JSON.stringify(query)}`, (cursor) => api.get('/v1/moderation/users', { ...query, cursor }));
  function search(values: Values) {
    if (JSON.stringify(values) === JSON.stringify(sought.value)) void pages.reload();
    sought.value = values;
  }
  return (
    <Section title={t('Members')}>
      <SearchForm id="find-members" label={t('Members')} onSubmit={search}>
        <Input label={t('Username or name')} name="q" type="search" defaultValue={q} maxLength={321} autocapitalize="none" />
        <div class="side-by-side">
          <Select label={t('State')} name="state" options={{ '': t('Any'), ...states }} defaultValue={state} />
          <Select label={t('Role')} name="role" options={{ '': t('Any'), ...roleNames() }} defaultValue={role} />
          {isFederating.value && <Select label={t('Server')} name="origin" options={origins} defaultValue={origin} />}
        </div>
      </SearchForm>
      <PagedList pages={pages} icon="people" nothing={t('No accounts match.')}>
        {(user) => <Member key={user.id} user={user} />}
      </PagedList>
    </Section>
  );
}
