// Takes a member from a public page to the same view in the console. It runs before the page is
// drawn, and on error pages too: a member may be allowed to see what a visitor is not.
(() => {
  const isHere = (host) => [location.host, location.hostname].includes(host.toLowerCase());
  const path = location.pathname.replaceAll('%40', '@').replace(/(\.rss)?\/?$/, '')
    .replace(/^(\/@[^/@]+)@([^/]*)/, (address, name, host) => (isHere(host) ? name : address));
  const view = /^\/(@[^/]+|tags\/[^/]+|about$)/.test(path) && path;

  const stored = (name) => {
    try {
      return localStorage.getItem(name);
    } catch {
      return null; // the browser blocks storage
    }
  };
  const isMember = Boolean(stored('token'));
  if (isMember && view) return location.replace(`/#${view}`);
  if (stored('theme')) document.documentElement.dataset.theme = stored('theme');

  addEventListener('DOMContentLoaded', () => {
    for (const link of document.querySelectorAll('[data-login]')) {
      if (isMember) Object.assign(link, { href: '/home', textContent: 'Home' });
      else if (view) link.href += view;
    }
    for (const time of document.querySelectorAll('time[data-local]')) {
      time.textContent = new Date(time.dateTime).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' });
    }
  });
})();
