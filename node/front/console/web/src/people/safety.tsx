// The dialogs that mute, block and report. Each names the account that it is about.

import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { serverNow } from '../core/clock';
import { duration, number, t } from '../core/i18n';
import { refresh } from '../core/live';
import type { Post, Schemas, User } from '../core/types';
import { gist } from '../posts/summary';
import { loadCommunity } from '../store/community';
import { changeRelation, relationTo, setBlocking, setMuting } from '../store/relations';
import { ask, confirmAction } from '../ui/dialog';
import { Check, Select, TextArea, type Values } from '../ui/form';
import { say } from '../ui/toast';
import { Avatar, Handle, Name } from '../ui/user';
import { atName } from './address';
import './people.css';

const Subject = ({ user, text }: { user: User; text?: string }) => (
  <div class="row beside account safety-subject">
    <Avatar user={user} />
    <div class="grow">
      <div class="person">
        <Name user={user} /> <Handle user={user} />
      </div>
      {text && <p class="dim text short">{text}</p>}
    </div>
  </div>
);

const hour = 3600;
const day = 24 * hour;

/** By seconds. */
const muteLengths = () => ({
  0: t('Until I unmute'),
  [hour]: duration(1, 'hour'),
  [6 * hour]: duration(6, 'hour'),
  [day]: duration(1, 'day'),
  [7 * day]: duration(7, 'day'),
  [30 * day]: duration(30, 'day'),
});

export function askToMute(user: User) {
  const name = atName(user.username);
  async function mute({ seconds, keep }: Values) {
    const end = Number(seconds) ? new Date(serverNow() + Number(seconds) * 1000) : undefined;
    await setMuting(user.id, true, { keep_notifications: Boolean(keep), expires_at: end?.toISOString() });
    say(t('Muted {name}', { name }));
  }
  ask(
    { title: t('Mute {name}', { name }), verb: t('Mute'), about: user.id },
    mute,
    <>
      <Subject user={user} />
      <p class="safety-effect">{t('Their posts leave your timelines. They can still see and follow you, and are not told.')}</p>
      <Select label={t('Duration')} name="seconds" options={muteLengths()} defaultValue="0" />
      <Check
        name="keep"
        label={t('Still notify me')}
        help={t('Their mentions, likes and follows keep appearing in your notifications.')}
        defaultChecked={relationTo(user.id)?.mute?.keep_notifications}
      />
    </>,
  );
}

export function askToBlock(user: User) {
  const name = atName(user.username);
  async function block() {
    await setBlocking(user.id, true);
    say(t('Blocked {name}', { name }));
  }
  ask(
    { title: t('Block {name}', { name }), verb: t('Block'), about: user.id, isDangerous: true },
    block,
    <>
      <Subject user={user} />
      <p>{t('You will no longer follow each other or be friends, and neither of you will see the other’s posts.')}</p>
      <p class="dim">{t('They can find out that they are blocked, and can still read your public posts when logged out.')}</p>
    </>,
  );
}

/** Blocks the server of a remote account. */
export async function askToBlockDomain(user: User, domain: string) {
  const question = { title: t('Block {domain}', { domain }), verb: t('Block domain') };
  if (!(await confirmAction(question, t('You see nothing from its accounts, and your follows there end in both directions.')))) return;
  await changeRelation(user.id, { domain_blocking: true }, () =>
    api.put('/v1/users/{user}/blocked-domains/{domain}', { user: 'me', domain }),
  );
  void refresh();
}

function Reason({ rules }: { rules: string[] }) {
  const [reason, setReason] = useState('');
  const reasons = {
    '': t('Choose a reason'),
    spam: t('Spam'),
    legal: t('Illegal content'),
    ...(rules.length > 0 && { violation: t('It breaks the rules') }),
    other: t('Something else'),
  };
  // The rules are always in the form, so that a draft can check them.
  const citesRules = reason === 'violation';
  return (
    <>
      <Select
        label={t('Reason')}
        name="reason"
        options={reasons}
        required
        onInput={({ currentTarget }) => setReason(currentTarget.value)}
      />
      <fieldset hidden={!citesRules} disabled={!citesRules}>
        <legend>{t('Which rules does it break?')}</legend>
        {rules.map((rule, i) => (
          <Check key={rule} name={`rule-${i}`} value={i + 1} label={<bdi>{`${number(i + 1)}. ${rule}`}</bdi>} />
        ))}
      </fieldset>
    </>
  );
}

/** Reports an account or, if it is given, one of its posts. */
export const askToReport = (user: User, post?: Post) =>
  askToReportContent(user, post ? { post: post.id } : { user: user.id }, post && gist(post));

/** Reports anything of an account. text is what it says. */
export async function askToReportContent(user: User, about: Omit<Schemas['NewReport'], 'reason'>, text?: string) {
  const { rules } = await loadCommunity();
  const name = atName(user.username);
  async function report({ reason = '', comment, forward, ...checked }: Values) {
    const cited = Object.values(checked).map(Number);
    if (reason === 'violation' && cited.length === 0) throw new Error(t('Choose at least one rule.'));
    await api.post('/v1/reports', { body: { ...about, reason, comment, rules: cited, forward: Boolean(forward) } });
    say(t('Report sent to the moderators'));
  }
  ask(
    { title: about.post ? t('Report a post by {name}', { name }) : t('Report {name}', { name }), verb: t('Submit report'), about },
    report,
    <>
      <Subject user={user} text={text} />
      <p class="safety-effect">{t('Only moderators see your report. The account is not told who reported it.')}</p>
      <Reason rules={rules} />
      <TextArea label={t('Additional comments')} name="comment" maxLength={2000} />
      {user.origin && (
        <Check
          name="forward"
          label={t('Also send the report and my comments to {domain}, without my name', { domain: user.origin.domain })}
        />
      )}
    </>,
  );
}
