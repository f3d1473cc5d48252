// Installing the app, where the browser offers that.

import { signal } from '@preact/signals';
import { t } from '../core/i18n';
import { Button } from '../ui/button';
import { Icon } from '../ui/icon';

declare global {
  interface WindowEventMap {
    beforeinstallprompt: Event & { prompt(): Promise<unknown> };
  }
}

const offer = signal<WindowEventMap['beforeinstallprompt']>();

addEventListener('beforeinstallprompt', (event) => {
  offer.value = event;
});
addEventListener('appinstalled', () => {
  offer.value = undefined;
});

async function install() {
  const taken = offer.peek();
  offer.value = undefined; // it works once; after a refusal the browser makes another
  await taken?.prompt();
}

export const InstallButton = () =>
  offer.value ? (
    <Button id="install" onClick={install}>
      <Icon name="download" /> {t('Install the app')}
    </Button>
  ) : null;
