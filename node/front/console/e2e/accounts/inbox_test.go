//go:build full

package accounts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/testnet/browsertest"
)

func TestInbox(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"what is written while a message is on its way stays":    chatting,
		"people write to one another":                            messages,
		"an open conversation follows edits and deletions":       liveConversation,
		"a message has a warning, a poll and a menu":             richMessages,
		"Enter sends to a channel, except on a phone":            enterInChannel,
		"a channel opens at its end, and has its older messages": longChannel,
		"a channel is private":                                   privateChannel,
		"requests are answered where they are announced":         requestsInNotifications,
		"a filtered mention waits until its request is accepted": notificationRequests,
		"looking at notifications reads them":                    reading,
		"tabs show some kinds, and leave the others unread":      notificationTabs,
		"notifications arrive and change live":                   liveNotifications,
		"a mention is answered in place":                         replyingInline,
	})
}

// withoutRefresh waits for the stream, and then stops the page from reading its view again. So what
// changes afterwards has come as an event.
func withoutRefresh(p *browsertest.Tab, path string) {
	p.T.Helper()
	p.Visible("#live.live")
	p.Run(fmt.Sprintf(`{ const really = fetch; window.fetch = (url, how) => (how?.method === 'GET' && url.startsWith(%q) ? new Promise(() => {}) : really(url, how)) }`, path))
}

// openConversation opens the first conversation of a, once that is listed.
func openConversation(s *browsertest.Fixture, a *browsertest.Account) *browsertest.Tab {
	a.T.Helper()
	p := s.Page(a, "/messages")
	p.Refreshed(`Boolean(document.querySelector('li.conversation'))`)
	p.Click("li.conversation a")
	p.Visible(".said")
	return p
}

func chatting(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "chats"), s.Join(t, "listens")
	b.Post("hello, @chats", "visibility", "direct")
	p := openConversation(s, a)
	typesOn := func() {
		p.Run(browsertest.HoldReply)
		p.Fill("#message", "one")
		p.Click("form:has(#message) .main")
		p.Until(`Boolean(window.answer)`)
		p.Fill("#message", "onetwo")
		p.Run(`window.answer()`)
		p.Has("#message", "two")
	}
	p.Shows(".said .text", "hello")
	typesOn()
	p.GoTo("/channel/chats")
	p.Shows("h1", "Channel chats")
	typesOn()

	// A message whose response is lost is sent again with its key.
	p.Run(`{ const really = fetch; window.sent = []; window.fetch = (path, how) =>
		how?.method === 'POST' && path === '/v1/notifications' && sent.push(how.headers['Idempotency-Key']) === 1 ? Promise.reject() : really(path, how) }`)
	p.Click(".channel-form .main:not([aria-disabled])")
	p.Visible(".channel-form .wrong")
	p.Click(".channel-form .main:not([aria-disabled])")
	p.Until(`sent.length === 2 && sent[0] === sent[1]`)
}

func messages(t *testing.T, s *browsertest.Fixture) {
	a, b, c := s.Join(t, "writes"), s.Join(t, "answers"), s.Join(t, "suspect")
	a.Post("are you there, @answers?", "visibility", "direct")
	const badge = `document.querySelector('#nav [href="/messages"] .badge')`
	p := s.Page(b, "/messages")
	p.Refreshed(`document.querySelector('li.unread')?.textContent.includes('are you there') && ` + badge + `.textContent === '1'`)
	p.CheckLayout("conversations")
	p.GoTo("/notifications")
	p.Shows("#notifications li", "WRITES sent you a direct message")
	p.Click(`#notifications [href^="/messages/"]`)
	p.Shows("h1", "WRITES")
	p.Shows(".said .text", "are you there")
	p.Until(badge + `.hidden`)
	p.Fill("#message", "I am")
	p.Reload()
	p.Has("#message", "I am")
	p.Click("form:has(#message) .main")
	p.Shows(".mine .text", "I am")
	q := openConversation(s, a)
	q.Shows(".said:not(.mine) .text", "I am")
	p.Has("#message", "")
	p.Fill("#message", "Still, and I think @suspect did it")
	p.Click("form:has(#message) .main")
	q.Refreshed(`document.querySelector('.messages').textContent.includes('Still')`)
	c.GetsNoMessage(t, a)
	p.GoTo("/messages")
	p.Shows("li.conversation:not(.unread)", "You: Still")

	q.Click(".top .menu > button")
	q.Click("[data-act=hide]")
	q.Shows("main .empty", "No messages yet")
}

