package console_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/gif"
	"image/jpeg"
	"maps"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

func TestReading(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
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

func firstPost(t *testing.T, s *fixture) {
	ada, bob := open(s.browser, t, s.v.urls[0]), open(s.browser, t, s.v.urls[1])
	ada.signUp("ada", "Ada")
	bob.signUp("bob", "Bob")
	bob.goTo("/user/@ada")
	bob.click("#follow")
	bob.shows("#follow", "Unfollow")
	ada.shows("#nav .badge", "1")
	bob.goTo("/home")
	bob.shows("#live", "live")
	ada.goTo("/home")
	ada.post("🍇 Grapes are ripe #harvest")
	bob.shows(".post .text", "🍇 Grapes are ripe #harvest") // on another node, without a reload
	bob.shows(`.post .text a[href="/tags/harvest"]`, "#harvest")
	bob.click(".post .like")
	bob.visible(`.post .like[aria-pressed="true"]`)
	ada.shows("#nav .badge", "2")
	visitor := open(s.browser, t, s.v.urls[1]+"/#/tag/harvest")
	visitor.shows(".post .text", "Grapes are ripe")
	visitor.goTo("/search?q=ripe&type=posts")
	visitor.shows("#found .post", "Grapes are ripe")
	for _, p := range []*tab{ada, bob, visitor} {
		p.checkNoErrors()
	}
}

func threads(t *testing.T, s *fixture) {
	a := s.join(t, "threads")
	id := a.post("first\n" + strings.Repeat("line\n", 12))
	for i := range 8 {
		id = a.post(fmt.Sprintf("answer %d\n%s", i, strings.Repeat("line\n", 5)), "reply_to", id)
	}
	p := s.page(a, "/post/"+id)
	p.shows(".post.focus .text", "answer 7")
	p.until(`(box => box.top >= 0 && box.top < 120)(document.querySelector('.post.focus').getBoundingClientRect())`)
	p.click("#answer")
	p.until(`document.activeElement.id === 'reply-text'`)
	p.run(`document.querySelector('dialog').close()`)
	a.post("it comes by itself", "reply_to", id)
	p.refreshed(`document.body.textContent.includes('it comes by itself')`)
}

func back(t *testing.T, s *fixture) {
	a := s.join(t, "back")
	for i := range 60 {
		a.post(fmt.Sprintf("number %d", i))
	}
	p := s.page(a, "/user/"+a.id)
	p.shows(".post .text", "number 59")
	p.scrollTowards("number 12", 1)
	p.run(postWith("number 12") + `.querySelector('.when').click()`)
	p.visible(".post.focus")
	p.run(`history.back()`)
	p.isAt("number 12")
}

func marker(t *testing.T, s *fixture) {
	reader, writer := s.join(t, "below"), s.join(t, "above")
	reader.follow(writer)
	for i := range 15 {
		writer.post(fmt.Sprintf("%d %s", i, strings.Repeat("line\n", 8)))
	}
	p := s.page(reader, "/home")
	p.shows(".post .text", "14 line")
	p.shows("#live", "live")
	p.run(`scrollTo(0, 900)`)
	writer.post("news")
	p.shows(".marker", "1 new post")
	p.until(`Math.abs(scrollY - 900) < 5`)
	p.click(".marker button")
	p.shows(".post .text", "news")
	p.until(`scrollY === 0`)
}

func changes(t *testing.T, s *fixture) {
	a, b := s.join(t, "changes"), s.join(t, "changer")
	kept, gone := a.post("stays"), a.post("goes")
	p := s.page(b, "/user/"+a.id)
	p.shows(".post .text", "goes")
	b.call("PUT", "/v1/posts/"+kept+"/like", nil)
	a.call("DELETE", "/v1/posts/"+gone, nil)
	a.call("PATCH", "/v1/posts/"+kept, map[string]string{"text": "stays, but changed"})
	p.refreshed(`document.querySelectorAll('.post').length === 1 && document.querySelector('.post .like').textContent.includes('1')`)
	p.refreshed(`document.querySelector('.post .text').textContent === 'stays, but changed'`)
}

func reposts(t *testing.T, s *fixture) {
	a, b := s.join(t, "reposter"), s.join(t, "original")
	id := b.post("worth more readers")
	a.call("PUT", "/v1/posts/"+id+"/repost", nil)
	p := s.page(a, "/user/"+a.id)
	p.shows(".post .note", "reposted")
	p.click(".post .menu > button")
	p.lacks(".post .popup", "Delete")
	p.run(`new MutationObserver(() => { window.released ||= document.querySelector('.post .repost')?.ariaPressed === 'false' }).observe(document.body, { childList: true, subtree: true, attributes: true })`)
	p.click(".post .repost")
	p.until(`window.released === true`) // the next refresh removes the post
	p.refreshed(`!document.querySelector('.post')`)
}

func early(t *testing.T, s *fixture) {
	a := s.join(t, "early")
	p := s.page(a, "/home")
	const late = `delete window.SharedWorker; const really = fetch, begun = new Promise((begin) => { window.begin = begin });
		window.fetch = async (path, how) => (path.startsWith('/v1/stream') && await begun, really(path, how))`
	if _, err := chromedp.Call(p.ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: late}); err != nil {
		t.Fatal(err)
	}
	p.reload()
	p.until(`Boolean(window.begin && document.querySelector('.foot')?.textContent.includes('Nothing here yet'))`)
	a.post("in between")
	p.run(`window.begin()`)
	p.shows(".post .text", "in between")
}

