import type { ComponentProps } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { classes } from './classes';
import { Icon, type IconName } from './icon';
import { sayError } from './toast';

/** Runs an action, and shows its error. */
export async function attempt(act: () => unknown) {
  try {
    await act();
  } catch (error) {
    sayError(error);
  }
}

/** Returns whether an action is in progress, and a function that runs one unless another is. */
export function useBusy() {
  const [isBusy, setBusy] = useState(false);
  const busy = useRef(false); // the state changes too late for a double click
  async function run(act: () => unknown) {
    if (busy.current) return;
    busy.current = true;
    setBusy(true);
    await attempt(act);
    busy.current = false;
    setBusy(false);
  }
  return [isBusy, run] as const;
}

export type ButtonProps = Omit<ComponentProps<'button'>, 'onClick' | 'class'> & { onClick: () => unknown; class?: string };

/** A button that runs its action once at a time, and shows its error. Its classes are main, quiet, danger and small. */
export function Button({ onClick, ...attributes }: ButtonProps) {
  const [isBusy, run] = useBusy();
  // Unlike disabled, aria-disabled keeps the focus.
  return <button type="button" aria-disabled={isBusy || undefined} onClick={() => run(onClick)} {...attributes} />;
}

/** A button that shows only an icon. */
export const IconButton = ({ icon, label, class: more, ...rest }: ButtonProps & { icon: IconName; label: string }) => (
  <Button class={classes('tool', more)} title={label} aria-label={label} {...rest}>
    <Icon name={icon} />
  </Button>
);
