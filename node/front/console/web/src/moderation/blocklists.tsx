// Subscriptions to block lists.

import type { ComponentChildren } from 'preact';
import { api } from '../core/api';
import { fill, plural, t } from '../core/i18n';
import { isAdmin } from '../core/session';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { Check, Input, type Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { Ago } from '../ui/time';
import { say } from '../ui/toast';
import { reloadAll, useList } from './data';
import { FailedRows, Impact, RulePills } from './domains';
import { AddForm, Change, Facts, Pill, Section } from './parts';

type Subscription = Schemas['BlocklistSubscription'];

/** A list can have 20,000 domains. */
const maxListed = 500;
const maxUnfolded = 10;

interface DomainsProps<T> {
  title: string;
  all: T[];
  children: (item: T) => ComponentChildren;
}

const Domains = <T,>({ title, all, children }: DomainsProps<T>) =>
  all.length > 0 ? (
    <details class="list-changes" open={all.length <= maxUnfolded}>
      <summary>{title}</summary>
      <ul class="plain">
        {all.slice(0, maxListed).map((item, i) => (
          <li key={i}>{children(item)}</li>
        ))}
        {all.length > maxListed && <li class="dim">{t('and {number} more', { number: all.length - maxListed })}</li>}
      </ul>
    </details>
  ) : null;

const ruleLine = (rule: Schemas['DomainRule']) => (
  <>
    <bdi>{rule.domain}</bdi> <RulePills rule={rule} />
  </>
);

const Address = ({ url }: { url: string }) => (
  <p class="text">
    <strong dir="ltr">{url}</strong>
  </p>
);

/** Shows what a list would change. The token makes the server apply exactly that, or refuse. */
function askToApply(preview: Schemas['BlocklistPreview']) {
  const { subscription, token, add, change, lift, kept, servers } = preview;
  async function apply() {
    await api.post('/v1/moderation/blocklist-subscriptions/{id}/apply', { id: subscription.id, body: { token } });
    await reloadAll();
    say(t('Block list applied'));
  }
  ask(
    { title: t('Apply this block list?'), verb: t('Apply') },
    apply,
    <>
      <Address url={subscription.url} />
      {add.length + change.length + lift.length === 0 ? <p>{t('It changes no rules.')}</p> : <Impact of={preview.impact} />}
      <Domains title={plural(servers.length, 'Cuts follows on {count} server', 'Cuts follows on {count} servers')} all={servers}>
        {(s) => (
          <>
            <bdi>{s.host}</bdi>
            <Facts>
              {plural(s.followers, '{count} follower', '{count} followers')}
              {t('{number} followed', { number: s.following })}
            </Facts>
          </>
        )}
      </Domains>
      <Domains title={plural(add.length, 'Adds {count} rule', 'Adds {count} rules')} all={add}>
        {ruleLine}
      </Domains>
      <Domains title={plural(change.length, 'Changes {count} rule', 'Changes {count} rules')} all={change}>
        {({ to }) => ruleLine(to)}
      </Domains>
      <Domains title={plural(lift.length, 'Lifts {count} rule', 'Lifts {count} rules')} all={lift}>
        {ruleLine}
      </Domains>
      <Domains
        title={plural(kept.length, 'Leaves {count} domain as moderators have decided', 'Leaves {count} domains as moderators have decided')}
        all={kept}
      >
        {(domain) => <bdi>{domain}</bdi>}
      </Domains>
      <FailedRows of={preview} />
    </>,
  );
}

const askToUnsubscribe = ({ id, url, rules: count }: Subscription) =>
  ask(
    { title: t('Unsubscribe from this block list?'), verb: t('Unsubscribe'), about: id, isDangerous: true },
    ({ lift }) => api.delete('/v1/moderation/blocklist-subscriptions/{id}', { id, rules: lift ? 'lift' : 'keep' }).then(reloadAll),
    <>
      <Address url={url} />
      {count > 0 && (
        <Check
          name="lift"
          label={plural(count, 'Also lift its {count} rule', 'Also lift its {count} rules')}
          help={t('Otherwise they stay, as if you had added them.')}
        />
      )}
    </>,
  );

function Item({ subscription }: { subscription: Subscription }) {
  const { id, url, automatic, rules, waiting, checked_at: checkedAt, last_error: error } = subscription;
  const preview = () => api.post('/v1/moderation/blocklist-subscriptions/{id}/preview', { id }).then(askToApply);
  const toggle = () => api.put('/v1/moderation/blocklist-subscriptions/{id}/mode', { id, body: { automatic: !automatic } });
  return (
    <li class="item">
      <Address url={url} />
      <Pill text={automatic && t('Automatic')} />
      <Pill text={waiting > 0 && plural(waiting, '{count} change waiting', '{count} changes waiting')} tone="degraded" />
      <Facts>
        {plural(rules, '{count} rule', '{count} rules')}
        {fill(t('last check {time}'), { time: <Ago at={checkedAt} /> })}
      </Facts>
      {error && (
        <p class="wrong" dir="auto">
          {error}
        </p>
      )}
      {isAdmin.value && (
        <div class="row answers">
          <Button class="small" onClick={preview}>
            {t('Preview changes')}
          </Button>
          <Change act={toggle}>{automatic ? t('Stop applying automatically') : t('Apply automatically')}</Change>
          <Button class="small danger" onClick={() => askToUnsubscribe(subscription)}>
            {t('Unsubscribe')}
          </Button>
        </div>
      )}
    </li>
  );
}

const subscribe = ({ url = '', automatic }: Values) =>
  api.post('/v1/moderation/blocklist-subscriptions', { body: { url, automatic: Boolean(automatic) } }).then(askToApply);

export function Blocklists() {
  const pages = useList('blocklists', () => api.get('/v1/moderation/blocklist-subscriptions'));
  return (
    <Section title={t('Block lists')}>
      <p class="padded dim">{t('Each list is checked once an hour. The rules that you set by hand take precedence.')}</p>
      {isAdmin.value && (
        <AddForm id="subscribe" label={t('Subscribe')} onSubmit={subscribe}>
          <Input
            label={t('URL')}
            name="url"
            type="url"
            dir="ltr"
            required
            help={t('You see what the list would change before anything does.')}
          />
          <Check label={t('Apply later changes automatically')} name="automatic" />
        </AddForm>
      )}
      <PagedList pages={pages} icon="block" nothing={t('No subscriptions.')}>
        {(subscription) => <Item key={subscription.id} subscription={subscription} />}
      </PagedList>
    </Section>
  );
}
