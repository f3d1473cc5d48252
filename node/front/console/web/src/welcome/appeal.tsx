import { api } from '../core/api';
import { t, tc } from '../core/i18n';
import type { Schemas } from '../core/types';
import { ask } from '../ui/dialog';
import { TextArea } from '../ui/form';
import { say } from '../ui/toast';

/** Asks why a decision should be changed. A member names the action; a suspended account has no token, and sends its password. */
export function askToAppeal(of: Omit<Schemas['Appeal'], 'text'>) {
  ask(
    { title: tc('noun', 'Appeal'), verb: t('Submit appeal'), about: of.action ?? of.username },
    async ({ text = '' }) => {
      await api.post('/v1/appeals', { body: { ...of, text } });
      say(t('Appeal sent to the moderators'));
    },
    <TextArea
      label={t('Why should this decision be changed?')}
      name="text"
      maxLength={2000}
      required
      help={t('You can appeal a decision only once.')}
    />,
  );
}
