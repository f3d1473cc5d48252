// The relays that the community subscribes to.

import { api } from '../core/api';
import { t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { Input, Select, type Values } from '../ui/form';
import { PagedList } from '../ui/page';
import { reloadAll, useList } from './data';
import { AddForm, Change, chosen, Pill, Row, Section } from './parts';

const handshakes = { mastodon: 'Mastodon', litepub: 'LitePub' };
const tones = { pending: 'degraded', accepted: 'ok', rejected: 'failing' } as const;

const add = ({ url = '', handshake }: Values) =>
  api.post('/v1/moderation/relays', { body: { url, handshake: chosen(handshakes, handshake) } });

function Relay({ relay: { id, url, state, handshake, last_error: error } }: { relay: Schemas['Relay'] }) {
  const states = { pending: t('Waiting for an answer'), accepted: t('Accepted'), rejected: t('Rejected') };
  const remove = () =>
    ask(
      { title: t('Remove this relay?'), verb: t('Remove'), isDangerous: true },
      () => api.delete('/v1/moderation/relays/{id}', { id }).then(reloadAll),
      <>
        <p class="text">
          <strong dir="ltr">{url}</strong>
        </p>
        <p>{t('No more posts are exchanged with it.')}</p>
      </>,
    );
  const buttons = (
    <>
      {state !== 'accepted' && <Change act={() => add({ url, handshake })}>{t('Ask again')}</Change>}
      <Button class="small" onClick={remove}>
        {t('Remove')}
      </Button>
    </>
  );
  return (
    <Row buttons={buttons}>
      <strong dir="ltr">{url}</strong> <Pill text={states[state]} tone={tones[state]} />
      <Pill text={handshakes[handshake]} />
      {error && <bdi class="dim line">{error}</bdi>}
    </Row>
  );
}

export function Relays() {
  const pages = useList('relays', () => api.get('/v1/moderation/relays'), { isLive: true });
  return (
    <Section title={t('Relays')}>
      <p class="padded dim">
        {t('A relay sends this community’s public posts to all servers that subscribe to it, and brings theirs here.')}
      </p>
      <AddForm id="relay" label={t('Add relay')} onSubmit={add}>
        <Input label={t('URL')} name="url" type="url" dir="ltr" required help={t('The address of the relay’s inbox or actor.')} />
        <Select label={t('Protocol')} name="handshake" options={{ '': t('Detect automatically'), ...handshakes }} />
      </AddForm>
      <PagedList pages={pages} icon="repost" nothing={t('No relays.')}>
        {(relay) => <Relay key={relay.id} relay={relay} />}
      </PagedList>
    </Section>
  );
}
