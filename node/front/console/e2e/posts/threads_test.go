//go:build full

package posts_test

import (
	"fmt"
	"strings"
	"testing"

	"grapevine/testnet/browsertest"
)

func TestThreadsInTimelines(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"a line joins an answer only to what it answers":      answerToTheFirst,
		"a thread that is written meanwhile appears once":     threadWrittenLive,
		"a thread of several pages is whole and in order":     threadOfSeveralPages,
		"the place in a thread survives its growth":           placeInAThread,
		"a thread in view stays when its newest post is gone": threadLosesItsEnd,
		"a thread stays in order when a part is deleted":      threadLosesAPart,
		"a thread is in order around a part that is hidden":   threadWithAHiddenPart,
		"the place in a thread survives deletions":            placeAmongDeletions,
		"an unfolded thread at the top stays put":             unfoldedAtTheTop,
		"a thread that has grown since the marker is whole":   grownSinceTheMarker,
		"a thread that is left behind goes on further up":     grownFurtherUp,
	})
}

// timelineText is the posts and the folds of a timeline. A "-" is a line between two, and a "|" is none.
const timelineText = `[...document.querySelectorAll('.block .post, .block .unfold')].map(n =>
	(n.querySelector('.text') ?? n).textContent + (n.matches('.joined, .unfold') ? '-' : '|')).join('')`

func reads(p *browsertest.Tab, text string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`%s === %q`, timelineText, text))
}

// writeParts adds "part from" to "part to" below a post, or begins a thread. It returns the last one.
func writeParts(a *browsertest.Account, below string, from, to int) string {
	a.T.Helper()
	for i := from; i <= to; i++ {
		if below == "" {
			below = a.Post(fmt.Sprint("part ", i))
		} else {
			below = a.Post(fmt.Sprint("part ", i), "reply_to", below)
		}
	}
	return below
}

// wholeThread is the timelineText of an unfolded thread.
func wholeThread(parts int) string {
	texts := make([]string, parts)
	for i := range texts {
		texts[i] = fmt.Sprint("part ", i+1)
	}
	return strings.Join(texts, "-") + "|"
}

// awaitHome waits until a post is the newest of the account's Home.
func awaitHome(p *browsertest.Tab, id string) {
	p.T.Helper()
	p.UntilRead("/v1/timelines/home", fmt.Sprintf(`r.items[0]?.id === %q`, id))
}

func answerToTheFirst(t *testing.T, s *browsertest.Fixture) {
	ada, bob := s.Join(t, "proposer"), s.Join(t, "objector")
	ada.Follow(bob)
	p := s.Page(ada, "/home")
	first := ada.Post("Ban dogs?")
	ada.Post("Or put up a sign?", "reply_to", first)
	answer := bob.Post("Terrible idea", "reply_to", first)
	const want = "Ban dogs?-Terrible idea|Or put up a sign?|"
	p.Refreshed(fmt.Sprintf(`%s === %q`, timelineText, want))
	awaitHome(p, answer)
	p.Reload()
	reads(p, want)
	p.Shows(".block > .post .note", "Ban dogs?")
	p.CheckAtBothWidths("answer-to-the-first")

	// What a warning covers is not quoted.
	covered := ada.Post("the butler", "content_warning", "Spoiler")
	ada.Post("He had a key", "reply_to", covered)
	ada.Post("And a motive", "reply_to", covered)
	p.Shows(".block > .post .note", "Spoiler")
	p.Lacks("main", "butler")
}

func threadWrittenLive(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "serial")
	p := s.Page(a, "/home")
	p.Visible("main .empty")
	a.Post("before")
	reads(p, "before|")
	var last string
	for from := 1; from < 32; from += 8 { // a reader who is a whole page behind would get it by paging
		last = writeParts(a, last, from, from+7)
		p.Visible(fmt.Sprintf(`[data-id=%q]`, last))
	}
	const folded = "part 1-Show 29 more posts-part 31-part 32|before|"
	reads(p, folded)
	p.CheckAtBothWidths("folded-thread")
	awaitHome(p, last)
	p.Reload()
	reads(p, folded)
	p.Click(".unfold")
	p.Run(`scrollTo(0, 0)`)
	writeParts(a, last, 33, 36)
	p.Until(fmt.Sprintf(`%s.startsWith(%q)`, timelineText, wholeThread(36)))
}

func threadOfSeveralPages(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "novelist")
	a.Post("before")
	last := writeParts(a, "", 1, 50)
	p := s.Page(a, "/about")
	awaitHome(p, last)
	p.UntilRead("/v1/users/@novelist/posts", fmt.Sprintf(`r.items[0]?.id === %q`, last))
	for _, path := range []string{"/home", "/@novelist/with_replies"} {
		p.GoTo(path)
		reads(p, "part 1-Show 47 more posts-part 49-part 50|before|")
		p.Click(".unfold")
		p.Until(fmt.Sprintf(`%s.startsWith(%q)`, timelineText, wholeThread(50)))
	}
}

func placeInAThread(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "rambler")
	postMany(a, 10)
	last := writeParts(a, "", 1, 30)
	p := s.Page(a, "/about")
	awaitHome(p, last)
	p.GoTo("/home")
	p.Click(".unfold")
	scrollTowards(p, "part 12", 1)

	// It grows by a little, and then by more than a page.
	for _, grown := range [][2]int{{31, 33}, {34, 60}} {
		a.Post("something else")
		last = writeParts(a, last, grown[0], grown[1])
		awaitHome(p, last)
		p.Visible(".marker button")
		isAt(p, "part 12")
		p.Reload()
		isAt(p, "part 12")
		p.Until(fmt.Sprintf(`%s.includes(%q)`, timelineText, wholeThread(grown[1])))
		a.Post("the latest")
	}
}

