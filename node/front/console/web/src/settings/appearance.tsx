// What this browser shows, and how. Nothing of it reaches the server.

import { languageName, languages, t } from '../core/i18n';
import { preferences } from '../core/preferences';
import { showShortcuts } from '../shell/keys';
import { Button } from '../ui/button';
import { Group, Switch } from './parts';

const Themes = () => (
  <div class="settings-themes" role="radiogroup" aria-label={t('Theme')}>
    {Object.entries({ '': t('Automatic'), light: t('Light'), dark: t('Dark') }).map(([theme, label]) => (
      <label key={theme}>
        <span class="settings-swatch">
          <span data-scheme={theme || 'light'} />
          <span data-scheme={theme || 'dark'} />
        </span>
        <input
          type="radio"
          name="theme"
          value={theme}
          checked={preferences.theme.value === theme}
          onChange={() => {
            preferences.theme.value = theme;
          }}
        />
        {label}
      </label>
    ))}
  </div>
);

function ownName(code: string) {
  const name = languageName(code, code);
  return name.charAt(0).toLocaleUpperCase(code) + name.slice(1);
}

function chooseLanguage(code: string) {
  if (code === preferences.language.value) return;
  preferences.language.value = code;
  location.reload();
}

// These are buttons because arrow keys would choose each radio button or option on the way, and so reload the page.
const Languages = () => (
  <div id="languages" class="row settings-choices">
    {['', ...languages].map((code) => (
      <Button key={code} lang={code || undefined} aria-pressed={preferences.language.value === code} onClick={() => chooseLanguage(code)}>
        {code ? ownName(code) : t('Same as the browser')}
      </Button>
    ))}
  </div>
);

interface PreferenceProps {
  name: keyof typeof preferences;
  /** The preference's value in each position of the switch. */
  on?: string;
  off?: string;
  label: string;
  help?: string;
}

const Preference = ({ name, on = '', off = '', ...texts }: PreferenceProps) => (
  <Switch
    id={`prefer-${name}`}
    isOn={preferences[name].value === on}
    onChange={(isOn) => {
      preferences[name].value = isOn ? on : off;
    }}
    {...texts}
  />
);

export const Appearance = () => (
  <>
    <Group title={t('Theme')} help={t('The choices on this page apply to this browser only.')}>
      <Themes />
    </Group>
    <Group title={t('Language')} help={t('Languages other than English are machine-translated. Choosing one reloads the page.')}>
      <Languages />
    </Group>
    <Group title={t('Reading')}>
      <Preference name="warnings" on="open" label={t('Always open content warnings')} help={t('Your own filters still apply.')} />
      <Preference name="sensitiveMedia" on="show" label={t('Always show sensitive media')} />
      <Preference
        name="animations"
        off="off"
        label={t('Play animated GIFs automatically')}
        help={t('They never do while your device asks for reduced motion.')}
      />
      <Preference
        name="pictures"
        on="all"
        label={t('Load profile images from other websites')}
        help={t('Those websites can see your IP address and when you view their images.')}
      />
    </Group>
    <Group title={t('Keyboard shortcuts')} action={<Button onClick={showShortcuts}>{t('Show all')}</Button>}>
      <Preference name="shortcuts" off="off" label={t('Enable single-key shortcuts')} />
    </Group>
  </>
);
