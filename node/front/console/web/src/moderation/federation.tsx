// Whether the community federates, and its rules for domains.

import { fill, t } from '../core/i18n';
import { ask } from '../ui/dialog';
import { Check, Form, Select, Submit, type Values } from '../ui/form';
import { Await } from '../ui/page';
import { say } from '../ui/toast';
import { DomainRules, ImportRules, NewRule } from './domains';
import { chosen, NumberInput, Section } from './parts';
import { type SaveSettings, type Settings, useSettings } from './settings';

/** The host of --public-url. */
const publicHost = () => new URL(document.querySelector<HTMLLinkElement>('link[rel=canonical]')?.href ?? location.href).host;

function Mode({ settings, save }: { settings: Settings; save: SaveSettings }) {
  const modes = { off: t('No other servers'), open: t('All but suspended servers'), 'allow-list': t('Only allowed servers') };
  const audiences = { nobody: t('No one'), members: t('Members only'), everyone: t('Anyone') };
  const domain = settings.federation_domain;
  async function submit(values: Values) {
    const federation = chosen(modes, values.federation);
    async function apply() {
      await save({
        federation,
        remote_days: Number(values.remote_days),
        signed_fetches: Boolean(values.signed_fetches),
        publish_peers: Boolean(values.publish_peers),
        publish_blocks: chosen(audiences, values.publish_blocks),
        publish_block_reasons: chosen(audiences, values.publish_block_reasons),
      });
      say(t('Changes saved'));
    }
    if (domain || federation === 'off') return apply();
    ask(
      { title: t('Turn on federation') },
      apply,
      <>
        <p>
          {fill(t('Other servers will know this community as {host}. They keep copies of the posts that they get.'), {
            host: <strong dir="ltr">{publicHost()}</strong>,
          })}
        </p>
        <Check label={t('I understand that this domain is permanent')} required />
      </>,
    );
  }
  return (
    <Form class="card" id="federation" label={t('Federation')} draft={false} onSubmit={submit}>
      <Select
        label={t('Exchange posts with')}
        name="federation"
        options={modes}
        defaultValue={settings.federation}
        help={domain && t('Other servers know this community as {host}.', { host: domain })}
      />
      <NumberInput
        label={t('Days to keep remote posts')}
        name="remote_days"
        value={settings.remote_days}
        min={1}
        max={36500}
        help={t('Posts and accounts that a member has interacted with are kept.')}
      />
      <Check
        label={t('Require signed requests, so that suspended servers cannot fetch posts')}
        name="signed_fetches"
        defaultChecked={settings.signed_fetches}
      />
      <Check label={t('Publish the list of known servers')} name="publish_peers" defaultChecked={settings.publish_peers} />
      <Select
        label={t('Who can see the blocked domains')}
        name="publish_blocks"
        options={audiences}
        defaultValue={settings.publish_blocks}
      />
      <Select
        label={t('Who can see their public comments')}
        name="publish_block_reasons"
        options={audiences}
        defaultValue={settings.publish_block_reasons}
      />
      <Submit>{t('Save changes')}</Submit>
    </Form>
  );
}

/** With a domain as its id, it has only the form for that domain's rule. */
export function Federation({ id: domain }: { id: string }) {
  const [settings, save] = useSettings();
  return (
    <Section title={t('Federation')}>
      <Await value={settings}>
        {(now) => {
          const usual = now.federation === 'allow-list' ? 'allow' : 'suspend';
          return (
            <>
              {!domain && <Mode settings={now} save={save} />}
              <NewRule key={usual} usual={usual} domain={domain} />
              {!domain && <ImportRules />}
              <DomainRules />
            </>
          );
        }}
      </Await>
    </Section>
  );
}
