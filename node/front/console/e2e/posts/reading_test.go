//go:build full

package posts_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/gif"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"grapevine/testnet/browsertest"
)

func TestReading(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"a post that three accounts repost is in Home once":               repostedOnce,
		"a like shows at once, everywhere, and is taken back if it fails": optimisticLike,
		"a sensitive picture is hidden, but not the text":                 sensitivePicture,
		"an animated GIF plays, and a description can be read":            animation,
		"each line has its own direction, and an old post its date":       linesAndDates,
		"a newcomer signs up, posts, and is heard on another node":        firstPost,
		"a thread opens at the chosen post and takes new replies":         threads,
		"Back returns to the place with all that was loaded":              back,
		"new posts wait for a reader who is further down":                 marker,
		"what changed elsewhere is seen":                                  changes,
		"a repost is taken back, not deleted":                             reposts,
		"a post that came before the stream began is not missed":          early,
		"addresses in texts are links":                                    links,
		"edits, counts and deletions come live":                           live,
		"an answer that comes late does not undo a live edit":             lateReplyAfterEdit,
		"a link shows what is behind it":                                  previews,
		"markup that users write stays text":                              markup,
		"posts read in their own direction, and long ones are short":      directions,
		"a poll behind a warning is answered, kept, pinned and quoted":    pollWithWarning,
	})
}

func firstPost(t *testing.T, s *browsertest.Fixture) {
	ada, bob := browsertest.Open(s.Browser, t, s.Cluster.URLs[0]), browsertest.Open(s.Browser, t, s.Cluster.URLs[1])
	ada.SignUp("ada", "Ada")
	bob.SignUp("bob", "Bob")
	bob.GoTo("/user/@ada")
	bob.Click("#follow")
	bob.Shows("#follow", "Unfollow")
	ada.Shows("#nav .badge", "1")
	bob.GoTo("/home")
	bob.Shows("#live", "live")
	ada.GoTo("/home")
	ada.Post("🍇 Grapes are ripe #harvest")
	bob.Shows(".post .text", "🍇 Grapes are ripe #harvest") // on another node, without a reload
	bob.Shows(`.post .text a[href="/tags/harvest"]`, "#harvest")
	bob.Click(".post .like")
	bob.Visible(`.post .like[aria-pressed="true"]`)
	ada.Shows("#nav .badge", "2")
	visitor := browsertest.Open(s.Browser, t, s.Cluster.URLs[1]+"/#/tag/harvest")
	visitor.Shows(".post .text", "Grapes are ripe")
	visitor.GoTo("/search?q=ripe&type=posts")
	visitor.Shows("#found .post", "Grapes are ripe")
	for _, p := range []*browsertest.Tab{ada, bob, visitor} {
		p.CheckNoErrors()
	}
}

func threads(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "threads")
	id := a.Post("first\n" + strings.Repeat("line\n", 12))
	for i := range 8 {
		id = a.Post(fmt.Sprintf("answer %d\n%s", i, strings.Repeat("line\n", 5)), "reply_to", id)
	}
	p := s.Page(a, "/post/"+id)
	p.Shows(".post.focus .text", "answer 7")
	p.Until(`(box => box.top >= 0 && box.top < 120)(document.querySelector('.post.focus').getBoundingClientRect())`)
	p.Click("#answer")
	p.Until(`document.activeElement.id === 'reply-text'`)
	p.Run(`document.querySelector('dialog').close()`)
	a.Post("it comes by itself", "reply_to", id)
	p.Refreshed(`document.body.textContent.includes('it comes by itself')`)
}

func back(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "back")
	for i := range 60 {
		a.Post(fmt.Sprintf("number %d", i))
	}
	p := s.Page(a, "/user/"+a.ID)
	p.Shows(".post .text", "number 59")
	scrollTowards(p, "number 12", 1)
	p.Run(postWith("number 12") + `.querySelector('.when').click()`)
	p.Visible(".post.focus")
	p.Run(`history.back()`)
	isAt(p, "number 12")
}

