import type { ComponentChildren } from 'preact';
import { api } from '../core/api';
import { t, tc } from '../core/i18n';
import { ask } from '../ui/dialog';
import { TextArea, type Values } from '../ui/form';
import { say } from '../ui/toast';

/** Asks why a decision should be changed. about names the draft. */
export function askToAppeal(about: string, send: (text: string, values: Values) => Promise<unknown>, further?: ComponentChildren) {
  ask(
    { title: tc('noun', 'Appeal'), verb: t('Submit appeal'), about },
    async (values) => {
      await send(values.text ?? '', values);
      say(t('Appeal sent to the moderators'));
    },
    <>
      <TextArea
        label={t('Why should this decision be changed?')}
        name="text"
        maxLength={2000}
        required
        help={t('You can appeal a decision only once.')}
      />
      {further}
    </>,
  );
}

export const askToAppealAction = (action: string) => askToAppeal(action, (text) => api.post('/v1/appeals', { body: { action, text } }));
