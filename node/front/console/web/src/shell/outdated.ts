// A tab can outlive its version of the app, after an upgrade or a rollback. Then its remaining scripts may be gone.

import { t } from '../core/i18n';
import { sayError } from '../ui/toast';

/** Reports whether a reload would bring another version. */
export async function isOutdated() {
  const entry = document.querySelector('script[type=module][src^="/console/"]')?.getAttribute('src');
  try {
    const page = await fetch('/', { cache: 'no-cache' });
    return page.ok && !(await page.text()).includes(entry ?? '');
  } catch {
    return false; // offline
  }
}

/** Says why a script is missing. It does not reload, because the reader may be filling in a form. */
export function explainMissingScripts() {
  addEventListener('vite:preloadError', async () => {
    if (await isOutdated()) sayError(t('This site has been updated. Reload the page to continue.'));
  });
}