// returnToThread opens Home on a new device. Its marker is at a thread of three parts, which some posts followed,
// and then more parts.
func returnToThread(s *browsertest.Fixture, a *browsertest.Account, between, parts int) *browsertest.Tab {
	a.T.Helper()
	for range 12 {
		a.Post("older")
	}
	third := writeParts(a, "", 1, 3)
	a.Call("PUT", "/v1/markers/home", map[string]any{"last_read_id": third})
	postMany(a, between)
	last := writeParts(a, third, 4, parts)
	p := s.Page(a, "/about")
	awaitHome(p, last)
	p.GoTo("/home")
	isAt(p, "part 1")
	return p
}

func grownSinceTheMarker(t *testing.T, s *browsertest.Fixture) {
	p := returnToThread(s, s.Join(t, "returner"), 15, 40)
	p.Until(fmt.Sprintf(`%s.includes(%q)`, timelineText, wholeThread(40)))
	isAt(p, "part 1")
}

func grownFurtherUp(t *testing.T, s *browsertest.Fixture) {
	p := returnToThread(s, s.Join(t, "latecomer"), 45, 5)
	for _, line := range []string{"number 15", "number 30", "number 44"} {
		scrollTowards(p, line, -1)
	}
	p.Until(fmt.Sprintf(`%s.startsWith(%q)`, timelineText, "part 4-part 5|number 44"))
}

func threadLosesItsEnd(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "retractor")
	second := writeParts(a, "", 1, 2)
	postMany(a, 12)
	third := writeParts(a, second, 3, 3)
	var newest string
	for range 4 {
		newest = a.Post("newer")
	}
	p := s.Page(a, "/about")
	awaitHome(p, newest)
	p.GoTo("/home")
	scrollTowards(p, "part 1", 1)
	a.Call("DELETE", "/v1/posts/"+third, nil)
	p.Until(fmt.Sprintf(`%s.includes(%q)`, timelineText, "newer|part 1-part 2|number 11"))
	isAt(p, "part 1")
}

const gapNote = "Replying to a post that is not available here"

// openThread writes a thread and opens Home. It returns the IDs by the numbers of the parts.
func openThread(s *browsertest.Fixture, a *browsertest.Account, parts int) (*browsertest.Tab, []string) {
	a.T.Helper()
	ids := make([]string, parts+1)
	for i := 1; i <= parts; i++ {
		ids[i] = writeParts(a, ids[i-1], i, i)
	}
	p := s.Page(a, "/about")
	awaitHome(p, ids[parts])
	p.GoTo("/home")
	return p, ids
}

func threadLosesAPart(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "pruner")
	p, ids := openThread(s, a, 5)
	reads(p, "part 1-Show 2 more posts-part 4-part 5|")
	a.Call("DELETE", "/v1/posts/"+ids[3], nil)
	reads(p, "part 1-part 2|part 4-part 5|")
	p.Shows(fmt.Sprintf(`[data-id=%q] .note`, ids[4]), gapNote)
}

func threadWithAHiddenPart(t *testing.T, s *browsertest.Fixture) {
	a, author := s.Join(t, "squeamish"), s.Join(t, "blunt")
	a.Follow(author)
	a.Call("POST", "/v1/filters", map[string]any{
		"title": "Gore", "contexts": []string{"home"}, "action": "hide",
		"keywords": []map[string]any{{"keyword": "gore"}},
	})
	first := author.Post("part 1")
	third := writeParts(author, author.Post("gore", "reply_to", first), 3, 3)
	p := s.Page(a, "/about")
	awaitHome(p, third)
	p.GoTo("/home")
	reads(p, "part 1|part 3|")
	p.Shows(fmt.Sprintf(`[data-id=%q] .note`, third), gapNote)

	writeParts(author, author.Post("more gore", "reply_to", third), 5, 5)
	p.Refreshed(fmt.Sprintf(`%s === %q`, timelineText, "part 1|part 3|part 5|"))
}

func placeAmongDeletions(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "reviser")
	postMany(a, 10)
	p, ids := openThread(s, a, 30)
	p.Click(".unfold")
	scrollTowards(p, "part 15", 1)
	a.Call("DELETE", "/v1/posts/"+ids[20], nil)
	p.Until(`!` + postWith("part 20"))
	p.Reload()
	isAt(p, "part 15")
	p.Until(fmt.Sprintf(`%s.includes(%q)`, timelineText, "part 19|part 21-part 22-part 23"))

	p.GoTo("/menu")
	for _, id := range ids[14:16] {
		a.Call("DELETE", "/v1/posts/"+id, nil)
		p.UntilRead("/v1/timelines/home?limit=40", fmt.Sprintf(`r.items.every(p => p.id !== %q)`, id))
	}
	p.Reload()
	p.GoTo("/home")
	isAt(p, "part 16")
}

func unfoldedAtTheTop(t *testing.T, s *browsertest.Fixture) {
	a, other := s.Join(t, "unfolder"), s.Join(t, "heckler")
	a.Follow(other)
	p, ids := openThread(s, a, 12)
	reads(p, "part 1-Show 9 more posts-part 11-part 12|")
	p.Run(`document.querySelector('.unfold').click()`) // without scrolling to it
	reads(p, wholeThread(12))
	top := postWith("part 4") + `.getBoundingClientRect().top`
	p.Run(`window.before = ` + top)
	other.Post("Not so", "reply_to", ids[2])
	p.Refreshed(fmt.Sprintf(`%s === %q`, timelineText, "Not so|"+wholeThread(12)))
	p.Until(`Math.abs(` + top + ` - window.before) < 3`)
}
