import { fill, t } from '../core/i18n';
import { isApart } from '../core/operator';
import { preferences } from '../core/preferences';
import { viewerID } from '../core/session';
import { community, isShutOut } from '../store/community';
import { userOf } from '../store/users';
import { Check } from '../ui/form';
import { rich } from '../ui/text';
import { UserItem } from '../ui/user';
import { Announcements } from './announcements';
import { documentLinks, Hero, LanguageChooser, Rules } from './community';

function Contact() {
  const { contact, contact_user } = community.value;
  const user = contact_user && !isShutOut.value && userOf(contact_user);
  if (!contact && !user) return null;
  return (
    <section class="card">
      <h2>{t('Contact')}</h2>
      {user && (
        <ul class="plain">
          <UserItem user={user} />
        </ul>
      )}
      {contact && <p class="text">{/^[^\s@]+@[^\s@]+$/.test(contact) ? <a href={`mailto:${contact}`}>{contact}</a> : rich(contact)}</p>}
    </section>
  );
}

const Apps = () => (
  <section class="card">
    <h2>{t('Apps')}</h2>
    <p>
      {fill(t('You can use Mastodon apps with this community. When an app asks for a server, enter {host}.'), {
        host: <code dir="ltr">{location.host}</code>,
      })}
    </p>
    <p>
      <a href="/docs">{t('API reference for developers')}</a>
    </p>
  </section>
);

const ServerDetails = () => (
  <details class="card" id="server">
    <summary>{t('Server details')}</summary>
    <Check
      id="server-details"
      label={t('Show the cluster link in the navigation')}
      checked={preferences.serverDetails.value === 'on'}
      onChange={({ currentTarget }) => {
        preferences.serverDetails.value = currentTarget.checked ? 'on' : '';
      }}
    />
    <p>
      <a href="/cluster">{t('Cluster dashboard for operators')}</a>
    </p>
  </details>
);

export function About() {
  const documents = documentLinks();
  return (
    <>
      <Hero>
        {!viewerID.value && (
          <div class="row">
            <a class="button main" href="/">
              {community.value.settings.sign_up === 'closed' ? t('Log in') : t('Sign up or log in')}
            </a>
            <LanguageChooser />
          </div>
        )}
      </Hero>
      {viewerID.value && <Announcements />}
      <Rules />
      {documents.length > 0 && <p class="card row">{documents}</p>}
      <Contact />
      <Apps />
      {!isApart && <ServerDetails />}
    </>
  );
}
