// The settings that all the posts in a composer share.

import { useMemo } from 'preact/hooks';
import { plural, t } from '../core/i18n';
import { audienceNames, quotePolicyNames, replyPolicies, replyPolicyNames } from '../posts/summary';
import { isFederating } from '../store/community';
import { postingDefaults } from '../store/posting';
import { namesOf } from '../store/users';
import { IconButton } from '../ui/button';
import { confirmAction } from '../ui/dialog';
import { Icon, type IconName } from '../ui/icon';
import { upTo } from './audience';
import type { QuotePolicy } from './draft';
import { useField } from './fields';
import { postLanguages } from './languages';
import type { Writing } from './writing';

interface Props {
  id: string;
  writing: Writing;
}

interface DropdownProps<V> {
  id: string;
  name: string;
  label: string;
  icon: IconName;
  /** What it shows beside the icon. */
  text: string;
  options: (readonly [V, string])[];
  value: V;
  onChoose: (value: V) => void;
}

/** A native select, which is invisible and lies over a small label. */
function Dropdown<V extends string>({ id, name, label, icon, text, options, value, onChoose }: DropdownProps<V>) {
  function choose({ currentTarget }: { currentTarget: HTMLSelectElement }) {
    const [chosen] = options[currentTarget.selectedIndex] ?? [];
    if (chosen !== undefined) onChoose(chosen);
  }
  return (
    <span class="setting">
      <span aria-hidden="true">
        <Icon name={icon} />
        {text}
      </span>
      <select id={`${id}-${name}`} name={name} aria-label={label} title={label} value={value} onInput={choose}>
        {options.map(([option, optionName]) => (
          <option key={option} value={option}>
            {optionName}
          </option>
        ))}
      </select>
    </span>
  );
}

function Language({ id, writing }: Props) {
  const { language } = writing;
  const options = useMemo(() => Object.entries({ '': t('Not set'), ...postLanguages(language) }), [language]);
  const text = options.find(([code]) => language && code === language)?.[1] ?? '';
  return (
    <Dropdown
      {...{ id, options, text }}
      name="language"
      label={t('Language')}
      icon="language"
      value={language}
      onChoose={(language) => writing.set({ language })}
    />
  );
}

function Quoting({ id, writing }: Props) {
  const names = quotePolicyNames();
  const policy = writing.draft.quotePolicy ?? postingDefaults.value.quote_policy ?? 'public';
  return (
    <Dropdown<QuotePolicy>
      id={id}
      name="quote_policy"
      label={t('Who may quote')}
      icon="quote"
      text={names[policy]}
      options={(['public', 'followers', 'nobody'] as const).map((each) => [each, names[each]])}
      value={policy}
      onChoose={(quotePolicy) => writing.set({ quotePolicy })}
    />
  );
}

function Replying({ id, writing }: Props) {
  const names = replyPolicyNames();
  const policy = writing.draft.replyPolicy ?? postingDefaults.value.reply_policy ?? 'anyone';
  return (
    <Dropdown
      id={id}
      name="reply_policy"
      label={t('Who may reply')}
      icon="reply"
      text={policy === 'anyone' ? '' : names[policy]}
      options={replyPolicies.map((each) => [each, names[each]] as const)}
      value={policy}
      onChoose={(replyPolicy) => writing.set({ replyPolicy })}
    />
  );
}

export function SettingsRow({ id, writing, onDiscarded }: Props & { onDiscarded: () => void }) {
  const { visibility, isLocal } = writing;
  const { edit, to } = writing.task;
  const names = audienceNames();

  async function discard() {
    const question = { title: edit ? t('Discard your changes?') : t('Discard this draft?'), verb: t('Discard') };
    if (!(await confirmAction(question, t('This cannot be undone.')))) return;
    writing.discard();
    onDiscarded();
  }

  return (
    <div class="composer-settings">
      {!edit && !to && (
        <Dropdown
          id={id}
          name="visibility"
          label={t('Visibility')}
          icon={visibility}
          text={names[visibility]}
          options={[...new Set([...upTo(writing.widest), visibility])].map((each) => [each, names[each]] as const)}
          value={visibility}
          onChoose={(visibility) => writing.set({ visibility })}
        />
      )}
      <Language id={id} writing={writing} />
      {!edit && (visibility === 'public' || visibility === 'unlisted') && <Quoting id={id} writing={writing} />}
      {!edit && visibility !== 'direct' && <Replying id={id} writing={writing} />}
      {!edit && visibility !== 'direct' && isFederating.value && (
        <button
          type="button"
          class="setting"
          title={t('Local only')}
          aria-label={t('Local only')}
          aria-pressed={isLocal}
          disabled={writing.staysLocal}
          onClick={() => writing.set({ isLocal: !isLocal })}
        >
          <span>
            <Icon name="home" />
            {isLocal && t('Local only')}
          </span>
        </button>
      )}
      {writing.isBegun && <IconButton icon="trash" label={t('Discard draft')} onClick={discard} />}
    </div>
  );
}

export function Schedule({ id, writing }: Props) {
  const [named, error] = useField('publish_at');
  return (
    <fieldset class="composer-panel" aria-label={t('Schedule')}>
      <div class="field">
        <label for={`${id}-time`}>{t('Publish at')}</label>
        <input
          {...named}
          id={`${id}-time`}
          type="datetime-local"
          required
          value={writing.draft.time}
          onInput={({ currentTarget }) => writing.set({ time: currentTarget.value })}
        />
        {error}
      </div>
      <a href="/scheduled">{t('Your scheduled posts')}</a>
    </fieldset>
  );
}

/** Says who will see a post, where that is not obvious. */
function audienceHints({ draft, task, visibility }: Writing) {
  const hasMentions = draft.parts.some(({ text }) => /@\w/.test(text));
  if (visibility === 'direct') {
    if (draft.to.length === 0 || (task.isChat && !hasMentions)) return [];
    return [t('Only for {names}.', { names: namesOf(draft.to) }), hasMentions && t('Mentions add no recipients.')];
  }
  if (task.edit) return [visibility === 'followers' && t('An edit does not change who can see this.')];
  if (visibility === 'unlisted') return [t('Anyone can see this, but it stays out of public timelines, search and trends.')];
  if (visibility !== 'followers') return [];
  if (draft.also.length > 0) return [t('For your followers, {names} and everyone you mention.', { names: namesOf(draft.also) })];
  return [hasMentions && t('For your followers and everyone you mention.')];
}

export function Hint({ writing, left }: { writing: Writing; left: number }) {
  const sentences = [
    writing.draft.after && t('This continues the posts that are already published.'),
    writing.isLocal && !writing.task.edit && t('Local only: this is not sent to other servers.'),
    (writing.draft.replyPolicy ?? 'anyone') !== 'anyone' && isFederating.value && t('Other servers may still show all replies.'),
    ...audienceHints(writing),
  ];
  return (
    <small class="composer-hint" role="status">
      {left < 0 ? plural(-left, '{count} character too many', '{count} characters too many') : sentences.filter(Boolean).join(' ')}
    </small>
  );
}
