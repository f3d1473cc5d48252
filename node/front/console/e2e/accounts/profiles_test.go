//go:build full

package accounts_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/services/social"
	"grapevine/testnet/browsertest"
)

func TestProfiles(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"a profile leaves out direct messages":               profileWithoutMessages,
		"hashtags, mentions and URLs in a profile are links": bioLinks,
		"a featured hashtag becomes a tab of the profile":    featuredHashtag,
		"a profile has settings for its account":             accountSettings,
		"pictures from other websites need consent":          pictures,
		"the address bar has the link to share":              profileAddresses,
		"the Media tab keeps sensitive pictures covered":     mediaTab,
	})
}

func profileWithoutMessages(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "reserved")
	s.Join(t, "penpal")
	a.Post("for everyone")
	for range 45 { // more than two pages
		a.Post("psst, @penpal", "visibility", "direct")
	}
	if a.Newest().Visibility != social.Direct {
		t.Error("the API leaves out direct messages without being asked to")
	}
	p := s.Page(a, "/user/@reserved/replies")
	p.Shows(".post .text", "for everyone")
	a.Post("for everyone again")
	a.Post("psst again, @penpal", "visibility", "direct")
	p.Refreshed(`document.querySelector('.post .text').textContent === 'for everyone again' && document.querySelectorAll('.post').length === 2`)
}

func bioLinks(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "linked")
	a.Call("PATCH", "/v1/users/me", map[string]any{
		"bio":    "#Wine, (#größe) and @linked. See https://example.org/a_(b)#c, (www.example.de/x). Not #1, a#b, me@example.org, @far@example.org or javascript:alert(1)",
		"fields": []map[string]string{{"name": "Likes", "value": "#tea at example.com!"}},
	})
	p := s.Page(a, "/user/@linked")
	p.Until(`[...document.querySelectorAll('.profile :is(.bio, .fields) a')].map(n => decodeURIComponent(n.getAttribute('href'))).join(' ') ===
		'/tags/Wine /tags/größe /@linked https://example.org/a_(b)#c https://www.example.de/x /tags/tea https://example.com'`)
	p = s.Page(s.Join(t, "onlooker"), "/user/@linked")
	p.Visible("#follow")
	p.CheckLayout("profile")
}

func featuredHashtag(t *testing.T, s *browsertest.Fixture) {
	writer := s.Join(t, "featuring")
	writer.Post("with #oolong")
	writer.Post("without")
	p := s.Page(writer, "/settings/profile")
	p.Send(`[aria-label="Feature a hashtag"]`, "tag", "#Oolong")
	p.Shows("#featured-tags", "1 post")
	p.Do(chromedp.Navigate(s.Cluster.URLs[0] + "/@featuring/tagged/oolong"))
	p.Shows("#main[data-path] .tabs [aria-current]", "#Oolong")
	p.Shows(".post:first-child", "with #oolong")
	p.Lacks("main", "without")
}

func accountSettings(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "admirer"), s.Join(t, "admired")
	a.Follow(b)
	p := s.Page(a, "/user/"+b.ID)
	p.Click("[data-act=notify]")
	p.Visible(`[data-act=notify][aria-pressed="true"]`)
	p.Act("note")
	p.Send("dialog", "text", "met <b>once</b>")
	p.Shows("#note", "met <b>once</b>")
	p.Until(`!document.querySelector('dialog')`)
	p.Act("languages")
	p.Click("dialog [name=en]")
	p.Send("dialog", "languages", "it")
	p.Until(`!document.querySelector('dialog')`)
	p.Act("reposts")
	p.Act("feature")
	p.Act("mute-author")
	p.Send("dialog", "seconds", "3600")
	p.Shows("#say", "Muted")
	p.Shows(".profile", "Muted until")
	r := relationTo(a, b)
	if got := fmt.Sprintln(r["notify"], r["languages"], r["hide_reposts"], r["featured"], r["muting"]); got != "true [en it] true true true\n" {
		t.Errorf("the relation is %v", r)
	}
	p.GoTo("/me")
	p.Shows("#featured", "@admired")
}

