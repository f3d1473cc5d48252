package console_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

func TestOffline(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"the app opens offline at any path, in the reader's language": opensOffline,
		"only members get the app in place of a public page":          workerLeavesTheRest,
		"an upgrade takes over, and spares open tabs":                 upgradeSparesTabs,
		"Home is readable offline, until the member logs out":         homeIsKept,
		"the stored copy gives way to the server's":                   copyGivesWay,
		"the app can be installed":                                    installable,
	})
}

func plainPicture(t *testing.T) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, 64, 48))); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// storedFiles is an expression for the URLs in all caches.
const storedFiles = `(await Promise.all((await caches.keys()).map(async name => (await caches.open(name)).keys()))).flat().map(r => r.url)`

func opensOffline(t *testing.T, s *fixture) {
	p, x := s.behind(s.join(t, "opener"), "/home")
	p.run(`localStorage.setItem('language', 'de')`)
	p.reload()
	p.awaitWorker()
	p.eventually(`const rare = ` + storedFiles + `.filter(url => /locale-|cluster-|emoji-data-/.test(url)); return rare.length === 1 && rare[0].includes('locale-de')`)
	p.goOffline(x)
	for path, selector := range map[string]string{"/": "h1", "/settings/notifications": "#push", "/tags/grapes": "h1", "/@opener": "h1"} {
		p.do(chromedp.Navigate(x.URL + path))
		p.visible(selector)
		p.visible("#lost")
		p.until(`document.documentElement.lang === 'de' && getComputedStyle(document.body).margin === '0px'`)
	}
}

func workerLeavesTheRest(t *testing.T, s *fixture) {
	a := s.join(t, "passer")
	id := a.post("for all to see #passing")
	p, x := s.behind(a, "/home")
	p.awaitWorker()
	const isDirect = `performance.getEntriesByType('navigation')[0].name === location.href`
	for _, path := range []string{"/@passer", "/@passer/" + id, "/tags/passing", "/about"} {
		p.do(chromedp.Navigate(x.URL + path))
		p.shows("#account", "@passer")
		p.until(isDirect) // the public page would have led to /#/…
	}
	p.do(chromedp.Navigate(x.URL + "/public/local"))
	p.until(`location.pathname === '/public'`)
	for _, path := range []string{"/@passer.rss", "/tags/passing.rss", "/v1/community", "/oauth/authorize"} {
		p.do(chromedp.Navigate(x.URL + path))
		p.until(`!document.querySelector('#app')`)
	}

	p.do(chromedp.Navigate(x.URL + "/home"))
	p.click("#account button")
	p.keeps(false, a.id)
	p.do(chromedp.Navigate(x.URL + "/@passer"))
	p.shows(".public-page", "for all to see")
}

// upgraded serves another version of the app, in which the script of Settings has a new name.
func upgraded(w http.ResponseWriter, r *http.Request, node http.Handler) {
	switch {
	case strings.Contains(r.URL.Path, "/hashed/settings-new-"):
		r.URL.Path = strings.Replace(r.URL.Path, "-new-", "-", 1)
		node.ServeHTTP(w, r)
	case strings.Contains(r.URL.Path, "/hashed/settings-"):
		http.NotFound(w, r)
	case r.URL.Path == "/sw.js":
		old := httptest.NewRecorder()
		r.Header = http.Header{}
		node.ServeHTTP(old, r)
		maps.Copy(w.Header(), old.Header())
		w.Header().Del("Content-Length")
		script := regexp.MustCompile(`version:.`).ReplaceAllString(old.Body.String(), "${0}new-")
		_, _ = fmt.Fprint(w, strings.ReplaceAll(script, "/hashed/settings-", "/hashed/settings-new-"))
	default:
		node.ServeHTTP(w, r)
	}
}

func upgradeSparesTabs(t *testing.T, s *fixture) {
	p, x := s.behind(s.join(t, "upgrader"), "/home")
	p.awaitWorker()
	p.eventually(`return Boolean(await caches.open('mastodon-web'))`)
	x.inject(upgraded)
	p.run(`window.old = navigator.serviceWorker.controller; navigator.serviceWorker.ready.then(r => r.update())`)
	p.until(`navigator.serviceWorker.controller !== old`)
	p.eventually(`return !await caches.has('mastodon-web')`)
	p.awaitWorker()
	p.goOffline(x)
	p.goTo("/settings/notifications")
	p.visible("#push")

	p.goTo("/home")
	p.reload()
	p.eventually(`const names = await caches.keys(); return names.length === 1 && names[0].startsWith('app new-')`)
}