func marker(t *testing.T, s *browsertest.Fixture) {
	reader, writer := s.Join(t, "below"), s.Join(t, "above")
	reader.Follow(writer)
	for i := range 15 {
		writer.Post(fmt.Sprintf("%d %s", i, strings.Repeat("line\n", 8)))
	}
	p := s.Page(reader, "/home")
	p.Shows(".post .text", "14 line")
	p.Shows("#live", "live")
	p.Run(`scrollTo(0, 900)`)
	writer.Post("news")
	p.Shows(".marker", "1 new post")
	p.Until(`Math.abs(scrollY - 900) < 5`)
	p.Click(".marker button")
	p.Shows(".post .text", "news")
	p.Until(`scrollY === 0`)
}

func changes(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "changes"), s.Join(t, "changer")
	kept, gone := a.Post("stays"), a.Post("goes")
	p := s.Page(b, "/user/"+a.ID)
	p.Shows(".post .text", "goes")
	b.Call("PUT", "/v1/posts/"+kept+"/like", nil)
	a.Call("DELETE", "/v1/posts/"+gone, nil)
	a.Call("PATCH", "/v1/posts/"+kept, map[string]string{"text": "stays, but changed"})
	p.Refreshed(`document.querySelectorAll('.post').length === 1 && document.querySelector('.post .like').textContent.includes('1')`)
	p.Refreshed(`document.querySelector('.post .text').textContent === 'stays, but changed'`)
}

func reposts(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "reposter"), s.Join(t, "original")
	id := b.Post("worth more readers")
	a.Call("PUT", "/v1/posts/"+id+"/repost", nil)
	p := s.Page(a, "/user/"+a.ID)
	p.Shows(".post .note", "reposted")
	p.Click(".post .menu > button")
	p.Lacks(".post .popup", "Delete")
	p.Run(`new MutationObserver(() => { window.released ||= document.querySelector('.post .repost')?.ariaPressed === 'false' }).observe(document.body, { childList: true, subtree: true, attributes: true })`)
	p.Click(".post .repost")
	p.Until(`window.released === true`) // the next refresh removes the post
	p.Refreshed(`!document.querySelector('.post')`)
}

func early(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "early")
	p := s.Page(a, "/home")
	const late = `delete window.SharedWorker; const really = fetch, begun = new Promise((begin) => { window.begin = begin });
		window.fetch = async (path, how) => (path.startsWith('/v1/stream') && await begun, really(path, how))`
	if _, err := chromedp.Call(p.Ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: late}); err != nil {
		t.Fatal(err)
	}
	p.Reload()
	p.Until(`Boolean(window.begin && document.querySelector('.foot')?.textContent.includes('Nothing here yet'))`)
	a.Post("in between")
	p.Run(`window.begin()`)
	p.Shows(".post .text", "in between")
}

func links(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "links")
	a.Post("See https://example.org/a_(b)?c=d#e, or (https://example.org/@links/1). Not javascript:alert(1) nor #a/b@c.d")
	p := s.Page(a, "/user/"+a.ID)
	p.Shows(".post .text", "Not javascript")
	p.Until(`JSON.stringify([...document.querySelectorAll('.post .text a')].map(n => n.getAttribute('href'))) === '["https://example.org/a_(b)?c=d#e","https://example.org/@links/1","/tags/a"]'`)
	p.Until(`[...document.querySelectorAll('.post .text a[target]')].every(n => n.rel.includes('noopener'))`)
}

func live(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "edits"), s.Join(t, "watches")
	b.Follow(a)
	id := a.Post("as it was")
	p := s.Page(b, "/home")
	p.Shows(".post .text", "as it was")
	p.Shows("#live", "live")
	a.Call("PATCH", "/v1/posts/"+id, map[string]string{"text": "as it is"})
	p.Shows(".post .text", "as it is")
	a.Call("PUT", "/v1/posts/"+id+"/like", nil)
	p.Until(`document.querySelector('.post .like').textContent.includes('1')`)
	a.Call("DELETE", "/v1/posts/"+id, nil)
	p.Until(`!document.querySelector('.post')`)
}

func lateReplyAfterEdit(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "overtaken")
	id := a.Post("as it was")
	p := s.Page(a, "/home")
	p.Shows(".post .text", "as it was")
	p.Shows("#live", "live")
	p.Run(`{
		const really = fetch;
		window.held = [];
		window.fetch = async (path, how) => {
			const answer = await really(path, how);
			if (path.startsWith('/v1/timelines/home')) await new Promise((release) => held.push(release));
			return answer;
		};
	}`)
	p.Refreshed(`held.length === 1`)
	a.Call("PATCH", "/v1/posts/"+id, map[string]string{"text": "as it is"})
	p.Shows(".post .text", "as it is")
	p.Run(`held[0]()`)
	p.Refreshed(`held.length === 2`) // so the first has finished
	p.Shows(".post .text", "as it is")
}

