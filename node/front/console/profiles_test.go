package console_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/services/social"
)

func TestProfiles(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"a profile leaves out direct messages":               profileWithoutMessages,
		"hashtags, mentions and URLs in a profile are links": bioLinks,
		"a featured hashtag becomes a tab of the profile":    featuredHashtag,
		"a profile has settings for its account":             accountSettings,
		"pictures from other websites need consent":          pictures,
		"the address bar has the link to share":              profileAddresses,
		"the Media tab keeps sensitive pictures covered":     mediaTab,
	})
}

func profileWithoutMessages(t *testing.T, s *fixture) {
	a := s.join(t, "reserved")
	s.join(t, "penpal")
	a.post("for everyone")
	for range 45 { // more than two pages
		a.post("psst, @penpal", "visibility", "direct")
	}
	if a.newest().Visibility != social.Direct {
		t.Error("the API leaves out direct messages without being asked to")
	}
	p := s.page(a, "/user/@reserved/replies")
	p.shows(".post .text", "for everyone")
	a.post("for everyone again")
	a.post("psst again, @penpal", "visibility", "direct")
	p.refreshed(`document.querySelector('.post .text').textContent === 'for everyone again' && document.querySelectorAll('.post').length === 2`)
}

func bioLinks(t *testing.T, s *fixture) {
	a := s.join(t, "linked")
	a.call("PATCH", "/v1/users/me", map[string]any{
		"bio":    "#Wine, (#größe) and @linked. See https://example.org/a_(b)#c, (www.example.de/x). Not #1, a#b, me@example.org, @far@example.org or javascript:alert(1)",
		"fields": []map[string]string{{"name": "Likes", "value": "#tea at example.com!"}},
	})
	p := s.page(a, "/user/@linked")
	p.until(`[...document.querySelectorAll('.profile :is(.bio, .fields) a')].map(n => decodeURIComponent(n.getAttribute('href'))).join(' ') ===
		'/tags/Wine /tags/größe /@linked https://example.org/a_(b)#c https://www.example.de/x /tags/tea https://example.com'`)
	p = s.page(s.join(t, "onlooker"), "/user/@linked")
	p.visible("#follow")
	p.checkLayout("profile")
}

func featuredHashtag(t *testing.T, s *fixture) {
	writer := s.join(t, "featuring")
	writer.post("with #oolong")
	writer.post("without")
	p := s.page(writer, "/settings/profile")
	p.send(`[aria-label="Feature a hashtag"]`, "tag", "#Oolong")
	p.shows("#featured-tags", "1 post")
	p.do(chromedp.Navigate(s.v.urls[0] + "/@featuring/tagged/oolong"))
	p.shows("#main[data-path] .tabs [aria-current]", "#Oolong")
	p.shows(".post:first-child", "with #oolong")
	p.lacks("main", "without")
}

// act chooses an item from the first menu of the view.
func (p *tab) act(name string) {
	p.t.Helper()
	p.click("main .menu > button")
	p.click(".popup [data-act=" + name + "]")
	p.until(`!document.querySelector('.menu .popup')`)
}

func accountSettings(t *testing.T, s *fixture) {
	a, b := s.join(t, "admirer"), s.join(t, "admired")
	a.follow(b)
	p := s.page(a, "/user/"+b.id)
	p.click("[data-act=notify]")
	p.visible(`[data-act=notify][aria-pressed="true"]`)
	p.act("note")
	p.send("dialog", "text", "met <b>once</b>")
	p.shows("#note", "met <b>once</b>")
	p.until(`!document.querySelector('dialog')`)
	p.act("languages")
	p.click("dialog [name=en]")
	p.send("dialog", "languages", "it")
	p.until(`!document.querySelector('dialog')`)
	p.act("reposts")
	p.act("feature")
	p.act("mute-author")
	p.send("dialog", "seconds", "3600")
	p.shows("#say", "Muted")
	p.shows(".profile", "Muted until")
	r := a.relationTo(b)
	if got := fmt.Sprintln(r["notify"], r["languages"], r["hide_reposts"], r["featured"], r["muting"]); got != "true [en it] true true true\n" {
		t.Errorf("the relation is %v", r)
	}
	p.goTo("/me")
	p.shows("#featured", "@admired")
}

func profileAddresses(t *testing.T, s *fixture) {
	a := s.join(t, "addressed")
	first := a.post("the first")
	a.post("an afterthought", "reply_to", first)
	a.call("PUT", "/v1/posts/"+first+"/pin", nil)
	p := s.page(a, "/me")
	p.shows("#pins", "the first")
	p.until(`location.pathname === '/@addressed'`)
	p.until(`document.querySelector('.profile-address').textContent === '@addressed@' + location.host`)
	p.run(`navigator.clipboard.writeText = async (text) => { window.copied = text }`)
	p.click("[data-act=copy-address]")
	p.until(`window.copied === '@addressed@' + location.host`)
	for from, to := range map[string]string{"/user/" + a.id: "", "/user/@addressed/replies": "/with_replies", "/#/user/" + a.id + "/tagged/tea": "/tagged/tea"} {
		p.goTo(from)
		p.until(fmt.Sprintf(`location.href === location.origin + %[1]q && document.querySelector('main .tabs [aria-current]')?.pathname === %[1]q`, "/@addressed"+to))
	}
	p.click(`.tabs [href="/@addressed/with_replies"]`)
	p.shows(".post .text", "an afterthought")

	p.click(`.profile [href="/@addressed/friends"]`)
	p.shows("h1", "Your friends")
	p.reload()
	p.shows("h1", "Your friends")

	visitor := open(s.browser, t, a.url+"/user/"+a.id)
	visitor.shows(`.profile a[href="/login/@addressed"]`, "Log in to follow")
	visitor.lacks(".profile", "your server") // the community does not federate
}

func mediaTab(t *testing.T, s *fixture) {
	a := s.join(t, "photographer")
	a.postPicture("plain", nil)
	a.postPicture("raw", map[string]any{"sensitive": true})
	a.postPicture("the end", map[string]any{"content_warning": "Spoilers"})
	for range 31 { // more than a page
		a.post("only words")
	}
	if found := a.call("GET", "/v1/users/me/posts?only_media=true", nil)["items"].([]any); len(found) != 3 {
		t.Errorf("%d posts have media", len(found))
	}
	p := s.page(a, "/me")
	p.click(`.tabs [href="/@photographer/media"]`)
	p.shows(".media-grid li:nth-child(1)", "Spoilers")
	p.shows(".media-grid li:nth-child(2)", "Sensitive content")
	p.until(`document.querySelectorAll('.media-grid li').length === 3 && document.querySelectorAll('.media-grid img').length === 1`)
	p.checkLayout("media-tab")
	p.click(".media-grid li:nth-child(2) a")
	p.visible(`.media-grid li:nth-child(2) img[alt="A dark square"]`)
	p.click(".media-grid li:nth-child(2) a")
	p.shows(".post.focus", "raw")
}

func pictures(t *testing.T, s *fixture) {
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
	a := s.join(t, "painter")
	a.call("PATCH", "/v1/users/"+a.id, map[string]string{"avatar": elsewhere.URL + "/me.svg", "header": elsewhere.URL + "/wide.svg"})
	p := s.page(a, "/user/@painter")
	p.shows(".profile", "another website")
	if n := asked.Load(); n > 0 {
		t.Errorf("asked %d times without consent", n)
	}
	p.press("Show images")
	p.until(`document.querySelector('.profile .face img')?.naturalWidth === 9 && document.querySelector('.profile .banner img').naturalWidth === 9`)
}