func links(t *testing.T, s *fixture) {
	a := s.join(t, "links")
	a.post("See https://example.org/a_(b)?c=d#e, or (https://example.org/@links/1). Not javascript:alert(1) nor #a/b@c.d")
	p := s.page(a, "/user/"+a.id)
	p.shows(".post .text", "Not javascript")
	p.until(`JSON.stringify([...document.querySelectorAll('.post .text a')].map(n => n.getAttribute('href'))) === '["https://example.org/a_(b)?c=d#e","https://example.org/@links/1","/tags/a"]'`)
	p.until(`[...document.querySelectorAll('.post .text a[target]')].every(n => n.rel.includes('noopener'))`)
}

func live(t *testing.T, s *fixture) {
	a, b := s.join(t, "edits"), s.join(t, "watches")
	b.follow(a)
	id := a.post("as it was")
	p := s.page(b, "/home")
	p.shows(".post .text", "as it was")
	p.shows("#live", "live")
	a.call("PATCH", "/v1/posts/"+id, map[string]string{"text": "as it is"})
	p.shows(".post .text", "as it is")
	a.call("PUT", "/v1/posts/"+id+"/like", nil)
	p.until(`document.querySelector('.post .like').textContent.includes('1')`)
	a.call("DELETE", "/v1/posts/"+id, nil)
	p.until(`!document.querySelector('.post')`)
}

func lateReplyAfterEdit(t *testing.T, s *fixture) {
	a := s.join(t, "overtaken")
	id := a.post("as it was")
	p := s.page(a, "/home")
	p.shows(".post .text", "as it was")
	p.shows("#live", "live")
	p.run(`{
		const really = fetch;
		window.held = [];
		window.fetch = async (path, how) => {
			const answer = await really(path, how);
			if (path.startsWith('/v1/timelines/home')) await new Promise((release) => held.push(release));
			return answer;
		};
	}`)
	p.refreshed(`held.length === 1`)
	a.call("PATCH", "/v1/posts/"+id, map[string]string{"text": "as it is"})
	p.shows(".post .text", "as it is")
	p.run(`held[0]()`)
	p.refreshed(`held.length === 2`) // so the first has finished
	p.shows(".post .text", "as it is")
}

func previews(t *testing.T, s *fixture) {
	a := s.join(t, "reads")
	a.post("not there: https://example.org/plums")
	a.post("ripe: https://example.org/grapes")
	p := s.page(a, "/user/"+a.id)
	p.shows(".post .preview", "All about <b>grapes")
	p.until(`(a => a.href === 'https://example.org/grapes' && a.textContent.includes('When they are ripe') && a.textContent.includes('example.org'))(document.querySelector('.preview'))`)
	a.post("again https://example.org/grapes")
	p.refreshed(`document.querySelectorAll('.preview').length === 2`)
}

