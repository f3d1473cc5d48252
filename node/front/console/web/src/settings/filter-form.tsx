// The dialog that adds or changes a filter.

import { api } from '../core/api';
import { dateTime, duration, t } from '../core/i18n';
import type { Schemas } from '../core/types';
import { ask } from '../ui/dialog';
import { Check, Field, Input, Select, TextArea, type Values } from '../ui/form';

export type Filter = Schemas['ContentFilter'];

const contexts = ['home', 'notifications', 'public', 'thread', 'account'] as const;
const actions = ['warn', 'blur', 'hide'] as const;

export const contextNames = () => ({
  home: t('Home and lists'),
  notifications: t('Notifications'),
  public: t('Public timelines'),
  thread: t('Threads'),
  account: t('Profiles'),
});

export const actionNames = () => ({ warn: t('Hide with a warning'), blur: t('Hide media with a warning'), hide: t('Hide completely') });

const lifetimes = (): [hours: number, label: string][] => [
  [0, t('Never')],
  [0.5, duration(30, 'minute')],
  [1, duration(1, 'hour')],
  [6, duration(6, 'hour')],
  [24, duration(1, 'day')],
  [168, duration(7, 'day')],
];

export const linesOf = (text = '') => text.split('\n').flatMap((line) => line.trim() || []);

/** Asks for a new filter, or for changes to the filter was. */
export function editFilter(was: Filter | undefined, done: () => unknown) {
  const keywords = was?.keywords ?? [];
  const wasWhole = keywords.every((k) => k.whole_word);
  async function save(values: Values) {
    const isWhole = Boolean(values.whole_word);
    const body = {
      title: values.title ?? '',
      action: actions.find((action) => action === values.action),
      contexts: contexts.filter((context) => values[context]),
      // Apps choose whole words for each keyword. That stays, unless the checkbox was changed.
      keywords: linesOf(values.keywords).map((keyword) => {
        const old = keywords.find((k) => k.keyword === keyword);
        return { id: old?.id, keyword, whole_word: old && isWhole === wasWhole ? old.whole_word : isWhole };
      }),
      expires_in: values.expiry === 'kept' ? undefined : Number(values.expiry) * 3600,
    };
    await (was ? api.patch('/v1/filters/{id}', { id: was.id, body }) : api.post('/v1/filters', { body }));
    await done();
  }
  ask(
    { title: was ? t('Edit filter') : t('Add filter'), verb: t('Save filter'), about: was?.id ?? '' },
    save,
    <>
      <Input label={t('Title')} name="title" defaultValue={was?.title} maxLength={256} required />
      <TextArea
        label={t('Keywords or phrases, one per line')}
        name="keywords"
        defaultValue={keywords.map((k) => k.keyword).join('\n')}
        required={!was?.posts.length}
      />
      <Check label={t('Match whole words only')} name="whole_word" defaultChecked={wasWhole} />
      <fieldset>
        <legend>{t('Apply in')}</legend>
        <div class="side-by-side">
          {contexts.map((name) => (
            <Check key={name} label={contextNames()[name]} name={name} defaultChecked={was?.contexts.includes(name) ?? true} />
          ))}
        </div>
      </fieldset>
      <Select label={t('Action')} name="action" options={actionNames()} defaultValue={was?.action ?? 'warn'} />
      <Field label={t('Expires after')} name="expiry">
        {(tied) => (
          <select {...tied}>
            {was?.expires_at && <option value="kept">{dateTime(was.expires_at)}</option>}
            {lifetimes().map(([hours, label]) => (
              <option key={hours} value={hours}>
                {label}
              </option>
            ))}
          </select>
        )}
      </Field>
    </>,
  );
}
