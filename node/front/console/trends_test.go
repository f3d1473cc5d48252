package console_test

import (
	"strings"
	"testing"
)

// exploring has a cluster of its own, so that no other test changes its trends.
func exploring(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	ada, mia := s.join(t, "ada"), s.admin(t, "mia")
	mia.call("PUT", "/v1/posts/"+ada.post("ripe: https://example.org/grapes")+"/like", nil)
	p := s.page(mia, "#/search")
	for _, list := range []string{"posts", "links"} {
		p.until(strings.ReplaceAll(`fetch('/v1/trends/LIST').then(r => r.json()).then(r => { window.LIST_trend = r.items.length }) && window.LIST_trend === 1`, "LIST", list))
	}
	p.redraw()
	p.shows(".post .preview", "All about <b>grapes")
	p.shows("#links .preview", "All about <b>grapes")
	p.checkAccessible("trends")
	p.click(`#links a[href^="#/search"]`)
	p.until(`!document.querySelector('#links') && document.querySelector('.post .text')?.textContent.includes('ripe')`)

	p.goTo("#/moderation/trends")
	p.click("#trending-links button")
	p.shows("#removed-trends", "https://example.org/grapes")
	p.shows("#trending-links", "None")
	p.press("Restore")
	p.shows("#trending-links", "All about <b>grapes")
}
