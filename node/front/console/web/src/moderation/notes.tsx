// The moderators' notes on an account.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { useSendOnce } from '../core/once';
import { isAdmin, viewerID } from '../core/session';
import type { Schemas } from '../core/types';
import { IconButton } from '../ui/button';
import { confirmAction } from '../ui/dialog';
import { TextArea, type Values } from '../ui/form';
import { Await } from '../ui/page';
import { Ago } from '../ui/time';
import { reloadAll, useList } from './data';
import { AddForm, Words } from './parts';
import { ModeratorName } from './wording';

function Note({ user, note }: { user: string; note: Schemas['ModerationNote'] }) {
  async function remove() {
    if (!(await confirmAction({ title: t('Delete this note?'), verb: t('Delete') }, t('This cannot be undone.')))) return;
    await api.delete('/v1/moderation/users/{user}/notes/{id}', { user, id: note.id });
    await reloadAll();
  }
  return (
    <li class="row beside staff-note">
      <div class="grow">
        <ModeratorName name={note.moderator_name} />{' '}
        <span class="dim">
          <Ago at={note.created_at} />
        </span>
        <Words text={note.text} />
      </div>
      {(isAdmin.value || note.moderator === viewerID.value) && <IconButton icon="trash" label={t('Delete note')} onClick={remove} />}
    </li>
  );
}

export function Notes({ user }: { user: string }) {
  const notes = useList(`notes ${user}`, () => api.get('/v1/moderation/users/{user}/notes', { user }), { isLive: true });
  const sendOnce = useSendOnce();
  async function add({ text = '' }: Values) {
    await sendOnce(text, (key) => api.post('/v1/moderation/users/{user}/notes', { user, body: { text } }, { key }));
  }
  return (
    <section class="card" id="notes">
      <h2>{t('Notes')}</h2>
      <Await value={notes}>
        {({ items }) => (
          <ul class="plain">
            {items.map((note) => (
              <Note key={note.id} user={user} note={note} />
            ))}
          </ul>
        )}
      </Await>
      <AddForm class="" label={t('Add note')} onSubmit={add}>
        <TextArea label={t('New note')} name="text" maxLength={2000} required help={t('Only moderators can read notes.')} />
      </AddForm>
    </section>
  );
}
