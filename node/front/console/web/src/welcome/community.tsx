// How the community presents itself, to visitors and on the About page.

import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { language, languageName, languages, t } from '../core/i18n';
import { preferences } from '../core/preferences';
import { community, loadCommunity } from '../store/community';
import { Options } from '../ui/form';
import { Icon } from '../ui/icon';
import { useTitle } from '../ui/page';
import { Prose } from '../ui/text';
import './community.css';

/** The picture, the name as the view's h1, and the description. It reads the community again, since what is stored may be old. */
export function Hero({ children }: { children?: ComponentChildren }) {
  const { name, description, picture } = community.value;
  useTitle(name);
  useEffect(() => void loadCommunity(), []);
  return (
    <section class="hero">
      {picture ? <img class="banner cover-picture" src={picture.url} alt={picture.description ?? ''} /> : <div class="banner vineyard" />}
      <div class="hero-words">
        <h1>
          <bdi>{name}</bdi>
        </h1>
        <Prose text={description || t('Share posts, follow people and join the conversation.')} />
        {children}
      </div>
    </section>
  );
}

export function Rules() {
  const { rules } = community.value;
  if (rules.length === 0) return null;
  return (
    <section class="card" id="community-rules">
      <h2>{t('Rules')}</h2>
      <ol class="rules">
        {rules.map((rule) => (
          <li key={rule}>
            <span dir="auto">{rule}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}

/** Returns links to those of the terms and the privacy policy that exist. They open in another tab, so that a half-filled form stays as it is. */
export function documentLinks() {
  const { has_terms, has_privacy_policy } = community.value;
  const link = (href: string, label: string) => (
    <a key={href} href={href} target="_blank" rel="noopener">
      {label}
    </a>
  );
  return [
    ...(has_terms ? [link('/terms-of-service', t('Terms of service'))] : []),
    ...(has_privacy_policy ? [link('/privacy-policy', t('Privacy policy'))] : []),
  ];
}

/** Each language is named in itself, for readers who do not understand the current one. */
export const LanguageChooser = () => (
  <label class="language-chooser">
    <Icon name="language" />
    <span class="visually-hidden">{t('Language')}</span>
    <select
      id="language"
      onChange={({ currentTarget }) => {
        preferences.language.value = currentTarget.value;
        location.reload();
      }}
    >
      <Options of={Object.fromEntries(languages.map((code) => [code, languageName(code, code)]))} chosen={language} />
    </select>
  </label>
);
