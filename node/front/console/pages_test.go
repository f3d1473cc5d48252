//go:build full

package console_test

import (
	"bytes"
	"encoding/json"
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
	"grapevine/testnet/browsertest"
	"grapevine/testnet/testenv"
)

func TestPublicPages(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"public pages lead members on, and visitors to the login":       publicPages,
		"a visitor on the way to a page is asked to log in, not thrown": visitors,
		"a visitor follows from their own server without JavaScript":    followFromElsewhere,
		"pictures, warnings and polls work in Arabic":                   publicPosts,
		"a post that another site embeds fits its frame":                embeddedPosts,
	}, browsertest.WithWorker)
}

// embeddedPosts has our own markup, and that which Mastodon gives out.
func embeddedPosts(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1, browsertest.WithWorker)}
	url := s.Cluster.URLs[0]
	post := url + "/@ada/" + s.Admin(t, "ada").Post("Green tea")
	reply := testenv.Must(http.Get(url + "/api/oembed?url=" + post))
	defer reply.Body.Close()
	var embed struct{ HTML string }
	if err := json.NewDecoder(reply.Body).Decode(&embed); err != nil {
		t.Fatal(err)
	}
	blog := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<html lang=en><title>Blog</title><main><h1>Blog</h1><blockquote class="mastodon-embed" data-embed-url="%s/embed"><a>A post</a></blockquote>%s</main>`, post, embed.HTML)
	}))
	defer blog.Close()
	visitor := browsertest.Open(s.Browser, t, url)
	visitor.Do(chromedp.Navigate(blog.URL))
	visitor.Until(`[...document.querySelectorAll('iframe')].filter(f => f.height > 50 && f.height < 400).length === 2`)
	visitor.Screenshot("embedded-posts", 700, 600)
}

// publicPages has a cluster of its own, since it writes the community's terms.
func publicPages(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1, browsertest.WithWorker)}
	url, ada := s.Cluster.URLs[0], s.Admin(t, "ada")
	public, private := ada.Post("for all #tea", "reply_to", ada.Post("Tea?")), ada.Post("for followers", "visibility", "followers")
	ada.Post("And cake.", "reply_to", public)

	member := s.Page(ada, "/moderation/community")
	member.Send("#terms", "text", "Be <b>good</b>.")
	member.Shows("#say", "saved")
	member.GoTo("/about")
	member.Visible(`main [href="/terms-of-service"]`)
	for path, view := range map[string]string{
		"/@ada": "", "/@ada/with_replies": "", "/tags/tea": "", "/about": "", "/settings/profile": "", "/@ada/" + private: "",
		"/@ada/" + private + "/reply": "/@ada/" + private,
	} {
		if view == "" {
			view = path
		}
		member.Run(fmt.Sprintf("window.isOld = true; location.href = %q", path))
		member.Until(fmt.Sprintf("!window.isOld && Boolean(document.querySelector('#account')) && location.pathname + location.hash === %q", view))
	}
	member.Do(chromedp.Navigate(url + "/share?text=Read+this&url=https://tea.example/"))
	member.Until(`[...document.querySelectorAll('textarea')].some(n => n.value.includes('Read this'))`)
	member.Do(chromedp.Navigate(url + "/terms"))
	member.Shows("main", "Be <b>good</b>.")
	member.Shows(`.masthead [href="/home"]`, "Home")

	visitor := browsertest.Open(s.Browser, t, url)
	visitor.Visible(`#signup [href="/terms-of-service"]`)
	for i, path := range []string{"/about", "/terms", "/@ada", "/@ada/" + public, "/tags/tea", "/@ada/" + private} {
		visitor.Do(chromedp.EmulateViewport(360, 800), chromedp.Navigate(url+path))
		visitor.Until(`document.documentElement.scrollWidth <= innerWidth`)
		visitor.CheckAccessible(path)
		visitor.Screenshot(fmt.Sprint("public-page-", i), 360, 800)
	}
	visitor.Shows("h1", "Page not found")
	visitor.Click("main [data-login]")
	visitor.Send("#login", "username", "ada", "password", "a long password")
	visitor.Shows(".post.focus", "for followers")
	visitor.CheckNoErrors()
}

func visitors(t *testing.T, s *browsertest.Fixture) {
	id := s.Join(t, "visited").Post("for all #visited")
	p := browsertest.Open(s.Browser, t, s.Cluster.URLs[1]+"/@visited/"+id)
	p.Shows(".post.focus", "for all")
	p.Do(chromedp.Navigate(s.Cluster.URLs[0] + "/@visited"))
	p.Shows(".profile h1", "VISITED")
	for _, page := range [][2]string{{"/tags/visited", ".public-page .post"}, {"/#/tag/visited", ".post .like"}} {
		p.Do(chromedp.Navigate(s.Cluster.URLs[0] + page[0]))
		p.Visible(page[1])
		p.Do(chromedp.KeyEvent(kb.Tab))
		p.Until(`document.activeElement.className === 'skip'`)
		p.Do(chromedp.KeyEvent(kb.Enter))
		p.Until(`document.activeElement.id === 'main'`)
		p.Shows("h1", "#visited") // rather than "there is no such page"
	}
	p.Click(".post .like")
	p.Visible("#login")
}

