// The mailboxes, mail domains and networks that cannot sign up, and the mail domains that can.

import { useState } from 'preact/hooks';
import { api, urlOf } from '../core/api';
import { send } from '../core/http';
import { date, plural, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Input, Select, type Values } from '../ui/form';
import { PagedList, Tabs } from '../ui/page';
import { Titles } from '../ui/titles';
import { useList } from './data';
import { FailedRows } from './domains';
import { Duration, endOf } from './duration';
import { AccountLink, AddForm, Change, chosen, Facts, fileOf, Pill, Row, SearchForm, Section } from './parts';

type Rule = Schemas['SignUpRule'];
type List = Rule['list'];

const titles = () => ({
  'mail-domains': t('Mail domains'),
  mailboxes: t('Mailboxes'),
  networks: t('Networks'),
  'allowed-mail-domains': t('Allowed mail domains'),
});

const fields = () => ({
  'mail-domains': { label: t('Domain'), help: t('The rule covers its subdomains too.') },
  mailboxes: { label: t('Email address'), help: t('Only a hash is stored. A suspension adds its account’s address.') },
  networks: { label: t('IP address or network'), placeholder: '192.0.2.0/24' },
  'allowed-mail-domains': {
    label: t('Domain'),
    help: t('Unless this list is empty, signing up takes a confirmed address on one of these domains.'),
  },
});

const effects = () => ({ block: t('No sign-ups'), approval: t('Sign-ups need approval'), no_access: t('No access at all') });

function NewRule({ rules }: { rules: List }) {
  const { block, approval } = effects();
  const add = ({ value = '', effect, comment, days }: Values) =>
    api.post('/v1/moderation/sign-up-rules/{rules}', {
      rules,
      body: { value, comment, effect: chosen(effects(), effect), expires_at: endOf(days) },
    });
  return (
    <AddForm id="sign-up-rule" label={t('Add rule')} draft={false} onSubmit={add}>
      <Input {...fields()[rules]} name="value" maxLength={320} autocapitalize="none" required />
      {rules !== 'allowed-mail-domains' && (
        <div class="side-by-side">
          <Select label={t('Action')} name="effect" options={rules === 'networks' ? effects() : { block, approval }} />
          <Duration />
        </div>
      )}
      <Input label={t('Comment')} name="comment" maxLength={500} />
    </AddForm>
  );
}

function Import({ rules }: { rules: List }) {
  const [done, setDone] = useState<Schemas['ImportedSignUpRules']>();
  async function upload(_: Values, form: HTMLFormElement) {
    setDone(undefined);
    const response = await send('POST', urlOf('/v1/moderation/sign-up-rules/{rules}/import', { rules }), {
      type: 'text/csv',
      body: fileOf(form),
    });
    setDone(await response.json());
  }
  return (
    <AddForm id="import-sign-up-rules" label={t('Import')} draft={false} onSubmit={upload}>
      <Input label={t('A file with one entry on each line, CSV or JSON')} name="body" type="file" required />
      <div role="status">
        {done && <p>{plural(done.added, 'Added {count} rule', 'Added {count} rules')}</p>}
        {done?.skipped_columns && <p>{t('These columns were not used: {names}', { names: done.skipped_columns.join(', ') })}</p>}
        <Titles lines={done?.titles} />
        {done && <FailedRows of={done} />}
      </div>
    </AddForm>
  );
}

const RuleItem = ({ rule: { id, list, value, effect, comment, expires_at, user, username = '' } }: { rule: Rule }) => (
  <Row buttons={<Change act={() => api.delete('/v1/moderation/sign-up-rules/{rules}/{id}', { rules: list, id })}>{t('Remove')}</Change>}>
    <Pill text={effect && effects()[effect]} tone={effect === 'approval' ? 'degraded' : 'failing'} />
    <bdi>{list === 'mailboxes' ? `${value.slice(0, 12)}…` : value}</bdi>
    <Facts>
      {user && <AccountLink id={user} name={username} />}
      {expires_at && t('expires {date}', { date: date(expires_at) })}
      {comment && <bdi>{comment}</bdi>}
    </Facts>
  </Row>
);

export function SignUpRules({ id }: { id: string }) {
  const rules = chosen(titles(), id) ?? 'mail-domains';
  const [q, setSought] = useState<string>();
  const pages = useList(`sign-up rules ${rules} ${q}`, (cursor) => api.get('/v1/moderation/sign-up-rules/{rules}', { rules, q, cursor }));
  const pathOf = (list: string) => `/moderation/sign-ups/${list}`;
  const links = Object.entries(titles()).map(([list, title]): [string, string] => [pathOf(list), title]);
  return (
    <Section title={t('Sign-up rules')} tabs={<Tabs label={t('Sign-up rules')} links={links} current={pathOf(rules)} />}>
      <NewRule rules={rules} />
      <Import rules={rules} />
      <SearchForm label={t('Find a rule')} onSubmit={(values) => setSought(values.q)}>
        <Input label={t('Find a rule')} name="q" type="search" maxLength={320} placeholder={fields()[rules].label} />
      </SearchForm>
      <PagedList pages={pages} nothing={t('No rules.')}>
        {(rule) => <RuleItem key={rule.id} rule={rule} />}
      </PagedList>
    </Section>
  );
}
