//go:build full

package posts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"grapevine/testnet/browsertest"
)

func TestConversationsAndInput(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"Home shows threads in reading order, each once":          threadsInHome,
		"replies take the language and direction of their text":   otherScripts,
		"accents stay in their post, and versions under warnings": staysCovered,
		"Cancel stops a redraft":                                  cancelledRedraft,
		"a scheduled post says why it has failed":                 failedLater,
	})
}

func startsWith(p *browsertest.Tab, texts string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`[...document.querySelectorAll('.post .text, .unfold')].map(n => n.textContent).join('|').startsWith(%q)`, texts))
}

func threadsInHome(t *testing.T, s *browsertest.Fixture) {
	ada, bob := s.Join(t, "threader"), s.Join(t, "asker")
	ada.Follow(bob)
	talk := ada.Post("Tea?")
	for i, text := range []string{"Yes", "When?", "Now", "I have two"} {
		talk = []*browsertest.Account{bob, ada}[i%2].Post(text, "reply_to", talk)
	}
	first := bob.Post("part one")
	for i := range 22 {
		bob.Post(fmt.Sprint("filler ", i))
	}
	second := bob.Post("part two", "reply_to", first)
	bob.Post("Which one?", "reply_to", talk)
	p := s.Page(ada, "/about")
	p.UntilRead("/v1/timelines/home", `r.items[0]?.text === 'Which one?'`)
	p.GoTo("/home")
	startsWith(p, "Tea?|Show 3 more posts|I have two|Which one?|part one|part two|filler 21")
	p.CheckAtBothWidths("threads-in-home")
	p.Until(`performance.getEntriesByType('resource').every(r => !r.name.includes('/v1/posts/'))`)

	// The reader stays in place when a thread goes on, and after a look at a post.
	here := fmt.Sprintf(`[data-id=%q]`, second)
	top := fmt.Sprintf(`document.querySelector(%q)?.getBoundingClientRect().top`, here)
	p.Run(fmt.Sprintf(`scrollBy(0, %s - 250); window.before = %[1]s`, top))
	third := bob.Post("part three", "reply_to", second)
	p.Shows(".marker", "1 new post")
	p.TypeAt(fmt.Sprintf(`[data-id=%q]`, first), "jo")
	p.Visible(".post.focus")
	p.Run(`history.back()`)
	p.Focused(".grouped " + here)
	p.Until(fmt.Sprintf(`Math.abs(%s - before) < 2`, top))

	p.Click(".marker button")
	startsWith(p, "part one|part two|part three|Tea?|Show 3 more posts|I have two|Which one?|filler 21")
	bob.Call("DELETE", "/v1/posts/"+third, nil)
	startsWith(p, "Tea?|Show 3 more posts|I have two|Which one?|part one|part two|filler 21")
	p.Click(".unfold")
	startsWith(p, "Tea?|Yes|When?|Now|I have two")
	p.Until(`scrollTo(0, 1e6), !document.querySelector('main .foot') && [...document.querySelectorAll('.post .text')].at(-1).textContent === 'filler 0'`)

	bob.Post("verse two", "reply_to", bob.Post("verse one"))
	p.UntilRead("/v1/users/@asker/posts", `r.items[0]?.text === 'verse two'`)
	p.GoTo("/@asker/with_replies")
	startsWith(p, "verse one|verse two")
	bob.Post("@threader this one", "reply_to", ada.Post("Green or black?"))
	p.UntilRead("/v1/timelines/mentions", `r.items[0]?.text.endsWith('this one')`)
	p.GoTo("/mentions")
	startsWith(p, "Green or black?|@threader this one")
}

func otherScripts(t *testing.T, s *browsertest.Fixture) {
	a, other := s.Join(t, "polyglot"), s.Join(t, "german")
	id := other.Post("Guten Tag", "language", "de")
	p := s.Page(a, "/home")
	p.Run(`localStorage.language = 'ja'`)
	p.Reload()
	p.Visible("#post-text")
	p.Until(`(() => { const clipboardData = new DataTransfer();
		clipboardData.setData('text/plain', '議事録'); clipboardData.setData('text/html', '<p>議事録'); clipboardData.items.add(new File(['x'], 'image.png'));
		return document.querySelector('#post-text').dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true })) })()`)
	p.Post("議事録")
	own := a.Newest()

	p.GoTo("/post/" + id)
	p.Visible(".post")
	p.Run(`for (const [key, code] of [['о', 'KeyJ'], ['к', 'KeyR']]) document.activeElement.dispatchEvent(new KeyboardEvent('keydown', { key, code, bubbles: true }))`)
	p.Fill("dialog textarea", "@german مرحبا")
	p.Visible("dialog textarea:dir(rtl)")
	p.Click("dialog [type=submit]")
	p.Shows(".post", "مرحبا")
	if reply := a.Newest(); own.Language != "ja" || len(own.Media) > 0 || reply.Language != "de" {
		t.Errorf("posted %+v and %+v", own, reply)
	}

	p.Click("#answer")
	p.Fill("dialog textarea", "遅い")
	other.Call("DELETE", "/v1/posts/"+id, nil)
	p.Click("dialog [type=submit]")
	p.Until(`document.querySelector('dialog .wrong')?.textContent === '返信先の投稿はもうありません。'`)
}

func staysCovered(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "accents")
	id := a.Post("the butler did it")
	a.Call("PATCH", "/v1/posts/"+id, map[string]string{"text": "the butler!", "content_warning": "Spoiler"})
	a.Post(strings.Repeat("Z"+strings.Repeat("\u0301\u0316", 20), 10))
	p := s.Page(a, "/home")
	for _, tab := range []*browsertest.Tab{p, browsertest.Open(s.Browser, t, a.URL+"/@accents")} {
		tab.Shows(".post .text", "Z")
		tab.Until(`[...document.querySelectorAll('.post :is(.text, .person)')].every(n => getComputedStyle(n).overflowY !== 'visible')`)
		tab.Screenshot("accents", 700, 700)
	}
	p.GoTo("/post/" + id + "/history")
	p.Until(`document.querySelectorAll('.item .cover').length === 2`)
	p.Lacks("main", "butler")
	p.Click(".item .cover")
	p.Shows("main", "butler")
}

func cancelledRedraft(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "wavering")
	id := a.Post("it stays")
	p := s.Page(a, "/home")
	p.Shows(".post", "it stays")
	p.Run(fmt.Sprintf(`{ const really = fetch; window.fetch = async (url, options) => {
		if (url === '/v1/posts/%s') { window.fetch = really; await new Promise(resolve => { window.goOn = resolve }) }
		return really(url, options) } }`, id))
	p.Pick("Delete and redraft")
	p.Click("dialog [type=submit]")
	p.Until(`Boolean(window.goOn)`)
	p.Press("Cancel")
	p.Run(`goOn()`)
	p.Post("another")
	a.Call("GET", "/v1/posts/"+id, nil)
}

func failedLater(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "belated")
	id := a.Post("soon gone")
	a.Post("too late", "reply_to", id, "publish_at", time.Now().Add(time.Hour).Format(time.RFC3339))
	a.Call("DELETE", "/v1/posts/"+id, nil)
	p := s.Page(a, "/scheduled")
	p.Press("Publish now")
	p.Shows("main .wrong", "The post that you are replying to")
}