func liveConversation(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "regrets"), s.Join(t, "watches")
	typo := a.Post("see you at sx, @watches", "visibility", "direct")
	rude := a.Post("and be on time for once, @watches", "visibility", "direct")
	p := openConversation(s, b)
	p.Refreshed(`document.querySelectorAll('.said').length === 2`)
	withoutRefresh(p, "/v1/conversations/")

	a.Call("PATCH", "/v1/posts/"+typo, map[string]string{"text": "see you at six, @watches"})
	p.Shows(".said .text", "see you at six")
	p.Shows(".said", "edited")
	a.Call("DELETE", "/v1/posts/"+rude, nil)
	p.Until(`!document.querySelector('.messages').textContent.includes('on time')`)
	s.Join(t, "interrupts").Post("something else, @watches", "visibility", "direct")
	a.Post("bring tea, @watches", "visibility", "direct")
	p.Shows(".said:last-child .text", "bring tea")
	p.Lacks(".messages", "something else")
}

func richMessages(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "confides"), s.Join(t, "confidant")
	s.Join(t, "thirdparty")
	const to = " @confides @confidant @thirdparty"
	mine := b.Post("my own words"+to, "visibility", "direct")
	a.Post("the butler did it"+to, "visibility", "direct", "content_warning", "Spoilers")
	a.Call("POST", "/v1/posts", map[string]any{
		"text": "which day?" + to, "visibility": "direct",
		"poll": map[string]any{"options": []string{"Friday", "Sunday"}, "ends_at": time.Now().Add(time.Hour)},
	})
	p := openConversation(s, b)
	p.Refreshed(`document.querySelectorAll('.said').length === 3`)
	p.Shows(".chat-author", "CONFIDES")
	p.Lacks(".messages", "butler")
	p.Click(".said [data-act=uncover]")
	p.Shows(".said .text", "the butler did it")
	p.Shows(".said .poll button", "Friday")
	p.CheckLayout("conversation")

	p.Click(".said:not(.mine) .menu > button")
	p.Visible(".said [data-act=report]")
	p.Keys(kb.Escape)
	p.Click(".mine .menu > button")
	p.Visible(".mine [data-act=edit]")
	p.Click(".mine [data-act=remove]")
	p.Click("dialog [type=submit]")
	p.Until(`!document.querySelector('[data-id="` + mine + `"]') && document.querySelectorAll('.said').length === 2`)
}

func enterInChannel(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "thumbs"), "/channel/lobby")
	p.Click("#open-channel")
	p.Send("dialog", "channel", "Thumbs")
	p.Shows("h1", "Channel thumbs")
	// chromedp.KeyEvent types the new line even if the page prevents that.
	enter := func() {
		key := input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Key: "Enter", Text: "\r", WindowsVirtualKeyCode: 13}
		if _, err := chromedp.Call(p.Ctx, input.DispatchKeyEvent, key); err != nil {
			t.Fatal(err)
		}
	}
	p.TypeAt("#message", "from a desk")
	enter()
	p.Shows(".mine .text", "from a desk")
	p.Has("#message", "")

	if _, err := chromedp.Call(p.Ctx, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true}); err != nil {
		t.Fatal(err)
	}
	p.Until(`matchMedia('(pointer: coarse)').matches`)
	p.TypeAt("#message", "one")
	enter()
	p.Keys("two")
	p.Has("#message", "one\ntwo")
	p.Click("form:has(#message) .main")
	p.Shows(".mine .text", "one\ntwo")
}