func previews(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "reads")
	a.Post("not there: https://example.org/plums")
	a.Post("ripe: https://example.org/grapes")
	p := s.Page(a, "/user/"+a.ID)
	p.Shows(".post .preview", "All about <b>grapes")
	p.Until(`(a => a.href === 'https://example.org/grapes' && a.textContent.includes('When they are ripe') && a.textContent.includes('example.org'))(document.querySelector('.preview'))`)
	a.Post("again https://example.org/grapes")
	p.Refreshed(`document.querySelectorAll('.preview').length === 2`)
}

func markup(t *testing.T, s *browsertest.Fixture) {
	const evil = `<img src=x onerror="window.broken=1"><script>window.broken=1</script><b id="bold">b</b>`
	a := s.Join(t, "mallory")
	a.Call("PATCH", "/v1/users/"+a.ID, map[string]any{"display_name": evil[:60], "bio": evil})
	p := s.Page(a, "/user/@mallory")
	p.Shows(".profile .bio", evil)
	p.GoTo("/home")
	p.Post(evil)
	p.GoTo("/channel/lobby")
	p.Fill("#message", evil)
	p.Click("[aria-label='Write a message'] .main")
	p.Shows(".said .text", evil)
	p.GoTo("/search?q=%3Cimg%20src%3Dx&type=users")
	p.Until(`document.querySelector('#q')?.value === '<img src=x'`)
	p.Until(`window.broken === undefined && document.querySelector('main img[src=x], main script, #bold') === null`)
	// Even if our code forgot to escape something, the browser would reject the markup.
	p.Until(`(() => { try { document.body.innerHTML = '<b>x</b>'; return false } catch { return true } })()`)
}

func directions(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "noa")
	a.Post("שלום עולם, in two languages")
	a.Post(strings.Repeat("On and on it goes. ", 200) + "The end.")
	p := s.Page(a, "/user/"+a.ID)
	p.Until(`getComputedStyle(document.querySelectorAll('.post .text')[1] ?? document.body).direction === 'rtl'`)
	p.Until(`document.querySelector('.post .text').clientHeight < 400`)
	p.Click(".post .more")
	p.Until(`document.querySelector('.post .text').clientHeight > 400`)
	p.Run(`document.documentElement.dir = 'rtl'`)
	p.Until(`document.documentElement.scrollWidth <= innerWidth && document.querySelector('#nav').getBoundingClientRect().left > document.querySelector('main').getBoundingClientRect().left`)
}

func pollWithWarning(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "polls"), "/home")
	p.Fill("#post-text", "Which")
	p.Click("button[aria-label='Content warning']")
	p.Click("button[aria-label=Poll]")
	p.Send(".composer", "text", "Which one?", "content_warning", "Wine", "poll.options[0]", "Red", "poll.options[1]", "White")
	p.Shows(".post .cover", "Wine")
	p.Until(`!document.querySelector('.post .text')`)
	p.Click(".post .cover")
	p.Click(`.poll [data-choice="1"]`)
	p.Shows(`.poll [aria-pressed="true"]`, "White100%")
	p.Until(`[...document.querySelectorAll('.poll .bar')].map(n => Math.round(n.offsetWidth / n.parentElement.clientWidth)).join() === '0,1'`)
	p.Pick("Bookmark")
	p.Shows("#say", "Bookmarked")
	p.Pick("Pin to profile")
	p.Shows(".post .pill", "Pinned")
	p.Pick("Quote")
	p.Send("dialog", "text", "Please vote")
	p.Shows(".post .preview", "⚠ Wine")
	p.CheckAccessible("a poll and a quote")
	p.Screenshot("poll", 1440, 1100)
	p.GoTo("/bookmarks")
	p.Shows("h1", "Bookmarks")
	p.Shows(".post", "Wine")
	p.GoTo("/me")
	p.Shows("#pins", "Wine")
}

