//go:build full

package posts_test

import (
	"fmt"
	"strings"
	"testing"

	"grapevine/testnet/browsertest"
)

func TestReadingPosition(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"Home stays where it was left, also after a reload": homePosition,
		"the position follows a member to another device":   otherDevice,
		"a marker that a reload cuts off loses no position": markerCutOff,
		"a long timeline keeps only what is near":           longTimeline,
	})
}

// postWith returns an expression for the post that begins with a line.
func postWith(line string) string {
	return fmt.Sprintf(`[...document.querySelectorAll('.post')].find(n => n.querySelector('.text')?.textContent.split('\n')[0] === %q)`, line)
}

const belowHeading = `(n => n?.getBoundingClientRect().top - document.querySelector('main .top').getBoundingClientRect().bottom)`

// isDrawn is true while no part of the window shows an unfinished block of posts.
const isDrawn = `![...document.querySelectorAll('.block[style*=height]')].map(n => n.getBoundingClientRect()).some(b => b.height > 0 && b.bottom > -300 && b.top < innerHeight + 300)`

// scrollTowards scrolls in steps until a post is the first in view. by is 1 for down and -1 for up.
func scrollTowards(p *browsertest.Tab, line string, by int) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`(left => Math.abs(left) < 1 || (%s && scrollBy(0, Number.isNaN(left) ? %d * 1200 : left), false))(%s(%s))`, isDrawn, by, belowHeading, postWith(line)))
}

// isAt waits until a post is the first in view.
func isAt(p *browsertest.Tab, line string) {
	p.T.Helper()
	p.Until(`Math.abs(` + belowHeading + `(` + postWith(line) + `)) < 3`)
}

// postMany publishes "number 0" and so on, each of a few lines.
func postMany(a *browsertest.Account, n int) {
	a.T.Helper()
	for i := range n {
		a.Post(fmt.Sprintf("number %d%s", i, strings.Repeat("\nline", i%4)))
	}
}

func homePosition(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "scroller")
	postMany(a, 70)
	p := s.Page(a, "/home")
	scrollTowards(p, "number 20", 1)
	p.Click(`#nav [href="/notifications"]`)
	p.Shows("h1", "Notifications")
	a.Post("meanwhile")
	p.Click(`#nav [href="/home"]`)
	isAt(p, "number 20")
	p.Reload()
	isAt(p, "number 20")

	// Everything newer is above it, in order and without a gap.
	for _, line := range []string{"number 35", "number 50", "number 65", "meanwhile"} {
		scrollTowards(p, line, -1)
		p.Until(`[...document.querySelectorAll('.post .text')].map(n => Number(n.textContent.match(/\d+/)?.[0] ?? 70)).every((n, i, all) => i === 0 || n === all[i - 1] - 1)`)
	}
}

func otherDevice(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "commuter")
	postMany(a, 50)
	rested := func(p *browsertest.Tab, line string) {
		t.Helper()
		p.Until(`(fetch('/v1/markers', { headers: { Authorization: 'Bearer ' + localStorage.token } }).then(r => r.json()).then(m => { window.marker = m.home?.last_read_id }),
			window.marker && window.marker === ` + postWith(line) + `?.dataset.id)`)
	}
	phone := s.Page(a, "/home")
	scrollTowards(phone, "number 15", 1)
	rested(phone, "number 15")
	desktop := s.Page(a, "/home")
	isAt(desktop, "number 15")
	scrollTowards(desktop, "number 25", -1)
	rested(desktop, "number 25")
	phone.Run(`document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))`)
	isAt(phone, "number 25")
	atTop := `scrollY === 0 && Boolean(` + postWith("number 49") + `)`
	desktop.Click(".marker button")
	desktop.Until(atTop)
	rested(desktop, "number 49")
	phone.Run(`document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))`)
	phone.Until(atTop)
}

func markerCutOff(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "hasty")
	postMany(a, 30)
	p := s.Page(a, "/home")
	scrollTowards(p, "number 22", 1)
	p.UntilRead("/v1/markers", `r.home?.last_read_id === `+postWith("number 22")+`.dataset.id`)
	p.Run(`{ const really = fetch;
		window.fetch = (url, options) => options?.method === 'PUT' ? new Promise(() => {}) : really(url, options) }`)
	scrollTowards(p, "number 12", 1)
	p.Reload()
	isAt(p, "number 12")
}

func longTimeline(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "prolific")
	postMany(a, 260)
	p := s.Page(a, "/home")
	p.Visible(".post")
	gone := p.Evaluate(postWith("number 257") + `.dataset.id`)
	for i := 220; i > 0; i -= 40 {
		scrollTowards(p, fmt.Sprint("number ", i), 1)
	}
	p.Until(`document.querySelectorAll('.post').length < 60`)

	// The top has given up its posts, so it reads them again.
	p.GoTo("/menu")
	a.Call("DELETE", "/v1/posts/"+gone, nil)
	p.GoTo("/home")
	isAt(p, "number 20")
	p.Run(`scrollTo(0, 0)`)
	p.Until(`Boolean(` + postWith("number 256") + `) && !` + postWith("number 257"))
}