func longChannel(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "rambles"), s.Join(t, "catchesup")
	say := func(text string) {
		a.Call("POST", "/v1/notifications", map[string]string{"channel": "rambling", "message": text})
	}
	for i := range 55 {
		say(fmt.Sprintf("line %d.", i))
	}
	p := s.Page(b, "/channel/rambling")
	const endsInView = `(last => last?.textContent.includes(%q) && last.getBoundingClientRect().bottom <= document.querySelector('#message').getBoundingClientRect().top)(document.querySelector('.said:last-child'))`
	p.Refreshed(fmt.Sprintf(endsInView, "line 54."))
	p.Until(`(document.querySelector('.messages').scrollTo(0, -1e6), document.querySelectorAll('.said').length === 55)`)
	p.TypeAt("#message", "caught up"+kb.Enter)
	p.Until(fmt.Sprintf(endsInView, "caught up"))
	say("one more")
	p.Refreshed(fmt.Sprintf(endsInView, "one more"))
}

func privateChannel(t *testing.T, s *browsertest.Fixture) {
	owner := s.Page(s.Join(t, "hosts"), "/channel/lobby")
	guest := s.Page(s.Join(t, "invited"), "/channel/lobby")
	owner.Click("#new-channel")
	owner.Send("dialog", "title", "Family")
	owner.Shows("h1", "Family")
	owner.Click("#show-members")
	owner.Send("dialog", "user", "@invited")
	owner.Shows("#members", "@invited")
	owner.CheckLayout("channel-members")
	owner.Keys(kb.Escape)
	owner.Until(`!document.querySelector('dialog')`)
	owner.TypeAt("#message", "Supper at six"+kb.Enter)

	guest.Refreshed(`Boolean(document.querySelector('.tabs a[href*="private."]'))`)
	guest.Click(`.tabs a[href*="private."]`)
	guest.Refreshed(`document.querySelector('.messages')?.textContent.includes('Supper at six')`)
	guest.CheckLayout("channel")
	guest.Click("#show-members")
	guest.Press("Leave channel")
	guest.Shows("h1", "Channel lobby")
	guest.Until(`!document.querySelector('.tabs a[href*="private."]')`)

	owner.Click("#show-members")
	owner.Press("Delete channel")
	owner.Press("Delete")
	owner.Shows("h1", "Channel lobby")
}

func requestsInNotifications(t *testing.T, s *browsertest.Fixture) {
	a, b, c := s.Join(t, "asked"), s.Join(t, "asker"), s.Join(t, "applies")
	relation := func(other *browsertest.Account) map[string]any {
		return a.Call("GET", "/v1/users/me/relations/"+other.ID, nil)
	}
	b.Call("POST", "/v1/users/"+b.ID+"/friends", map[string]string{"friend": a.ID})
	p := s.Page(a, "/notifications")
	p.Shows("#notifications li", "sent you a friend request")
	p.Click("#notifications .answers .main")
	p.Shows("#say", "is now your friend")
	p.Until(`!document.querySelector('.answers')`)
	if r := relation(b); r["friends"] != true {
		t.Errorf("they are %v", r)
	}

	a.Call("PATCH", "/v1/users/me", map[string]bool{"locked": true})
	other := s.Page(c, "/user/@asked")
	other.Shows("#follow", "Request to follow")
	other.Click("#follow")
	other.Shows("#follow", "Cancel request")
	p.Refreshed(`document.querySelector('#notifications li:has(.answers)')?.textContent.includes('APPLIES requested to follow you')`)
	p.CheckLayout("notification-request")
	p.Press("Approve")
	p.Shows("#say", "Approved")
	p.Until(`!document.querySelector('.answers')`)
	if r := relation(c); r["followed_by"] != true {
		t.Errorf("they are %v", r)
	}
}

func notificationRequests(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "guarded"), s.Join(t, "unknown")
	p := s.Page(a, "/notifications/requests")
	p.Visible("#policy")
	p.Run(`(n => { n.value = 'filter'; n.dispatchEvent(new Event('change', { bubbles: true })) })(document.querySelector('[name=for_not_following]'))`)
	p.Shows("#say", "Changes saved")
	b.Post("may I, @guarded?")
	p.GoTo("/notifications")
	p.Refreshed(`document.querySelector('main .title a').textContent.includes('Filtered (1)')`)
	p.Click("main .title a")
	p.Shows("#requests li", "may I")
	p.CheckLayout("filtered-notifications")
	p.Press("Accept")
	p.Shows("#requests", "No requests")
	p.GoTo("/notifications")
	p.Shows("#notifications li", "UNKNOWN mentioned you")
}

