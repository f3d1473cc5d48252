// Starts the app.

import './styles/index.css';
import { effect } from '@preact/signals';
import { render } from 'preact';
import { ignore } from './core/http';
import { loadCatalog, number } from './core/i18n';
import { goLive, on } from './core/live';
import { renewLogins, revoke } from './core/login';
import { followLinks } from './core/router';
import { onViewerChange, viewerID } from './core/session';
import { announceNotifications } from './notifications/announce';
import { startOffline } from './offline/start';
import { App } from './shell/app';
import { onKey } from './shell/keys';
import { explainMissingScripts } from './shell/outdated';
import { match } from './shell/routes';
import { applyAppearance, applyTheme } from './shell/theme';
import { community, isShutOut, loadCommunity } from './store/community';
import { loadEmoji } from './store/emoji';
import { loadPostingDefaults } from './store/posting';
import { recount, unread } from './store/unread';
import { closeDialogs } from './ui/dialog';
import { pageTitle } from './ui/page';

const hour = 3_600_000;

/** Reads what may have changed on another device, and the URLs of images, which may expire. What is stored stays in use if that fails. */
async function loadShared() {
  void renewLogins();
  void revoke();
  if (viewerID.peek()) {
    void recount();
    void loadPostingDefaults();
  }
  await loadCommunity();
  if (!isShutOut.peek()) await loadEmoji().catch(ignore);
}

async function start() {
  applyTheme();
  applyAppearance();
  explainMissingScripts();
  const shared = loadShared();
  // A first visit must learn whether the community is for members only. Later ones have that stored.
  const isKnown = viewerID.peek() || 'members_only' in community.peek().settings;
  await Promise.all([loadCatalog(), isKnown || Promise.race([shared, new Promise((resolve) => setTimeout(resolve, 2000))])]);

  render(<App />, document.getElementById('app') ?? document.body);
  effect(() => {
    const [{ name }, title, count] = [community.value, pageTitle.value, unread.notifications.count.value];
    document.title = `${count ? `(${number(count)}) ` : ''}${title && title !== name ? `${title} · ` : ''}${name}`;
  });
  followLinks((path) => match(path) !== undefined);
  goLive();
  on('refresh', () => revoke());
  announceNotifications();
  startOffline();
  addEventListener('keydown', onKey);
  addEventListener('visibilitychange', () => document.hidden || loadPostingDefaults());
  setInterval(loadShared, hour);
  onViewerChange(() => {
    closeDialogs();
    void recount();
    void loadShared();
  });
}

void start();
