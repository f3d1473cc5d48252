package console_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/services/social"
)

func threadWriting(t *testing.T, s *fixture) {
	a := s.join(t, "spinner")
	p := s.page(a, "/home")
	const add = "[aria-label='Add a post to the thread']"
	p.fill("#post-text", "one")
	p.click(add)
	p.focused("#post-text-2")
	p.keys("two")
	p.click("button[aria-label=Poll]")
	p.fill("[aria-label='Option 1']", "Same")
	p.fill("[aria-label='Option 2']", "same")
	p.click(add)
	p.focused("#post-text-3")
	p.keys("three")
	p.click("button[aria-label='Content warning']")
	p.fill("[name=content_warning]", "The end")
	p.run(strings.Replace(pastes, "#post-text", "#post-text-3", 1))
	p.describe("The sea")
	p.checkLayout("thread")
	p.press("Post all")
	p.shows(".field:has([aria-label='Option 2']) .wrong", "is listed twice")

	p.reload()
	p.has("#post-text", "two")
	p.shows(".composer [role=status]", "continues the posts that are already published")
	p.fill("[aria-label='Option 2']", "Other")
	p.press("Post all")
	p.shows("#say", "Thread posted")
	p.until(`document.querySelectorAll('.composer textarea').length === 1 && document.querySelector('#post-text').value === ''`)
	all := a.posts()
	if len(all) != 3 {
		t.Fatalf("the thread is %+v", all)
	}
	three, two, one := all[0], all[1], all[2]
	if one.Text != "one" || two.ReplyTo != one.ID || two.Poll == nil || two.ContentWarning != "" ||
		three.ReplyTo != two.ID || three.ContentWarning != "The end" || len(three.Media) != 1 {
		t.Errorf("the thread is %+v", all)
	}
}

func redrafting(t *testing.T, s *fixture) {
	a, other, reader := s.join(t, "regrets"), s.join(t, "answered"), s.join(t, "included")
	parent, quoted := other.post("a question"), other.post("a source")
	p := s.page(a, "/home")
	p.fill("#post-text", "another draft")
	p.run(pastes)
	p.until(`document.querySelector('.tray img')?.src.includes('/v1/media/')`)
	picture := p.evaluate(`document.querySelector('.tray img').src.split('/')[5]`)
	p.click("[aria-label='Remove attachment']")
	a.call("PATCH", "/v1/media/"+picture, map[string]any{"description": "The sea", "focus": map[string]float64{"x": 0.5, "y": 0}})
	a.call("POST", "/v1/posts", map[string]any{
		"text": "frist", "content_warning": "Typos", "language": "nl", "visibility": "followers", "to": []string{reader.id},
		"reply_to": parent, "quote": quoted, "media": []string{picture},
		"poll": map[string]any{"options": []string{"Yes", "No"}, "multiple": true, "ends_at": time.Now().Add(6 * time.Hour)},
	})
	was := a.newest()
	p.goTo("/post/" + was.ID)
	p.click(".post.focus .menu > button")
	p.click("[data-act=redraft]")
	p.click("dialog .main")
	p.has("#redraft-text", "frist")
	if left := a.posts(); len(left) > 0 {
		t.Errorf("the account still has %+v", left)
	}

	// The draft outlives the page, beside the other one.
	p.reload()
	p.goTo("/home")
	p.has("#post-text", "another draft")
	p.press("Open the draft")
	p.fill("#redraft-text", "first")
	p.click("dialog .main")
	p.until(`!document.querySelector('dialog, .unfinished')`)
	now := a.newest()
	if now.Text != "first" || now.ContentWarning != "Typos" || now.Language != "nl" || now.Visibility != social.Followers ||
		!slices.Equal(now.To, was.To) || now.ReplyTo != parent || now.Quote != quoted {
		t.Errorf("%+v has become %+v", was, now)
	}
	if q := now.Poll; q == nil || len(q.Options) != 2 || !q.Multiple || q.EndsAt.Sub(now.CreatedAt).Round(time.Hour) != 6*time.Hour {
		t.Errorf("the poll is %+v", q)
	}
	if len(now.Media) != 1 || now.Media[0].Description != "The sea" || !reflect.DeepEqual(now.Media[0].Focus, was.Media[0].Focus) || now.Media[0].Width != 900 {
		t.Errorf("the media are %+v", now.Media)
	}
}

