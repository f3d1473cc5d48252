// What an account has in common with others. It is for admins.

import { api } from '../core/api';
import { list, t } from '../core/i18n';
import { useLoad } from '../core/load';
import { Await } from '../ui/page';
import { AccountLink, Pill, Words } from './parts';

export function Links({ user }: { user: string }) {
  const loaded = useLoad(`moderation links ${user}`, () => api.get('/v1/moderation/users/{user}/links', { user }));
  return (
    <section class="card" id="links">
      <h2>{t('Related accounts')}</h2>
      <Await value={loaded}>
        {({ mail_domain, ips, links }) => (
          <>
            <Words label={t('Mail domain:')} text={mail_domain} />
            <Words label={t('IP addresses:')} text={list(ips.map((used) => used.ip))} />
            {links.length === 0 && <p class="dim">{t('No accounts match.')}</p>}
            {links.map(({ user: id, username, banned, ip }) => (
              <p key={`${id} ${ip}`}>
                <AccountLink id={id} name={username} /> <Pill text={banned && t('Banned')} tone="failing" />
                <bdi class="dim">{ip ?? t('Same mailbox')}</bdi>
              </p>
            ))}
          </>
        )}
      </Await>
    </section>
  );
}
