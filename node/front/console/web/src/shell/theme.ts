import { effect } from '@preact/signals';
import { preferences } from '../core/preferences';

export const isDark = () => (preferences.theme.value || (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light')) === 'dark';

export function switchTheme() {
  preferences.theme.value = isDark() ? 'light' : 'dark';
}

/** Keeps the page, and the browser's own bars around it, in the chosen theme. */
export function applyTheme() {
  const colours = [...document.querySelectorAll<HTMLMetaElement>('meta[name=theme-color]')].map((meta) => ({ meta, media: meta.media }));
  effect(() => {
    const theme = preferences.theme.value;
    if (theme) document.documentElement.dataset.theme = theme;
    else delete document.documentElement.dataset.theme;
    for (const { meta, media } of colours) meta.media = theme ? (media.includes(theme) ? 'all' : 'not all') : media;
  });
}
