//go:build full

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

	"grapevine/testnet/browsertest"
)

func TestOffline(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"the app opens offline at any path, in the reader's language": opensOffline,
		"only members get the app in place of a public page":          workerLeavesTheRest,
		"an upgrade takes over, and spares open tabs":                 upgradeSparesTabs,
		"Home is readable offline, until the member logs out":         homeIsKept,
		"the stored copy gives way to the server's":                   copyGivesWay,
		"the app can be installed":                                    installable,
	}, browsertest.WithWorker)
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

func opensOffline(t *testing.T, s *browsertest.Fixture) {
	p, x := s.Behind(s.Join(t, "opener"), "/home")
	p.Run(`localStorage.setItem('language', 'de')`)
	p.Reload()
	p.AwaitWorker()
	p.Eventually(`const rare = ` + storedFiles + `.filter(url => /locale-|cluster-|emoji-data-/.test(url)); return rare.length === 1 && rare[0].includes('locale-de')`)
	p.GoOffline(x)
	for path, selector := range map[string]string{"/": "h1", "/settings/notifications": "#push", "/tags/grapes": "h1", "/@opener": "h1"} {
		p.Do(chromedp.Navigate(x.URL + path))
		p.Visible(selector)
		p.Visible("#lost")
		p.Until(`document.documentElement.lang === 'de' && getComputedStyle(document.body).margin === '0px'`)
	}
}

func workerLeavesTheRest(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "passer")
	id := a.Post("for all to see #passing")
	p, x := s.Behind(a, "/home")
	p.AwaitWorker()
	const isDirect = `performance.getEntriesByType('navigation')[0].name === location.href`
	for _, path := range []string{"/@passer", "/@passer/" + id, "/tags/passing", "/about"} {
		p.Do(chromedp.Navigate(x.URL + path))
		p.Shows("#account", "@passer")
		p.Until(isDirect) // the public page would have led to /#/…
	}
	p.Do(chromedp.Navigate(x.URL + "/public/local"))
	p.Until(`location.pathname === '/public'`)
	for _, path := range []string{"/@passer.rss", "/tags/passing.rss", "/v1/community", "/oauth/authorize"} {
		p.Do(chromedp.Navigate(x.URL + path))
		p.Until(`!document.querySelector('#app')`)
	}

	p.Do(chromedp.Navigate(x.URL + "/home"))
	p.LogOut()
	p.Keeps(false, a.ID)
	p.Do(chromedp.Navigate(x.URL + "/@passer"))
	p.Shows(".public-page", "for all to see")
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

func upgradeSparesTabs(t *testing.T, s *browsertest.Fixture) {
	p, x := s.Behind(s.Join(t, "upgrader"), "/home")
	p.AwaitWorker()
	p.Eventually(`return Boolean(await caches.open('mastodon-web'))`)
	x.Inject(upgraded)
	p.Run(`window.old = navigator.serviceWorker.controller; navigator.serviceWorker.ready.then(r => r.update())`)
	p.Until(`navigator.serviceWorker.controller !== old`)
	p.Eventually(`return !await caches.has('mastodon-web')`)
	p.AwaitWorker()
	p.GoOffline(x)
	p.GoTo("/settings/notifications")
	p.Visible("#push")

	p.GoTo("/home")
	p.Reload()
	p.Eventually(`const names = await caches.keys(); return names.length === 1 && names[0].startsWith('app new-')`)
}

