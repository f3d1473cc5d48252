import { useRef } from 'preact/hooks';
import { api } from '../core/api';
import { plural, t } from '../core/i18n';
import { type Loaded, useLoad } from '../core/load';
import type { Schemas, User } from '../core/types';
import { Button } from '../ui/button';
import { Editor, Form, Input, Submit, TextArea, type Values } from '../ui/form';
import { ImageField } from '../ui/image-field';
import { Await } from '../ui/page';
import { remember, useOwnAccount } from './own';
import { Group, Row } from './parts';

const fieldIndexes = [0, 1, 2, 3];

/** Returns the URL of an image on another website. Those of uploads are not for editing. */
const external = (url = '') => (url.startsWith('https://') ? url : '');

/** Returns only what differs, so that saving undoes no change that another device has made to the rest. */
function changesOf(user: User, values: Values): Schemas['UserPatch'] {
  const value = (name: string) => values[name]?.trim() ?? '';
  const changed = <T,>(now: T, before: T) => (JSON.stringify(now) === JSON.stringify(before) ? undefined : now);
  const fields = fieldIndexes.map((i) => ({ name: value(`fields[${i}].name`), value: value(`fields[${i}].value`) }));
  return {
    username: changed(value('username').toLowerCase(), user.username.toLowerCase()),
    display_name: changed(value('display_name'), user.display_name),
    bio: changed(value('bio'), user.bio),
    avatar: changed(value('avatar'), external(user.avatar)),
    header: changed(value('header'), external(user.header)),
    fields: changed(
      fields.filter((field) => field.name || field.value),
      user.fields ?? [],
    ),
  };
}

function Images({ user, reload }: { user: User; reload: () => Promise<void> }) {
  const addresses = useRef<HTMLDetailsElement>(null);
  const images = [
    { name: 'avatar', label: t('Avatar'), urlLabel: t('Avatar URL') },
    { name: 'header', label: t('Header image'), urlLabel: t('Header image URL') },
  ] as const;
  // Saving the URL that an upload has replaced would bring the old image back.
  function replaced(name: 'avatar' | 'header') {
    const address = addresses.current?.querySelector<HTMLInputElement>(`#${name}`);
    if (address?.value === external(user[name])) address.value = '';
    return reload();
  }
  return (
    <>
      <div class="side-by-side">
        {images.map(({ name, label }) => (
          <ImageField key={name} {...{ name, label }} url={`/v1/users/me/${name}`} current={user[name]} onChange={() => replaced(name)} />
        ))}
      </div>
      <details ref={addresses} class="settings-more" open={images.some(({ name }) => external(user[name]))}>
        <summary class="dim">{t('Use images from another website')}</summary>
        {images.map(({ name, urlLabel }) => (
          <Input
            key={name}
            id={name}
            name={name}
            label={urlLabel}
            defaultValue={external(user[name])}
            inputMode="url"
            maxLength={500}
            spellcheck={false}
            dir="ltr"
          />
        ))}
      </details>
    </>
  );
}

function ExtraFields({ fields = [] }: Pick<User, 'fields'>) {
  const input = (i: number, part: 'name' | 'value', label: string, placeholder: string, maxLength: number) => (
    <Input
      id={`field-${part}-${i}`}
      name={`fields[${i}].${part}`}
      label={<span class="visually-hidden">{label}</span>}
      defaultValue={fields[i]?.[part] ?? ''}
      {...{ placeholder, maxLength }}
    />
  );
  return (
    <fieldset>
      <legend>{t('Extra fields')}</legend>
      <small>{t('Your website, pronouns, or anything else that you want on your profile.')}</small>
      {fieldIndexes.map((i) => (
        <div key={i} class="settings-pair">
          {input(i, 'name', t('Label {number}', { number: i + 1 }), t('Label'), 255)}
          {input(i, 'value', t('Content {number}', { number: i + 1 }), t('Content'), 255)}
        </div>
      ))}
    </fieldset>
  );
}

function ProfileForm({ user, account }: { user: User; account: Loaded<User> }) {
  async function save(values: Values) {
    const body = changesOf(user, values);
    if (Object.values(body).every((value) => value === undefined)) return;
    account.set(remember(await api.patch('/v1/users/{user}', { user: 'me', body })));
  }
  return (
    <Editor label={t('Your profile')} draft="profile" onSubmit={save}>
      <Images user={user} reload={account.reload} />
      <Input id="display-name" name="display_name" label={t('Display name')} defaultValue={user.display_name} maxLength={64} />
      <Input
        id="username"
        name="username"
        label={t('Username')}
        help={t('People use it to mention you and link to your profile.')}
        title={t('Letters, numbers and underscores')}
        defaultValue={user.username}
        pattern=" *@?[A-Za-z0-9_]+ *"
        maxLength={32}
        autocapitalize="none"
        spellcheck={false}
        required
      />
      <TextArea id="bio" name="bio" label={t('Bio')} defaultValue={user.bio} rows={3} maxLength={500} />
      <ExtraFields fields={user.fields} />
    </Editor>
  );
}

function FeaturedTags() {
  const tags = useLoad('own featured tags', () => api.get('/v1/users/{user}/featured-tags', { user: 'me' }));
  async function feature(tag: string, isOn: boolean) {
    await api.set('/v1/featured-tags/{tag}', { tag }, isOn);
    await tags.reload();
    document.getElementById('featured-tag')?.focus();
  }
  async function add({ tag = '' }: Values, form: HTMLFormElement) {
    await feature(tag.trim(), true);
    form.reset();
  }
  return (
    <Group title={t('Featured hashtags')} help={t('For each, your profile gets a tab with your posts that have it.')}>
      <Await value={tags}>
        {({ items }) => (
          <ul id="featured-tags" class="plain">
            {items.map(({ tag, name, posts }) => (
              <Row key={tag} title={<bdi>#{name}</bdi>} detail={plural(posts, '{count} post', '{count} posts')}>
                <Button onClick={() => feature(tag, false)}>
                  {t('Remove')}
                  <span class="visually-hidden"> #{name}</span>
                </Button>
              </Row>
            ))}
          </ul>
        )}
      </Await>
      <Form label={t('Feature a hashtag')} draft={false} onSubmit={add}>
        <Input id="featured-tag" name="tag" label={t('Hashtag')} maxLength={65} autocapitalize="none" required />
        <Submit class="">{t('Add hashtag')}</Submit>
      </Form>
    </Group>
  );
}

export function Profile() {
  const account = useOwnAccount();
  return (
    <Await value={account}>
      {(user) => (
        <>
          <Group>
            <ProfileForm user={user} account={account} />
          </Group>
          <FeaturedTags />
        </>
      )}
    </Await>
  );
}
