// Files that only moderators may load. They need the token, which an img element would not send.

import { useEffect, useState } from 'preact/hooks';
import { send } from '../core/http';
import { t } from '../core/i18n';
import { openLightbox } from '../posts/lightbox';
import { Button } from '../ui/button';

interface File {
  type: string;
  url: string;
}

/** The type of a file from a bucket, which is only ever saved. */
const opaque = 'application/octet-stream';

/** Holds a file, and frees it when it is replaced or no longer shown. */
function useFile() {
  const [file, setFile] = useState<File>();
  useEffect(() => () => file && URL.revokeObjectURL(file.url), [file]);
  function hold(blob: Blob) {
    const held = { type: blob.type, url: URL.createObjectURL(blob) };
    setFile(held);
    return held;
  }
  return [file, hold] as const;
}

/** Returns a file's preview. A small image is its own preview; video and audio may have none. */
async function loadPreview(path: string, signal: AbortSignal) {
  const response = await send('GET', path.replace('/original', '/preview'), { signal }).catch(() => send('GET', path, { signal }));
  const type = response.headers.get('Content-Type') ?? '';
  if (type.startsWith('image/')) return response.blob();
  await response.body?.cancel();
  if (type === opaque) throw new Error('not media');
  return undefined;
}

/** A file's thumbnail. A click opens the image, or plays the video or audio. */
function Attachment({ path }: { path: string }) {
  const [label, setLabel] = useState(t('Loading…'));
  const [preview, holdPreview] = useFile();
  const [original, holdOriginal] = useFile();
  useEffect(() => {
    const left = new AbortController();
    loadPreview(path, left.signal).then(
      (blob) => (blob && !left.signal.aborted ? holdPreview(blob) : setLabel(t('Play video or audio'))),
      () => setLabel(t('Open attachment')),
    );
    return () => left.abort();
  }, [path]);
  async function open() {
    const { type, url } = original ?? holdOriginal(await (await send('GET', path)).blob());
    if (type.startsWith('image/')) openLightbox([{ url, description: '' }]);
  }
  if (original?.type === opaque)
    return (
      <a href={original.url} download>
        {t('Download')}
      </a>
    );
  if (original && !original.type.startsWith('image/')) {
    const Player = original.type.startsWith('audio/') ? 'audio' : 'video';
    return <Player class="evidence" src={original.url} controls />;
  }
  return (
    <Button class="attachment" onClick={open}>
      {preview ? <img class="evidence" src={preview.url} alt={t('Attachment')} /> : label}
    </Button>
  );
}

/** The text and files of a post. Its links are not clickable, since they may be harmful. */
export const Evidence = ({ text, paths = [] }: { text: string | undefined; paths: string[] | undefined }) =>
  text || paths.length > 0 ? (
    <blockquote class="exhibit">
      {text && (
        <p class="text" dir="auto">
          {text}
        </p>
      )}
      {paths.length > 0 && (
        <div class="row">
          {paths.map((path) => (
            <Attachment key={path} path={path} />
          ))}
        </div>
      )}
    </blockquote>
  ) : null;
