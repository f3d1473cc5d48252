// The poll of a post that is being written.

import { useLayoutEffect, useRef } from 'preact/hooks';
import { duration, t } from '../core/i18n';
import { IconButton } from '../ui/button';
import { Check } from '../ui/form';
import { type PollDraft, pollMinutes } from './draft';
import { useField } from './fields';
import { maxOptions } from './limits';

function durationName(minutes: number) {
  if (minutes === 0) return t('Unchanged');
  if (minutes < 60) return duration(minutes, 'minute');
  return minutes < 1440 ? duration(minutes / 60, 'hour') : duration(minutes / 1440, 'day');
}

function Option({
  index,
  text,
  onInput,
  onRemove,
}: {
  index: number;
  text: string;
  onInput: (text: string) => void;
  onRemove?: () => void;
}) {
  const [named, error] = useField(`poll.options[${index}]`);
  const label = t('Option {number}', { number: index + 1 });
  return (
    <div class="row beside">
      <div class="field grow">
        <input
          {...named}
          required
          dir="auto"
          autocomplete="off"
          data-emoji
          aria-label={label}
          placeholder={label}
          value={text}
          onInput={({ currentTarget }) => onInput(currentTarget.value)}
        />
        {error}
      </div>
      {onRemove && <IconButton icon="close" label={t('Remove option {number}', { number: index + 1 })} onClick={onRemove} />}
    </div>
  );
}

interface Props {
  poll: PollDraft;
  /** The poll exists already, and may have votes. */
  isPublished: boolean;
  onChange: (poll: PollDraft) => void;
}

export function PollFields({ poll, isPublished, onChange }: Props) {
  const { options, minutes, multiple = false, hideTotals = false } = poll;
  const ref = useRef<HTMLFieldSetElement>(null);
  const toFocus = useRef<number | undefined>(undefined);
  useLayoutEffect(() => {
    if (toFocus.current !== undefined) ref.current?.querySelectorAll('input')[toFocus.current]?.focus();
    toFocus.current = undefined;
  });

  function setOptions(options: string[], focus?: number) {
    toFocus.current = focus;
    onChange({ ...poll, options });
  }

  return (
    <fieldset ref={ref} class="composer-panel poll-fields" aria-label={t('Poll')}>
      {options.map((text, i) => (
        <Option
          key={i}
          index={i}
          text={text}
          onInput={(now) => setOptions(options.with(i, now))}
          onRemove={options.length > 2 ? () => setOptions(options.toSpliced(i, 1), Math.max(i - 1, 0)) : undefined}
        />
      ))}
      <div class="row">
        {options.length < maxOptions && (
          <button type="button" class="small" onClick={() => setOptions([...options, ''], options.length)}>
            {t('Add option')}
          </button>
        )}
        <label class="row">
          {t('Duration')}
          <select
            name="minutes"
            value={minutes}
            onInput={({ currentTarget }) => onChange({ ...poll, minutes: Number(currentTarget.value) })}
          >
            {[...(isPublished ? [0] : []), ...pollMinutes].map((n) => (
              <option key={n} value={n}>
                {durationName(n)}
              </option>
            ))}
          </select>
        </label>
      </div>
      <Check
        name="multiple"
        label={t('Allow multiple choices')}
        checked={multiple}
        onInput={({ currentTarget }) => onChange({ ...poll, multiple: currentTarget.checked })}
      />
      <Check
        name="hide_totals"
        label={t('Hide the results until it ends')}
        checked={hideTotals}
        onInput={({ currentTarget }) => onChange({ ...poll, hideTotals: currentTarget.checked })}
      />
      {isPublished && <small>{t('Changing the options or the number of choices discards the votes.')}</small>}
    </fieldset>
  );
}
