// Images in the whole window. Buttons, arrow keys and swipes move between them.

import { useEffect, useRef, useState } from 'preact/hooks';
import { isRightToLeft, t } from '../core/i18n';
import type { Media } from '../core/types';
import { openDialog } from '../ui/dialog';
import { Icon } from '../ui/icon';

type Picture = Pick<Media, 'url' | 'description'>;

const swipe = 50; // pixels

function Lightbox({ all, first }: { all: Picture[]; first: number }) {
  const [at, setAt] = useState(first);
  const touchedAt = useRef(Number.NaN);
  const go = (by: number) => setAt((now) => (now + by + all.length) % all.length);
  const goRight = (by: number) => go(isRightToLeft() ? -by : by);
  useEffect(() => {
    const press = ({ key }: KeyboardEvent) => goRight({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0);
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  });
  const { url, description } = all[at] ?? {};
  return (
    <>
      <div
        class="stage"
        onTouchStart={({ touches }) => {
          touchedAt.current = (touches.length === 1 && (visualViewport?.scale ?? 1) <= 1 && touches[0]?.clientX) || Number.NaN;
        }}
        onTouchEnd={({ changedTouches }) => {
          const moved = touchedAt.current - (changedTouches[0]?.clientX ?? Number.NaN);
          if (Math.abs(moved) > swipe) goRight(Math.sign(moved));
        }}
      >
        <img class="whole" src={url} alt={description ?? ''} />
        {all.length > 1 && (
          <>
            <button type="button" class="previous" aria-label={t('Previous image')} onClick={() => go(-1)}>
              <Icon name="back" />
            </button>
            <button type="button" class="next" aria-label={t('Next image')} onClick={() => go(1)}>
              <Icon name="back" />
            </button>
          </>
        )}
      </div>
      <div class="caption" aria-live="polite">
        <p dir="auto">{description}</p>
        {all.length > 1 && <span class="dim">{t('Image {position} of {total}', { position: at + 1, total: all.length })} · </span>}
        <a href={url} target="_blank" rel="noopener">
          {t('Open original')}
        </a>
      </div>
    </>
  );
}

export const openLightbox = (all: Picture[], first = 0) =>
  openDialog(t('Image'), () => <Lightbox all={all} first={first} />, { class: 'lightbox' });
