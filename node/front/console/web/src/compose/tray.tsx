// The attachments of a post that is being written.

import { t } from '../core/i18n';
import { focusStyle } from '../posts/media';
import { mediaKind } from '../posts/summary';
import { Button, IconButton } from '../ui/button';
import { classes } from '../ui/classes';
import { Icon } from '../ui/icon';
import type { Attachment } from './draft';
import { usePreview } from './preview';
import { renewURLs } from './uploads';
import type { Writing } from './writing';

export const describe = async (writing: Writing, id: string) => (await import('./alt-editor')).openAltEditor(writing, id);

function Tile({ writing, attachment, onRemoved }: { writing: Writing; attachment: Attachment; onRemoved: () => void }) {
  const { id, media, description, focus } = attachment;
  const { picture } = usePreview(writing, attachment);
  const local = writing.files.get(id);
  const progress = local?.progress.value;
  const isDescribed = description.trim() !== '';

  function remove() {
    writing.changeAttachment(id);
    onRemoved();
  }

  return (
    <li aria-busy={progress !== undefined}>
      <Button class="describe" title={isDescribed ? t('Edit alt text') : t('Add alt text')} onClick={() => describe(writing, id)}>
        {picture ? (
          <img src={picture} alt="" style={focusStyle({ focus })} onError={() => renewURLs(writing, attachment)} />
        ) : (
          <bdi class="dim short">{media ? mediaKind(media) : local?.file.name}</bdi>
        )}
        <span class={classes('alt-mark', !isDescribed && 'missing')}>
          <Icon name={isDescribed ? 'check' : 'warning'} />
          {isDescribed ? t('ALT') : t('No alt text')}
        </span>
      </Button>
      <IconButton icon="close" label={t('Remove attachment')} onClick={remove} />
      {!media && progress !== undefined && <progress max={1} value={progress} aria-label={local?.file.name} />}
      {!media && progress === undefined && <small>{t('Not uploaded yet')}</small>}
    </li>
  );
}

export const Tray = ({ attachments, ...rest }: { writing: Writing; attachments: Attachment[]; onRemoved: () => void }) => (
  <ul class="plain tray">
    {attachments.map((attachment) => (
      <Tile key={attachment.id} attachment={attachment} {...rest} />
    ))}
  </ul>
);