func redraftingSafely(t *testing.T, s *fixture) {
	a, friend := s.join(t, "careful"), s.join(t, "patient")
	s.join(t, "bystander")
	a.call("POST", "/v1/posts", map[string]any{"text": "about @bystander", "visibility": "direct", "to": []string{friend.id}})
	id := a.newest().ID
	p := s.page(a, "/post/"+id)
	p.actOnPost("redraft")
	p.visible("dialog .main")
	p.run(`for (const button of ['.main', '.quiet']) document.querySelector('dialog ' + button).click()`) // cancels it on its way
	p.until(`performance.getEntriesByName(location.origin + '/v1/posts/` + id + `').length > 0`)

	p.run(`window.setItem = Storage.prototype.setItem; Storage.prototype.setItem = () => { throw new DOMException('full', 'QuotaExceededError') }`)
	p.actOnPost("redraft")
	p.click("dialog .main")
	p.shows("dialog .wrong", "the post was not deleted")
	a.call("GET", "/v1/posts/"+id, nil)

	p.run(`void (Storage.prototype.setItem = window.setItem)`)
	p.click("dialog .main")
	p.fill("#redraft-text", "still about @bystander")
	p.click("dialog .main")
	p.shows(".post.focus .text", "still about")
	a.wroteOnlyTo("still about @bystander", friend)
}

func reloadWhilePosting(t *testing.T, s *fixture) {
	a := s.join(t, "impatient")
	p := s.page(a, "/home")
	interrupt := func(text string) {
		p.run(holdReply)
		p.fill("#post-text", text)
		p.click(".composer .main")
		p.until(`Boolean(window.answer)`)
		p.reload()
		p.has("#post-text", text)
	}
	interrupt("once")
	p.click(".composer .main")
	p.has("#post-text", "")
	if all := a.posts(); len(all) != 1 {
		t.Errorf("the account has %+v", all)
	}

	interrupt("this")
	p.post("and that") // with the old key, the server would answer with "this"
}

func quoting(t *testing.T, s *fixture) {
	a := s.join(t, "quoter")
	a.post("worth repeating")
	p := s.page(a, "/home")
	p.actOnPost("quote")
	p.shows("dialog blockquote", "worth repeating")
	p.fill("#quote-text", "as I said")
	p.click("dialog .main")
	p.shows(".post .quote", "worth repeating")
}

func sharing(t *testing.T, s *fixture) {
	a := s.join(t, "sharer")
	p := s.page(a, "/#/share?title=Grapes&url=https://example.org/grapes")
	p.has("#share-text", "Grapes\n\nhttps://example.org/grapes")
	p.checkLayout("share")
	p.click(".composer .main")
	p.shows("h1", "Home")
	p.shows(".post .text", "Grapes")
}

func sendingKeys(t *testing.T, s *fixture) {
	a, friend := s.join(t, "thumbs"), s.join(t, "penpal")
	p := s.page(a, "/home")
	p.typeAt("#post-text", "one"+kb.Enter+"two")
	p.do(chromedp.KeyEvent(kb.Enter, chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	p.shows(".post .text", "one\ntwo")

	p.goTo("/messages/post/" + friend.post("hello, @thumbs", "visibility", "direct"))
	p.typeAt("#message", "at a desk")
	const endsWord = `new KeyboardEvent('keydown', { key: 'Enter', keyCode: 229, cancelable: true })` // as in Safari
	if p.evaluate(`String(document.querySelector('#message').dispatchEvent(`+endsWord+`))`) != "true" {
		t.Error("the composer took the Enter of an input method")
	}
	p.keys(kb.Enter)
	p.shows(".mine .text", "at a desk")
	p.has("#message", "")
	if _, err := chromedp.Call(p.ctx, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true}); err != nil {
		t.Fatal(err)
	}
	p.until(`matchMedia('(pointer: coarse)').matches`)
	p.keys("on a" + kb.Enter + "phone")
	p.has("#message", "on a\nphone")
	p.click(".composer .main")
	p.shows(".mine .text", "on a\nphone")
}

func composerSizes(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "pocket"), "/home")
	p.until(`document.querySelector('.composer')?.offsetHeight < 60`)
	p.typeAt("#post-text", "a")
	p.visible(".composer .toolbar")

	p.do(chromedp.EmulateViewport(360, 380)) // what a keyboard leaves
	p.click("#nav .new")
	p.fill("#new-text", strings.Repeat("line\n", 40))
	p.until(`(([dialog, send]) => dialog.width === document.body.clientWidth && dialog.top === 0 && dialog.height === innerHeight &&
		send.bottom <= innerHeight && send.top > innerHeight - 70)(['dialog', 'dialog .main'].map(n => document.querySelector(n).getBoundingClientRect()))`)
}

