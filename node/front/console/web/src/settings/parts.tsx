// What the sections of Settings are made of.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../core/i18n';
import { Icon, type IconName } from '../ui/icon';
import { say, sayError } from '../ui/toast';

interface GroupProps {
  title?: string;
  help?: ComponentChildren;
  /** A button beside the title. */
  action?: ComponentChildren;
  id?: string;
  children?: ComponentChildren;
}

export const Group = ({ title, help, action, id, children }: GroupProps) => (
  <section class="settings-group" id={id}>
    {title && (
      <div class="row">
        <h2 class="grow">{title}</h2>
        {action}
      </div>
    )}
    {help && <p class="dim">{help}</p>}
    {children}
  </section>
);

/** An entry of a list, with children as its controls. */
export const Row = ({
  title,
  detail,
  children,
}: {
  title: ComponentChildren;
  detail?: ComponentChildren;
  children?: ComponentChildren;
}) => (
  <li class="settings-row">
    <div class="grow">
      {title}
      {detail && <div class="dim">{detail}</div>}
    </div>
    {children}
  </li>
);

export const LinkRow = ({ href, icon, label, help }: { href: string; icon: IconName; label: string; help?: string }) => (
  <a class="settings-row" href={href}>
    <Icon name={icon} />
    <span class="grow">
      {label}
      {help && <small class="line">{help}</small>}
    </span>
    <Icon name="next" />
  </a>
);

interface SwitchProps {
  id: string;
  label: string;
  help?: string;
  isOn: boolean;
  onChange: (isOn: boolean) => unknown;
}

/** A setting that applies at once. */
export const Switch = ({ id, label, help, isOn, onChange }: SwitchProps) => (
  <label class="settings-row">
    <span class="grow">
      {label}
      {help && <small class="line">{help}</small>}
    </span>
    <input
      id={id}
      type="checkbox"
      class="settings-switch"
      checked={isOn}
      onChange={({ currentTarget }) => onChange(currentTarget.checked)}
    />
  </label>
);

/** Returns a setting of the server, and a function that shows a change at once and undoes it if saving fails. */
export function useSetting<T>(stored: T, save: (value: T) => Promise<unknown>) {
  const [chosen, setChosen] = useState<T>();
  async function change(value: T) {
    setChosen(value);
    try {
      await save(value);
      say(t('Changes saved'));
    } catch (error) {
      setChosen(chosen);
      sayError(error);
    }
  }
  return [chosen ?? stored, change] as const;
}
