import { t } from '../core/i18n';
import { section } from '../core/router';
import { OutboxNotice } from '../offline/outbox-view';
import { Dialogs, PageToast } from '../ui/dialog';
import { Header } from './navigation';
import { Sidebar } from './sidebar';
import { Lost } from './status';
import { CurrentView } from './view';

function skip(event: Event) {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

export const App = () => (
  <div class="app" data-view={section}>
    {/* biome-ignore lint/a11y/useValidAnchor: it moves the focus and leaves the address as it is */}
    <a class="skip" href="#main" onClick={skip}>
      {t('Skip to content')}
    </a>
    <Header />
    <CurrentView />
    <Sidebar />
    <div class="notices">
      <PageToast />
      <Lost />
      <OutboxNotice />
    </div>
    <Dialogs />
  </div>
);
