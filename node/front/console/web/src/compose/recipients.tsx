// The field that chooses who gets a direct message.

import { useRef } from 'preact/hooks';
import { ignore, Problem } from '../core/http';
import { t } from '../core/i18n';
import { toASCII } from '../core/input';
import type { User } from '../core/types';
import { findUser } from '../store/resolve';
import { holdUsers, userOf } from '../store/users';
import { IconButton } from '../ui/button';
import { isComposing } from '../ui/composing';
import { sayError } from '../ui/toast';
import { Account, useCompletion } from './completion';
import { useField } from './fields';
import type { Writing } from './writing';

function add(writing: Writing, users: User[]) {
  holdUsers(users);
  const to = [...new Set([...writing.draft.to, ...users.map((user) => user.id)])];
  if (to.length > writing.draft.to.length) writing.set({ to });
}

/** Adds the accounts whose usernames were typed in full. Any other name stays in the field. */
async function addTyped(writing: Writing) {
  const typed = writing.typedName.peek();
  const names = toASCII(typed)
    .split(/[,،、]|\s(?=@)/)
    .flatMap((name) => name.trim() || []);
  const find = (name: string) =>
    findUser(`@${name.replace(/^@/, '')}`).catch((error) => {
      const isUnknown = error instanceof Problem && !error.isTemporary;
      throw isUnknown ? new Problem(404, { field: 'to', detail: t('There is no account {name}', { name }) }) : error;
    });
  add(writing, await Promise.all(names.map(find)));
  if (writing.typedName.peek() === typed) writing.typedName.value = '';
}

/** Throws if there are no recipients, or a name is unknown. */
export async function confirmRecipients(writing: Writing) {
  await addTyped(writing);
  if (writing.draft.to.length === 0) throw new Problem(422, { field: 'to', detail: t('Choose who gets this message') });
}

export function Recipients({ id, writing }: { id: string; writing: Writing }) {
  const { to } = writing.draft;
  const input = useRef<HTMLInputElement>(null);
  const [named, error] = useField('to');
  const completion = useCompletion(id, (user) => {
    writing.typedName.value = '';
    add(writing, [user]);
  });

  function remove(id: string | undefined) {
    writing.set({ to: to.filter((other) => other !== id) });
    input.current?.focus();
  }

  function onKeyDown(event: KeyboardEvent) {
    if (completion.onKeyDown(event) || isComposing(event)) return;
    if (event.key === 'Enter') addTyped(writing).catch(sayError);
    if (event.key === 'Backspace' && !writing.typedName.peek()) remove(to.at(-1));
  }

  function onBlur() {
    completion.attributes.onBlur();
    if (document.hasFocus()) addTyped(writing).catch(ignore); // sending reports it
  }

  return (
    <div class="field chips">
      <label for={id}>{t('To')}</label>
      {to.map(userOf).map((user) => (
        <span key={user.id} class="chip">
          <Account user={user} />
          <IconButton icon="close" label={t('Remove {name}', { name: `@${user.username}` })} onClick={() => remove(user.id)} />
        </span>
      ))}
      <input
        {...named}
        {...completion.attributes}
        ref={input}
        id={id}
        type="text"
        role="combobox"
        aria-expanded={completion.isOpen}
        placeholder={t('@name')}
        autocapitalize="none"
        spellcheck={false}
        value={writing.typedName.value}
        onInput={({ currentTarget }) => {
          writing.typedName.value = currentTarget.value;
          completion.onInput(currentTarget);
        }}
        onKeyDown={onKeyDown}
        onBlur={onBlur}
      />
      {completion.list}
      {error}
    </div>
  );
}
