//go:build full

package posts_test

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
	"grapevine/testnet/browsertest"
)

func threadWriting(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "spinner")
	p := s.Page(a, "/home")
	const add = "[aria-label='Add a post to the thread']"
	p.Fill("#post-text", "one")
	p.Click(add)
	p.Focused("#post-text-2")
	p.Keys("two")
	p.Click("button[aria-label=Poll]")
	p.Fill("[aria-label='Option 1']", "Same")
	p.Fill("[aria-label='Option 2']", "same")
	p.Click(add)
	p.Focused("#post-text-3")
	p.Keys("three")
	p.Click("button[aria-label='Content warning']")
	p.Fill("[name=content_warning]", "The end")
	p.Run(strings.Replace(browsertest.Pastes, "#post-text", "#post-text-3", 1))
	describe(p, "The sea")
	p.CheckLayout("thread")
	p.Press("Post all")
	p.Shows(".field:has([aria-label='Option 2']) .wrong", "must differ")

	p.Reload()
	p.Has("#post-text", "two")
	p.Shows(".composer [role=status]", "continues the posts that are already published")
	p.Fill("[aria-label='Option 2']", "Other")
	p.Press("Post all")
	p.Shows("#say", "Thread posted")
	p.Until(`document.querySelectorAll('.composer textarea').length === 1 && document.querySelector('#post-text').value === ''`)
	all := a.Posts()
	if len(all) != 3 {
		t.Fatalf("the thread is %+v", all)
	}
	three, two, one := all[0], all[1], all[2]
	if one.Text != "one" || two.ReplyTo != one.ID || two.Poll == nil || two.ContentWarning != "" ||
		three.ReplyTo != two.ID || three.ContentWarning != "The end" || len(three.Media) != 1 {
		t.Errorf("the thread is %+v", all)
	}
}

func redrafting(t *testing.T, s *browsertest.Fixture) {
	a, other, reader := s.Join(t, "regrets"), s.Join(t, "answered"), s.Join(t, "included")
	parent, quoted := other.Post("a question"), other.Post("a source")
	p := s.Page(a, "/home")
	p.Fill("#post-text", "another draft")
	p.Run(browsertest.Pastes)
	p.Until(`document.querySelector('.tray img')?.src.includes('/v1/media/')`)
	picture := p.Evaluate(`document.querySelector('.tray img').src.split('/')[5]`)
	p.Click("[aria-label='Remove attachment']")
	a.Call("PATCH", "/v1/media/"+picture, map[string]any{"description": "The sea", "focus": map[string]float64{"x": 0.5, "y": 0}})
	a.Call("POST", "/v1/posts", map[string]any{
		"text": "frist", "content_warning": "Typos", "language": "nl", "visibility": "followers", "to": []string{reader.ID},
		"reply_to": parent, "quote": quoted, "media": []string{picture},
		"poll": map[string]any{"options": []string{"Yes", "No"}, "multiple": true, "ends_at": time.Now().Add(6 * time.Hour)},
	})
	was := a.Newest()
	p.GoTo("/post/" + was.ID)
	p.Click(".post.focus .menu > button")
	p.Click("[data-act=redraft]")
	p.Click("dialog .main")
	p.Has("#redraft-text", "frist")
	if left := a.Posts(); len(left) > 0 {
		t.Errorf("the account still has %+v", left)
	}

	// The draft outlives the page, beside the other one.
	p.Reload()
	p.GoTo("/home")
	p.Has("#post-text", "another draft")
	p.Press("Open the draft")
	p.Fill("#redraft-text", "first")
	p.Click("dialog .main")
	p.Until(`!document.querySelector('dialog, .unfinished')`)
	now := a.Newest()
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

func redraftingSafely(t *testing.T, s *browsertest.Fixture) {
	a, friend := s.Join(t, "careful"), s.Join(t, "patient")
	s.Join(t, "bystander")
	a.Call("POST", "/v1/posts", map[string]any{"text": "about @bystander", "visibility": "direct", "to": []string{friend.ID}})
	id := a.Newest().ID
	p := s.Page(a, "/post/"+id)
	actOnPost(p, "redraft")
	p.Visible("dialog .main")
	p.Run(`for (const button of ['.main', '.quiet']) document.querySelector('dialog ' + button).click()`) // cancels it on its way
	p.Until(`performance.getEntriesByName(location.origin + '/v1/posts/` + id + `').length > 0`)

	p.Run(`window.setItem = Storage.prototype.setItem; Storage.prototype.setItem = () => { throw new DOMException('full', 'QuotaExceededError') }`)
	actOnPost(p, "redraft")
	p.Click("dialog .main")
	p.Shows("dialog .wrong", "the post was not deleted")
	a.Call("GET", "/v1/posts/"+id, nil)

	p.Run(`void (Storage.prototype.setItem = window.setItem)`)
	p.Click("dialog .main")
	p.Fill("#redraft-text", "still about @bystander")
	p.Click("dialog .main")
	p.Shows(".post.focus .text", "still about")
	wroteOnlyTo(a, "still about @bystander", friend)
}

func reloadWhilePosting(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "impatient")
	p := s.Page(a, "/home")
	interrupt := func(text string) {
		p.Run(browsertest.HoldReply)
		p.Fill("#post-text", text)
		p.Click(".composer .main")
		p.Until(`Boolean(window.answer)`)
		p.Reload()
		p.Has("#post-text", text)
	}
	interrupt("once")
	p.Click(".composer .main")
	p.Has("#post-text", "")
	if all := a.Posts(); len(all) != 1 {
		t.Errorf("the account has %+v", all)
	}

	interrupt("this")
	p.Post("and that") // with the old key, the server would answer with "this"
}

