// Who can sign up and read, and invitations.

import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { serverNow } from '../core/clock';
import { date, plural, t } from '../core/i18n';
import { isAdmin } from '../core/session';
import type { Schemas } from '../core/types';
import { Button } from '../ui/button';
import { copy } from '../ui/clipboard';
import { Check, Editor, Select, type Values } from '../ui/form';
import { Await, PagedList } from '../ui/page';
import { useList } from './data';
import { AddForm, Change, chosen, Facts, NumberInput, Row, Section } from './parts';
import { type SaveSettings, type Settings, useSettings } from './settings';

const day = 86_400_000;

/** Says what the settings do not achieve, where that is easy to assume. */
function accessNote(isOpen: boolean, isForMembers: boolean) {
  if (isForMembers) return isOpen ? t('Anyone can still sign up, and then read everything that members can.') : '';
  return isOpen ? '' : t('Anyone can still read public posts and profiles. To prevent that, choose “Members only”.');
}

function Rules({ settings, save }: { settings: Settings; save: SaveSettings }) {
  const [edited, setEdited] = useState<FormData>();
  const modes = { open: t('Anyone'), approval: t('Approval or invite required'), invite: t('Invite only'), closed: t('No one') };
  const submit = (values: Values) =>
    save({
      sign_up: chosen(modes, values.sign_up),
      members_only: values.members_only === 'true',
      restrict_moderators: values.restrict_moderators === 'true',
      require_email: Boolean(values.require_email),
      proof_of_work: Boolean(values.proof_of_work),
      approval_when_unattended: Boolean(values.approval_when_unattended),
      require_staff_two_factor: Boolean(values.require_staff_two_factor),
      ip_days: Number(values.ip_days),
      newcomer_days: Number(values.newcomer_days),
      newcomer_posts: Number(values.newcomer_posts),
    });
  const note = edited
    ? accessNote(edited.get('sign_up') === 'open', edited.get('members_only') === 'true')
    : accessNote(settings.sign_up === 'open', settings.members_only);
  return (
    <Editor
      class="card"
      id="rules"
      label={t('Registrations')}
      onSubmit={submit}
      onInputCapture={({ currentTarget }) => setEdited(new FormData(currentTarget))}
      onReset={() => setEdited(undefined)}
    >
      <Select label={t('Who can sign up')} name="sign_up" options={modes} defaultValue={settings.sign_up} />
      <Select
        label={t('Who can read')}
        name="members_only"
        options={{ false: t('Anyone'), true: t('Members only') }}
        defaultValue={String(settings.members_only)}
      />
      <p class="dim consequence" role="status">
        {note}
      </p>
      <Check
        name="require_email"
        label={t('Require a confirmed email address')}
        help={t('The operator must have set up email.')}
        defaultChecked={settings.require_email}
      />
      <Check
        name="proof_of_work"
        label={t('Require a proof of work')}
        help={t('It slows down bots. People must then sign up here, not in apps.')}
        defaultChecked={settings.proof_of_work}
      />
      <Check
        name="approval_when_unattended"
        label={t('Require approval after a week without moderators')}
        defaultChecked={settings.approval_when_unattended}
      />
      <NumberInput
        label={t('Days to keep IP addresses')}
        name="ip_days"
        value={settings.ip_days}
        min={0}
        max={365}
        help={t('With 0, none are stored. Only admins see them.')}
      />
      <NumberInput
        label={t('Days an account counts as new')}
        name="newcomer_days"
        value={settings.newcomer_days}
        min={0}
        max={365}
        help={t('Counted from its first post. Posts with links from new accounts are held for review.')}
      />
      <NumberInput
        label={t('Daily post limit for new accounts')}
        name="newcomer_posts"
        value={settings.newcomer_posts}
        min={1}
        max={1000}
      />
      <Select
        label={t('Who can reset passwords and delete accounts')}
        name="restrict_moderators"
        options={{ false: t('Moderators and admins'), true: t('Only admins') }}
        defaultValue={String(settings.restrict_moderators)}
      />
      <Check
        name="require_staff_two_factor"
        label={t('Require a second factor of moderators and admins')}
        defaultChecked={settings.require_staff_two_factor}
      />
    </Editor>
  );
}

function Invite({ invite }: { invite: Schemas['Invite'] }) {
  const { code, url, uses, max_uses: most, expires_at: expiry, ended_by: endedBy } = invite;
  const link = location.origin + url;
  const buttons = (
    <>
      <Button class="small" onClick={() => copy(link)}>
        {t('Copy')}
      </Button>
      {endedBy && <Change act={() => api.put('/v1/access/{access}/enabled', { access: `invitation~${code}` })}>{t('Enable')}</Change>}
      <Change act={() => api.delete('/v1/moderation/invites/{code}', { code })}>{t('Revoke')}</Change>
    </>
  );
  return (
    <Row buttons={buttons}>
      <code dir="ltr">{link}</code> {endedBy && <span class="pill">{t('Disabled')}</span>}
      <Facts>
        {plural(most, '{uses} of {count} use', '{uses} of {count} uses', { uses })}
        {t('expires {date}', { date: date(expiry) })}
      </Facts>
    </Row>
  );
}

const invite = ({ uses, days }: Values) =>
  api.post('/v1/moderation/invites', {
    body: { max_uses: Number(uses), expires_at: new Date(serverNow() + Number(days) * day).toISOString() },
  });

export function Joining() {
  const [settings, save] = useSettings();
  const invites = useList('invites', (cursor) => api.get('/v1/moderation/invites', { cursor }));
  return (
    <Section title={t('Registrations')}>
      {isAdmin.value && <Await value={settings}>{(now) => <Rules settings={now} save={save} />}</Await>}
      <AddForm id="invite" label={t('Create invite')} onSubmit={invite}>
        <h2>{t('Invites')}</h2>
        <div class="side-by-side">
          <NumberInput label={t('Maximum number of uses')} name="uses" value={1} min={1} max={1000} />
          <NumberInput label={t('Days until it expires')} name="days" value={7} min={1} max={365} />
        </div>
      </AddForm>
      <PagedList pages={invites} nothing={t('No invites.')}>
        {(one) => <Invite key={one.code} invite={one} />}
      </PagedList>
    </Section>
  );
}