func markup(t *testing.T, s *fixture) {
	const evil = `<img src=x onerror="window.broken=1"><script>window.broken=1</script><b id="bold">b</b>`
	a := s.join(t, "mallory")
	a.call("PATCH", "/v1/users/"+a.id, map[string]any{"display_name": evil[:60], "bio": evil})
	p := s.page(a, "/user/@mallory")
	p.shows(".profile .bio", evil)
	p.goTo("/home")
	p.post(evil)
	p.goTo("/channel/lobby")
	p.fill("#message", evil)
	p.click("[aria-label='Write a message'] .main")
	p.shows(".said .text", evil)
	p.goTo("/search?q=%3Cimg%20src%3Dx&type=users")
	p.until(`document.querySelector('#q')?.value === '<img src=x'`)
	p.until(`window.broken === undefined && document.querySelector('main img[src=x], main script, #bold') === null`)
	// Even if our code forgot to escape something, the browser would reject the markup.
	p.until(`(() => { try { document.body.innerHTML = '<b>x</b>'; return false } catch { return true } })()`)
}

func directions(t *testing.T, s *fixture) {
	a := s.join(t, "noa")
	a.post("שלום עולם, in two languages")
	a.post(strings.Repeat("On and on it goes. ", 200) + "The end.")
	p := s.page(a, "/user/"+a.id)
	p.until(`getComputedStyle(document.querySelectorAll('.post .text')[1] ?? document.body).direction === 'rtl'`)
	p.until(`document.querySelector('.post .text').clientHeight < 400`)
	p.click(".post .more")
	p.until(`document.querySelector('.post .text').clientHeight > 400`)
	p.run(`document.documentElement.dir = 'rtl'`)
	p.until(`document.documentElement.scrollWidth <= innerWidth && document.querySelector('#nav').getBoundingClientRect().left > document.querySelector('main').getBoundingClientRect().left`)
}

func pollWithWarning(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "polls"), "/home")
	p.fill("#post-text", "Which")
	p.click("button[aria-label='Content warning']")
	p.click("button[aria-label=Poll]")
	p.send(".composer", "text", "Which one?", "content_warning", "Wine", "poll.options[0]", "Red", "poll.options[1]", "White")
	p.shows(".post .cover", "Wine")
	p.until(`!document.querySelector('.post .text')`)
	p.click(".post .cover")
	p.click(`.poll [data-choice="1"]`)
	p.shows(`.poll [aria-pressed="true"]`, "White100%")
	p.until(`[...document.querySelectorAll('.poll .bar')].map(n => Math.round(n.offsetWidth / n.parentElement.clientWidth)).join() === '0,1'`)
	p.pick("Bookmark")
	p.shows("#say", "Bookmarked")
	p.pick("Pin to profile")
	p.shows(".post .pill", "Pinned")
	p.pick("Quote")
	p.send("dialog", "text", "Please vote")
	p.shows(".post .preview", "⚠ Wine")
	p.checkAccessible("a poll and a quote")
	p.screenshot("poll", 1440, 1100)
	p.goTo("/bookmarks")
	p.shows("h1", "Bookmarks")
	p.shows(".post", "Wine")
	p.goTo("/me")
	p.shows("#pins", "Wine")
}

// pick chooses an item in the menu of the first post.
func (p *tab) pick(label string) {
	p.t.Helper()
	p.click(".post .menu > button")
	p.press(label)
}

// postFile publishes a post with a file, and with more JSON members.
func (a *account) postFile(text string, file []byte, more map[string]any) {
	a.t.Helper()
	body := map[string]any{"text": text, "media": []any{a.send("POST", "/v1/media?description=A+dark+square", "application/octet-stream", file)["id"]}}
	maps.Copy(body, more)
	a.call("POST", "/v1/posts", body)
}

func (a *account) postPicture(text string, more map[string]any) {
	a.t.Helper()
	var file bytes.Buffer
	if err := jpeg.Encode(&file, image.NewGray(image.Rect(0, 0, 300, 200)), nil); err != nil {
		a.t.Fatal(err)
	}
	a.postFile(text, file.Bytes(), more)
}

