// Forms. Their controls keep their own values, and are named after the member of the request that they fill.

import { type ComponentChildren, type ComponentProps, createContext } from 'preact';
import { useContext, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { draft } from '../core/drafts';
import { messageOf, Problem } from '../core/http';
import { t } from '../core/i18n';
import { toASCII } from '../core/input';
import { Button, useBusy } from './button';
import { say } from './toast';

/** The non-empty values of a form, by name. A checkbox that is not checked is missing. */
export type Values = Record<string, string | undefined>;

type Control = HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement;
type Saved = Record<string, string | boolean>;

interface State {
  isBusy?: boolean;
  hasDraft?: boolean;
  discard?: () => void;
  /** The error, and the name of the field that shows it, if one does. */
  wrong?: { text: string; field?: string };
}

const FormState = createContext<State>({});

const isCheckbox = (control: unknown): control is HTMLInputElement => control instanceof HTMLInputElement && control.type === 'checkbox';
const isSecret = (control: Control) =>
  ['password', 'file'].includes(control.type) || control.getAttribute('autocomplete') === 'one-time-code';

function restoreDraft(form: HTMLFormElement, saved: Partial<Saved>) {
  for (const [name, value] of Object.entries(saved)) {
    const control = form.elements.namedItem(name);
    if (!control) continue;
    Object.assign(control, isCheckbox(control) ? { checked: value } : { value });
    if (control instanceof Element) control.dispatchEvent(new Event('input', { bubbles: true }));
  }
}

export type FormProps = Omit<ComponentProps<'form'>, 'onSubmit' | 'onInput' | 'ref'> & {
  /** The accessible name. */
  label: string;
  /** The name under which input is saved until onSubmit succeeds: by default, the view's and the label. False for none. */
  draft?: string | false;
  onSubmit: (values: Values, form: HTMLFormElement) => unknown;
};

/** An error of onSubmit appears at the field that a Problem names, or else at the Submit button. */
export function Form({ label, draft: name, onSubmit, children, ...attributes }: FormProps) {
  const ref = useRef<HTMLFormElement>(null);
  const [saved] = useState(() => (name === false ? undefined : draft<Saved>(name ?? `${location.pathname} ${label}`)));
  const [hasDraft, setHasDraft] = useState(false);
  const [wrong, setWrong] = useState<State['wrong']>();
  const [isBusy, run] = useBusy();

  useLayoutEffect(() => {
    if (ref.current && saved) restoreDraft(ref.current, saved.get());
  }, [saved]);

  function keep(value: Partial<Saved>) {
    saved?.set(value);
    setHasDraft(Object.keys(value).length > 0);
  }

  function onInput({ target }: Event) {
    const control = target as Control;
    if (control.name === wrong?.field) setWrong(undefined);
    if (control.name && !isSecret(control))
      keep({ ...saved?.get(), [control.name]: isCheckbox(control) ? control.checked : control.value });
  }

  async function submit(form: HTMLFormElement) {
    const sent = saved?.get();
    setWrong(undefined);
    keep({}); // now, because onSubmit may leave the view
    for (const code of form.querySelectorAll<Control>('[autocomplete=one-time-code]')) code.value = toASCII(code.value);
    try {
      const values = [...new FormData(form)].filter((pair): pair is [string, string] => typeof pair[1] === 'string' && pair[1] !== '');
      await onSubmit(Object.fromEntries(values), form);
    } catch (error) {
      keep({ ...sent, ...saved?.get() });
      const control = error instanceof Problem && error.field && form.elements.namedItem(error.field);
      if (!(control instanceof HTMLElement && control.parentElement?.matches('.field'))) return setWrong({ text: messageOf(error) });
      control.closest('details')?.setAttribute('open', '');
      setWrong({ text: (error as Problem).message, field: (error as Problem).field });
      control.focus();
    }
  }

  function discard() {
    ref.current?.reset();
    keep({});
  }

  return (
    <form
      ref={ref}
      aria-label={label}
      onInput={onInput}
      onSubmit={(event) => {
        event.preventDefault();
        const form = event.currentTarget;
        void run(() => submit(form));
      }}
      {...attributes}
    >
      <FormState.Provider value={{ isBusy, hasDraft, discard, wrong }}>{children}</FormState.Provider>
    </form>
  );
}

const Wrong = ({ text }: { text: string }) => (
  <p class="wrong" role="alert" dir="auto">
    {text}
  </p>
);

/** The button of a Form, with the errors that belong to no field. */
export function Submit(attributes: ComponentProps<'button'>) {
  const { isBusy, wrong } = useContext(FormState);
  return (
    <>
      {wrong && !wrong.field && <Wrong text={wrong.text} />}
      <button type="submit" class="main" aria-disabled={isBusy || undefined} {...attributes} />
    </>
  );
}

function Unsaved() {
  const { hasDraft, discard } = useContext(FormState);
  if (!hasDraft || !discard) return null;
  return (
    <span class="dim unsaved">
      {t('Unsaved changes')}{' '}
      <Button class="quiet" onClick={discard}>
        {t('Discard')}
      </Button>
    </span>
  );
}

/** A form for stored values, which says when it has unsaved changes. */
export function Editor({ onSubmit, children, ...rest }: FormProps) {
  async function save(values: Values, form: HTMLFormElement) {
    await onSubmit(values, form);
    say(t('Changes saved'));
  }
  return (
    <Form onSubmit={save} {...rest}>
      {children}
      <div class="row">
        <Submit>{t('Save changes')}</Submit>
        <Unsaved />
      </div>
    </Form>
  );
}

interface FieldProps {
  label: ComponentChildren;
  name: string;
  id?: string;
  help?: ComponentChildren;
}

/** A label, a control, its error and its help. children gets the attributes that tie the control to them. */
export function Field({ label, name, id: given, help, children }: FieldProps & { children: (attributes: object) => ComponentChildren }) {
  const generated = useId();
  const id = given ?? generated;
  const { wrong } = useContext(FormState);
  const isWrong = wrong?.field === name;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({ id, name, 'aria-invalid': isWrong || undefined, 'aria-describedby': help ? `${id}-help` : undefined })}
      {isWrong && <Wrong text={wrong.text} />}
      {help && <small id={`${id}-help`}>{help}</small>}
    </div>
  );
}

