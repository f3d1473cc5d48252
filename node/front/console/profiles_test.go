package console_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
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
		"blocked and muted accounts are listed":              blocked,
		"a profile has settings for its account":             accountSettings,
		"pictures from other websites need consent":          pictures,
		"trends are explored, removed and restored":          exploring,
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
		'#/tag/Wine #/tag/größe #/user/@linked https://example.org/a_(b)#c https://www.example.de/x #/tag/tea https://example.com'`)
	p = s.page(s.join(t, "onlooker"), "/user/@linked")
	p.visible("#follow")
	p.checkLayout("profile")
}

func featuredHashtag(t *testing.T, s *fixture) {
	writer := s.join(t, "featuring")
	writer.post("with #oolong")
	writer.post("without")
	p := s.page(writer, "/settings")
	p.send(`[aria-label="Feature a hashtag"]`, "tag", "#Oolong")
	p.shows("#featured-tags", "1 post")
	p.do(chromedp.Navigate(s.v.urls[0] + "/@featuring/tagged/oolong"))
	p.shows(".tabs [aria-current]", "#Oolong")
	p.shows(".post:first-child", "with #oolong")
}

func blocked(t *testing.T, s *fixture) {
	a, b := s.join(t, "quiet"), s.join(t, "noisy")
	for _, c := range []struct{ relation, hash, undo string }{{"mutes", "#/muted", "Unmute"}, {"blocks", "#/blocked", "Unblock"}} {
		a.call("PUT", "/v1/users/"+a.id+"/"+c.relation+"/"+b.id, nil)
		p := s.page(a, c.hash)
		p.shows("li .person", "@noisy")
		p.shows("li button", c.undo)
		p.click("li button")
		p.until(`!document.querySelector('li button').textContent.includes('` + c.undo + `')`)
		if left := a.call("GET", "/v1/users/"+a.id+"/"+c.relation, nil)["items"].([]any); len(left) != 0 {
			t.Errorf("%s: %v", c.relation, left)
		}
	}
}

func accountSettings(t *testing.T, s *fixture) {
	a, b := s.join(t, "admirer"), s.join(t, "admired")
	a.call("PUT", "/v1/users/me/following/"+b.id, nil)
	p := s.page(a, "/user/"+b.id)
	p.press("Notify me of posts")
	p.until(`document.querySelector('.profile').textContent.includes('Stop notifying')`)
	p.press("Add note")
	p.send("dialog", "text", "met <b>once</b>")
	p.shows("#note", "met <b>once</b>")
	p.press("Mute with options")
	p.run(`document.querySelector('dialog select').value = '3600'`)
	p.send("dialog")
	p.shows(".profile", "Muted until")
	p.press("Feature on my profile")
	p.until(`document.querySelector('.profile').textContent.includes('Stop featuring')`)
	p.goTo("/user/" + a.id)
	p.shows("#featured", "@admired")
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
	p.click(".profile p button")
	p.until(`document.querySelector('.profile .face img')?.naturalWidth === 9 && document.querySelector('.profile .banner').naturalWidth === 9`)
}

// exploring has a cluster of its own, so that no other test changes its trends.
func exploring(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	ada, mia := s.join(t, "ada"), s.admin(t, "mia")
	mia.call("PUT", "/v1/posts/"+ada.post("ripe: https://example.org/grapes")+"/like", nil)
	p := s.page(mia, "/search")
	for _, list := range []string{"posts", "links"} {
		p.until(strings.ReplaceAll(`fetch('/v1/trends/LIST').then(r => r.json()).then(r => { window.LIST_trend = r.items.length }) && window.LIST_trend === 1`, "LIST", list))
	}
	p.reload()
	p.shows(".post .preview", "All about <b>grapes")
	p.shows("#links .preview", "All about <b>grapes")
	p.checkAccessible("trends")
	p.click(`#links a[href^="#/search"]`)
	p.until(`!document.querySelector('#links') && document.querySelector('.post .text')?.textContent.includes('ripe')`)

	p.goTo("/moderation/trends")
	p.click("#trending-links button")
	p.shows("#removed-trends", "https://example.org/grapes")
	p.shows("#trending-links", "None")
	p.press("Restore")
	p.shows("#trending-links", "All about <b>grapes")
}
