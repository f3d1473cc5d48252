// Showing an attachment, whether it is uploaded or not.

import { useEffect, useMemo } from 'preact/hooks';
import type { Attachment } from './draft';
import type { Writing } from './writing';

/** Returns the media type of an attachment, and the URLs of the file and of a picture of it. */
export function usePreview(writing: Writing, { id, media }: Attachment) {
  const file = media ? undefined : writing.files.get(id)?.file;
  const local = useMemo(() => file && URL.createObjectURL(file), [file]);
  useEffect(() => () => local && URL.revokeObjectURL(local), [local]);
  const type = media?.type ?? file?.type ?? '';
  const isImage = type.startsWith('image/');
  return { type, isImage, url: media?.url ?? local, picture: media ? media.preview_url : isImage ? local : undefined };
}