func emojiPicker(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "expressive"), "/me")
	p.click("#nav .new")
	p.focused("#new-text")
	p.keys("ab" + kb.ArrowLeft)
	p.tabTo("button[aria-label=Emoji]")
	p.keys(kb.Enter)
	p.focused(".picker input")
	p.until(`document.querySelectorAll('.picker button').length > 1000`)
	p.screenshot("picker", 1280, 800)
	p.keys(kb.Escape) // closes only the picker
	p.focused("dialog[open] button[aria-label=Emoji]")
	p.keys(kb.Enter)
	p.focused(".picker input")
	p.keys("grapes" + kb.Enter)
	p.has("#new-text", "a🍇b")
	p.focused("#new-text")

	p.click("button[aria-label=Emoji]")
	p.focused(".picker input")
	p.visible(".picker [aria-label='Recently used'] [title=grapes]")
	p.keys(kb.ArrowDown + kb.ArrowDown + kb.ArrowDown + kb.ArrowRight + kb.ArrowUp + kb.Enter)
	p.has("#new-text", "a🍇😃b")

	p.do(chromedp.Click("button[aria-label=Emoji]"))
	p.focused(".picker input")
	p.do(chromedp.Click("button[aria-label=Emoji]"))
	p.until(`!document.querySelector('.picker') && !document.querySelector('button[aria-label=Emoji]').ariaDisabled`)
}

func emojiSearch(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "teatime"), "/home")
	pick := func(words string) {
		p.click("button[aria-label=Emoji]")
		p.visible(".picker-list button")
		p.keys(words + kb.Enter)
		p.focused("#post-text")
	}
	p.typeAt("#post-text", ">")
	pick("tea")
	pick("book")
	p.has("#post-text", ">🍵📖")

	p.click("button[aria-label=Emoji]")
	p.fill(".picker select", "4")
	p.keys("book")
	p.visible(".picker [title=books]")
	p.checkLayout("picker")

	p.run(`localStorage.setItem('language', 'de')`)
	p.reload()
	p.click(".toolbar [aria-haspopup]")
	p.visible(".picker-list [title='winkende Hand']")
	p.keys("winkende" + kb.Enter)
	p.until(`document.querySelector('#post-text').value.includes('👋🏾')`)
}

// tabTo presses Tab until an element has the focus.
func (p *tab) tabTo(selector string) {
	p.t.Helper()
	for range 60 {
		if p.keys(kb.Tab); p.evaluate(fmt.Sprintf(`String(document.activeElement.matches(%q))`, selector)) == "true" {
			return
		}
	}
	p.t.Fatalf("no way to %s by Tab", selector)
}

func typedInFull(t *testing.T, s *fixture) {
	s.join(t, "quo")
	s.join(t, "quoris").post("#quorums")
	s.join(t, "quor").call("PATCH", "/v1/users/me", map[string]bool{"unsearchable": true})
	a := s.join(t, "swift")
	a.finds("users", "quori")
	a.finds("tags", "quorum")
	p := s.page(a, "/home")
	for _, c := range []struct{ typed, offered, then, becomes string }{
		{"@quo", "@quoris", "ris", "@quoris"},                                          // the list is that of an earlier word
		{"@quor", "@quoris", "", "@quor"},                                              // search leaves the account out
		{"#quorum", "#quorums", "", "#quorum"},                                         // it is a new hashtag
		{"#quorum", "#quorums", kb.ArrowDown, "#quorums"},                              // unless the other is chosen
		{"@swift @quori", "@quoris", strings.Repeat(kb.ArrowLeft, 7), "@swift @quori"}, // the caret has left the word
	} {
		p.fill("#post-text", "")
		p.typeAt("#post-text", c.typed)
		p.shows(".offers", c.offered)
		p.visible(".offers [aria-selected=true]")
		p.keys(c.then + kb.Enter)
		p.until(`!document.querySelector('.offers li')`)
		if got := strings.Join(strings.Fields(p.evaluate(`document.querySelector('#post-text').value`)), " "); got != c.becomes {
			t.Errorf("%q, %q and Enter became %q, want %q", c.typed, c.then, got, c.becomes)
		}
	}
}

func editedElsewhere(t *testing.T, s *fixture) {
	a := s.join(t, "twodevices")
	id := a.post("first")
	p := s.page(a, "/post/"+id)
	p.actOnPost("edit")
	p.fill("#save-text", "abandoned")
	p.click("dialog [title=Close]")
	a.call("PATCH", "/v1/posts/"+id, map[string]string{"text": "second", "content_warning": "Spoilers"})
	p.reload()
	p.actOnPost("edit")
	p.has("#save-text", "second")
	p.shows("#say", "edited elsewhere")

	p.fill("#save-text", "third")
	a.call("PATCH", "/v1/posts/"+id, map[string]any{"content_warning": "Worse spoilers", "sensitive": true})
	p.click("dialog .main")
	p.shows("#say", "Changes saved")
	if now := a.newest(); now.Text != "third" || now.ContentWarning != "Worse spoilers" || !now.Sensitive {
		t.Errorf("the post is %+v", now)
	}
}
