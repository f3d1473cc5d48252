// The community's name, description, rules, contact and documents.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { useLoad } from '../core/load';
import { community, loadCommunity } from '../store/community';
import { loadUsers, userOf } from '../store/users';
import { Editor, Input, TextArea, type Values } from '../ui/form';
import { ImageField } from '../ui/image-field';
import { Await } from '../ui/page';
import { Section } from './parts';

async function read() {
  const [details, terms, privacy] = await Promise.all([
    api.get('/v1/community'),
    api.get('/v1/community/terms'),
    api.get('/v1/community/privacy-policy'),
    loadCommunity(),
  ]);
  await loadUsers([details.contact_user]);
  return { details, terms: terms.text, privacy: privacy.text };
}

async function describe({ name = '', description = '', rules = '', contact = '', contact_user: user = '' }: Values) {
  const lines = rules.split(/\n(?!>)/).map((rule) => rule.trim().replaceAll(/\s*\n>\s*/g, '\n\n'));
  const body = { name, description, contact, contact_user: user.trim().replace(/^@?(?=.)/, '@'), rules: lines.filter(Boolean) };
  await api.patch('/v1/community', { body });
}

export function CommunityDetails() {
  const loaded = useLoad('moderation community', read);
  // Discard returns a form to the values that were loaded, so those must follow a save.
  const saving = (save: (values: Values) => Promise<unknown>) => (values: Values) => save(values).then(loaded.reload);
  const documentEditor = (id: 'terms' | 'privacy-policy', label: string, stored: string) => (
    <Editor class="card" id={id} label={label} onSubmit={saving(({ text = '' }) => api.put(`/v1/community/${id}`, { body: { text } }))}>
      <TextArea label={label} name="text" defaultValue={stored} help={t('Plain text that anyone can read. Leave it empty to have none.')} />
    </Editor>
  );
  return (
    <Section title={t('Community')}>
      <Await value={loaded}>
        {({ details, terms, privacy }) => {
          const contact = details.contact_user && userOf(details.contact_user).username;
          return (
            <>
              <Editor class="card" id="details" label={t('Community')} onSubmit={saving(describe)}>
                <Input label={t('Name')} name="name" defaultValue={details.name} maxLength={64} required />
                <TextArea
                  label={t('Description')}
                  name="description"
                  defaultValue={details.description}
                  maxLength={5000}
                  help={t('Shown to visitors and in apps. The first paragraph is used as a summary.')}
                />
                <TextArea
                  label={t('Rules, one per line')}
                  name="rules"
                  defaultValue={details.rules.map((rule) => rule.replaceAll(/\n+/g, '\n> ')).join('\n')}
                  help={`${t('Shown at sign-up and on the About page.')} ${t('A line that begins with > explains the rule above it.')}`}
                />
                <div class="side-by-side">
                  <Input label={t('Contact email')} name="contact" defaultValue={details.contact} maxLength={254} />
                  <Input
                    label={t('Contact account')}
                    name="contact_user"
                    defaultValue={contact ? `@${contact}` : ''}
                    placeholder={t('@username')}
                    maxLength={64}
                    autocapitalize="none"
                  />
                </div>
                <ImageField
                  label={t('Cover image')}
                  name="picture"
                  url="/v1/community/picture"
                  current={community.value.picture?.preview_url}
                  onChange={loadCommunity}
                />
              </Editor>
              {documentEditor('terms', t('Terms of service'), terms)}
              {documentEditor('privacy-policy', t('Privacy policy'), privacy)}
            </>
          );
        }}
      </Await>
    </Section>
  );
}
