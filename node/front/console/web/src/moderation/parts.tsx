// What the moderators' sections are made of.

import type { ComponentChildren, ComponentProps } from 'preact';
import { t } from '../core/i18n';
import { segment } from '../core/links';
import type { User } from '../core/types';
import { Button } from '../ui/button';
import { classes } from '../ui/classes';
import { Form, type FormProps, Input, Submit, type Values } from '../ui/form';
import { Page } from '../ui/page';
import { Handle, Name, roleNames, standingNames } from '../ui/user';
import { reloadAll } from './data';

export const Section = (props: ComponentProps<typeof Page>) => <Page back="/moderation" {...props} />;

export const accountPath = (id: string) => `/moderation/user/${segment(id)}`;
export const reviewPath = (post: string) => `/moderation/post/${segment(post)}`;

export const Username = ({ name }: { name: string }) => <bdi dir="ltr">@{name}</bdi>;

export const AccountLink = ({ id, name }: { id: string; name: string }) => (
  <a href={accountPath(id)} dir="ltr">
    @{name}
  </a>
);

/** A link to the moderators' page for an account, with its name and handle. */
export const Byline = ({ user }: { user: User }) => (
  <a class="person" href={accountPath(user.id)}>
    <Name user={user} /> <Handle user={user} />
  </a>
);

/** It is nothing without a text. */
export const Pill = ({ text, tone }: { text: string | false | undefined; tone?: 'ok' | 'degraded' | 'failing' }) =>
  text ? (
    <>
      <span class={classes('pill', tone)}>{text}</span>{' '}
    </>
  ) : null;

export const StatePills = ({ user: { role, standing, disabled, sensitive, unconfirmed } }: { user: User }) => (
  <>
    <Pill text={role && role !== 'member' && roleNames()[role]} />
    <Pill text={standing && standingNames()[standing]} tone={standing === 'pending' ? 'degraded' : 'failing'} />
    <Pill text={unconfirmed && t('Email not confirmed')} tone="degraded" />
    <Pill text={disabled && t('Login disabled')} tone="failing" />
    <Pill text={sensitive && t('All media are sensitive')} tone="degraded" />
  </>
);

/** Short facts on one line, with dots between them. */
export const Facts = ({ children }: { children: ComponentChildren[] }) => (
  <span class="dim line">{children.filter(Boolean).map((fact, i) => [i > 0 && ' · ', fact])}</span>
);

/** What someone wrote, after an optional label. It is nothing without a text. */
export const Words = ({ text, label }: { text: ComponentChildren; label?: string }) =>
  text ? (
    <p class="text">
      {label && <span class="dim">{label} </span>}
      <bdi>{text}</bdi>
    </p>
  ) : null;

/** An app's own data on a post or a profile, as plain text. */
export const AppData = ({ data }: { data: object | undefined }) => <Words label={t('App data:')} text={data && JSON.stringify(data)} />;

/** A form that adds an item to the list below it. */
export function AddForm({ onSubmit, verb, children, ...rest }: FormProps & { verb?: string }) {
  async function add(values: Values, form: HTMLFormElement) {
    await onSubmit(values, form);
    form.reset();
    await reloadAll();
  }
  return (
    <Form class="card" onSubmit={add} {...rest}>
      {children}
      <Submit>{verb ?? rest.label}</Submit>
    </Form>
  );
}

/** A form whose selects search as soon as they change. */
export const SearchForm = ({ children, ...rest }: FormProps) => (
  <Form
    class="card"
    role="search"
    draft={false}
    onChange={({ target, currentTarget }) => target instanceof HTMLSelectElement && currentTarget.requestSubmit()}
    {...rest}
  >
    {children}
    <Submit>{t('Search')}</Submit>
  </Form>
);

export const NumberInput = ({
  value,
  ...rest
}: {
  label: string;
  name: string;
  help?: string;
  value: number;
  min: number;
  max: number;
}) => <Input type="number" required defaultValue={String(value)} {...rest} />;

/** An item of a list, with its buttons. */
export const Row = ({ children, buttons }: { children: ComponentChildren; buttons: ComponentChildren }) => (
  <li class="item row moderation-row">
    <div class="grow">{children}</div>
    {buttons}
  </li>
);

/** A button that makes a change without asking, and reloads the lists. */
export const Change = ({ act, children }: { act: () => Promise<unknown>; children: string }) => (
  <Button class="small" onClick={() => act().then(reloadAll)}>
    {children}
  </Button>
);

/** Returns a form's value if it is one of the keys of its options. */
export const chosen = <K extends string>(options: Record<K, string>, value: string | undefined) =>
  Object.keys(options).find((key): key is K => key === value);

/** Returns the file that is chosen in a form. */
export const fileOf = (form: HTMLFormElement) => form.querySelector<HTMLInputElement>('[type=file]')?.files?.[0] ?? new Blob();