// followFromElsewhere has a cluster of its own, since it federates.
func followFromElsewhere(t *testing.T, s *browsertest.Fixture) {
	cluster := browsertest.NewCluster(t, 1, browsertest.WithWorker, func(v *browsertest.Cluster) {
		v.PublicURL = "https://tea.example"
	})
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: cluster}
	s.Admin(t, "ada").Call("PATCH", "/v1/moderation/settings", map[string]string{"federation": "open"})
	theirs := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s %s of %s, from %q", r.Method, r.URL.Path, r.URL.Query().Get("uri"), r.Referer())
	}))
	t.Cleanup(theirs.Close)

	p := browsertest.Open(s.Browser, t, s.Cluster.URLs[0]+"/@ada/follow")
	p.Visible("[data-copy]")
	p.CheckLayout("public-follow")
	p.AllowScripts(false)
	p.Do(chromedp.Navigate(s.Cluster.URLs[0]))
	p.Visible(`main [href="/about"]`)
	p.Screenshot("without-javascript", 900, 600)
	p.Do(chromedp.Navigate(s.Cluster.URLs[0] + "/@ada"))
	p.Shows(".profile", "@ada@tea.example")
	p.Click("#follow")
	p.Fill("#address", "@me")
	p.Click("#elsewhere [type=submit]")
	p.Shows("[role=alert]", "does not name a server")
	p.CheckNoErrors()
	p.Fill("#address", "@me@"+theirs.Listener.Addr().String())
	p.Click("#elsewhere [type=submit]")
	p.Shows("body", `GET /authorize_interaction of https://tea.example/@ada, from ""`)
}

func publicPosts(t *testing.T, s *browsertest.Fixture) {
	author := s.Join(t, "painter")
	var animation bytes.Buffer
	frame := image.NewPaletted(image.Rect(0, 0, 900, 500), palette.Plan9)
	if err := gif.EncodeAll(&animation, &gif.GIF{Image: []*image.Paletted{frame, frame}, Delay: []int{10, 10}}); err != nil {
		t.Fatal(err)
	}
	m, err := client.New(author.URL, client.WithToken(author.Token)).Upload(t.Context(), &animation, "Night, twice")
	if err != nil {
		t.Fatal(err)
	}
	author.Call("POST", "/v1/posts", map[string]any{"text": "مساء الخير\nGood evening, friends.", "media": []string{m.ID}, "sensitive": true})
	author.Call("POST", "/v1/posts", map[string]any{"text": "Which?", "poll": map[string]any{"options": []string{"a", "b"}, "ends_at": time.Now().Add(time.Hour)}})
	author.Post("The butler", "content_warning", "Spoilers")

	p := browsertest.Open(s.Browser, t, author.URL+"/healthz")
	if _, err := chromedp.Call(p.Ctx, emulation.SetUserAgentOverride, emulation.SetUserAgentOverrideParams{UserAgent: "Mozilla/5.0", AcceptLanguage: "ar-EG"}); err != nil {
		t.Fatal(err)
	}
	p.Do(chromedp.Navigate(author.URL + "/@painter"))
	p.Shows(".tabs", "المنشورات والردود")
	p.Until(`getComputedStyle(document.body).direction === 'rtl' && /\p{Script=Arabic}/u.test(document.querySelector('.when').textContent)`)

	// The text is shown, and its English line ends with the full stop.
	p.Visible(".post:has(.veil) .text")
	p.Until(`(text => {
		const left = (at) => (r => (r.setStart(text, at), r.setEnd(text, at + 1), r.getBoundingClientRect().left))(new Range());
		return left(text.length - 1) > left(text.data.indexOf('Good'));
	})(document.querySelector('.post:has(.veil) .text').firstChild)`)
	p.Until(`!document.querySelector('.media img').checkVisibility()`)
	p.CheckLayout("public-profile-arabic")
	p.Click(".veil")
	p.Click(".alt summary")
	p.Visible(".alt .text")
	p.Until(fmt.Sprintf(`(img => (img.scrollIntoView(), img.currentSrc.endsWith(%q)))(document.querySelector('.media img'))`, m.URL))
	p.Click(".cover")
	p.Visible(".cover + .text")
	p.CheckAccessible("opened posts")
	p.Screenshot("public-profile-opened", 700, 1400)
	p.CheckNoErrors()
}
