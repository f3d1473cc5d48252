//go:build full

package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/testnet/browsertest"
)

func TestShell(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"every link with a fragment leads to its view":              fragments,
		"Back closes what lies over the page":                       backClosesDialogs,
		"a login lasts in other tabs":                               login,
		"seven tabs share one stream":                               sevenTabs,
		"a deep link asks for a login, and Back does not end there": deepLink,
		"keys do what the mouse does":                               keys,
		"everything is on the first screen of a phone":              phone,
		"the page goes on by itself when its node returns":          outage,
		"a toast and a dialog do not cover each other":              toasts,
	}, browsertest.WithWorker)
}

func login(t *testing.T, s *browsertest.Fixture) {
	a, next := s.Join(t, "tabs"), s.Join(t, "nextintabs")
	a.Call("POST", "/v1/lists", map[string]string{"title": "Crushes"})
	p := s.Page(a, "/home")
	p.Run(`sessionStorage.setItem('operator-token', 'known to open tabs')`)
	p.Reload()
	other := p.OpenSibling(s.Cluster.URLs[0] + "/notifications")
	other.Shows("h1", "Notifications")
	other.Until(`sessionStorage.getItem('operator-token') === 'known to open tabs' && !('operator-token' in localStorage)`)
	p.Run(`{ const really = fetch; window.held = []; window.fetch = async (path, how) => {
		const reply = await really(path, how);
		if (path.startsWith('/v1/lists')) { const text = await reply.text(); reply.text = () => new Promise((done) => held.push(() => done(text))) }
		return reply;
	} }`)
	p.GoTo("/lists")
	p.Until(`held.length > 0`)
	other.LogOut()
	p.Visible("#login") // here, too

	// A late response does not reach the next account.
	p.Send("#login", "username", next.Name, "password", "a long password")
	p.Shows("h1", "Lists")
	p.Run(`held[0]()`)
	p.GoTo("/menu")
	p.Run(`history.back()`)
	p.Shows("h1", "Lists")
	p.Lacks("main", "Crushes")
}

func sevenTabs(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "many")
	all := []*browsertest.Tab{s.Page(a, "/home")}
	for range 6 {
		all = append(all, all[0].OpenSibling(s.Cluster.URLs[0]+"/home"))
	}
	for _, p := range all {
		p.Shows("#live", "live")
	}
	a.Post("for every tab")
	for _, p := range all {
		p.Shows(".post .text", "for every tab")
	}
}

func deepLink(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "deep")
	p := browsertest.Open(s.Browser, t, a.URL+"/#/public")
	p.Shows("h1", "Public")
	p.GoTo("/bookmarks")
	p.Fill("#login-name", "deep")
	p.Fill("#login-word", "a long password")
	p.Click("#login [type=submit]")
	p.Shows("h1", "Bookmarks") // the page that was requested
	p.Run(`history.back()`)
	p.Shows("h1", "Public")
}

func keys(t *testing.T, s *browsertest.Fixture) {
	p := browsertest.Open(s.Browser, t, s.Cluster.URLs[0])
	p.Visible("#signup")
	tabTo := func(selector string) {
		t.Helper()
		for range 60 {
			p.Do(chromedp.KeyEvent(kb.Tab))
			if at, err := chromedp.Run(p.Ctx, chromedp.Evaluate[bool](`document.activeElement.matches('`+selector+`')`)); err != nil {
				t.Fatal(err)
			} else if at {
				return
			}
		}
		t.Fatalf("no way to %s by Tab", selector)
	}
	tabTo("#signup-name")
	p.Do(chromedp.KeyEvent("kay"))
	tabTo("#signup-word")
	p.Do(chromedp.KeyEvent("a long password" + kb.Enter))
	p.Shows("#account", "@kay")
	p.Visible("#skip-welcome")
	tabTo("#skip-welcome")
	p.Do(chromedp.KeyEvent(kb.Enter))
	p.GoTo("/home")
	p.Do(chromedp.KeyEvent("c"))
	p.Until(`document.activeElement.matches('dialog #new-text')`)
	p.Do(chromedp.KeyEvent("without a mouse"))
	tabTo("dialog .composer .main")
	p.Do(chromedp.KeyEvent(kb.Enter))
	p.Shows("#say", "Posted")
	p.GoTo("/me")
	p.Shows(".post .text", "without a mouse")
	p.Do(chromedp.KeyEvent("j"))
	p.Until(`document.activeElement.matches('.post')`)
	p.Do(chromedp.KeyEvent("l"))
	p.Until(`document.querySelector('.post .like').ariaPressed === 'true' && document.activeElement.matches('.post')`)
	p.Do(chromedp.KeyEvent("o"))
	p.Shows(".post.focus", "without a mouse") // not the profile of its author
	p.Do(chromedp.KeyEvent("gn"))
	p.Shows("h1", "Notifications")
	p.Do(chromedp.KeyEvent("/"))
	p.Until(`document.activeElement.id === 'q'`)
	p.Do(chromedp.KeyEvent("c?")) // plain text there, not shortcuts
	p.Until(`document.activeElement.value.endsWith('c?') && !document.querySelector('dialog')`)
}