func quoting(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "quoter")
	a.Post("worth repeating")
	p := s.Page(a, "/home")
	actOnPost(p, "quote")
	p.Shows("dialog blockquote", "worth repeating")
	p.Fill("#quote-text", "as I said")
	p.Click("dialog .main")
	p.Shows(".post .quote", "worth repeating")
}

func sharing(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "sharer")
	p := s.Page(a, "/#/share?title=Grapes&url=https://example.org/grapes")
	p.Has("#share-text", "Grapes\n\nhttps://example.org/grapes")
	p.CheckLayout("share")
	p.Click(".composer .main")
	p.Shows("h1", "Home")
	p.Shows(".post .text", "Grapes")
}

func sendingKeys(t *testing.T, s *browsertest.Fixture) {
	a, friend := s.Join(t, "thumbs"), s.Join(t, "penpal")
	p := s.Page(a, "/home")
	p.TypeAt("#post-text", "one"+kb.Enter+"two")
	p.Do(chromedp.KeyEvent(kb.Enter, chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	p.Shows(".post .text", "one\ntwo")

	p.GoTo("/messages/post/" + friend.Post("hello, @thumbs", "visibility", "direct"))
	p.TypeAt("#message", "at a desk")
	const endsWord = `new KeyboardEvent('keydown', { key: 'Enter', keyCode: 229, cancelable: true })` // as in Safari
	if p.Evaluate(`String(document.querySelector('#message').dispatchEvent(`+endsWord+`))`) != "true" {
		t.Error("the composer took the Enter of an input method")
	}
	p.Keys(kb.Enter)
	p.Shows(".mine .text", "at a desk")
	p.Has("#message", "")
	if _, err := chromedp.Call(p.Ctx, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true}); err != nil {
		t.Fatal(err)
	}
	p.Until(`matchMedia('(pointer: coarse)').matches`)
	p.Keys("on a" + kb.Enter + "phone")
	p.Has("#message", "on a\nphone")
	p.Click(".composer .main")
	p.Shows(".mine .text", "on a\nphone")
}

func composerSizes(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "pocket"), "/home")
	p.Until(`document.querySelector('.composer')?.offsetHeight < 60`)
	p.TypeAt("#post-text", "a")
	p.Visible(".composer .toolbar")

	p.Do(chromedp.EmulateViewport(360, 380)) // what a keyboard leaves
	p.Click("#nav .new")
	p.Fill("#new-text", strings.Repeat("line\n", 40))
	p.Until(`(([dialog, send]) => dialog.width === document.body.clientWidth && dialog.top === 0 && dialog.height === innerHeight &&
		send.bottom <= innerHeight && send.top > innerHeight - 70)(['dialog', 'dialog .main'].map(n => document.querySelector(n).getBoundingClientRect()))`)
}

