// The dialog in which an attachment gets its description and its focal point.

import './alt-editor.css';
import { plural, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { openDialog } from '../ui/dialog';
import { sayError } from '../ui/toast';
import type { Attachment } from './draft';
import { Counter } from './fields';
import { maxDescription } from './limits';
import { usePreview } from './preview';
import { saveAttachment } from './uploads';
import { useVisibleArea } from './viewport';
import type { Writing } from './writing';

type Focus = Schemas['Focus'];

const centre: Focus = { x: 0, y: 0 };

function Aim({ src, focus, onMove }: { src: string | undefined; focus: Focus; onMove: (focus: Focus) => void }) {
  function aim({ currentTarget, pointerId, clientX, clientY }: PointerEvent & { currentTarget: Element }) {
    if (!currentTarget.hasPointerCapture(pointerId)) return;
    const { left, top, width, height } = currentTarget.getBoundingClientRect();
    const axis = (share: number) => Math.round(Math.max(-1, Math.min(1, 2 * share - 1)) * 100) / 100;
    onMove({ x: axis((clientX - left) / width), y: axis(1 - (clientY - top) / height) });
  }
  // A finger that moves scrolls the dialog, so only a mouse drags the point.
  return (
    <div
      class="focal"
      onPointerDown={({ currentTarget, pointerId }) => currentTarget.setPointerCapture(pointerId)}
      onPointerMove={(event) => event.pointerType === 'mouse' && aim(event)}
      onPointerUp={aim}
    >
      <img src={src} alt="" draggable={false} />
      <span style={{ left: `${50 + 50 * focus.x}%`, top: `${50 - 50 * focus.y}%` }} />
    </div>
  );
}

function Sliders({ focus, onMove }: { focus: Focus; onMove: (focus: Focus) => void }) {
  const labels = { x: t('Left to right'), y: t('Bottom to top') };
  return (
    <details class="focal-sliders">
      <summary>{t('Focal point')}</summary>
      <p class="dim">{t('Choose the part that stays in view when the image is cropped.')}</p>
      <div class="side-by-side">
        {(['x', 'y'] as const).map((axis) => (
          <label key={axis}>
            {labels[axis]}
            <input
              id={`focus-${axis}`}
              type="range"
              dir="ltr"
              min={-1}
              max={1}
              step={0.01}
              value={focus[axis]}
              onInput={({ currentTarget }) => onMove({ ...focus, [axis]: currentTarget.valueAsNumber })}
            />
          </label>
        ))}
      </div>
    </details>
  );
}

function Editor({ writing, attachment, close }: { writing: Writing; attachment: Attachment; close: () => void }) {
  const { id, description, focus = centre } = attachment;
  const { type, isImage, url, picture } = usePreview(writing, attachment);
  const ref = useVisibleArea<HTMLDivElement>();
  const left = maxDescription - [...description].length;
  const onMove = (focus: Focus) => writing.changeAttachment(id, { focus });
  const Player = type.startsWith('video/') ? 'video' : 'audio';
  return (
    <div ref={ref} class="alt-editor">
      <div class="alt-subject">{isImage ? <Aim src={picture} focus={focus} onMove={onMove} /> : <Player src={url} controls />}</div>
      <div>
        <div class="field">
          <label for="alt-text">{t('Describe this for people who cannot see or hear it')}</label>
          <textarea
            id="alt-text"
            dir="auto"
            autofocus
            aria-invalid={left < 0 || undefined}
            value={description}
            onInput={({ currentTarget }) => writing.changeAttachment(id, { description: currentTarget.value })}
            onKeyDown={({ key, ctrlKey, metaKey }) => key === 'Enter' && (ctrlKey || metaKey) && left >= 0 && close()}
          />
          <p class="wrong" role="status">
            {left < 0 && plural(-left, '{count} character too many', '{count} characters too many')}
          </p>
        </div>
        {isImage && <Sliders focus={focus} onMove={onMove} />}
        <div class="row end">
          <Counter left={left} />
          <button type="button" class="main" disabled={left < 0} onClick={close}>
            {t('Done')}
          </button>
        </div>
      </div>
    </div>
  );
}

/** What is entered goes into the draft at once, so that no way of closing the dialog loses it. */
export function openAltEditor(writing: Writing, id: string) {
  function Content({ close }: { close: () => void }) {
    const attachment = writing.attachments.find((a) => a.id === id);
    if (!attachment) queueMicrotask(close); // the server has refused the file
    return attachment ? <Editor writing={writing} attachment={attachment} close={close} /> : null;
  }
  // A published post would show the description before the edit is saved.
  const onClose = () => writing.task.edit || saveAttachment(writing, id).catch(sayError);
  openDialog(t('Alt text'), (close) => <Content close={close} />, { class: 'fills-phone describing', onClose });
}
