// What ends with a login or with the password, and the choice of what goes on working.

import { api } from '../core/api';
import { dateTime, duration, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { ask } from '../ui/dialog';
import { Check, type Values } from '../ui/form';

type Access = Schemas['Access'];

export const kindName = ({ kind }: Access) =>
  ({
    email: t('Gets reset codes'),
    passkey: t('Passkeys and security keys'),
    single_sign_on: t('Single sign-on'),
    webhook: t('Webhook'),
    access_key: t('Access key'),
    application_key: t('Access key'),
    worker_token: t('Worker token'),
    scheduled_post: t('Scheduled post'),
    auto_delete: t('Automatic deletion'),
    invitation: t('Invite'),
  })[kind];

export const accessName = ({ kind, name, target }: Access) =>
  kind === 'auto_delete' ? t('Deletes posts after {age}', { age: duration(Number(name), 'day') }) : name || target;

/** Reads what would end with the login of an ID, or with 'all'. */
export async function loadEnding(ending: string) {
  const all: Access[] = [];
  let cursor: string | undefined;
  do {
    const page = await api.get('/v1/access', { ending, cursor, limit: 100 });
    all.push(...page.items);
    cursor = page.next;
  } while (cursor);
  return all;
}

/** An intruder can copy a name, but not the time or the ID of a key. */
function detailOf(access: Access) {
  const { kind, name, target, created_at } = access;
  const parts = [kindName(access), kind === 'access_key' && name && target, t('Created {date}', { date: dateTime(created_at) })];
  return parts.filter(Boolean).join(' · ');
}

export const KeepChoice = ({ ending, selected = [] }: { ending: Access[]; selected?: string[] }) =>
  ending.length === 0 ? null : (
    <fieldset id="ending">
      <legend>{t('These will stop working. Select those that you recognize and want to keep.')}</legend>
      {ending.map((access) => (
        <Check
          key={access.id}
          name={access.id}
          defaultChecked={selected.includes(access.id)}
          label={<bdi>{accessName(access)}</bdi>}
          help={detailOf(access)}
        />
      ))}
    </fieldset>
  );

/** Returns the IDs that are selected in a KeepChoice. */
export const keptIn = (values: Values, ending: Access[]) => ending.flatMap(({ id }) => (values[id] ? id : []));

/** Asks which to keep of what would end, unless that is nothing. Resolves to undefined if the reader cancels. */
export async function askToKeep(title: string, issuer: string, selected: string[] = []) {
  const ending = await loadEnding(issuer);
  if (ending.length === 0) return [];
  return new Promise<string[] | undefined>((resolve) => {
    let kept: string[] | undefined;
    const agree = (values: Values) => {
      kept = keptIn(values, ending);
    };
    ask({ title, about: Date.now() }, agree, <KeepChoice ending={ending} selected={selected} />, () => resolve(kept));
  });
}
