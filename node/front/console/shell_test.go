package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestShell(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"every link with a fragment leads to its view":              fragments,
		"Back closes what lies over the page":                       backClosesDialogs,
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
	a, next := s.join(t, "tabs"), s.join(t, "nextintabs")
	a.call("POST", "/v1/lists", map[string]string{"title": "Crushes"})
	p := s.page(a, "/home")
	p.run(`sessionStorage.setItem('operator-token', 'known to open tabs')`)
	p.reload()
	other := p.openSibling(s.v.urls[0] + "/notifications")
	other.shows("h1", "Notifications")
	other.until(`sessionStorage.getItem('operator-token') === 'known to open tabs' && !('operator-token' in localStorage)`)
	p.run(`{ const really = fetch; window.held = []; window.fetch = async (path, how) => {
		const reply = await really(path, how);
		if (path.startsWith('/v1/lists')) { const text = await reply.text(); reply.text = () => new Promise((done) => held.push(() => done(text))) }
		return reply;
	} }`)
	p.goTo("/lists")
	p.until(`held.length > 0`)
	other.click("#account button")
	p.visible("#login") // here, too

	// A late response does not reach the next account.
	p.send("#login", "username", next.name, "password", "a long password")
	p.shows("h1", "Lists")
	p.run(`held[0]()`)
	p.goTo("/menu")
	p.run(`history.back()`)
	p.shows("h1", "Lists")
	p.lacks("main", "Crushes")
}

func sevenTabs(t *testing.T, s *fixture) {
	a := s.join(t, "many")
	all := []*tab{s.page(a, "/home")}
	for range 6 {
		all = append(all, all[0].openSibling(s.v.urls[0]+"/home"))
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
	p.goTo("/bookmarks")
	p.fill("#login-name", "deep")
	p.fill("#login-word", "a long password")
	p.click("#login [type=submit]")
	p.shows("h1", "Bookmarks") // the page that was requested
	p.run(`history.back()`)
	p.shows("h1", "Public")
}

func keys(t *testing.T, s *fixture) {
	p := open(s.browser, t, s.v.urls[0])
	p.visible("#signup")
	tabTo := func(selector string) {
		t.Helper()
		for range 60 {
			p.do(chromedp.KeyEvent(kb.Tab))
			if at, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool](`document.activeElement.matches('`+selector+`')`)); err != nil {
				t.Fatal(err)
			} else if at {
				return
			}
		}
		t.Fatalf("no way to %s by Tab", selector)
	}
	tabTo("#signup-name")
	p.do(chromedp.KeyEvent("kay"))
	tabTo("#signup-word")
	p.do(chromedp.KeyEvent("a long password" + kb.Enter))
	p.shows("#account", "@kay")
	p.visible("#skip-welcome")
	tabTo("#skip-welcome")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.goTo("/home")
	p.do(chromedp.KeyEvent("c"))
	p.until(`document.activeElement.matches('dialog #new-text')`)
	p.do(chromedp.KeyEvent("without a mouse"))
	tabTo("dialog .composer .main")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.shows("#say", "Posted")
	p.goTo("/me")
	p.shows(".post .text", "without a mouse")
	p.do(chromedp.KeyEvent("j"))
	p.until(`document.activeElement.matches('.post')`)
	p.do(chromedp.KeyEvent("l"))
	p.until(`document.querySelector('.post .like').ariaPressed === 'true' && document.activeElement.matches('.post')`)
	p.do(chromedp.KeyEvent("o"))
	p.shows(".post.focus", "without a mouse") // not the profile of its author
	p.do(chromedp.KeyEvent("gn"))
	p.shows("h1", "Notifications")
	p.do(chromedp.KeyEvent("/"))
	p.until(`document.activeElement.id === 'q'`)
	p.do(chromedp.KeyEvent("c?")) // plain text there, not shortcuts
	p.until(`document.activeElement.value.endsWith('c?') && !document.querySelector('dialog')`)
}

func phone(t *testing.T, s *fixture) {
	a := s.join(t, "walker")
	a.post(strings.Repeat("a long post\n", 12))
	a.post(strings.Repeat("another one\n", 12))
	p := s.page(a, "/home")
	p.do(chromedp.EmulateViewport(390, 844))
	p.until(`document.querySelectorAll('.post').length === 2`)
	p.run(`scrollTo(0, document.body.scrollHeight)`)
	p.click(".post:last-child .menu > button")
	p.until(`(box => box.height > 100 && box.top >= 0 && box.left >= 0 && box.right <= innerWidth && box.bottom <= document.querySelector('header').getBoundingClientRect().top)(document.querySelector('.menu > .popup').getBoundingClientRect())`)
	onScreen := `[...document.querySelectorAll('#nav a, main a, main button')].filter(n => { const box = n.getBoundingClientRect(); return box.width > 0 && box.top >= 0 && box.bottom <= innerHeight && box.left >= 0 && box.right <= innerWidth }).map(n => n.textContent || n.ariaLabel)`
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
	p.shows(".app > #say", "notes.txt")
}

func fragments(t *testing.T, s *fixture) {
	a := s.join(t, "bookmarker")
	id, list := a.post("linked #long ago"), a.call("POST", "/v1/lists", map[string]string{"title": "Old list"})["id"].(string)
	p := s.page(a, "/#/home")
	for _, c := range []struct{ fragment, path, heading string }{
		{"/post/" + id, "/@bookmarker/" + id, "Thread"},
		{"/post/" + id + "/likes", "/post/" + id + "/likes", "Liked by"},
		{"/user/" + a.id, "/@bookmarker", "BOOKMARKER"},
		{"/tag/long", "/tags/long", "#long"},
		{"/user/@bookmarker/replies", "/@bookmarker/with_replies", "BOOKMARKER"},
		{"/list/" + list, "/list/" + list, "Old list"},
		{"/login/search?q=ago", "/search", "Search"},
		{"/public/all", "/public/all", "Public"},
		{"//elsewhere.example/home", "/elsewhere.example/home", "Page not found"},
		{"/", "/home", "Home"},
	} {
		p.run(fmt.Sprintf(`location.hash = %q`, c.fragment))
		p.until(fmt.Sprintf(`location.pathname === %q && !location.hash`, c.path))
		p.shows("main h1", c.heading)
	}

	// What a member copies from the address bar is the public page, which has a preview, and it survives a reload.
	p.click(".post .when")
	p.until(fmt.Sprintf(`location.pathname === %q`, "/@bookmarker/"+id))
	p.reload()
	p.visible(".post.focus .acts [aria-label^=Reply]")
	p.until(fmt.Sprintf(`location.pathname === %q && !location.hash`, "/@bookmarker/"+id))
	visitor := open(s.browser, t, a.url+"/@bookmarker/"+id)
	visitor.until(`document.querySelector('meta[property="og:description"]')?.content === 'linked #long ago'`)
}

func backClosesDialogs(t *testing.T, s *fixture) {
	a := s.join(t, "viewer")
	a.postPicture("look", nil)
	p := s.page(a, "/public")
	p.goTo("/home")
	p.click(".post .picture")
	p.visible(".lightbox")
	p.run(`history.back()`)
	p.until(`!document.querySelector('dialog') && location.pathname === '/home'`)

	// A dialog that is closed in another way leaves nothing in the history.
	p.click(".post .picture")
	p.click(".lightbox [aria-label=Close]")
	p.until(`!document.querySelector('dialog') && !history.state.isOverlay`)
	p.run(`history.back()`)
	p.shows("h1", "Public")
}
