// Refusing a file before it is sent. The server's refusal may come after minutes, or look like a lost connection.

import { call, ignore, Problem } from './http';
import { bytes, t } from './i18n';

/** A smaller file is not worth a request for the limits. */
const small = 1 << 20;

/** A part of the Mastodon API, which the OpenAPI document does not describe. */
interface Instance {
  configuration: { media_attachments: { image_size_limit: number; video_size_limit: number } };
}

export function checkSize(file: Blob, most: number) {
  if (file.size > most) throw new Problem(413, { detail: t('The file is too large. The limit is {size}.', { size: bytes(most) }) });
}

/** Throws if an image, video or audio file is too large. If the limits cannot be read, the server decides. */
export async function checkMediaSize(file: Blob, signal?: AbortSignal) {
  if (file.size <= small) return;
  const instance = (await call('GET', '/api/v2/instance', undefined, { token: '', signal }).catch(ignore)) as Instance | undefined;
  const limits = instance?.configuration.media_attachments;
  if (limits) checkSize(file, file.type.startsWith('image/') ? limits.image_size_limit : limits.video_size_limit);
}
