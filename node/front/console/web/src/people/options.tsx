// The viewer's settings for another account.

import { api } from '../core/api';
import { languageName, languages, locale, t } from '../core/i18n';
import type { Relation, Schemas, User } from '../core/types';
import { changeRelation } from '../store/relations';
import { ask } from '../ui/dialog';
import { Check, Input, TextArea, type Values } from '../ui/form';

export const setFollowOptions = (other: string, body: Schemas['FollowPatch']) =>
  changeRelation(other, body, () => api.patch('/v1/users/{user}/following/{other}/options', { user: 'me', other, body }));

export const setFeatured = (other: string, featured: boolean) =>
  changeRelation(other, { featured }, () => api.set('/v1/users/{user}/featured-accounts/{other}', { user: 'me', other }, featured));

export function askForNote({ id: other }: User, r: Relation) {
  const save = ({ text = '' }: Values) =>
    changeRelation(other, { note: text }, () => api.put('/v1/users/{user}/notes/{other}', { user: 'me', other, body: { text } }));
  ask(
    { title: t('Private note'), verb: t('Save'), about: other },
    save,
    <TextArea label={t('Note')} name="text" maxLength={2000} defaultValue={r.note} help={t('Only you see it.')} />,
  );
}

export function askForLanguages(user: User, { languages: chosen = [] }: Relation) {
  const offered = [...new Set([...chosen, ...languages, ...navigator.languages.map((tag) => tag.replace(/-.*/, ''))])];
  offered.sort((a, b) => languageName(a).localeCompare(languageName(b), locale()));
  const save = ({ languages: typed = '', ...checked }: Values) =>
    setFollowOptions(user.id, { languages: [...new Set([...Object.keys(checked), ...(typed.match(/[^\s,]+/g) ?? [])])] });
  ask(
    { title: t('Choose languages'), verb: t('Save'), about: user.id },
    save,
    <>
      <p>{t('Home and your lists show this account’s posts only in these languages. Choose none to get all.')}</p>
      <div class="side-by-side">
        {offered.map((code) => (
          <Check key={code} name={code} label={languageName(code)} defaultChecked={chosen.includes(code)} />
        ))}
      </div>
      <Input label={t('Other languages')} name="languages" autocapitalize="none" help={t('Codes such as it, pt-BR.')} />
    </>,
  );
}
