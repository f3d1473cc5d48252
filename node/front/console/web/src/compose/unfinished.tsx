import { t } from '../core/i18n';
import { Button } from '../ui/button';
import { redrafts } from './writing';

/** Leads back to the drafts of posts that were deleted for redrafting. */
export function Unfinished({ onLeave }: { onLeave?: () => void }) {
  const [name] = redrafts.value;
  if (!name) return null;
  const resume = async () => (await import('./redraft')).resume(name, onLeave);
  return (
    <p class="row unfinished">
      <span class="grow">{t('You deleted a post and have not posted it again.')}</span>
      <Button class="small" onClick={resume}>
        {t('Open the draft')}
      </Button>
    </p>
  );
}