const notificationBadge = `document.querySelector('#nav [href="/notifications"] .badge')`

func reading(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "notified"), s.Join(t, "notifier")
	b.Post("hello @notified")
	b.Post("well said", "quote", a.Post("quotable"))
	b.Follow(a)
	s.Join(t, "notifier2").Follow(a)
	p := s.Page(a, "/home")
	p.Refreshed(notificationBadge + `.textContent === '4'`)
	p.GoTo("/notifications")
	p.Shows("#notifications li", "NOTIFIER quoted your post")
	p.Until(`/NOTIFIER2? and NOTIFIER2? followed you/.test(document.querySelector('#notifications').textContent)`)
	p.Until(notificationBadge + `.hidden && !document.title.includes('(')`)
	p.CheckLayout("notifications")
	p.Click(`.tabs [href="/notifications/mentions"]`)
	p.Until(`document.querySelectorAll('#notifications .unread').length === 2`) // still marked
	p.GoTo("/about")
	p.GoTo("/notifications")
	p.Until(`Boolean(document.querySelector('#notifications li')) && !document.querySelector('#notifications .unread')`)
}

func notificationTabs(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "sorts"), s.Join(t, "admires")
	liked := a.Post("a fine fig")
	b.Call("PUT", "/v1/posts/"+liked+"/like", nil)
	b.Follow(a)
	b.Post("hello @sorts")
	p := s.Page(a, "/notifications/mentions")
	p.Refreshed(notificationBadge + `.textContent === '3' && Boolean(document.querySelector('#notifications .post'))`)
	p.Lacks("#notifications", "liked", "followed")

	p.Click(`.tabs [href="/notifications/people"]`)
	p.Shows("#notifications button.follow", "Follow back")
	p.Lacks("#notifications", "liked", "mentioned")
	p.Click("#notifications button.follow")
	p.Shows("#notifications button.follow", "Unfollow")

	p.Click(`.tabs [href="/notifications/reactions"]`)
	p.Shows("#notifications li", "ADMIRES liked your post")
	if n := a.Call("GET", "/v1/notifications/unread", nil)["count"].(float64); n < 3 {
		t.Errorf("%v are unread, though no tab has shown them all", n)
	}
	p.Keys("jo")
	p.Shows(".post.focus", "a fine fig")
}

func liveNotifications(t *testing.T, s *browsertest.Fixture) {
	a, b, c := s.Join(t, "popular"), s.Join(t, "fan1"), s.Join(t, "fan2")
	own := a.Post("worth a look")
	p := s.Page(a, "/about")
	p.Visible("#live.live")
	b.Call("PUT", "/v1/posts/"+own+"/like", nil)
	p.Shows("#say", "FAN1 liked your post")
	p.GoTo("/notifications")
	p.Shows("#notifications li", "FAN1 liked your post")
	c.Call("PUT", "/v1/posts/"+own+"/like", nil)
	p.Shows("#notifications li", "FAN2 and FAN1 liked your post")
	p.Until(`document.querySelectorAll('#notifications li').length === 1 && document.querySelectorAll('#notifications .face').length === 2`)

	mention := b.Post("helo @popular")
	p.Shows("#notifications .post .text", "helo")
	b.Call("PATCH", "/v1/posts/"+mention, map[string]string{"text": "hello @popular"})
	p.Refreshed(`document.querySelector('#notifications .post .text').textContent === 'hello @popular'`)
	b.Call("DELETE", "/v1/posts/"+mention, nil)
	p.Refreshed(`!document.querySelector('#notifications').textContent.includes('mentioned you')`)
}

func replyingInline(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "responds"), s.Join(t, "wonders")
	b.Post("are the figs ripe, @responds?")
	p := s.Page(a, "/notifications")
	p.Click("#notifications [data-act=reply]")
	p.Focused("#notifications textarea")
	p.Keys("they are")
	p.Click("#notifications form .main")
	p.Until(`!document.querySelector('#notifications textarea, dialog') && location.pathname === '/notifications'`)
	p.Focused("#notifications [data-act=reply]")
	s.Page(b, "/notifications").Shows("#notifications li:has(.post)", "they are")
}
