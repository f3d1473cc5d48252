// The rules for domains.

import { useState } from 'preact/hooks';
import { api, urlOf } from '../core/api';
import { download } from '../core/download';
import { send } from '../core/http';
import { fill, plural, t, tc } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { Check, Form, Input, Select, Submit, type Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { Titles } from '../ui/titles';
import { say } from '../ui/toast';
import { reloadAll, useList } from './data';
import { Change, chosen, fileOf, Pill, Row } from './parts';

type Rule = Schemas['DomainRule'];

/** What a rule does to a domain. It is nothing for one that has only options. */
export function ActionPill({ action }: { action: string | undefined }) {
  if (action === 'suspend') return <Pill text={tc('domain', 'Suspended')} tone="failing" />;
  if (action === 'limit') return <Pill text={t('Limited')} tone="degraded" />;
  return <Pill text={action === 'allow' && t('Allowed')} tone="ok" />;
}

export const RulePills = ({ rule }: { rule: Rule }) => (
  <>
    <ActionPill action={rule.action} />
    {rule.allowed && rule.action !== 'allow' && <ActionPill action="allow" />}
    <Pill text={rule.reject_media && t('No media')} />
    <Pill text={rule.reject_reports && t('No reports')} />
  </>
);

/** What suspending some domains would cut off. */
export function Impact({ of: { followers, following, posts, more_posts: hasMore } }: { of: Schemas['DomainImpact'] }) {
  if (followers + following + posts === 0 && !hasMore) return <p>{t('This affects no follows or posts.')}</p>;
  const counts = {
    follows: plural(following, '{count} follow', '{count} follows'),
    followers: plural(followers, '{count} follower', '{count} followers'),
    posts: hasMore ? plural(posts, 'at least {count} post', 'at least {count} posts') : plural(posts, '{count} post', '{count} posts'),
  };
  return (
    <p>
      {t(
        'This hides {follows} by members, {followers} and {posts}. They are removed after 7 days, unless you lift the suspension.',
        counts,
      )}
    </p>
  );
}

/** The first entries of a list that cannot be used. */
export const FailedRows = ({
  of: { failed, failed_rows: count },
}: {
  of: Pick<Schemas['ImportedDomainRules'], 'failed' | 'failed_rows'>;
}) =>
  count > 0 ? (
    <>
      <p>{plural(count, '{count} row cannot be imported.', '{count} rows cannot be imported.')}</p>
      <ul class="plain failures">
        {failed.slice(0, 20).map(({ line, value, reason }) => (
          <li key={line}>
            {fill(t('Line {line}: {value}', { line }), { value: <bdi>{value}</bdi> })}
            <bdi class="dim line">{reason}</bdi>
          </li>
        ))}
      </ul>
    </>
  ) : null;

export function NewRule({ usual, domain: given }: { usual: Rule['action']; domain: string }) {
  const [action, setAction] = useState(usual);
  const actions = { suspend: t('Suspend'), limit: t('Limit'), none: t('Only the options below'), allow: t('Allow') };
  const effects = {
    suspend: t('Nothing is exchanged with it. Its posts and follows are hidden, and removed after 7 days.'),
    limit: t('Only their followers see its accounts’ posts.'),
    none: '',
    allow: t('It is on the allow list, or exempt from the rule of a parent domain.'),
  };
  async function submit(values: Values, form: HTMLFormElement) {
    const domain = values.domain?.trim() ?? '';
    const body = {
      action: chosen(actions, values.action) ?? usual,
      comment: values.comment,
      public_comment: values.public_comment,
      obfuscate: Boolean(values.obfuscate),
      reject_media: Boolean(values.reject_media),
      reject_reports: Boolean(values.reject_reports),
    };
    async function apply() {
      await api.put('/v1/moderation/domains/{domain}', { domain, body });
      form.reset();
      await reloadAll();
    }
    if (body.action !== 'suspend') return apply();
    const impact = await api.get('/v1/moderation/domains/{domain}/impact', { domain });
    ask(
      { title: t('Suspend this domain?'), verb: t('Suspend'), isDangerous: true },
      apply,
      <>
        <p class="text">
          <strong dir="ltr">{domain}</strong>
        </p>
        <Impact of={impact} />
      </>,
    );
  }
  return (
    <Form class="card" id="domain" label={t('Add rule')} draft={false} onSubmit={submit} onReset={() => setAction(usual)}>
      <h2>{t('Rules for domains')}</h2>
      <Input
        label={t('Domain')}
        name="domain"
        defaultValue={given}
        required
        pattern=".*\S.*"
        autocapitalize="none"
        help={t('The rule covers its subdomains too.')}
      />
      <Select
        label={t('Action')}
        name="action"
        options={actions}
        defaultValue={usual}
        onInput={({ currentTarget }) => setAction(chosen(actions, currentTarget.value) ?? usual)}
      />
      <p class="dim consequence" role="status">
        {effects[action]}
      </p>
      <Check label={t('Refuse its media')} name="reject_media" />
      <Check label={t('Ignore its reports')} name="reject_reports" />
      <Input label={t('Comment')} name="comment" maxLength={1000} />
      <Input label={t('Public comment')} name="public_comment" maxLength={1000} />
      <Check label={t('Hide a part of its name in the public list')} name="obfuscate" />
      <Submit>{t('Add rule')}</Submit>
    </Form>
  );
}

async function importRules(file: Blob, isDryRun: boolean): Promise<Schemas['ImportedDomainRules']> {
  const response = await send('POST', urlOf('/v1/moderation/blocklist', { dry_run: isDryRun }), { type: 'text/csv', body: file });
  return response.json();
}

const exportRules = () => download(urlOf('/v1/moderation/blocklist'), 'domain_blocks.csv');

async function askToImport(_: Values, form: HTMLFormElement) {
  const file = fileOf(form);
  const plan = await importRules(file, true);
  const rules = (count: number) => plural(count, '{count} rule', '{count} rules');
  async function apply() {
    const { added } = await importRules(file, false);
    form.reset();
    await reloadAll();
    say(plural(added, 'Added {count} rule', 'Added {count} rules'));
  }
  ask(
    { title: t('Import this block list?'), verb: t('Import') },
    apply,
    <>
      <p>{t('It adds {added}, and leaves {kept} unchanged.', { added: rules(plan.added), kept: rules(plan.kept) })}</p>
      <Impact of={plan.impact} />
      <Titles lines={plan.titles} />
      <FailedRows of={plan} />
    </>,
  );
}

export const ImportRules = () => (
  <Form class="card" id="import-blocklist" label={t('Block list')} draft={false} onSubmit={askToImport}>
    <Input
      label={t('Block list')}
      id="blocklist"
      name="file"
      type="file"
      accept=".csv,.txt"
      required
      help={t('Mastodon’s CSV file of domain blocks, or one domain on each line.')}
    />
    <div class="row">
      <Submit>{t('Import')}</Submit>
      <Button onClick={exportRules}>{t('Export')}</Button>
    </div>
  </Form>
);

/** All rules come in one response, and there can be 20,000. */
const shownAtOnce = 200;

const RuleItem = ({ rule }: { rule: Rule }) => (
  <Row buttons={<Change act={() => api.delete('/v1/moderation/domains/{domain}', { domain: rule.domain })}>{t('Remove')}</Change>}>
    <RulePills rule={rule} />
    <Pill text={rule.subscription && t('From a list')} />
    <bdi>{rule.domain}</bdi>
    <span class="dim line">
      <bdi>{rule.comment ?? rule.public_comment}</bdi>
    </span>
  </Row>
);

export function DomainRules() {
  const all = useList('domains', () => api.get('/v1/moderation/domains'));
  const [limit, setLimit] = useState(shownAtOnce);
  const [sought, setSought] = useState('');
  const found = all.data?.items.filter((rule) => rule.domain.includes(sought));
  const data = found && { items: found.slice(0, limit), next: found.length > limit ? String(limit) : undefined };
  return (
    <>
      {(sought !== '' || (found?.length ?? 0) > 20) && (
        <div class="padded">
          <Input
            label={t('Find a rule')}
            name="q"
            type="search"
            onInput={({ currentTarget }) => setSought(currentTarget.value.trim().toLowerCase())}
          />
        </div>
      )}
      <PagedList pages={{ ...all, data, more: async () => setLimit(limit + shownAtOnce) }} nothing={t('No rules.')}>
        {(rule) => <RuleItem key={rule.domain} rule={rule} />}
      </PagedList>
    </>
  );
}
