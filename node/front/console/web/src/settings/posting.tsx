import { postLanguages } from '../compose/languages';
import { api } from '../core/api';
import { t } from '../core/i18n';
import { useLoad } from '../core/load';
import { audienceNames, quotePolicyNames, replyPolicies, replyPolicyNames } from '../posts/summary';
import { isFederating } from '../store/community';
import { setPostingDefaults } from '../store/posting';
import { Check, Editor, Select, type Values } from '../ui/form';
import { Await } from '../ui/page';
import { Group } from './parts';

const visibilities = ['public', 'unlisted', 'followers', 'direct'] as const;
const quotePolicies = ['public', 'followers', 'nobody'] as const;

export function Posting() {
  const defaults = useLoad('posting defaults', () => api.get('/v1/users/{user}/posting-defaults', { user: 'me' }));
  async function save(values: Values) {
    const wanted = {
      visibility: visibilities.find((one) => one === values.visibility),
      quote_policy: quotePolicies.find((one) => one === values.quote_policy),
      reply_policy: replyPolicies.find((one) => one === values.reply_policy),
      language: values.language ?? '',
      sensitive: Boolean(values.sensitive),
      local_only: Boolean(values.local_only),
    };
    // Only changes are sent, so that an outdated page does not widen what an app has narrowed.
    const shown = new Map(Object.entries({ quote_policy: 'public', reply_policy: 'anyone', local_only: false, ...defaults.data }));
    const body = Object.fromEntries(Object.entries(wanted).filter(([name, value]) => value !== shown.get(name)));
    const now = await api.patch('/v1/users/{user}/posting-defaults', { user: 'me', body });
    defaults.set({ ...(defaults.data ?? now), ...body });
    setPostingDefaults(now);
  }
  return (
    <Group help={t('New posts start with these choices, here and in your apps.')}>
      <Await value={defaults}>
        {({ visibility, language, quote_policy = 'public', reply_policy, sensitive, local_only }) => (
          <Editor id="posting" label={t('Posting defaults')} onSubmit={save}>
            <Select name="visibility" label={t('Visibility')} options={audienceNames()} defaultValue={visibility} />
            <Select
              name="language"
              label={t('Language')}
              options={{ '': t('Not set'), ...postLanguages(language) }}
              defaultValue={language}
            />
            <Select name="quote_policy" label={t('Who may quote your posts')} options={quotePolicyNames()} defaultValue={quote_policy} />
            <Select
              name="reply_policy"
              label={t('Who may reply')}
              options={replyPolicyNames()}
              defaultValue={reply_policy}
              help={isFederating.value && t('Other servers may still show all replies.')}
            />
            <Check name="sensitive" label={t('Mark media as sensitive')} defaultChecked={sensitive} />
            {(isFederating.value || local_only) && <Check name="local_only" label={t('Local only')} defaultChecked={local_only} />}
          </Editor>
        )}
      </Await>
    </Group>
  );
}
