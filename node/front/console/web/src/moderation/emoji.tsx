// Managing custom emoji.

import { api, urlOf } from '../core/api';
import { upload } from '../core/http';
import { t } from '../core/i18n';
import { type Emoji, loadEmoji } from '../store/emoji';
import { Button } from '../ui/button';
import { ask } from '../ui/dialog';
import { EmojiImage } from '../ui/emoji';
import { Check, Input, type Values } from '../ui/form';
import { pictureTypes } from '../ui/image-field';
import { PagedList } from '../ui/page';
import { reloadAll, useList } from './data';
import { AddForm, fileOf, Pill, Row, Section } from './parts';

const add = ({ shortcode = '' }: Values, form: HTMLFormElement) =>
  upload('PUT', urlOf('/v1/emoji/{shortcode}', { shortcode: shortcode.replace(/^:|:$/g, '') }), fileOf(form));

function Item({ emoji }: { emoji: Emoji }) {
  const { shortcode } = emoji;
  const code = `:${shortcode}:`;
  const [editing, removing] = [t('Edit {name}', { name: code }), t('Remove {name}', { name: code })];
  const edit = () =>
    ask(
      { title: editing, verb: t('Save'), about: emoji },
      ({ category = '', hidden }) =>
        api.patch('/v1/emoji/{shortcode}', { shortcode, body: { category, hidden: Boolean(hidden) } }).then(reloadAll),
      <>
        <Input label={t('Category')} name="category" defaultValue={emoji.category} maxLength={64} />
        <Check label={t('Hide it from the pickers of apps')} name="hidden" defaultChecked={emoji.hidden} />
      </>,
    );
  const remove = () =>
    ask(
      { title: removing, verb: t('Remove'), isDangerous: true },
      () => api.delete('/v1/emoji/{shortcode}', { shortcode }).then(reloadAll),
      <p>{t('Posts and profiles that use it will show its shortcode. This cannot be undone.')}</p>,
    );
  const buttons = (
    <>
      <Button class="small" aria-label={editing} onClick={edit}>
        {t('Edit')}
      </Button>
      <Button class="small" aria-label={removing} onClick={remove}>
        {t('Remove')}
      </Button>
    </>
  );
  return (
    <Row buttons={buttons}>
      <EmojiImage emoji={emoji} /> <code dir="ltr">{code}</code> <Pill text={emoji.category} />
      <Pill text={emoji.hidden && t('Hidden')} />
    </Row>
  );
}

export function CustomEmoji() {
  const pages = useList('emoji', async () => ({ items: await loadEmoji() }));
  return (
    <Section title={t('Emoji')}>
      <AddForm id="emoji" label={t('Add emoji')} draft={false} onSubmit={add}>
        <Input
          label={t('Shortcode')}
          name="shortcode"
          maxLength={128}
          required
          autocapitalize="none"
          help={t('Letters, digits and underscores. If it exists, its image is replaced.')}
        />
        <Input label={t('Image')} name="file" type="file" accept={pictureTypes} required help={t('Up to 256 KiB. It may be animated.')} />
      </AddForm>
      <PagedList pages={pages} icon="emoji" nothing={t('No custom emoji.')}>
        {(emoji) => <Item key={emoji.shortcode} emoji={emoji} />}
      </PagedList>
    </Section>
  );
}
