// Offers the welcome to a member who did not come to it from the sign-up, as after an approval.

import { t } from '../core/i18n';
import { storedText } from '../core/stored';
import type { Schemas } from '../core/types';
import { IconButton } from '../ui/button';

/** The ID of the account that has last seen or declined the welcome in this browser. */
const welcomed = storedText('welcomed');

export function noteWelcomed(id = '') {
  welcomed.value = id;
}

const isEmpty = (a: Schemas['Account']) => !a.bio && !a.avatar && !a.following_count;

export function WelcomeOffer({ account }: { account: Schemas['Account'] }) {
  if (welcomed.value === account.id || !isEmpty(account)) return null;
  return (
    <section id="welcome-offer" class="card bulletin">
      <div class="row">
        <h2 class="grow">{t('Make yourself at home')}</h2>
        <IconButton icon="close" label={t('Not now')} onClick={() => noteWelcomed(account.id)} />
      </div>
      <p>{t('Set up your profile, find people to follow, and bring your follows from another server.')}</p>
      <a class="button main" href="/welcome">
        {t('Get started')}
      </a>
    </section>
  );
}
