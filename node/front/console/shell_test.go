package console_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestShell(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"a login lasts in other tabs":                               login,
		"seven tabs share one stream":                               sevenTabs,
		"a deep link asks for a login, and Back does not end there": deepLink,
		"keys do what the mouse does":                               keys,
		"everything is on the first screen of a phone":              phone,
		"the page goes on by itself when its node returns":          outage,
		"a toast and a dialog do not cover each other":              toasts,
	})
}

func login(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "tabs"), "/home")
	p.run(`sessionStorage.setItem('operator-token', 'known to open tabs')`)
	other := p.openSibling(s.v.urls[0] + "/#/notifications")
	other.shows("h1", "Notifications")
	other.until(`sessionStorage.getItem('operator-token') === 'known to open tabs' && !('operator-token' in localStorage)`)
	other.click("#account button")
	p.visible("#login") // here, too
}

func sevenTabs(t *testing.T, s *fixture) {
	a := s.join(t, "many")
	all := []*tab{s.page(a, "/home")}
	for range 6 {
		all = append(all, all[0].openSibling(s.v.urls[0]+"/#/home"))
	}
	for _, p := range all {
		p.shows("#live", "live")
	}
	a.post("for every tab")
	for _, p := range all {
		p.shows(".post .text", "for every tab")
	}
}

func deepLink(t *testing.T, s *fixture) {
	a := s.join(t, "deep")
	p := open(s.browser, t, a.url+"/#/public")
	p.shows("h1", "Public")
	p.goTo("/settings")
	p.fill("#login-name", "deep")
	p.fill("#login-word", "a long password")
	p.click("#login [type=submit]")
	p.shows("h1", "Settings") // the page that was requested
	p.run(`history.back()`)
	p.shows("h1", "Public")
}

// keys types into the focused element. Unlike with chromedp.KeyEvent, and as on a keyboard, a key whose
// keydown event is cancelled types nothing.
func (p *tab) keys(keys string) {
	p.t.Helper()
	for _, r := range keys {
		events := kb.Encode(r)
		if len(events) == 3 { // down, character, up
			events[0].Text = events[1].Text
			events = slices.Delete(events, 1, 2)
		}
		for _, e := range events {
			if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, *e); err != nil {
				p.t.Fatal(err)
			}
		}
	}
}

func phone(t *testing.T, s *fixture) {
	a := s.join(t, "walker")
	a.post(strings.Repeat("a long post\n", 12))
	a.post(strings.Repeat("another one\n", 12))
	p := s.page(a, "/home")
	p.do(chromedp.EmulateViewport(390, 844))
	p.until(`document.querySelectorAll('.post').length === 2`)
	p.run(`scrollTo(0, document.body.scrollHeight)`)
	p.click(".post:last-child .menu summary")
	p.until(`(box => box.height > 100 && box.top >= 0 && box.left >= 0 && box.right <= innerWidth && box.bottom <= document.querySelector('header').getBoundingClientRect().top)(document.querySelector('.menu[open] > div').getBoundingClientRect())`)
	onScreen := `[...document.querySelectorAll('#nav a, main a, main button')].filter(n => { const box = n.getBoundingClientRect(); return box.width > 0 && box.top >= 0 && box.bottom <= innerHeight && box.left >= 0 && box.right <= innerWidth }).map(n => n.textContent)`
	p.until(`['Home', 'Search', 'Notifications', 'Menu'].every(name => ` + onScreen + `.some(text => text.startsWith(name)))`)
	p.goTo("/menu")
	p.until(`['Channels', 'Lists', 'Profile', 'Settings', 'About', 'Log out'].every(name => ` + onScreen + `.includes(name))`)

	// The cluster stays hidden until a member opens it.
	p.until(`!/Cluster|node-/.test(document.body.textContent)`)
	p.goTo("/about")
	p.click("#server summary")
	p.click("#server-details")
	p.shows("#nav", "Cluster")
	p.shows("#node", "node-a")
}

func outage(t *testing.T, s *fixture) {
	a := s.join(t, "patient")
	p := s.page(a, "/home")
	p.shows("#live", "live")
	p.run(`window.really = fetch; window.fetch = () => Promise.reject(new TypeError('Failed to fetch'))`)
	p.refreshed(`!document.querySelector('#lost').hidden`)
	a.post("made meanwhile")
	s.join(t, "meanwhile").follow(a)
	p.shows("#say", "MEANWHILE followed you")
	p.run(`window.fetch = really`)
	p.refreshed(`document.querySelector('#lost').hidden && document.querySelector('.post .text')?.textContent === 'made meanwhile'`)
	p.refreshed(`document.querySelector('#nav .badge').textContent === '1'`)
}

func toasts(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "toasted"), "/home")
	p.post("first")
	p.do(chromedp.EmulateViewport(360, 400))
	p.click("#nav .new")
	p.until(`!document.querySelector('#say').checkVisibility({ opacityProperty: true })`)
	p.click("dialog button[aria-label=Poll]")
	p.run(strings.Replace(drops, "#post-text", "#new-text", 1))
	p.shows("#say.error", "notes.txt")
	p.run(`document.querySelector('dialog .main').scrollIntoView()`)
	p.until(`['#say', 'dialog .main'].map(n => document.querySelector(n)).every(n => {
		const box = n.getBoundingClientRect();
		return [box.top + 2, box.bottom - 2].every(y => n.contains(document.elementFromPoint(box.left + box.width / 2, y)));
	})`)
	p.screenshot("toast", 360, 400)
	p.click("dialog [aria-label=Close]")
	p.shows("body > #say", "notes.txt")
}
