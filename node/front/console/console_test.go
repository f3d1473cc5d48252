package console_test

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/node/config"
)

// unnamed returns controls without an accessible name, and errors in the page's outline.
const unnamed = `(() => {
  const bad = [];
  const faces = document.createElement('p');
  for (let hue = 0; hue < 8; hue++) faces.append(Object.assign(document.createElement('span'), { className: 'face hue' + hue, textContent: 'A' }));
  document.querySelector('main').append(faces);
  for (const n of document.querySelectorAll('a[href], button, input, select, textarea, [role=img], summary')) {
    const name = n.getAttribute('aria-label') || (n.labels && [...n.labels].map(l => l.textContent).join('')) || n.textContent;
    if (!name.trim()) bad.push(n.outerHTML.slice(0, 100));
  }
  for (const landmark of ['header', 'nav', 'main', 'aside', '[aria-live]']) if (!document.querySelector(landmark)) bad.push('no ' + landmark);
  if (document.querySelectorAll('main h1').length !== 1) bad.push('not one h1');
  if (!document.documentElement.lang || !document.title) bad.push('no language or title');
  const ids = [...document.querySelectorAll('[id]')].map(n => n.id);
  if (new Set(ids).size !== ids.length) bad.push('an id twice');
  if (document.querySelector('[tabindex]:not([tabindex="0"]):not([tabindex="-1"])')) bad.push('a focus order of its own');
  if (document.documentElement.scrollWidth > document.documentElement.clientWidth) bad.push('wider than the screen: ' + document.documentElement.scrollWidth);
  const light = (c) => c.map(v => (v /= 255) <= .03928 ? v / 12.92 : ((v + .055) / 1.055) ** 2.4).reduce((s, v, i) => s + v * [.2126, .7152, .0722][i], 0);
  const rgb = (s) => { const m = s.match(/[\d.]+/g)?.map(Number); return m && (m[3] ?? 1) > 0 ? m.slice(0, 3) : null };
  for (const n of document.querySelectorAll('body *')) {
    if (![...n.childNodes].some(c => c.nodeType === 3 && c.data.trim()) || !n.checkVisibility({ opacityProperty: true }) || n.closest('svg, :disabled, .skip, .visually-hidden, #say')) continue;
    let ground = null;
    for (let at = n; at && !ground; at = at.parentElement) ground = rgb(getComputedStyle(at).backgroundColor);
    const [a, b] = [light(rgb(getComputedStyle(n).color)), light(ground ?? [255, 255, 255])].sort((x, y) => y - x);
    if ((a + .05) / (b + .05) < 4.5) bad.push('contrast ' + ((a + .05) / (b + .05)).toFixed(2) + ': ' + n.outerHTML.slice(0, 100));
  }
  faces.remove();
  return bad.join('\n');
})()`

func TestEveryViewIsAccessibleAtAllWidths(t *testing.T) {
	t.Parallel()
	v := newTestCluster(t, 1)
	p := open(chromium(t), t, v.urls[0])
	p.visible("#signup")
	p.checkLayout("welcome")
	p.signUp("ada", "Ada")
	p.goTo("/home")
	p.post("To be read by @ada #aloud")
	operator := &account{t: t, url: v.urls[0], token: config.Secret{1}.OperatorToken()}
	operator.call("PUT", "/v1/users/@ada/role", map[string]string{"role": "admin"})
	p.reload()
	p.shows("#nav", "Moderation")
	p.run(`sessionStorage.setItem('operator-token', '` + config.Secret{1}.OperatorToken() + `')`)
	p.run(`window.shownAt = location.hash; addEventListener('shown', () => { window.shownAt = location.hash })`)
	ready := map[string]string{
		"#/home": ".post .person", "#/public": ".post .person", "#/search": "#q", "#/notifications": "#notifications", "#/messages": ".foot .empty", "#/channel/lobby": "#message",
		"#/lists": "#list-title", "#/user/@ada": ".profile", "#/tag/aloud": ".post .person", "#/menu": ".links", "#/settings": "#bio", "#/muted": ".foot .empty", "#/jobs": "#queues", "#/about": "#server", "#/jobs/work/dead": ".foot .empty",
		"#/notifications/requests": "#policy", "#/scheduled": ".foot .empty", "#/filters": "h1", "#/tags": ".empty", "#/bookmarks": ".foot .empty", "#/search?q=aloud": ".tabs",

		"#/moderation": ".tabs", "#/moderation/log": ".item", "#/moderation/filters": "#filter", "#/moderation/trends": ".tabs", "#/moderation/joining": "#invite", "#/moderation/community": "#details",
		"#/moderation/emoji": "#emoji", "#/moderation/announcements": "#announce", "#/moderation/user/@ada": ".item",

		"#/cluster": "#copies", "#/cluster/nodes": "table", "#/cluster/node/node-a": "#facts", "#/cluster/partitions": "#all", "#/cluster/traffic": ".spans", "#/cluster/explain": "#explain-id",
	}
	for hash, selector := range ready {
		p.goTo(hash)
		p.until(`window.shownAt === location.hash`)
		p.visible(selector)
		for _, theme := range []string{"light", "dark"} {
			p.run(`document.documentElement.dataset.theme = '` + theme + `'`)
			for _, width := range []int64{360, 1600} {
				p.do(chromedp.EmulateViewport(width, 800))
				if bad, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](unnamed)); err != nil || bad != "" {
					t.Errorf("%s, %s, %d wide: %v %s", hash, theme, width, err, bad)
				}
			}
		}
		p.checkLayout(strings.ReplaceAll(hash[2:], "/", "-"))
	}
	p.checkNoErrors()
}
