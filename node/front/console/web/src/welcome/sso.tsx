// Where the provider of single sign-on sends the browser back to.

import { useEffect, useState } from 'preact/hooks';
import { api } from '../core/api';
import { messageOf, Problem } from '../core/http';
import { t } from '../core/i18n';
import { begin, logIn } from '../core/login';
import { navigate } from '../core/router';
import { viewerID } from '../core/session';
import { restore, save } from '../core/stored';
import type { Schemas } from '../core/types';
import { Page } from '../ui/page';
import { say } from '../ui/toast';
import { Rules } from './community';
import { type Person, SignUpForm } from './forms';
import { LoginForm } from './login-form';
import { reworded } from './refusals';
import { anonymous, type Flow, keepProof, ofSignOn } from './tickets';
import './login.css';

const goOn = ({ purpose, next }: Flow) => (purpose === 'app' ? location.replace(next) : navigate(next, { replace: true }));

/** Returns what is left to do, if anything. */
async function finish() {
  const flow = restore<Flow>(localStorage, 'sso');
  const query = location.search;
  save(localStorage, 'sso', undefined);
  history.replaceState(history.state, '', location.pathname);
  if (!flow) throw new Problem(400, { detail: t('This login has expired. Start again.') });
  const { ticket, confirms, ...person } = await api
    .post('/v1/sso/tickets', { body: { flow: flow.flow, query } }, anonymous)
    .catch(reworded(ofSignOn));
  const { username } = person;
  save(localStorage, 'logged-out', undefined);
  if (!ticket) return <Unlinked flow={flow} person={{ identity: '', ...person }} />;
  if (flow.purpose === 'login') return <LoginForm ticket={{ ticket, username }} send={(who) => logIn(who).then(() => goOn(flow))} />;
  if (flow.purpose === 'app') save(sessionStorage, 'ticket', JSON.stringify({ ticket, username }));
  else if (!confirms) say(t('The provider did not ask you to log in again. Log out there, and try again.'));
  else {
    keepProof({ ticket, username });
    say(t('Confirmed. You can make your change now.'));
  }
  goOn(flow);
  return undefined;
}

function Unlinked({ flow, person }: { flow: Flow; person: Person }) {
  const isNew = !viewerID.peek() || flow.purpose === 'app';
  async function link(who: Schemas['Credentials']) {
    const { token, user } = await api.post('/v1/sso/links', { body: { ...who, identity: person.identity } }, anonymous);
    begin(token, user);
    goOn(flow);
  }
  const welcome = () => goOn(flow.purpose === 'app' ? flow : { ...flow, next: '/welcome' });
  return (
    <>
      {isNew && <Rules />}
      {isNew && <SignUpForm person={person} invite={/^\/join#(.+)/.exec(flow.next)?.[1] ?? ''} onJoin={welcome} />}
      <LoginForm title={t('Link your existing account')} send={link} />
    </>
  );
}

const Failure = ({ error }: { error: unknown }) => (
  <section class="card">
    <p class="wrong" role="alert" dir="auto">
      {messageOf(error)}
    </p>
    <a class="button" href="/login">
      {t('Log in')}
    </a>
  </section>
);

/** The view is built again when the member changes, but the provider's answer works once. */
let finishing: ReturnType<typeof finish> | undefined;

export function SignOn() {
  const [rest, setRest] = useState<Awaited<typeof finishing>>();
  useEffect(() => {
    finishing ??= finish();
    finishing.then(setRest, (error) => setRest(<Failure error={error} />));
  }, []);
  return <Page title={t('Single sign-on')}>{rest}</Page>;
}
