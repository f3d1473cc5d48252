// The community's front door.

import { t } from '../core/i18n';
import { inactive } from '../core/login';
import { navigate, place } from '../core/router';
import { viewerID } from '../core/session';
import { OtherAccounts } from '../shell/accounts';
import { askToLogOut, stayLoggedIn } from '../shell/log-out';
import { Redirect } from '../shell/redirects';
import { isShutOut } from '../store/community';
import { Button } from '../ui/button';
import { classes } from '../ui/classes';
import { Hero, LanguageChooser, Rules } from './community';
import { SignUpForm } from './forms';
import { LoginForm } from './login-form';
import './login.css';

export { Confirmation, Reset } from './recovery';

/** wanted is the view that the visitor asked for, if any. */
function Door({ invite = '', wanted, isReturning }: { invite?: string; wanted?: string; isReturning?: boolean }) {
  const next = wanted ? `/welcome?${new URLSearchParams({ next: wanted })}` : '/welcome';
  const parts = [
    <Rules key="rules" />,
    <SignUpForm key={`sign-up ${invite}`} invite={invite} onJoin={() => navigate(next, { replace: true })} />,
    <LoginForm key="login" />,
  ];
  return (
    <div class="door">
      <Hero>
        {isShutOut.value && <p class="dim">{t('Only members can read this community')}</p>}
        <div class="row">
          {!isShutOut.value && (
            <a class="button" href="/public">
              {t('Browse public posts')}
            </a>
          )}
          <a class="button" href="/about">
            {t('About this community')}
          </a>
          <LanguageChooser />
        </div>
      </Hero>
      {inactive.value.length > 0 && (
        <section class="card">
          <h2>{t('Continue as')}</h2>
          <p>{stayLoggedIn()}</p>
          <div class="row">
            <OtherAccounts />
            <Button id="leave-others" onClick={() => askToLogOut()}>
              {t('Log out of all accounts')}
            </Button>
          </div>
        </section>
      )}
      <div class={classes('door-forms', isReturning && 'returning')}>{isReturning ? parts.toReversed() : parts}</div>
    </div>
  );
}

/** It is also shown in place of a view for members, which appears after logging in. A visitor with such a link probably has an account. */
export function Login() {
  const { path } = place.value;
  const wanted = path.replace(/^\/login(\/|$)/, '/');
  return <Door isReturning={path !== '/'} wanted={/^\/($|welcome)/.test(wanted) ? undefined : wanted + location.search} />;
}

/** The fragment is an invite code. */
export const Join = () => (viewerID.value ? <Redirect to="/home" /> : <Door invite={place.value.hash} />);