type Own<Tag extends 'input' | 'textarea' | 'select'> = Omit<ComponentProps<Tag>, keyof FieldProps>;

/** Its initial text is defaultValue. */
export const Input = ({ label, name, id, help, ...rest }: FieldProps & Own<'input'>) => (
  <Field {...{ label, name, id, help }}>{(tied) => <input dir="auto" {...tied} {...(rest as ComponentProps<'input'>)} />}</Field>
);

export const TextArea = ({ label, name, id, help, ...rest }: FieldProps & Own<'textarea'>) => (
  <Field {...{ label, name, id, help }}>{(tied) => <textarea dir="auto" {...tied} {...rest} />}</Field>
);

/** The options of a select, from labels by value. chosen is only the initial one. */
export const Options = ({ of, chosen }: { of: Record<string, string>; chosen?: string }) => (
  <>
    {Object.entries(of).map(([value, label]) => (
      <option key={value} value={value} ref={(option) => void option?.toggleAttribute('selected', value === chosen)}>
        {label}
      </option>
    ))}
  </>
);

type SelectProps = FieldProps & Omit<Own<'select'>, 'defaultValue'> & { options: Record<string, string>; defaultValue?: string };

export const Select = ({ label, name, id, help, options, defaultValue, ...rest }: SelectProps) => (
  <Field {...{ label, name, id, help }}>
    {(tied) => (
      <select {...tied} {...(rest as ComponentProps<'select'>)}>
        <Options of={options} chosen={defaultValue} />
      </select>
    )}
  </Field>
);

/** A checkbox, or with isRadio a radio button. Its initial state is defaultChecked. */
export const Check = ({
  label,
  help,
  isRadio,
  ...rest
}: Pick<FieldProps, 'label' | 'help'> & Omit<ComponentProps<'input'>, 'label' | 'type'> & { isRadio?: boolean }) => (
  <label class="check">
    <input {...({ type: isRadio ? 'radio' : 'checkbox', ...rest } as ComponentProps<'input'>)} />
    <span>
      {label}
      {help && <small class="line">{help}</small>}
    </span>
  </label>
);
