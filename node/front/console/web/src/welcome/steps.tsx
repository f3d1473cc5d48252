// A short welcome for a new member. Each step can be skipped.

import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { api, urlOf } from '../core/api';
import { fill, number, t } from '../core/i18n';
import { navigate, place } from '../core/router';
import { viewer, viewerID } from '../core/session';
import { Suggestions } from '../people/suggestions';
import { ImportForm } from '../settings/import';
import { remember } from '../settings/own';
import { useSecurity } from '../settings/proof';
import { community } from '../store/community';
import { classes } from '../ui/classes';
import { Form, Input, Submit, TextArea, type Values } from '../ui/form';
import { Icon } from '../ui/icon';
import { ImageField } from '../ui/image-field';
import { useTitle } from '../ui/page';
import { noteWelcomed } from './offer';
import './steps.css';

const steps = ['profile', 'people', 'import'] as const;
type Step = (typeof steps)[number];

const stepNames = (): Record<Step, string> => ({ profile: t('Profile'), people: t('People'), import: t('Import') });

const pathOf = (step: Step) => `/welcome/${step}${location.search}`;

/** The view that the member wanted before signing up, or Home. */
function exit() {
  const next = place.value.query.get('next');
  return next && URL.canParse(next, location.origin) && new URL(next, location.origin).origin === location.origin ? next : '/home';
}

async function reloadViewer() {
  viewer.value = (await api.get('/v1/sessions/current')).user;
}

const Intro = ({ title, children }: { title: string; children: ComponentChildren }) => (
  <div class="padded">
    <h2>{title}</h2>
    <p class="dim">{children}</p>
  </div>
);

function ProfileStep() {
  const me = viewer.value;
  if (!me) return null;
  async function save({ display_name = '', bio = '' }: Values) {
    remember(await api.patch('/v1/users/{user}', { user: 'me', body: { display_name, bio } }));
    navigate(pathOf('people'));
  }
  return (
    <>
      <Intro title={t('Introduce yourself')}>{t('People are more likely to follow an account with a picture and a few words.')}</Intro>
      <Form id="introduction" class="padded" label={t('Introduce yourself')} onSubmit={save}>
        <ImageField
          label={t('Profile picture')}
          name="avatar"
          url={urlOf('/v1/users/{user}/avatar', { user: 'me' })}
          current={me.avatar}
          onChange={reloadViewer}
        />
        <Input name="display_name" label={t('Display name')} defaultValue={me.display_name} autocomplete="name" maxLength={64} />
        <TextArea id="bio" name="bio" label={t('Bio')} defaultValue={me.bio} maxLength={500} />
        <div class="row end">
          <a class="button quiet" href={pathOf('people')}>
            {t('Skip')}
          </a>
          <Submit>{t('Save and continue')}</Submit>
        </div>
      </Form>
    </>
  );
}

const Onward = ({ href, children }: { href: string; children: string }) => (
  <div class="padded row end">
    <a id="onward" class="button main" href={href}>
      {children}
    </a>
  </div>
);

const PeopleStep = () => (
  <>
    <Intro title={t('Find people to follow')}>
      {t('Their posts fill your home timeline. You can find more people later, with Search.')}
    </Intro>
    <Suggestions most={8} />
    <Onward href={pathOf('import')}>{t('Continue')}</Onward>
  </>
);

const ImportStep = () => (
  <>
    <Intro title={t('Coming from another server?')}>
      {t('Bring the accounts that you follow there. You can also do this later, in Settings.')}
    </Intro>
    <div class="padded">
      <ImportForm />
    </div>
    <Onward href={exit()}>{t('Finish')}</Onward>
  </>
);

export function WelcomeSteps({ step: asked }: { step: string }) {
  const step = steps.find((each) => each === asked) ?? 'profile';
  const at = steps.indexOf(step);
  const Current = { profile: ProfileStep, people: PeopleStep, import: ImportStep }[step];
  const email = useSecurity().data?.unconfirmed_email;
  useTitle(t('Welcome'));
  useEffect(() => noteWelcomed(viewerID.peek()), []);
  return (
    <div class="welcome">
      <div class="banner vineyard" />
      <div class="padded row">
        <h1 class="grow">{fill(t('Welcome to {community}'), { community: <bdi>{community.value.name}</bdi> })}</h1>
        <a id="skip-welcome" class="dim" href={exit()}>
          {t('Skip for now')}
        </a>
      </div>
      {email && !community.value.lacks_email && (
        <p class="list-note" role="status">
          {t('Open the link in the email to {email} to confirm your address.', { email })}
        </p>
      )}
      <nav class="welcome-steps" aria-label={t('Steps')}>
        {steps.map((each, i) => (
          <a key={each} href={pathOf(each)} class={classes(i <= at && 'reached')} aria-current={i === at ? 'step' : undefined}>
            <span class="welcome-number">{i < at ? <Icon name="check" /> : number(i + 1)}</span>
            {stepNames()[each]}
          </a>
        ))}
      </nav>
      <Current />
    </div>
  );
}
