//go:build full

package posts_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/testnet/browsertest"
)

func TestSearch(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"one search finds people, hashtags and posts":                 searchingAll,
		"an address or a link of the community finds what it names":   searchingLinks,
		"trends are explored, removed and restored":                   exploring,
		"a newcomer is suggested active members who are not reported": suggesting,
	})
}

func search(p *browsertest.Tab, q string) {
	p.T.Helper()
	p.Fill("#q", q)
	p.Click(".search-box [type=submit]")
}

func searchingAll(t *testing.T, s *browsertest.Fixture) {
	mira := s.Join(t, "mira")
	mira.Post("Ask mira about #mirabelles")
	p := s.Page(s.Join(t, "seeker"), "/search#q")
	p.Focused("#q")
	search(p, "@mira")
	p.Shows("#found-people", "@mira")
	p.Shows("main .tabs [aria-current]", "All")

	for _, kind := range []string{"users", "tags", "posts"} { // until the index has them
		p.Until(strings.ReplaceAll(`fetch('/v1/search?q=mira&type=KIND').then(r => r.json()).then(r => { window.KIND = r.items.length }) && window.KIND > 0`, "KIND", kind))
	}
	search(p, "#mirabelles")
	p.Shows(`#found-tags [href="/tags/mirabelles"]`, "1 post")
	p.Shows("#found-posts .post", "Ask mira")
	search(p, "mira")
	p.Shows("#found-people", "@mira")
	p.Shows("#found-tags", "#mirabelles")
	p.Shows("#found-posts .post", "Ask mira")
	p.CheckLayout("search")

	for kind, found := range map[string]string{"users": ".account", "tags": ".trends", "posts": ".post"} {
		p.Click(`.tabs [href="/search?q=mira&type=` + kind + `"]`)
		p.Until(`(all => all.length === 1 && all[0].matches('` + found + `'))(document.querySelectorAll('#found :is(.account, .trends, .post)'))`)
	}
	search(p, `"(zzyzx`)
	p.Shows("#found", "Nothing found")
	p.Run("history.back()")
	p.Has("#q", "mira")
}

func searchingLinks(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "shared")
	id := a.Post("pass it on")
	p := browsertest.Open(s.Browser, t, a.URL+"/search?uri="+url.QueryEscape(a.URL+"/@shared/"+id))
	p.Shows("#resolved .post", "pass it on")
	search(p, "@shared@"+strings.TrimPrefix(a.URL, "http://"))
	p.Shows("#resolved .account", "@shared")
	search(p, a.URL+"/@nobody")
	p.Shows("#resolved", "No account or post")
	p.CheckNoErrors()
}

// suggesting has a cluster of its own, so that the accounts of other tests are not suggested.
func suggesting(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	ada, bo, spammer := s.Join(t, "ada"), s.Join(t, "bo"), s.Join(t, "spammer")
	ada.Post("hello")
	bo.Post("hello")
	report := map[string]string{"post": spammer.Post("cheap watches"), "reason": "spam"}
	ada.Call("POST", "/v1/reports", report)
	bo.Call("POST", "/v1/reports", report)
	newcomer := s.Join(t, "newcomer")
	p := s.Page(newcomer, "/home")
	p.Shows("main .suggestions", "@ada")
	p.Shows("main .suggestions", "@bo")
	p.Lacks("body", "@spammer")
	p.CheckLayout("suggestions")

	p.Click(`main [data-id="` + bo.ID + `"] [data-act=dismiss]`)
	p.Until(`!document.querySelector('.suggestions [data-id="` + bo.ID + `"]')`)
	p.Click(`main [data-id="` + ada.ID + `"] .follow`)
	p.GoTo("/lists")
	p.Do(chromedp.EmulateViewport(1400, 900)) // wide enough for the sidebar
	p.Visible("aside .suggestions")
	p.Shows("aside .suggestions .follow", "Unfollow")
	p.CheckAccessible("sidebar")
	p.UntilRead("/v1/users/me/suggestions", "r.items.length === 0")
}

// exploring has a cluster of its own, so that no other test changes its trends.
func exploring(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	ada, mia := s.Join(t, "ada"), s.Admin(t, "mia")
	mia.Call("PUT", "/v1/posts/"+ada.Post("ripe #harvest https://example.org/grapes")+"/like", nil)
	p := s.Page(mia, "/search")
	for _, list := range []string{"posts", "links", "tags"} {
		p.Until(strings.ReplaceAll(`fetch('/v1/trends/LIST').then(r => r.json()).then(r => { window.LIST_trend = r.items.length }) && window.LIST_trend === 1`, "LIST", list))
	}
	p.Reload()
	p.Shows(".post .preview", "All about <b>grapes")
	p.Shows("#links .preview", "All about <b>grapes")
	p.Shows("main .trends", "#harvest")
	p.CheckLayout("trends")
	p.Click(`#links a[href^="/search"]`)
	p.Until(`!document.querySelector('#links') && document.querySelector('.post .text')?.textContent.includes('ripe')`)

	p.GoTo("/moderation/trends")
	p.Click("#trending-links button")
	p.Shows("#removed-trends", "https://example.org/grapes")
	p.Shows("#trending-links", "None")
	p.Press("Restore")
	p.Shows("#trending-links", "All about <b>grapes")
}
