// Takes a member from a public page to the same view in the console. It runs before the page is
// drawn, and on error pages too: a member may be allowed to see what a visitor is not.
(() => {
  const isHere = (host) => [location.host, location.hostname].includes(host.toLowerCase());
  const path = location.pathname.replaceAll('%40', '@').replace(/(\.rss)?\/?$/, '').replace(/^(\/@[^/]+)\/follow$|^(\/@[^/]+\/\w+)\/reply$/, '$1$2')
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
  const isEmbed = /^\/@[^/]+\/\w+\/embed$/.test(path);
  if (isMember && view && !isEmbed) return location.replace(`/#${view}`);
  if (stored('theme')) document.documentElement.dataset.theme = stored('theme');

  /** Shows times in the reader's time zone, in the page's language and the reader's region. */
  function localizeTimes() {
    const { lang } = document.documentElement;
    const locale = navigator.languages.find((tag) => tag.startsWith(`${lang}-`) && /^[a-z]+(-[a-z\d]{2,4})*$/i.test(tag)) ?? lang;
    const format = (options) => new Intl.DateTimeFormat(locale, options).format;
    const whole = format({ dateStyle: 'medium', timeStyle: 'short' });
    const [day, thisYear, today] = [{ dateStyle: 'medium' }, { day: 'numeric', month: 'short' }, { timeStyle: 'short' }].map(format);
    const now = new Date();
    const short = (at) => (day(at) === day(now) ? today : at.getFullYear() === now.getFullYear() ? thisYear : day)(at);
    for (const time of document.querySelectorAll('time[data-local]')) {
      const at = new Date(time.dateTime);
      Object.assign(time, time.dataset.local ? { textContent: short(at), title: whole(at) } : { textContent: whole(at) });
    }
  }

  /** Plays the videos that stand for animated GIFs while they are in view. */
  function playLoops() {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    const observer = new IntersectionObserver((changes) => {
      for (const { target, isIntersecting } of changes) {
        if (isIntersecting) target.play().catch(() => {}); // its controls still work
        else target.pause();
      }
    });
    for (const video of document.querySelectorAll('video[loop]')) observer.observe(video);
  }

  /** Answers the page around an embedded post, which asks as Mastodon's script does. */
  function reportHeight() {
    let id;
    const report = () => id !== undefined && parent.postMessage({ type: 'setHeight', id, height: Math.ceil(document.body.getBoundingClientRect().height) }, '*');
    new ResizeObserver(report).observe(document.body);
    addEventListener('message', ({ data, source }) => {
      if (source !== parent || parent === window || data?.type !== 'setHeight') return;
      id = data.id;
      report();
    });
  }

  addEventListener('DOMContentLoaded', () => {
    if (isEmbed) reportHeight();
    for (const link of document.querySelectorAll('[data-login]')) {
      if (isMember && link.dataset.home) Object.assign(link, { href: '/home', textContent: link.dataset.home });
      else if (view) link.href += view;
    }
    for (const button of navigator.clipboard ? document.querySelectorAll('[data-copy]') : []) {
      button.hidden = false;
      button.addEventListener('click', async () => {
        await navigator.clipboard.writeText(document.getElementById(button.dataset.copy).textContent);
        button.textContent = button.dataset.done;
      });
    }
    localizeTimes();
    playLoops();
  });
})();