func profileAddresses(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "addressed")
	first := a.Post("the first")
	a.Post("an afterthought", "reply_to", first)
	a.Call("PUT", "/v1/posts/"+first+"/pin", nil)
	p := s.Page(a, "/me")
	p.Shows("#pins", "the first")
	p.Until(`location.pathname === '/@addressed'`)
	p.Until(`document.querySelector('.profile-address').textContent === '@addressed@' + location.host`)
	p.Run(`navigator.clipboard.writeText = async (text) => { window.copied = text }`)
	p.Click("[data-act=copy-address]")
	p.Until(`window.copied === '@addressed@' + location.host`)
	for from, to := range map[string]string{"/user/" + a.ID: "", "/user/@addressed/replies": "/with_replies", "/#/user/" + a.ID + "/tagged/tea": "/tagged/tea"} {
		p.GoTo(from)
		p.Until(fmt.Sprintf(`location.href === location.origin + %[1]q && document.querySelector('main .tabs [aria-current]')?.pathname === %[1]q`, "/@addressed"+to))
	}
	p.Click(`.tabs [href="/@addressed/with_replies"]`)
	p.Shows(".post .text", "an afterthought")

	p.Click(`.profile [href="/@addressed/friends"]`)
	p.Shows("h1", "Your friends")
	p.Reload()
	p.Shows("h1", "Your friends")

	visitor := browsertest.Open(s.Browser, t, a.URL+"/user/"+a.ID)
	visitor.Shows(`.profile a[href="/login/@addressed"]`, "Log in to follow")
	visitor.Lacks(".profile", "your server") // the community does not federate
}

func mediaTab(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "photographer")
	a.PostPicture("plain", nil)
	a.PostPicture("raw", map[string]any{"sensitive": true})
	a.PostPicture("the end", map[string]any{"content_warning": "Spoilers"})
	for range 31 { // more than a page
		a.Post("only words")
	}
	if found := a.Call("GET", "/v1/users/me/posts?only_media=true", nil)["items"].([]any); len(found) != 3 {
		t.Errorf("%d posts have media", len(found))
	}
	p := s.Page(a, "/me")
	p.Click(`.tabs [href="/@photographer/media"]`)
	p.Shows(".media-grid li:nth-child(1)", "Spoilers")
	p.Shows(".media-grid li:nth-child(2)", "Sensitive content")
	p.Until(`document.querySelectorAll('.media-grid li').length === 3 && document.querySelectorAll('.media-grid img').length === 1`)
	p.CheckLayout("media-tab")
	p.Click(".media-grid li:nth-child(2) a")
	p.Visible(`.media-grid li:nth-child(2) img[alt="A dark square"]`)
	p.Click(".media-grid li:nth-child(2) a")
	p.Shows(".post.focus", "raw")
}

func pictures(t *testing.T, s *browsertest.Fixture) {
	var asked atomic.Int32
	elsewhere := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if referer := r.Header.Get("Referer"); referer != "" {
			t.Errorf("the other website learns of %s", referer)
		}
		w.Header().Set("Content-Type", "image/svg+xml")
		fmt.Fprint(w, `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>`)
	}))
	t.Cleanup(elsewhere.Close)
	a := s.Join(t, "painter")
	a.Call("PATCH", "/v1/users/"+a.ID, map[string]string{"avatar": elsewhere.URL + "/me.svg", "header": elsewhere.URL + "/wide.svg"})
	p := s.Page(a, "/user/@painter")
	p.Shows(".profile", "another website")
	if n := asked.Load(); n > 0 {
		t.Errorf("asked %d times without consent", n)
	}
	p.Press("Show images")
	p.Until(`document.querySelector('.profile .face img')?.naturalWidth === 9 && document.querySelector('.profile .banner img').naturalWidth === 9`)
}
