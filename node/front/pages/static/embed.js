// Runs on other sites. It turns their quotes of this community's posts into frames, and fits each frame to its post.
// The markup is Mastodon's, so what was embedded before a takeover keeps showing.
(() => {
  const { origin } = new URL(document.currentScript.src);
  const isOurs = (url) => url?.startsWith(`${origin}/`);

  function fit(frame, placeholder) {
    addEventListener('message', ({ data, source }) => {
      if (source !== frame.contentWindow || data?.type !== 'setHeight') return;
      frame.height = data.height;
      placeholder?.remove();
    });
    const ask = () => frame.contentWindow.postMessage({ type: 'setHeight', id: 'grapevine' }, '*');
    frame.addEventListener('load', ask);
    ask();
  }

  function start() {
    for (const embed of document.querySelectorAll('.mastodon-embed')) {
      if (isOurs(embed.src)) fit(embed);
      if (!isOurs(embed.dataset.embedUrl) || embed.querySelector('iframe')) continue;
      const frame = Object.assign(document.createElement('iframe'), { src: embed.dataset.embedUrl, title: embed.textContent.trim(), height: 0, allow: 'fullscreen' });
      Object.assign(frame.style, { display: 'block', width: '100%', border: 0 });
      fit(embed.appendChild(frame), embed.querySelector('a'));
    }
  }

  if (document.readyState === 'loading') addEventListener('DOMContentLoaded', start);
  else start();
})();
