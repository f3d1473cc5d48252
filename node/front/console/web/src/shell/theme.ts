import { effect } from '@preact/signals';
import { preferences } from '../core/preferences';
import { community, iconURL } from '../store/community';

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

export const defaultLogo = '/console/icon.svg';

/** Follows the community's icon and accent. The page names them too, but may be a stored one. */
export function applyAppearance() {
  effect(() => {
    const { accent, settings } = community.value;
    if (!('members_only' in settings)) return; // it has not been read yet
    document.querySelector('link[rel=icon]')?.setAttribute('href', iconURL('tab') ?? defaultLogo);
    document.querySelector('link[rel=apple-touch-icon]')?.setAttribute('href', iconURL('small') ?? '/pages/icon-192.png');
    const [old, href] = [document.getElementById('accent'), accent && `/pages/accent/${accent.slice(1)}.css`];
    if (old?.getAttribute('href') === href) return;
    old?.remove();
    if (href) document.head.append(Object.assign(document.createElement('link'), { id: 'accent', rel: 'stylesheet', href }));
  });
}