func homeIsKept(t *testing.T, s *browsertest.Fixture) {
	reader, writer := s.Join(t, "keeper"), s.Join(t, "keptwriter")
	reader.Follow(writer)
	writer.Send("PUT", "/v1/users/me/avatar", "image/png", plainPicture(t))
	picture := writer.Send("POST", "/v1/media", "image/png", plainPicture(t))["id"].(string)
	regretted, edited := writer.Post("soon regretted"), writer.Post("with a tpyo")
	writer.Call("POST", "/v1/posts", map[string]any{"text": "a grey day", "media": []string{picture}})
	p, x := s.Behind(reader, "/home")
	p.Refreshed(`document.querySelectorAll('.post').length === 3`)
	p.Shows("#live", "live")
	p.Keeps(true, "soon regretted", "http://"+x.Listener.Addr().String()+"/v1/media/"+picture)

	// The copy follows the stream while another view is shown, even in a page that never showed Home.
	p.AwaitWorker()
	p.GoTo("/menu")
	p.Reload()
	p.Shows("#live", "live")
	writer.Call("DELETE", "/v1/posts/"+regretted, nil)
	writer.Call("PATCH", "/v1/posts/"+edited, map[string]string{"text": "without a typo"})
	p.Keeps(false, "soon regretted", "tpyo")

	p.GoOffline(x)
	p.Do(chromedp.Navigate(x.URL + "/home"))
	p.Shows(".post .person", "KEPTWRITER")
	p.Shows(".post .text", "without a typo")
	p.Lacks("main", "soon regretted")
	p.Until(`['.post .face img', '.post .media img'].every(s => document.querySelector(s)?.naturalWidth > 0)`)
	p.CheckLayout("offline")
	p.Do(chromedp.EmulateViewport(1400, 900)) // wide enough for the button that logs out

	p.LogOut()
	p.Keeps(false, reader.ID, "keeper", "keptwriter", "a grey day", picture)
}

func copyGivesWay(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "returner")
	gone := a.Post("deleted meanwhile")
	p, x := s.Behind(a, "/home")
	p.Keeps(true, "deleted meanwhile")

	// A connection that takes requests and never answers is as common as none.
	isBack := make(chan struct{})
	x.Inject(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.HasPrefix(r.URL.Path, "/v1/timelines/") {
			select {
			case <-isBack:
			case <-r.Context().Done():
			}
		}
		node.ServeHTTP(w, r)
	})
	p.Reload()
	p.Visible(".stored-copy")
	p.Shows(".post .text", "deleted meanwhile")
	a.Call("DELETE", "/v1/posts/"+gone, nil)
	a.Post("written meanwhile")
	close(isBack)
	p.Shows(".post .text", "written meanwhile")
	p.Until(`!document.querySelector('.stored-copy') && document.querySelectorAll('.post').length === 1`)
	p.Keeps(false, "deleted meanwhile")
}

// ownProfile opens a view in the browser's default profile. The others are incognito, where browsers
// neither install apps nor show notifications. The proxy's port keeps the storage apart.
func ownProfile(s *browsertest.Fixture, a *browsertest.Account, path string) (*browsertest.Tab, *browsertest.Proxy) {
	a.T.Helper()
	x := browsertest.NewProxy(a.T, a.URL)
	p := browsertest.OpenWith(s.Browser, a.T, x.URL+"/login")
	a.T.Cleanup(p.CheckNoErrors)
	logInAs(p, a)
	p.Do(chromedp.Navigate(x.URL + path))
	return p, x
}

// logInAs logs in through the form that the page shows.
func logInAs(p *browsertest.Tab, a *browsertest.Account) {
	p.T.Helper()
	p.Fill("#login [name=username]", a.Name)
	p.Fill("#login [name=password]", "a long password")
	p.Click("#login [type=submit]")
	p.Shows("#account", "@"+a.Name)
}

func installable(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "installer")
	p, _ := ownProfile(&browsertest.Fixture{Browser: browsertest.FullChromium(t), Cluster: s.Cluster}, a, "/menu")
	p.Shows("h1", "Menu")
	found, err := chromedp.Call(p.Ctx, page.GetInstallabilityErrors, cdp.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range found.InstallabilityErrors {
		t.Error("not installable:", e.ErrorID)
	}
	p.Run(`document.documentElement.dataset.theme = 'light'`)
	p.Eventually(`const manifest = await (await fetch('/manifest.webmanifest')).json();
		const rgb = (color) => Object.assign(document.createElement('p').style, { color }).color;
		const ground = (selector) => getComputedStyle(document.querySelector(selector)).backgroundColor;
		const pages = await Promise.all(manifest.shortcuts.map(({ url }) => fetch(url)));
		return rgb(manifest.background_color) === ground('body') && rgb(manifest.theme_color) === ground('main .top') && pages.every(page => page.ok)`)

	p.Run(`dispatchEvent(Object.assign(new Event('beforeinstallprompt'), { prompt: async () => { window.isAsked = true } }))`)
	p.Click("#install")
	p.Until(`window.isAsked && !document.querySelector('#install')`)

	p.Run(`navigator.setAppBadge = async (count) => { window.badge = count }`)
	s.Join(t, "badger").Follow(a)
	p.Refreshed(`window.badge === 1`)
}
