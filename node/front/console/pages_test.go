package console_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color/palette"
	"image/gif"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/node/client"
)

func TestPublicPages(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"public pages lead members on, and visitors to the login":       publicPages,
		"a visitor on the way to a page is asked to log in, not thrown": visitors,
		"a visitor follows from their own server without JavaScript":    followFromElsewhere,
		"pictures, warnings and polls work in Arabic":                   publicPosts,
	})
}

// publicPages has a cluster of its own, since it writes the community's terms.
func publicPages(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	url, ada := s.v.urls[0], s.admin(t, "ada")
	public, private := ada.post("for all #tea", "reply_to", ada.post("Tea?")), ada.post("for followers", "visibility", "followers")
	ada.post("And cake.", "reply_to", public)

	member := s.page(ada, "/moderation/community")
	member.send("#terms", "text", "Be <b>good</b>.")
	member.shows("#say", "saved")
	member.goTo("/about")
	member.visible(`main [href="/terms-of-service"]`)
	for path, view := range map[string]string{
		"/@ada": "", "/@ada/with_replies": "", "/tags/tea": "", "/about": "", "/settings/profile": "", "/@ada/" + private: "",
		"/@ada/" + private + "/reply": "/@ada/" + private,
	} {
		if view == "" {
			view = path
		}
		member.run(fmt.Sprintf("window.isOld = true; location.href = %q", path))
		member.until(fmt.Sprintf("!window.isOld && Boolean(document.querySelector('#account')) && location.pathname + location.hash === %q", view))
	}
	member.do(chromedp.Navigate(url + "/share?text=Read+this&url=https://tea.example/"))
	member.until(`[...document.querySelectorAll('textarea')].some(n => n.value.includes('Read this'))`)
	member.do(chromedp.Navigate(url + "/terms"))
	member.shows("main", "Be <b>good</b>.")
	member.shows(`.masthead [href="/home"]`, "Home")

	visitor := open(s.browser, t, url)
	visitor.visible(`#signup [href="/terms-of-service"]`)
	for i, path := range []string{"/about", "/terms", "/@ada", "/@ada/" + public, "/tags/tea", "/@ada/" + private} {
		visitor.do(chromedp.EmulateViewport(360, 800), chromedp.Navigate(url+path))
		visitor.until(`document.documentElement.scrollWidth <= innerWidth`)
		visitor.checkAccessible(path)
		visitor.screenshot(fmt.Sprint("public-page-", i), 360, 800)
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
	for _, page := range [][2]string{{"/tags/visited", ".public-page .post"}, {"/#/tag/visited", ".post .like"}} {
		p.do(chromedp.Navigate(s.v.urls[0] + page[0]))
		p.visible(page[1])
		p.do(chromedp.KeyEvent(kb.Tab))
		p.until(`document.activeElement.className === 'skip'`)
		p.do(chromedp.KeyEvent(kb.Enter))
		p.until(`document.activeElement.id === 'main'`)
		p.shows("h1", "#visited") // rather than "there is no such page"
	}
	p.click(".post .like")
	p.visible("#login")
}

// followFromElsewhere has a cluster of its own, since it federates.
func followFromElsewhere(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1, func(v *testCluster) { v.publicURL = "https://tea.example" })}
	s.admin(t, "ada").call("PATCH", "/v1/moderation/settings", map[string]string{"federation": "open"})
	theirs := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s %s of %s, from %q", r.Method, r.URL.Path, r.URL.Query().Get("uri"), r.Referer())
	}))
	t.Cleanup(theirs.Close)

	p := open(s.browser, t, s.v.urls[0]+"/@ada/follow")
	p.visible("[data-copy]")
	p.checkLayout("public-follow")
	p.allowScripts(false)
	p.do(chromedp.Navigate(s.v.urls[0]))
	p.visible(`main [href="/about"]`)
	p.screenshot("without-javascript", 900, 600)
	p.do(chromedp.Navigate(s.v.urls[0] + "/@ada"))
	p.shows(".profile", "@ada@tea.example")
	p.click("#follow")
	p.fill("#address", "@me")
	p.click("#elsewhere [type=submit]")
	p.shows("[role=alert]", "does not name a server")
	p.checkNoErrors()
	p.fill("#address", "@me@"+theirs.Listener.Addr().String())
	p.click("#elsewhere [type=submit]")
	p.shows("body", `GET /authorize_interaction of https://tea.example/@ada, from ""`)
}

func publicPosts(t *testing.T, s *fixture) {
	author := s.join(t, "painter")
	var animation bytes.Buffer
	frame := image.NewPaletted(image.Rect(0, 0, 900, 500), palette.Plan9)
	if err := gif.EncodeAll(&animation, &gif.GIF{Image: []*image.Paletted{frame, frame}, Delay: []int{10, 10}}); err != nil {
		t.Fatal(err)
	}
	m, err := client.New(author.url, client.WithToken(author.token)).Upload(t.Context(), &animation, "Night, twice")
	if err != nil {
		t.Fatal(err)
	}
	author.call("POST", "/v1/posts", map[string]any{"text": "مساء الخير\nGood evening, friends.", "media": []string{m.ID}, "sensitive": true})
	author.call("POST", "/v1/posts", map[string]any{"text": "Which?", "poll": map[string]any{"options": []string{"a", "b"}, "ends_at": time.Now().Add(time.Hour)}})
	author.post("The butler", "content_warning", "Spoilers")

	p := open(s.browser, t, author.url+"/healthz")
	if _, err := chromedp.Call(p.ctx, emulation.SetUserAgentOverride, emulation.SetUserAgentOverrideParams{UserAgent: "Mozilla/5.0", AcceptLanguage: "ar-EG"}); err != nil {
		t.Fatal(err)
	}
	p.do(chromedp.Navigate(author.url + "/@painter"))
	p.shows(".tabs", "المنشورات والردود")
	p.until(`getComputedStyle(document.body).direction === 'rtl' && /\p{Script=Arabic}/u.test(document.querySelector('.when').textContent)`)

	// The text is shown, and its English line ends with the full stop.
	p.visible(".post:has(.veil) .text")
	p.until(`(text => {
		const left = (at) => (r => (r.setStart(text, at), r.setEnd(text, at + 1), r.getBoundingClientRect().left))(new Range());
		return left(text.length - 1) > left(text.data.indexOf('Good'));
	})(document.querySelector('.post:has(.veil) .text').firstChild)`)
	p.until(`!document.querySelector('.media img').checkVisibility()`)
	p.checkLayout("public-profile-arabic")
	p.click(".veil")
	p.click(".alt summary")
	p.visible(".alt .text")
	p.until(fmt.Sprintf(`(img => (img.scrollIntoView(), img.currentSrc.endsWith(%q)))(document.querySelector('.media img'))`, m.URL))
	p.click(".cover")
	p.visible(".cover + .text")
	p.checkAccessible("opened posts")
	p.screenshot("public-profile-opened", 700, 1400)
	p.checkNoErrors()
}
