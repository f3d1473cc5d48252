//go:build full

package console_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/node/config"
	"grapevine/testnet/browsertest"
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

// views are the paths of the views that an admin with one post can open.
var views = strings.Fields(`/home /public /mentions /tags /tags/aloud /bookmarks /lists /search /search?q=aloud /user/@ada /@ada/media /@ada/followers /muted
	/notifications /notifications/requests /messages /channel/lobby /scheduled /menu /about /welcome /welcome/people /welcome/import /jobs /jobs/work/dead

	/settings /settings/appearance /settings/posting /settings/notifications /settings/privacy /settings/filters /settings/blocks /settings/account
	/settings/sessions /settings/import /settings/developers /settings/delete

	/moderation /moderation/resolved /moderation/user /moderation/user/@ada /moderation/log /moderation/filters /moderation/trends
	/moderation/announcements /moderation/emoji /moderation/community /moderation/joining /moderation/sign-ups /moderation/federation`)

// dashboard has the operators' views, and what each shows once it has loaded.
var dashboard = map[string]string{
	"/cluster": "#copies", "/cluster/nodes": "table", "/cluster/node/node-a": "#facts", "/cluster/partitions": "#all", "/cluster/traffic": ".spans", "/cluster/explain": "#explain-id",
}

// adminPage opens the app for an admin who has written one post, and also has the operator token.
func adminPage(t *testing.T, fonts browsertest.Fonts) *browsertest.Tab {
	t.Helper()
	s := &browsertest.Fixture{Browser: browsertest.ChromiumWith(t, fonts), Cluster: browsertest.NewCluster(t, 1)}
	a := s.Admin(t, "ada")
	a.Post("To be read by @ada #aloud")
	p := s.Page(a, "/home")
	p.Run(`sessionStorage.setItem('operator-token', '` + config.Secret{1}.OperatorToken() + `')`)
	p.Reload()
	p.Visible(`#nav [href="/moderation"]`)
	return p
}

// openView opens a view, and waits until it has loaded.
func openView(p *browsertest.Tab, path string) {
	p.T.Helper()
	p.GoTo(path)
	p.Until(`Boolean(document.querySelector('main h1')) && !document.querySelector('main .loading')`)
}

func checkOutline(p *browsertest.Tab, what string) {
	p.T.Helper()
	for theme, width := range map[string]int64{"light": 360, "dark": 1600} {
		p.Run(`document.documentElement.dataset.theme = '` + theme + `'`)
		p.Do(chromedp.EmulateViewport(width, 800))
		if bad := p.Evaluate(unnamed); bad != "" {
			p.T.Errorf("%s, %s, %d wide: %s", what, theme, width, bad)
		}
	}
}

func TestEveryViewIsAccessibleAtAllWidths(t *testing.T) {
	t.Parallel()
	p := adminPage(t, browsertest.WideFonts)
	for _, path := range slices.Concat(views, slices.Sorted(maps.Keys(dashboard))) {
		openView(p, path)
		p.Visible(cmp.Or(dashboard[path], "main h1"))
		p.Lacks("main", "not found", "Not found", "Could not load")
		checkOutline(p, path)
		p.CheckLayout(strings.ReplaceAll(path[1:], "/", "-"))
	}
}

// english returns the texts and labels with English words, other than what users wrote.
const english = `[...document.querySelectorAll('#app *')].filter(n => !n.closest('.text, .person, .brand, code, kbd, pre, option, [dir=ltr], [translate=no]'))
  .flatMap(n => [...[...n.childNodes].filter(c => c.nodeType === 3).map(c => c.data), n.title, n.ariaLabel, n.placeholder, n.alt])
  .filter(text => /\b([A-Z][a-z]+ [a-z]{2,}|[a-z]{2,} [a-z]{2,} [a-z]{2,})\b|\{\w+\}/.test(String(text ?? '').replace('To be read by', ''))).join('; ')`

// brokenWords returns the words of the view's heading that are split over two lines.
const brokenWords = `(() => {
  const heading = document.querySelector('main h1'), range = document.createRange(), broken = [];
  if (getComputedStyle(heading).clipPath !== 'none') return '';
  for (const walker = document.createTreeWalker(heading, NodeFilter.SHOW_TEXT); walker.nextNode(); ) {
    for (const word of walker.currentNode.data.matchAll(/\p{L}+/gu)) {
      range.setStart(walker.currentNode, word.index);
      range.setEnd(walker.currentNode, word.index + word[0].length);
      if (new Set([...range.getClientRects()].map(line => line.top)).size > 1) broken.push(word[0]);
    }
  }
  return broken.join(' ');
})()`

// German has the longest words, and Arabic mirrors the layout.
func TestEveryViewIsTranslatedAndFits(t *testing.T) {
	t.Parallel()
	for name, fonts := range map[string]browsertest.Fonts{
		"wide": browsertest.WideFonts, "bold": browsertest.BoldFonts, "tall": browsertest.TallFonts,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkTranslations(t, adminPage(t, fonts))
		})
	}
}

func checkTranslations(t *testing.T, p *browsertest.Tab) {
	for _, c := range []struct{ language, direction, settings string }{{"de", "ltr", "Einstellungen"}, {"ar", "rtl", "الإعدادات"}} {
		p.Run(`localStorage.setItem('language', '` + c.language + `')`)
		p.Reload()
		p.Shows(`html[lang=`+c.language+`][dir=`+c.direction+`] #nav`, c.settings)
		for _, path := range views {
			openView(p, path)
			if found := p.Evaluate(english); c.language == "ar" && found != "" {
				t.Errorf("%s is not translated: %s", path, found)
			}
			p.Do(chromedp.EmulateViewport(320, 800))
			if found := p.Evaluate(brokenWords); found != "" {
				t.Errorf("%s in %s: the heading breaks within %s", path, c.language, found)
			}
			p.CheckNothingClipped(path + " in " + c.language)
		}
	}
}