func phone(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "walker")
	a.Post(strings.Repeat("a long post\n", 12))
	a.Post(strings.Repeat("another one\n", 12))
	p := s.Page(a, "/home")
	p.Do(chromedp.EmulateViewport(390, 844))
	p.Until(`document.querySelectorAll('.post').length === 2`)
	p.Run(`scrollTo(0, document.body.scrollHeight)`)
	p.Click(".post:last-child .menu > button")
	p.Until(`(box => box.height > 100 && box.top >= 0 && box.left >= 0 && box.right <= innerWidth && box.bottom <= document.querySelector('header').getBoundingClientRect().top)(document.querySelector('.menu > .popup').getBoundingClientRect())`)
	onScreen := `[...document.querySelectorAll('#nav a, main a, main button')].filter(n => { const box = n.getBoundingClientRect(); return box.width > 0 && box.top >= 0 && box.bottom <= innerHeight && box.left >= 0 && box.right <= innerWidth }).map(n => n.textContent || n.ariaLabel)`
	p.Until(`['Home', 'Search', 'Notifications', 'Menu'].every(name => ` + onScreen + `.some(text => text.startsWith(name)))`)
	p.GoTo("/menu")
	p.Until(`['Channels', 'Lists', 'Profile', 'Settings', 'About', 'Switch account or log out'].every(name => ` + onScreen + `.includes(name))`)

	// The cluster stays hidden until a member opens it.
	p.Until(`!/Cluster|node-/.test(document.body.textContent)`)
	p.GoTo("/about")
	p.Click("#server summary")
	p.Click("#server-details")
	p.Shows("#nav", "Cluster")
	p.Until(`!document.querySelector('#node').textContent`) // only the operator sees its name
}

func outage(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "patient")
	p := s.Page(a, "/home")
	p.Shows("#live", "live")
	p.Run(`window.really = fetch; window.fetch = () => Promise.reject(new TypeError('Failed to fetch'))`)
	p.Refreshed(`!document.querySelector('#lost').hidden`)
	a.Post("made meanwhile")
	s.Join(t, "meanwhile").Follow(a)
	p.Shows("#say", "MEANWHILE followed you")
	p.Run(`window.fetch = really`)
	p.Refreshed(`document.querySelector('#lost').hidden && document.querySelector('.post .text')?.textContent === 'made meanwhile'`)
	p.Refreshed(`document.querySelector('#nav .badge').textContent === '1'`)
}

func toasts(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "toasted"), "/home")
	p.Post("first")
	p.Do(chromedp.EmulateViewport(360, 400))
	p.Click("#nav .new")
	p.Until(`!document.querySelector('#say').checkVisibility({ opacityProperty: true })`)
	p.Click("dialog button[aria-label=Poll]")
	p.Run(strings.Replace(browsertest.Drops, "#post-text", "#new-text", 1))
	p.Shows("#say.error", "notes.txt")
	p.Run(`document.querySelector('dialog .main').scrollIntoView()`)
	p.Until(`['#say', 'dialog .main'].map(n => document.querySelector(n)).every(n => {
		const box = n.getBoundingClientRect();
		return [box.top + 2, box.bottom - 2].every(y => n.contains(document.elementFromPoint(box.left + box.width / 2, y)));
	})`)
	p.Screenshot("toast", 360, 400)
	p.Click("dialog [aria-label=Close]")
	p.Shows(".notices > #say", "notes.txt")
}

func fragments(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "bookmarker")
	id, list := a.Post("linked #long ago"), a.Call("POST", "/v1/lists", map[string]string{"title": "Old list"})["id"].(string)
	p := s.Page(a, "/#/home")
	for _, c := range []struct{ fragment, path, heading string }{
		{"/post/" + id, "/@bookmarker/" + id, "Thread"},
		{"/post/" + id + "/likes", "/post/" + id + "/likes", "Liked by"},
		{"/user/" + a.ID, "/@bookmarker", "BOOKMARKER"},
		{"/tag/long", "/tags/long", "#long"},
		{"/user/@bookmarker/replies", "/@bookmarker/with_replies", "BOOKMARKER"},
		{"/list/" + list, "/list/" + list, "Old list"},
		{"/login/search?q=ago", "/search", "Search"},
		{"/public/all", "/public/all", "Public"},
		{"//elsewhere.example/home", "/elsewhere.example/home", "Page not found"},
		{"/", "/home", "Home"},
	} {
		p.Run(fmt.Sprintf(`location.hash = %q`, c.fragment))
		p.Until(fmt.Sprintf(`location.pathname === %q && !location.hash`, c.path))
		p.Shows("main h1", c.heading)
	}

	// What a member copies from the address bar is the public page, which has a preview, and it survives a reload.
	p.Click(".post .when")
	p.Until(fmt.Sprintf(`location.pathname === %q`, "/@bookmarker/"+id))
	p.Reload()
	p.Visible(".post.focus .acts [aria-label^=Reply]")
	p.Until(fmt.Sprintf(`location.pathname === %q && !location.hash`, "/@bookmarker/"+id))
	visitor := browsertest.Open(s.Browser, t, a.URL+"/@bookmarker/"+id)
	visitor.Until(`document.querySelector('meta[property="og:description"]')?.content === 'linked #long ago'`)
}

func backClosesDialogs(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "viewer")
	a.PostPicture("look", nil)
	p := s.Page(a, "/public")
	p.GoTo("/home")
	p.Click(".post .picture")
	p.Visible(".lightbox")
	p.Run(`history.back()`)
	p.Until(`!document.querySelector('dialog') && location.pathname === '/home'`)

	// A dialog that is closed in another way leaves nothing in the history.
	p.Click(".post .picture")
	p.Click(".lightbox [aria-label=Close]")
	p.Until(`!document.querySelector('dialog') && !history.state.isOverlay`)
	p.Run(`history.back()`)
	p.Shows("h1", "Public")
}
