// The images, video and audio of a post.

import { decode, isBlurhashValid } from 'blurhash';
import { useEffect, useRef, useState } from 'preact/hooks';
import { t } from '../core/i18n';
import { mayAnimate } from '../core/preferences';
import { Recent } from '../core/recent';
import type { Media } from '../core/types';
import { openDialog } from '../ui/dialog';
import { Icon } from '../ui/icon';
import { Outward } from '../ui/text';
import { openLightbox } from './lightbox';
import { mediaKind } from './summary';

export const isPicture = (m: Media) => m.type.startsWith('image/');

/** Other servers turn an animated GIF into a short video without sound. */
const isLoop = (m: Media) => m.type.startsWith('video/') && m.silent && (m.duration ?? 0) <= 60;

/** The style that keeps an image's focal point in view when it is cropped. */
export const focusStyle = ({ focus }: Pick<Media, 'focus'>) => focus && { objectPosition: `${50 + 50 * focus.x}% ${50 - 50 * focus.y}%` };

const blurSide = 12;

/** Draws a BlurHash, which stands in for an image. */
export function Blur({ hash }: { hash: string }) {
  const ref = useRef<HTMLCanvasElement>(null);
  useEffect(() => {
    if (!isBlurhashValid(hash).result) return;
    const dots = new ImageData(new Uint8ClampedArray(decode(hash, blurSide, blurSide)), blurSide, blurSide);
    ref.current?.getContext('2d', { willReadFrequently: true })?.putImageData(dots, 0, 0); // no canvas on the GPU for so few dots
  }, [hash]);
  return <canvas ref={ref} width={blurSide} height={blurSide} />;
}

interface FileProps {
  m: Media;
  onError: () => void;
}

function Picture({ m, all, onError }: FileProps & { all: Media[] }) {
  const pictures = all.filter((each) => isPicture(each) && !each.unavailable);
  const plays = m.type === 'image/gif' && mayAnimate();
  const size = { width: m.width, height: m.height, style: focusStyle(m), onError };
  function enlarge(event: MouseEvent) {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    openLightbox(pictures, pictures.indexOf(m));
  }
  return (
    <a class="picture" href={m.url} target="_blank" rel="noopener" aria-label={m.description || t('Image')} onClick={enlarge}>
      {plays && m.video_url ? (
        <video src={m.video_url} poster={m.preview_url} autoplay loop muted playsInline {...size} />
      ) : (
        <img src={plays ? m.url : m.preview_url} alt={m.description ?? ''} loading="lazy" decoding="async" {...size} />
      )}
      {m.blurhash && m.type === 'image/jpeg' && <Blur hash={m.blurhash} /> /* other formats may be transparent */}
    </a>
  );
}

/** How many seconds of each file the reader has played. */
const played = new Recent<number>(100);

// Width and height reserve a video's space before it loads. Only a video element shows the thumbnail of audio.
// Preloading a remote file would make the server download all of it.
function Player({ m, onError }: FileProps) {
  const shared = {
    src: m.url,
    controls: true,
    preload: m.remote_url ? 'none' : 'metadata',
    'aria-label': m.description || mediaKind(m),
    onError,
    onTimeUpdate: ({ currentTarget: player }: { currentTarget: HTMLMediaElement }) =>
      played.set(m.id, player.ended ? 0 : player.currentTime),
    onLoadedMetadata({ currentTarget: player }: { currentTarget: HTMLMediaElement }) {
      const at = played.get(m.id);
      if (at) player.currentTime = at;
    },
  } as const;
  if (!m.type.startsWith('video/') && !m.thumbnail) return <audio {...shared} />;
  const looping = isLoop(m) && { loop: true, muted: true, autoplay: mayAnimate() };
  return <video poster={m.preview_url} width={m.width} height={m.height} playsInline {...shared} {...looping} />;
}

const showDescription = (text: string) =>
  openDialog(t('Alt text'), () => (
    <p class="text" dir="auto">
      {text}
    </p>
  ));

/** A remote file that fails to load gives way to a link to its own server. */
function File({ m, all }: { m: Media; all: Media[] }) {
  const [hasFailed, setFailed] = useState(false);
  const onError = () => setFailed(true);
  if (m.remote_url && (m.unavailable || hasFailed)) {
    return (
      <Outward class="elsewhere" href={m.remote_url} title={m.description}>
        {t('This file cannot be shown here. Open it on {host}', { host: new URL(m.remote_url).host })}
      </Outward>
    );
  }
  return (
    <div class="file">
      {isPicture(m) ? <Picture m={m} all={all} onError={onError} /> : <Player m={m} onError={onError} />}
      <span class="labels">
        {m.type === 'image/gif' && <span translate={false}>GIF</span>}
        {m.description && (
          <button type="button" class="alt" title={t('Show alt text')} onClick={() => showDescription(m.description)}>
            {t('ALT')}
          </button>
        )}
      </span>
    </div>
  );
}

interface GalleryProps {
  media: Media[];
  /** Why the media start hidden, if they do. */
  warning?: string;
  isHidden?: boolean;
  toggle?: () => void;
}

/** While the media are hidden, nothing of them is loaded. */
export function Gallery({ media, warning, isHidden, toggle }: GalleryProps) {
  const [first] = media;
  if (!first) return null;
  if (warning && isHidden) {
    return (
      <button type="button" class="veil" data-act="unveil" aria-expanded={false} onClick={toggle}>
        {first.blurhash && <Blur hash={first.blurhash} />}
        <span>
          <Icon name="hide" />
          <bdi>{warning}</bdi>
          <small>{t('Show')}</small>
        </span>
      </button>
    );
  }
  return (
    <div class={`media of${media.length}`}>
      {media.map((m) => (
        <File key={m.url} m={m} all={media} />
      ))}
      {warning && (
        <button type="button" class="conceal" data-act="unveil" aria-expanded onClick={toggle}>
          {t('Hide')}
        </button>
      )}
    </div>
  );
}

/** Small previews, for use inside a link. */
export const Thumbnails = ({ media = [] }: { media?: Media[] }) =>
  media.length > 0 ? (
    <span class={`thumbnails of${media.length}`}>
      {media.map((m) =>
        m.preview_url ? (
          <img key={m.id} src={m.preview_url} alt={m.description || mediaKind(m)} loading="lazy" style={focusStyle(m)} />
        ) : (
          <span key={m.id} class="pill">
            {mediaKind(m)}
          </span>
        ),
      )}
    </span>
  ) : null;
