import { plural, t } from '../core/i18n';
import { attempt } from '../ui/button';
import { openDialog } from '../ui/dialog';
import { describe } from './tray';
import type { Writing } from './writing';

/** Reminds of attachments that have no description, except those that are published already. Resolves to whether to go on. */
export function remindOfAltText(writing: Writing) {
  const { edit } = writing.task;
  const missing = writing.attachments.filter((a) => !a.description.trim() && !edit?.media?.some(({ id }) => id === a.id));
  const [first] = missing;
  if (!first) return true;
  return new Promise<boolean>((resolve) => {
    const content = (close: () => void) => (
      <>
        <p>
          {plural(
            missing.length,
            '{count} attachment has no description. People who cannot see or hear it will not know what it is.',
            '{count} attachments have no description. People who cannot see or hear them will not know what they are.',
          )}
        </p>
        <div class="row end">
          <button
            type="button"
            class="quiet"
            onClick={() => {
              resolve(true);
              close();
            }}
          >
            {edit ? t('Save anyway') : writing.visibility === 'direct' ? t('Send anyway') : t('Post anyway')}
          </button>
          <button
            type="button"
            class="main"
            autofocus
            onClick={() => {
              close();
              void attempt(() => describe(writing, first.id));
            }}
          >
            {t('Add alt text')}
          </button>
        </div>
      </>
    );
    openDialog(t('Add alt text?'), content, { class: 'reminder', onClose: () => resolve(false) });
  });
}
