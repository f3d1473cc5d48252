// The accounts and domains that the member does not want to see.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { useLoad } from '../core/load';
import { isFederating } from '../store/community';
import { Button } from '../ui/button';
import { Form, Input, Submit, type Values } from '../ui/form';
import { Await, Empty } from '../ui/page';
import { Group, LinkRow, Row } from './parts';

function BlockedDomains() {
  const domains = useLoad('blocked domains', () => api.get('/v1/users/{user}/blocked-domains', { user: 'me' }));
  async function setBlocked(domain: string, isOn: boolean) {
    await api.set('/v1/users/{user}/blocked-domains/{domain}', { user: 'me', domain }, isOn);
    await domains.reload();
  }
  async function add({ domain = '' }: Values, form: HTMLFormElement) {
    await setBlocked(domain.trim(), true);
    form.reset();
  }
  if (!isFederating.value && !domains.data?.items.length) return null;
  return (
    <Group title={t('Blocked domains')}>
      <Form id="block-domain" label={t('Block domain')} onSubmit={add}>
        <Input
          name="domain"
          label={t('Domain')}
          help={t('You see nothing from its accounts, and your follows there end in both directions.')}
          autocapitalize="none"
          dir="ltr"
          required
        />
        <Submit>{t('Block domain')}</Submit>
      </Form>
      <Await value={domains}>
        {({ items }) =>
          items.length > 0 ? (
            <ul id="blocked-domains" class="plain">
              {items.map(({ domain }) => (
                <Row key={domain} title={<bdi>{domain}</bdi>}>
                  <Button onClick={() => setBlocked(domain, false)}>{t('Unblock')}</Button>
                </Row>
              ))}
            </ul>
          ) : (
            <Empty>{t('You have not blocked any domain.')}</Empty>
          )
        }
      </Await>
    </Group>
  );
}

export const Blocks = () => (
  <>
    <Group>
      <LinkRow href="/muted" icon="mute" label={t('Muted accounts')} />
      <LinkRow href="/blocked" icon="block" label={t('Blocked accounts')} />
    </Group>
    <BlockedDomains />
  </>
);
