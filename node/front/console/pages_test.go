package console_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestPublicPages(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"public pages lead members on, and visitors to the login":       publicPages,
		"a visitor on the way to a page is asked to log in, not thrown": visitors,
	})
}

// publicPages has a cluster of its own, since it writes the community's terms.
func publicPages(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	url, ada := s.v.urls[0], s.admin(t, "ada")
	public := ada.post("for all #tea")
	private := ada.call("POST", "/v1/posts", map[string]string{"text": "for followers", "visibility": "followers"})["id"].(string)

	member := s.page(ada, "/moderation/community")
	member.send("#terms", "text", "Be <b>good</b>.")
	member.shows("#say", "saved")
	member.goTo("/about")
	member.visible(`main [href="/terms-of-service"]`)
	for path, view := range map[string]string{
		"/@ada": "#/user/@ada", "/@ada/with_replies": "#/user/@ada/replies", "/tags/tea": "#/tag/tea", "/about": "#/about", "/settings/profile": "#/settings",
		"/@ada/" + private: "#/post/" + private,
	} {
		member.run(fmt.Sprintf("window.isOld = true; location.href = %q", path))
		member.until(fmt.Sprintf("!window.isOld && location.pathname + location.hash === '/%s'", view))
	}
	member.do(chromedp.Navigate(url + "/share?text=Read+this&url=https://tea.example/"))
	member.click("dialog [type=submit]")
	member.shows(".post .text", "Read this")
	member.do(chromedp.Navigate(url + "/terms"))
	member.shows("main", "Be <b>good</b>.")
	member.checkNoErrors()

	visitor := open(s.browser, t, url)
	visitor.visible(`#signup [href="/terms-of-service"]`)
	visitor.do(chromedp.EmulateViewport(360, 800))
	for _, path := range []string{"/about", "/terms", "/@ada", "/@ada/" + public, "/tags/tea", "/@ada/" + private} {
		visitor.do(chromedp.Navigate(url + path))
		visitor.until(`document.documentElement.scrollWidth <= innerWidth`)
		visitor.checkAccessible(path)
	}
	visitor.shows("h1", "Page not found")
	visitor.click("main [data-login]")
	visitor.send("#login", "username", "ada", "password", "a long password")
	visitor.shows(".post.focus", "for followers")
	visitor.checkNoErrors()
}

func visitors(t *testing.T, s *fixture) {
	id := s.join(t, "visited").post("for all #visited")
	p := open(s.browser, t, s.v.urls[1]+"/@visited/"+id)
	p.shows(".post.focus", "for all")
	p.do(chromedp.Navigate(s.v.urls[0] + "/@visited"))
	p.shows(".profile h1", "VISITED")
	p.do(chromedp.Navigate(s.v.urls[0] + "/tags/visited"))
	p.do(chromedp.KeyEvent(kb.Tab))
	p.until(`document.activeElement.className === 'skip'`)
	p.do(chromedp.KeyEvent(kb.Enter))
	p.until(`document.activeElement.id === 'main'`)
	p.shows("h1", "#visited")
	p.do(chromedp.Navigate(s.v.urls[0] + "/#/tag/visited"))
	p.visible(".post .like")
	p.do(chromedp.KeyEvent(kb.Tab))
	p.until(`document.activeElement.className === 'skip'`)
	p.do(chromedp.KeyEvent(kb.Enter))
	p.until(`document.activeElement.id === 'main'`)
	p.shows("h1", "#visited") // rather than "there is no such page"
	p.click(".post .like")
	p.visible("#login")
}