func repostedOnce(t *testing.T, s *fixture) {
	reader, author := s.join(t, "once"), s.join(t, "popular")
	reader.follow(author)
	id := author.post("worth repeating")
	fans := []*account{s.join(t, "fan1"), s.join(t, "fan2"), s.join(t, "fan3")}
	for _, fan := range fans {
		reader.follow(fan)
	}
	fans[0].call("PUT", "/v1/posts/"+id+"/repost", nil)
	p := s.page(reader, "/home")
	p.shows(".post .text", "worth repeating")
	p.shows("#live", "live")
	for _, fan := range fans[1:] {
		fan.call("PUT", "/v1/posts/"+id+"/repost", nil)
	}
	fans[2].post("and then")
	const texts = `[...document.querySelectorAll('.post .text')].map(n => n.textContent).join() === 'and then,worth repeating'`
	p.until(texts)
	p.reload()
	p.until(texts)
}

func optimisticLike(t *testing.T, s *fixture) {
	a := s.join(t, "hopeful")
	a.post("likeable")
	p := s.page(a, "/home")
	p.run(`{ const really = fetch; window.fetch = (path, how) => !path.endsWith('/like') ? really(path, how) :
		new Promise((answer) => { window.refuse = () => answer(new Response('{"detail":"too busy"}', { status: 503 })) }) }`)
	const like = `(n => n?.ariaPressed + n?.ariaLabel)(document.querySelector('.post .like'))`
	p.click(".post .like")
	p.until(like + ` === 'trueLike 1'`)
	p.click(".post .when") // whose response knows nothing of the like
	p.visible(".post.focus")
	p.until(like + ` === 'trueLike 1'`)
	p.run(`refuse()`)
	p.shows("#say.error", "too busy")
	p.until(like + ` === 'falseLike'`)
}

func sensitivePicture(t *testing.T, s *fixture) {
	a := s.join(t, "discreet")
	a.postPicture("harmless words", map[string]any{"sensitive": true})
	p := s.page(a, "/home")
	p.shows(".post .text", "harmless words")
	p.shows(".post .veil", "Sensitive content")
	p.until(`!document.querySelector('.post .picture')`)
	p.click(".post .veil")
	p.until(`document.querySelector('.post .picture img')?.naturalWidth > 0`)
}

func animation(t *testing.T, s *fixture) {
	frame := func(c color.Color) *image.Paletted {
		return image.NewPaletted(image.Rect(0, 0, 64, 64), color.Palette{c})
	}
	var file bytes.Buffer
	if err := gif.EncodeAll(&file, &gif.GIF{Image: []*image.Paletted{frame(color.Black), frame(color.White)}, Delay: []int{20, 20}}); err != nil {
		t.Fatal(err)
	}
	a := s.join(t, "animator")
	a.postFile("it blinks", file.Bytes(), nil)
	p := s.page(a, "/home")
	p.until(`(n => n?.localName === 'video' ? n.loop && !n.paused : n?.src.endsWith('/original'))(document.querySelector('.picture > *'))`)
	p.click(".post .alt")
	p.shows("dialog", "A dark square")
	p.run(`localStorage.setItem('animations', 'off')`)
	p.reload()
	p.until(`document.querySelector('.picture > img')?.src.endsWith('/preview')`)
}

func linesAndDates(t *testing.T, s *fixture) {
	a := s.join(t, "bilingual")
	a.post("مساء الخير\nGood evening, friends.")
	p := s.page(a, "/home")
	p.shows(".post .text", "friends.")
	p.until(`(text => {
		const left = (i) => { const r = new Range(); r.setStart(text, i); r.setEnd(text, i + 1); return r.getBoundingClientRect().left };
		return left(text.length - 1) > left(text.length - 2) && left(0) > left(1);
	})(document.querySelector('.post .text').firstChild)`)

	p.run(`{ const really = Headers.prototype.get; Headers.prototype.get = function (name) {
		return name === 'Date' ? new Date(Date.now() + 1400 * 864e5).toUTCString() : really.call(this, name) } }`)
	p.goTo("/me")
	p.until(`/^[A-Z][a-z]+ \d+, \d{4}$/.test(document.querySelector('.profile') && document.querySelector('.post .when')?.textContent)`)
}
