package console_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestSearch(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"one search finds people, hashtags and posts":                 searchingAll,
		"an address or a link of the community finds what it names":   searchingLinks,
		"trends are explored, removed and restored":                   exploring,
		"a newcomer is suggested active members who are not reported": suggesting,
	})
}

func (p *tab) search(q string) {
	p.t.Helper()
	p.fill("#q", q)
	p.click(".search-box [type=submit]")
}

func searchingAll(t *testing.T, s *fixture) {
	mira := s.join(t, "mira")
	mira.post("Ask mira about #mirabelles")
	p := s.page(s.join(t, "seeker"), "/search#q")
	p.focused("#q")
	p.search("@mira")
	p.shows("#found-people", "@mira")
	p.shows("main .tabs [aria-current]", "All")

	for _, kind := range []string{"users", "tags", "posts"} { // until the index has them
		p.until(strings.ReplaceAll(`fetch('/v1/search?q=mira&type=KIND').then(r => r.json()).then(r => { window.KIND = r.items.length }) && window.KIND > 0`, "KIND", kind))
	}
	p.search("#mirabelles")
	p.shows(`#found-tags [href="/tags/mirabelles"]`, "1 post")
	p.shows("#found-posts .post", "Ask mira")
	p.search("mira")
	p.shows("#found-people", "@mira")
	p.shows("#found-tags", "#mirabelles")
	p.shows("#found-posts .post", "Ask mira")
	p.checkLayout("search")

	for kind, found := range map[string]string{"users": ".account", "tags": ".trends", "posts": ".post"} {
		p.click(`.tabs [href="/search?q=mira&type=` + kind + `"]`)
		p.until(`(all => all.length === 1 && all[0].matches('` + found + `'))(document.querySelectorAll('#found :is(.account, .trends, .post)'))`)
	}
	p.search(`"(zzyzx`)
	p.shows("#found", "Nothing found")
	p.run("history.back()")
	p.has("#q", "mira")
}

func searchingLinks(t *testing.T, s *fixture) {
	a := s.join(t, "shared")
	id := a.post("pass it on")
	p := open(s.browser, t, a.url+"/search?uri="+url.QueryEscape(a.url+"/@shared/"+id))
	p.shows("#resolved .post", "pass it on")
	p.search("@shared@" + strings.TrimPrefix(a.url, "http://"))
	p.shows("#resolved .account", "@shared")
	p.search(a.url + "/@nobody")
	p.shows("#resolved", "No account or post")
	p.checkNoErrors()
}

// suggesting has a cluster of its own, so that the accounts of other tests are not suggested.
func suggesting(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	ada, bo, spammer := s.join(t, "ada"), s.join(t, "bo"), s.join(t, "spammer")
	ada.post("hello")
	bo.post("hello")
	report := map[string]string{"post": spammer.post("cheap watches"), "reason": "spam"}
	ada.call("POST", "/v1/reports", report)
	bo.call("POST", "/v1/reports", report)
	newcomer := s.join(t, "newcomer")
	p := s.page(newcomer, "/home")
	p.shows("main .suggestions", "@ada")
	p.shows("main .suggestions", "@bo")
	p.lacks("body", "@spammer")
	p.checkLayout("suggestions")

	p.click(`main [data-id="` + bo.id + `"] [data-act=dismiss]`)
	p.until(`!document.querySelector('.suggestions [data-id="` + bo.id + `"]')`)
	p.click(`main [data-id="` + ada.id + `"] .follow`)
	p.goTo("/lists")
	p.do(chromedp.EmulateViewport(1400, 900)) // wide enough for the sidebar
	p.visible("aside .suggestions")
	p.shows("aside .suggestions .follow", "Unfollow")
	p.checkAccessible("sidebar")
	p.untilRead("/v1/users/me/suggestions", "r.items.length === 0")
}

// exploring has a cluster of its own, so that no other test changes its trends.
func exploring(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	ada, mia := s.join(t, "ada"), s.admin(t, "mia")
	mia.call("PUT", "/v1/posts/"+ada.post("ripe #harvest https://example.org/grapes")+"/like", nil)
	p := s.page(mia, "/search")
	for _, list := range []string{"posts", "links", "tags"} {
		p.until(strings.ReplaceAll(`fetch('/v1/trends/LIST').then(r => r.json()).then(r => { window.LIST_trend = r.items.length }) && window.LIST_trend === 1`, "LIST", list))
	}
	p.reload()
	p.shows(".post .preview", "All about <b>grapes")
	p.shows("#links .preview", "All about <b>grapes")
	p.shows("main .trends", "#harvest")
	p.checkLayout("trends")
	p.click(`#links a[href^="/search"]`)
	p.until(`!document.querySelector('#links') && document.querySelector('.post .text')?.textContent.includes('ripe')`)

	p.goTo("/moderation/trends")
	p.click("#trending-links button")
	p.shows("#removed-trends", "https://example.org/grapes")
	p.shows("#trending-links", "None")
	p.press("Restore")
	p.shows("#trending-links", "All about <b>grapes")
}