func homeIsKept(t *testing.T, s *fixture) {
	reader, writer := s.join(t, "keeper"), s.join(t, "keptwriter")
	reader.follow(writer)
	writer.send("PUT", "/v1/users/me/avatar", "image/png", plainPicture(t))
	picture := writer.send("POST", "/v1/media", "image/png", plainPicture(t))["id"].(string)
	regretted, edited := writer.post("soon regretted"), writer.post("with a tpyo")
	writer.call("POST", "/v1/posts", map[string]any{"text": "a grey day", "media": []string{picture}})
	p, x := s.behind(reader, "/home")
	p.refreshed(`document.querySelectorAll('.post').length === 3`)
	p.shows("#live", "live")
	p.keeps(true, "soon regretted", "http://"+x.Listener.Addr().String()+"/v1/media/"+picture)

	// The copy follows the stream while another view is shown, even in a page that never showed Home.
	p.awaitWorker()
	p.goTo("/menu")
	p.reload()
	p.shows("#live", "live")
	writer.call("DELETE", "/v1/posts/"+regretted, nil)
	writer.call("PATCH", "/v1/posts/"+edited, map[string]string{"text": "without a typo"})
	p.keeps(false, "soon regretted", "tpyo")

	p.goOffline(x)
	p.do(chromedp.Navigate(x.URL + "/home"))
	p.shows(".post .person", "KEPTWRITER")
	p.shows(".post .text", "without a typo")
	p.lacks("main", "soon regretted")
	p.until(`['.post .face img', '.post .media img'].every(s => document.querySelector(s)?.naturalWidth > 0)`)
	p.checkLayout("offline")
	p.do(chromedp.EmulateViewport(1400, 900)) // wide enough for the button that logs out

	p.click("#account button")
	p.keeps(false, reader.id, "keeper", "keptwriter", "a grey day", picture)
}

func copyGivesWay(t *testing.T, s *fixture) {
	a := s.join(t, "returner")
	gone := a.post("deleted meanwhile")
	p, x := s.behind(a, "/home")
	p.keeps(true, "deleted meanwhile")

	// A connection that takes requests and never answers is as common as none.
	isBack := make(chan struct{})
	x.inject(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.HasPrefix(r.URL.Path, "/v1/timelines/") {
			select {
			case <-isBack:
			case <-r.Context().Done():
			}
		}
		node.ServeHTTP(w, r)
	})
	p.reload()
	p.visible(".stored-copy")
	p.shows(".post .text", "deleted meanwhile")
	a.call("DELETE", "/v1/posts/"+gone, nil)
	a.post("written meanwhile")
	close(isBack)
	p.shows(".post .text", "written meanwhile")
	p.until(`!document.querySelector('.stored-copy') && document.querySelectorAll('.post').length === 1`)
	p.keeps(false, "deleted meanwhile")
}

// ownProfile opens a view in the browser's default profile. The others are incognito, where browsers
// neither install apps nor show notifications. The proxy's port keeps the storage apart.
func (s *fixture) ownProfile(a *account, path string) (*tab, *proxy) {
	a.t.Helper()
	x := newProxy(a.t, a.url)
	p := openWith(s.browser, a.t, x.URL+"/login")
	a.t.Cleanup(p.checkNoErrors)
	p.logInAs(a)
	p.do(chromedp.Navigate(x.URL + path))
	return p, x
}

// logInAs logs in through the form that the page shows.
func (p *tab) logInAs(a *account) {
	p.t.Helper()
	p.fill("#login [name=username]", a.name)
	p.fill("#login [name=password]", "a long password")
	p.click("#login [type=submit]")
	p.shows("#account", "@"+a.name)
}

func installable(t *testing.T, s *fixture) {
	a := s.join(t, "installer")
	p, _ := (&fixture{fullChromium(t), s.v}).ownProfile(a, "/menu")
	p.shows("h1", "Menu")
	found, err := chromedp.Call(p.ctx, page.GetInstallabilityErrors, cdp.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range found.InstallabilityErrors {
		t.Error("not installable:", e.ErrorID)
	}
	p.run(`document.documentElement.dataset.theme = 'light'`)
	p.eventually(`const manifest = await (await fetch('/manifest.webmanifest')).json();
		const rgb = (color) => Object.assign(document.createElement('p').style, { color }).color;
		const ground = (selector) => getComputedStyle(document.querySelector(selector)).backgroundColor;
		const pages = await Promise.all(manifest.shortcuts.map(({ url }) => fetch(url)));
		return rgb(manifest.background_color) === ground('body') && rgb(manifest.theme_color) === ground('main .top') && pages.every(page => page.ok)`)

	p.run(`dispatchEvent(Object.assign(new Event('beforeinstallprompt'), { prompt: async () => { window.isAsked = true } }))`)
	p.click("#install")
	p.until(`window.isAsked && !document.querySelector('#install')`)

	p.run(`navigator.setAppBadge = async (count) => { window.badge = count }`)
	s.join(t, "badger").follow(a)
	p.refreshed(`window.badge === 1`)
}
