// The view behind /share, with which other sites and the phone's share sheet propose a post.

import { t } from '../core/i18n';
import { navigate, place } from '../core/router';
import { Page } from '../ui/page';
import { Composer } from './composer';

export function Share() {
  const { query } = place.value;
  const start = [...new Set(['title', 'text', 'url'].map((name) => query.get(name)))].filter(Boolean).join('\n\n');
  const leave = () => navigate('/home', { replace: true });
  return (
    <Page title={t('Share')} back="/home">
      <div class="inline-composer">
        <Composer key={start} id="share" task={{ name: `share ${start}`, start, isForTab: true }} takesFocus onSent={leave} />
      </div>
    </Page>
  );
}