func repostedOnce(t *testing.T, s *browsertest.Fixture) {
	reader, author := s.Join(t, "once"), s.Join(t, "popular")
	reader.Follow(author)
	id := author.Post("worth repeating")
	fans := []*browsertest.Account{s.Join(t, "fan1"), s.Join(t, "fan2"), s.Join(t, "fan3")}
	for _, fan := range fans {
		reader.Follow(fan)
	}
	fans[0].Call("PUT", "/v1/posts/"+id+"/repost", nil)
	p := s.Page(reader, "/home")
	p.Shows(".post .text", "worth repeating")
	p.Shows("#live", "live")
	for _, fan := range fans[1:] {
		fan.Call("PUT", "/v1/posts/"+id+"/repost", nil)
	}
	fans[2].Post("and then")
	const texts = `[...document.querySelectorAll('.post .text')].map(n => n.textContent).join() === 'and then,worth repeating'`
	p.Until(texts)
	p.Reload()
	p.Until(texts)
}

func optimisticLike(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "hopeful")
	a.Post("likeable")
	p := s.Page(a, "/home")
	p.Run(`{ const really = fetch; window.fetch = (path, how) => !path.endsWith('/like') ? really(path, how) :
		new Promise((answer) => { window.refuse = () => answer(new Response('{"detail":"too busy"}', { status: 503 })) }) }`)
	const like = `(n => n?.ariaPressed + n?.ariaLabel)(document.querySelector('.post .like'))`
	p.Click(".post .like")
	p.Until(like + ` === 'trueLike 1'`)
	p.Click(".post .when") // whose response knows nothing of the like
	p.Visible(".post.focus")
	p.Until(like + ` === 'trueLike 1'`)
	p.Run(`refuse()`)
	p.Shows("#say.error", "too busy")
	p.Until(like + ` === 'falseLike'`)
}

func sensitivePicture(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "discreet")
	a.PostPicture("harmless words", map[string]any{"sensitive": true})
	p := s.Page(a, "/home")
	p.Shows(".post .text", "harmless words")
	p.Shows(".post .veil", "Sensitive content")
	p.Until(`!document.querySelector('.post .picture')`)
	p.Click(".post .veil")
	p.Until(`document.querySelector('.post .picture img')?.naturalWidth > 0`)
}

func animation(t *testing.T, s *browsertest.Fixture) {
	frame := func(c color.Color) *image.Paletted {
		return image.NewPaletted(image.Rect(0, 0, 64, 64), color.Palette{c})
	}
	var file bytes.Buffer
	if err := gif.EncodeAll(&file, &gif.GIF{Image: []*image.Paletted{frame(color.Black), frame(color.White)}, Delay: []int{20, 20}}); err != nil {
		t.Fatal(err)
	}
	a := s.Join(t, "animator")
	a.PostFile("it blinks", file.Bytes(), nil)
	p := s.Page(a, "/home")
	p.Until(`(n => n?.localName === 'video' ? n.loop && !n.paused : n?.src.endsWith('/original'))(document.querySelector('.picture > *'))`)
	p.Click(".post .alt")
	p.Shows("dialog", "A dark square")
	p.Run(`localStorage.setItem('animations', 'off')`)
	p.Reload()
	p.Until(`document.querySelector('.picture > img')?.src.endsWith('/preview')`)
}

func linesAndDates(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "bilingual")
	a.Post("مساء الخير\nGood evening, friends.")
	p := s.Page(a, "/home")
	p.Shows(".post .text", "friends.")
	p.Until(`(text => {
		const left = (i) => { const r = new Range(); r.setStart(text, i); r.setEnd(text, i + 1); return r.getBoundingClientRect().left };
		return left(text.length - 1) > left(text.length - 2) && left(0) > left(1);
	})(document.querySelector('.post .text').firstChild)`)

	p.Run(`{ const really = Headers.prototype.get; Headers.prototype.get = function (name) {
		return name === 'Date' ? new Date(Date.now() + 1400 * 864e5).toUTCString() : really.call(this, name) } }`)
	p.GoTo("/me")
	p.Until(`/^[A-Z][a-z]+ \d+, \d{4}$/.test(document.querySelector('.profile') && document.querySelector('.post .when')?.textContent)`)
}
