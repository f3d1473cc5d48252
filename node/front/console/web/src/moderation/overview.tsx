// How the community and its servers are doing. It only shows: the operator acts.

import { api } from '../core/api';
import { isReachable } from '../core/http';
import { date, dateTime, fill, number, t } from '../core/i18n';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { Icon } from '../ui/icon';
import { Await } from '../ui/page';
import { Section } from './parts';

type Facts = Schemas['AdminOverview'];

const lacks = (): Record<Facts['lacks'][number], string> => ({
  disk_space: t('A server is running out of disk space.'),
  certificate: t('The HTTPS certificate is missing, or has not been renewed.'),
  https: t('The site does not use HTTPS, so passwords can be read on their way.'),
  email: t('Email is not set up, so members cannot reset their passwords.'),
  backups: t('There are no automatic backups.'),
  backup_encryption: t('Backups are not encrypted.'),
  sign_up_limit: t('One person can create any number of accounts.'),
  ffmpeg: t('Videos are not converted, so some browsers cannot play them.'),
  trusted_proxy: t('All visitors share one rate limit, so one can lock out the others.'),
});

// The problems that members notice. The others are for the operator alone.
const problems = (): Record<string, string | undefined> => ({
  mail_failing: t('Emails are not being delivered.'),
  email_required: t('New members cannot confirm their email addresses.'),
  provider_failing: t('Single sign-on is not working.'),
  provider_lacks_url: t('Single sign-on is not working.'),
  push_failing: t('Push notifications are not being delivered.'),
  converter_failing: t('Some pictures or videos cannot be converted.'),
  backup_failing: t('Backups are failing.'),
});

const states = () => ({
  ok: t('Everything is working.'),
  degraded: t('The community is working, but the servers need attention.'),
  failing: t('Parts of the community are not working right now.'),
});

const Figures = ({ of }: { of: [string, string][] }) => (
  <dl class="overview-figures">
    {of.map(([label, value]) => (
      <div key={label}>
        <dt class="dim">{label}</dt>
        <dd>{value}</dd>
      </div>
    ))}
  </dl>
);

const Health = ({ of }: { of: Facts }) => (
  <section class="card" id="health">
    <h2 class={of.status}>
      <Icon name={of.status === 'ok' ? 'check' : 'warning'} /> {states()[of.status]}
    </h2>
    {[...new Set(of.problems?.map((code) => problems()[code]))].map((text) => text && <p key={text}>{text}</p>)}
    <Figures
      of={[
        [t('Servers responding'), `${number(of.responding)}/${number(of.nodes)}`],
        [t('Last backup'), of.last_backup ? dateTime(of.last_backup) : t('None known')],
      ]}
    />
    {of.lacks.length > 0 && (
      <>
        <h3>{t('What is lacking')}</h3>
        <ul>
          {of.lacks.map((name) => (
            <li key={name}>{lacks()[name]}</li>
          ))}
        </ul>
      </>
    )}
    {(of.lacks.length > 0 || of.status !== 'ok') && (
      <p class="dim">
        {fill(t('Tell whoever runs the servers. {command} shows them what to do.'), {
          command: <code translate={false}>grapevine doctor</code>,
        })}
      </p>
    )}
  </section>
);

const Activity = ({ of: { members, active, posts, weeks } }: { of: Facts }) => (
  <section class="card" id="activity">
    <h2>{t('Activity')}</h2>
    <Figures
      of={[
        [t('Members'), number(members)],
        [t('Active in four weeks'), number(active)],
        [t('Posts'), number(posts)],
      ]}
    />
    <table>
      <thead>
        <tr>
          {[t('Week of'), t('Posts'), t('Active members'), t('Sign-ups')].map((label) => (
            <th key={label}>{label}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {weeks?.slice(0, weeks.findLastIndex((week) => week.active + week.sign_ups > 0) + 1 || 1).map((week) => (
          <tr key={week.start}>
            <td>{date(week.start, { day: 'numeric', month: 'short', timeZone: 'UTC' })}</td>
            <td>{number(week.posts)}</td>
            <td>{number(week.active)}</td>
            <td>{number(week.sign_ups)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  </section>
);

export function Overview() {
  const loaded = useLoad('admin overview', () => api.get('/v1/moderation/overview'), { isLive: true });
  return (
    <Section title={t('Overview')}>
      <Await value={loaded}>
        {(facts) => (
          <>
            {isReachable.value && <Health of={facts} />}
            <Activity of={facts} />
          </>
        )}
      </Await>
    </Section>
  );
}
