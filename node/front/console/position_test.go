package console_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestReadingPosition(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"Home stays where it was left, also after a reload": homePosition,
		"the position follows a member to another device":   otherDevice,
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
func (p *tab) scrollTowards(line string, by int) {
	p.t.Helper()
	p.until(fmt.Sprintf(`(left => Math.abs(left) < 1 || (%s && scrollBy(0, Number.isNaN(left) ? %d * 1200 : left), false))(%s(%s))`, isDrawn, by, belowHeading, postWith(line)))
}

// isAt waits until a post is the first in view.
func (p *tab) isAt(line string) {
	p.t.Helper()
	p.until(`Math.abs(` + belowHeading + `(` + postWith(line) + `)) < 3`)
}

// postMany publishes "number 0" and so on, each of a few lines.
func (a *account) postMany(n int) {
	a.t.Helper()
	for i := range n {
		a.post(fmt.Sprintf("number %d%s", i, strings.Repeat("\nline", i%4)))
	}
}

func homePosition(t *testing.T, s *fixture) {
	a := s.join(t, "scroller")
	a.postMany(70)
	p := s.page(a, "/home")
	p.scrollTowards("number 20", 1)
	p.click(`#nav [href="/notifications"]`)
	p.shows("h1", "Notifications")
	a.post("meanwhile")
	p.click(`#nav [href="/home"]`)
	p.isAt("number 20")
	p.reload()
	p.isAt("number 20")

	// Everything newer is above it, in order and without a gap.
	for _, line := range []string{"number 35", "number 50", "number 65", "meanwhile"} {
		p.scrollTowards(line, -1)
		p.until(`[...document.querySelectorAll('.post .text')].map(n => Number(n.textContent.match(/\d+/)?.[0] ?? 70)).every((n, i, all) => i === 0 || n === all[i - 1] - 1)`)
	}
}

func otherDevice(t *testing.T, s *fixture) {
	a := s.join(t, "commuter")
	a.postMany(50)
	rested := func(p *tab, line string) {
		t.Helper()
		p.until(`(fetch('/v1/markers', { headers: { Authorization: 'Bearer ' + localStorage.token } }).then(r => r.json()).then(m => { window.marker = m.home?.last_read_id }),
			window.marker && window.marker === ` + postWith(line) + `?.dataset.id)`)
	}
	phone := s.page(a, "/home")
	phone.scrollTowards("number 15", 1)
	rested(phone, "number 15")
	desktop := s.page(a, "/home")
	desktop.isAt("number 15")
	desktop.scrollTowards("number 25", -1)
	rested(desktop, "number 25")
	phone.run(`document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))`)
	phone.isAt("number 25")
	atTop := `scrollY === 0 && Boolean(` + postWith("number 49") + `)`
	desktop.click(".marker button")
	desktop.until(atTop)
	rested(desktop, "number 49")
	phone.run(`document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))`)
	phone.until(atTop)
}

func longTimeline(t *testing.T, s *fixture) {
	a := s.join(t, "prolific")
	a.postMany(260)
	p := s.page(a, "/home")
	p.visible(".post")
	gone := p.evaluate(postWith("number 257") + `.dataset.id`)
	for i := 220; i > 0; i -= 40 {
		p.scrollTowards(fmt.Sprint("number ", i), 1)
	}
	p.until(`document.querySelectorAll('.post').length < 60`)

	// The top has given up its posts, so it reads them again.
	p.goTo("/menu")
	a.call("DELETE", "/v1/posts/"+gone, nil)
	p.goTo("/home")
	p.isAt("number 20")
	p.run(`scrollTo(0, 0)`)
	p.until(`Boolean(` + postWith("number 256") + `) && !` + postWith("number 257"))
}