func emojiPicker(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "expressive"), "/me")
	p.Click("#nav .new")
	p.Focused("#new-text")
	p.Keys("ab" + kb.ArrowLeft)
	tabTo(p, "button[aria-label=Emoji]")
	p.Keys(kb.Enter)
	p.Focused(".picker input")
	p.Until(`document.querySelectorAll('.picker button').length > 1000`)
	p.Screenshot("picker", 1280, 800)
	p.Keys(kb.Escape) // closes only the picker
	p.Focused("dialog[open] button[aria-label=Emoji]")
	p.Keys(kb.Enter)
	p.Focused(".picker input")
	p.Keys("grapes" + kb.Enter)
	p.Has("#new-text", "a🍇b")
	p.Focused("#new-text")

	p.Click("button[aria-label=Emoji]")
	p.Focused(".picker input")
	p.Visible(".picker [aria-label='Recently used'] [title=grapes]")
	p.Keys(kb.ArrowDown + kb.ArrowDown + kb.ArrowDown + kb.ArrowRight + kb.ArrowUp + kb.Enter)
	p.Has("#new-text", "a🍇😃b")

	p.Do(chromedp.Click("button[aria-label=Emoji]"))
	p.Focused(".picker input")
	p.Do(chromedp.Click("button[aria-label=Emoji]"))
	p.Until(`!document.querySelector('.picker') && !document.querySelector('button[aria-label=Emoji]').ariaDisabled`)
}

func emojiSearch(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "teatime"), "/home")
	pick := func(words string) {
		p.Click("button[aria-label=Emoji]")
		p.Visible(".picker-list button")
		p.Keys(words + kb.Enter)
		p.Focused("#post-text")
	}
	p.TypeAt("#post-text", ">")
	pick("tea")
	pick("book")
	p.Has("#post-text", ">🍵📖")

	p.Click("button[aria-label=Emoji]")
	p.Fill(".picker select", "4")
	p.Keys("book")
	p.Visible(".picker [title=books]")
	p.CheckLayout("picker")

	p.Run(`localStorage.setItem('language', 'de')`)
	p.Reload()
	p.Click(".toolbar [aria-haspopup]")
	p.Visible(".picker-list [title='winkende Hand']")
	p.Keys("winkende" + kb.Enter)
	p.Until(`document.querySelector('#post-text').value.includes('👋🏾')`)
}

// tabTo presses Tab until an element has the focus.
func tabTo(p *browsertest.Tab, selector string) {
	p.T.Helper()
	for range 60 {
		if p.Keys(kb.Tab); p.Evaluate(fmt.Sprintf(`String(document.activeElement.matches(%q))`, selector)) == "true" {
			return
		}
	}
	p.T.Fatalf("no way to %s by Tab", selector)
}

func typedInFull(t *testing.T, s *browsertest.Fixture) {
	s.Join(t, "quo")
	s.Join(t, "quoris").Post("#quorums")
	s.Join(t, "quor").Call("PATCH", "/v1/users/me", map[string]bool{"unsearchable": true})
	a := s.Join(t, "swift")
	a.Finds("users", "quori")
	a.Finds("tags", "quorum")
	p := s.Page(a, "/home")
	for _, c := range []struct{ typed, offered, then, becomes string }{
		{"@quo", "@quoris", "ris", "@quoris"},                                          // the list is that of an earlier word
		{"@quor", "@quoris", "", "@quor"},                                              // search leaves the account out
		{"#quorum", "#quorums", "", "#quorum"},                                         // it is a new hashtag
		{"#quorum", "#quorums", kb.ArrowDown, "#quorums"},                              // unless the other is chosen
		{"@swift @quori", "@quoris", strings.Repeat(kb.ArrowLeft, 7), "@swift @quori"}, // the caret has left the word
	} {
		p.Fill("#post-text", "")
		p.TypeAt("#post-text", c.typed)
		p.Shows(".offers", c.offered)
		p.Visible(".offers [aria-selected=true]")
		p.Keys(c.then + kb.Enter)
		p.Until(`!document.querySelector('.offers li')`)
		if got := strings.Join(strings.Fields(p.Evaluate(`document.querySelector('#post-text').value`)), " "); got != c.becomes {
			t.Errorf("%q, %q and Enter became %q, want %q", c.typed, c.then, got, c.becomes)
		}
	}
}

func editedElsewhere(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "twodevices")
	id := a.Post("first")
	p := s.Page(a, "/post/"+id)
	actOnPost(p, "edit")
	p.Fill("#save-text", "abandoned")
	p.Click("dialog [title=Close]")
	a.Call("PATCH", "/v1/posts/"+id, map[string]string{"text": "second", "content_warning": "Spoilers"})
	p.Reload()
	actOnPost(p, "edit")
	p.Has("#save-text", "second")
	p.Shows("#say", "edited elsewhere")

	p.Fill("#save-text", "third")
	a.Call("PATCH", "/v1/posts/"+id, map[string]any{"content_warning": "Worse spoilers", "sensitive": true})
	p.Click("dialog .main")
	p.Shows("#say", "Changes saved")
	if now := a.Newest(); now.Text != "third" || now.ContentWarning != "Worse spoilers" || !now.Sensitive {
		t.Errorf("the post is %+v", now)
	}
}
