// Getting a draft's attachments, with their descriptions, to the server.

import { signal } from '@preact/signals';
import { api } from '../core/api';
import { checkMediaSize } from '../core/file-size';
import { hasStatus, ignore, messageOf, newKey, Problem, upload } from '../core/http';
import { t } from '../core/i18n';
import type { Media } from '../core/types';
import { sayError } from '../ui/toast';
import type { Attachment } from './draft';
import { maxAttachments } from './limits';
import type { LocalFile, Writing } from './writing';

/** Reports whether a request failed for lack of a connection or of a node, and not because of its content. */
const isDisconnected = (error: unknown) => [0, 502, 503, 504].some((status) => hasStatus(error, status));

/** Reports whether the server has an attachment as it is in the draft. */
export const isSaved = ({ media, description, focus }: Attachment) =>
  media?.description === description && media.focus?.x === focus?.x && media.focus?.y === focus?.y;

async function uploadFile(writing: Writing, id: string, { file, progress, dropped }: LocalFile) {
  progress.value = 0;
  try {
    await checkMediaSize(file, dropped.signal);
    const media = await upload<Media>(
      'POST',
      '/v1/media',
      file,
      (done) => {
        progress.value = done;
      },
      dropped.signal,
    );
    writing.changeAttachment(id, { media });
  } catch (error) {
    if (isDisconnected(error)) throw error;
    if (!(error instanceof Problem && error.isTemporary)) writing.changeAttachment(id);
    throw new Error(`${file.name}: ${messageOf(error)}`);
  } finally {
    progress.value = undefined;
  }
}

async function saveNow(writing: Writing, id: string) {
  const find = () => writing.attachments.find((a) => a.id === id);
  const local = writing.files.get(id);
  if (local && !find()?.media) await uploadFile(writing, id, local);
  const attachment = find();
  if (!attachment?.media || isSaved(attachment)) return;
  const { description, focus } = attachment;
  const media = await api.patch('/v1/media/{id}', { id: attachment.media.id, body: { description, focus } });
  writing.changeAttachment(id, { media: { ...media, description, focus } }); // the server may have trimmed or rounded them
}

/** The last request for each attachment. The next waits for it, so that they arrive in order. */
const saving = new Map<string, Promise<void>>();

/** Uploads an attachment and saves its description, as far as that is still to do. Without a connection it stays unsaved. */
export function saveAttachment(writing: Writing, id: string) {
  const save = () => saveNow(writing, id).catch((error) => (isDisconnected(error) ? undefined : Promise.reject(error)));
  const request = saving.get(id)?.then(save) ?? save();
  saving.set(id, request);
  return request.finally(() => saving.get(id) === request && saving.delete(id));
}

/** Attaches files to one post of a draft. */
export function attach(writing: Writing, partID: string, files: Iterable<File>) {
  for (const file of files) {
    if (writing.draft.parts.find((part) => part.id === partID)?.attachments.length === maxAttachments) {
      return sayError(t('You can attach up to {count} images, or one video or audio file', { count: maxAttachments }));
    }
    const id = newKey();
    writing.files.set(id, { file, progress: signal(0), dropped: new AbortController() });
    writing.change(partID, ({ attachments }) => ({ attachments: [...attachments, { id, description: '' }] }));
    saveAttachment(writing, id).catch(sayError);
  }
}

/** In a members-only community, the URLs in an old draft have expired. */
export async function renewURLs(writing: Writing, { id, media }: Attachment) {
  const fresh = media && (await api.get('/v1/media/{id}', { id: media.id }).catch(ignore)); // sending reports a file that is gone
  if (fresh && fresh.preview_url !== media.preview_url) writing.changeAttachment(id, { media: fresh });
}
