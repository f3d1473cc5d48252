package console_test

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/services/social"
)

func TestInbox(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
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

func TestAppHasWordingForEveryNotificationKind(t *testing.T) {
	t.Parallel()
	for file, pattern := range map[string]string{
		"web/src/notifications/wording.ts":   `(?m)^  %s: \{`,
		"web/src/settings/notifications.tsx": `\b%s(:|',) tc?\(`,
	} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, kind := range social.NotificationKinds() {
			if !regexp.MustCompile(fmt.Sprintf(pattern, kind)).Match(source) {
				t.Errorf("%s has no wording for %s", file, kind)
			}
		}
	}
}

// withoutRefresh waits for the stream, and then stops the page from reading its view again. So what
// changes afterwards has come as an event.
func (p *tab) withoutRefresh(path string) {
	p.t.Helper()
	p.visible("#live.live")
	p.run(fmt.Sprintf(`{ const really = fetch; window.fetch = (url, how) => (how?.method === 'GET' && url.startsWith(%q) ? new Promise(() => {}) : really(url, how)) }`, path))
}

// openConversation opens the first conversation of a, once that is listed.
func (s *fixture) openConversation(a *account) *tab {
	a.t.Helper()
	p := s.page(a, "/messages")
	p.refreshed(`Boolean(document.querySelector('li.conversation'))`)
	p.click("li.conversation a")
	p.visible(".said")
	return p
}

func chatting(t *testing.T, s *fixture) {
	a, b := s.join(t, "chats"), s.join(t, "listens")
	b.post("hello, @chats", "visibility", "direct")
	p := s.openConversation(a)
	typesOn := func() {
		p.run(holdReply)
		p.fill("#message", "one")
		p.click("form:has(#message) .main")
		p.until(`Boolean(window.answer)`)
		p.fill("#message", "onetwo")
		p.run(`window.answer()`)
		p.has("#message", "two")
	}
	p.shows(".said .text", "hello")
	typesOn()
	p.goTo("/channel/chats")
	p.shows("h1", "Channel chats")
	typesOn()

	// A message whose response is lost is sent again with its key.
	p.run(`{ const really = fetch; window.sent = []; window.fetch = (path, how) =>
		how?.method === 'POST' && path === '/v1/notifications' && sent.push(how.headers['Idempotency-Key']) === 1 ? Promise.reject() : really(path, how) }`)
	p.click(".channel-form .main:not([aria-disabled])")
	p.visible(".channel-form .wrong")
	p.click(".channel-form .main:not([aria-disabled])")
	p.until(`sent.length === 2 && sent[0] === sent[1]`)
}

func messages(t *testing.T, s *fixture) {
	a, b, c := s.join(t, "writes"), s.join(t, "answers"), s.join(t, "suspect")
	a.post("are you there, @answers?", "visibility", "direct")
	const badge = `document.querySelector('#nav [href="/messages"] .badge')`
	p := s.page(b, "/messages")
	p.refreshed(`document.querySelector('li.unread')?.textContent.includes('are you there') && ` + badge + `.textContent === '1'`)
	p.checkLayout("conversations")
	p.goTo("/notifications")
	p.shows("#notifications li", "WRITES sent you a direct message")
	p.click(`#notifications [href^="/messages/"]`)
	p.shows("h1", "WRITES")
	p.shows(".said .text", "are you there")
	p.until(badge + `.hidden`)
	p.fill("#message", "I am")
	p.reload()
	p.has("#message", "I am")
	p.click("form:has(#message) .main")
	p.shows(".mine .text", "I am")
	q := s.openConversation(a)
	q.shows(".said:not(.mine) .text", "I am")
	p.has("#message", "")
	p.fill("#message", "Still, and I think @suspect did it")
	p.click("form:has(#message) .main")
	q.refreshed(`document.querySelector('.messages').textContent.includes('Still')`)
	c.getsNoMessage(t, a)
	p.goTo("/messages")
	p.shows("li.conversation:not(.unread)", "You: Still")

	q.click(".top .menu > button")
	q.click("[data-act=hide]")
	q.shows("main .empty", "No messages yet")
}

func liveConversation(t *testing.T, s *fixture) {
	a, b := s.join(t, "regrets"), s.join(t, "watches")
	typo := a.post("see you at sx, @watches", "visibility", "direct")
	rude := a.post("and be on time for once, @watches", "visibility", "direct")
	p := s.openConversation(b)
	p.refreshed(`document.querySelectorAll('.said').length === 2`)
	p.withoutRefresh("/v1/conversations/")

	a.call("PATCH", "/v1/posts/"+typo, map[string]string{"text": "see you at six, @watches"})
	p.shows(".said .text", "see you at six")
	p.shows(".said", "edited")
	a.call("DELETE", "/v1/posts/"+rude, nil)
	p.until(`!document.querySelector('.messages').textContent.includes('on time')`)
	s.join(t, "interrupts").post("something else, @watches", "visibility", "direct")
	a.post("bring tea, @watches", "visibility", "direct")
	p.shows(".said:last-child .text", "bring tea")
	p.lacks(".messages", "something else")
}

func richMessages(t *testing.T, s *fixture) {
	a, b := s.join(t, "confides"), s.join(t, "confidant")
	s.join(t, "thirdparty")
	const to = " @confides @confidant @thirdparty"
	mine := b.post("my own words"+to, "visibility", "direct")
	a.post("the butler did it"+to, "visibility", "direct", "content_warning", "Spoilers")
	a.call("POST", "/v1/posts", map[string]any{
		"text": "which day?" + to, "visibility": "direct",
		"poll": map[string]any{"options": []string{"Friday", "Sunday"}, "ends_at": time.Now().Add(time.Hour)},
	})
	p := s.openConversation(b)
	p.refreshed(`document.querySelectorAll('.said').length === 3`)
	p.shows(".chat-author", "CONFIDES")
	p.lacks(".messages", "butler")
	p.click(".said [data-act=uncover]")
	p.shows(".said .text", "the butler did it")
	p.shows(".said .poll button", "Friday")
	p.checkLayout("conversation")

	p.click(".said:not(.mine) .menu > button")
	p.visible(".said [data-act=report]")
	p.keys(kb.Escape)
	p.click(".mine .menu > button")
	p.visible(".mine [data-act=edit]")
	p.click(".mine [data-act=remove]")
	p.click("dialog [type=submit]")
	p.until(`!document.querySelector('[data-id="` + mine + `"]') && document.querySelectorAll('.said').length === 2`)
}

func enterInChannel(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "thumbs"), "/channel/lobby")
	p.click("#open-channel")
	p.send("dialog", "channel", "Thumbs")
	p.shows("h1", "Channel thumbs")
	// chromedp.KeyEvent types the new line even if the page prevents that.
	enter := func() {
		key := input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Key: "Enter", Text: "\r", WindowsVirtualKeyCode: 13}
		if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, key); err != nil {
			t.Fatal(err)
		}
	}
	p.typeAt("#message", "from a desk")
	enter()
	p.shows(".mine .text", "from a desk")
	p.has("#message", "")

	if _, err := chromedp.Call(p.ctx, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true}); err != nil {
		t.Fatal(err)
	}
	p.until(`matchMedia('(pointer: coarse)').matches`)
	p.typeAt("#message", "one")
	enter()
	p.keys("two")
	p.has("#message", "one\ntwo")
	p.click("form:has(#message) .main")
	p.shows(".mine .text", "one\ntwo")
}

func longChannel(t *testing.T, s *fixture) {
	a, b := s.join(t, "rambles"), s.join(t, "catchesup")
	say := func(text string) {
		a.call("POST", "/v1/notifications", map[string]string{"channel": "rambling", "message": text})
	}
	for i := range 55 {
		say(fmt.Sprintf("line %d.", i))
	}
	p := s.page(b, "/channel/rambling")
	const endsInView = `(last => last?.textContent.includes(%q) && last.getBoundingClientRect().bottom <= document.querySelector('#message').getBoundingClientRect().top)(document.querySelector('.said:last-child'))`
	p.refreshed(fmt.Sprintf(endsInView, "line 54."))
	p.until(`(document.querySelector('.messages').scrollTo(0, -1e6), document.querySelectorAll('.said').length === 55)`)
	p.typeAt("#message", "caught up"+kb.Enter)
	p.until(fmt.Sprintf(endsInView, "caught up"))
	say("one more")
	p.refreshed(fmt.Sprintf(endsInView, "one more"))
}

func privateChannel(t *testing.T, s *fixture) {
	owner := s.page(s.join(t, "hosts"), "/channel/lobby")
	guest := s.page(s.join(t, "invited"), "/channel/lobby")
	owner.click("#new-channel")
	owner.send("dialog", "title", "Family")
	owner.shows("h1", "Family")
	owner.click("#show-members")
	owner.send("dialog", "user", "@invited")
	owner.shows("#members", "@invited")
	owner.checkLayout("channel-members")
	owner.keys(kb.Escape)
	owner.until(`!document.querySelector('dialog')`)
	owner.typeAt("#message", "Supper at six"+kb.Enter)

	guest.refreshed(`Boolean(document.querySelector('.tabs a[href*="private."]'))`)
	guest.click(`.tabs a[href*="private."]`)
	guest.refreshed(`document.querySelector('.messages')?.textContent.includes('Supper at six')`)
	guest.checkLayout("channel")
	guest.click("#show-members")
	guest.press("Leave channel")
	guest.shows("h1", "Channel lobby")
	guest.until(`!document.querySelector('.tabs a[href*="private."]')`)

	owner.click("#show-members")
	owner.press("Delete channel")
	owner.press("Delete")
	owner.shows("h1", "Channel lobby")
}

func requestsInNotifications(t *testing.T, s *fixture) {
	a, b, c := s.join(t, "asked"), s.join(t, "asker"), s.join(t, "applies")
	relation := func(other *account) map[string]any { return a.call("GET", "/v1/users/me/relations/"+other.id, nil) }
	b.call("POST", "/v1/users/"+b.id+"/friends", map[string]string{"friend": a.id})
	p := s.page(a, "/notifications")
	p.shows("#notifications li", "sent you a friend request")
	p.click("#notifications .answers .main")
	p.shows("#say", "is now your friend")
	p.until(`!document.querySelector('.answers')`)
	if r := relation(b); r["friends"] != true {
		t.Errorf("they are %v", r)
	}

	a.call("PATCH", "/v1/users/me", map[string]bool{"locked": true})
	other := s.page(c, "/user/@asked")
	other.shows("#follow", "Request to follow")
	other.click("#follow")
	other.shows("#follow", "Cancel request")
	p.refreshed(`document.querySelector('#notifications li:has(.answers)')?.textContent.includes('APPLIES requested to follow you')`)
	p.checkLayout("notification-request")
	p.press("Approve")
	p.shows("#say", "Approved")
	p.until(`!document.querySelector('.answers')`)
	if r := relation(c); r["followed_by"] != true {
		t.Errorf("they are %v", r)
	}
}

func notificationRequests(t *testing.T, s *fixture) {
	a, b := s.join(t, "guarded"), s.join(t, "unknown")
	p := s.page(a, "/notifications/requests")
	p.visible("#policy")
	p.run(`(n => { n.value = 'filter'; n.dispatchEvent(new Event('change', { bubbles: true })) })(document.querySelector('[name=for_not_following]'))`)
	p.shows("#say", "Changes saved")
	b.post("may I, @guarded?")
	p.goTo("/notifications")
	p.refreshed(`document.querySelector('main .title a').textContent.includes('Filtered (1)')`)
	p.click("main .title a")
	p.shows("#requests li", "may I")
	p.checkLayout("filtered-notifications")
	p.press("Accept")
	p.shows("#requests", "No requests")
	p.goTo("/notifications")
	p.shows("#notifications li", "UNKNOWN mentioned you")
}

const notificationBadge = `document.querySelector('#nav [href="/notifications"] .badge')`

func reading(t *testing.T, s *fixture) {
	a, b := s.join(t, "notified"), s.join(t, "notifier")
	b.post("hello @notified")
	b.post("well said", "quote", a.post("quotable"))
	b.follow(a)
	s.join(t, "notifier2").follow(a)
	p := s.page(a, "/home")
	p.refreshed(notificationBadge + `.textContent === '4'`)
	p.goTo("/notifications")
	p.shows("#notifications li", "NOTIFIER quoted your post")
	p.until(`/NOTIFIER2? and NOTIFIER2? followed you/.test(document.querySelector('#notifications').textContent)`)
	p.until(notificationBadge + `.hidden && !document.title.includes('(')`)
	p.checkLayout("notifications")
	p.click(`.tabs [href="/notifications/mentions"]`)
	p.until(`document.querySelectorAll('#notifications .unread').length === 2`) // still marked
	p.goTo("/about")
	p.goTo("/notifications")
	p.until(`Boolean(document.querySelector('#notifications li')) && !document.querySelector('#notifications .unread')`)
}

func notificationTabs(t *testing.T, s *fixture) {
	a, b := s.join(t, "sorts"), s.join(t, "admires")
	liked := a.post("a fine fig")
	b.call("PUT", "/v1/posts/"+liked+"/like", nil)
	b.follow(a)
	b.post("hello @sorts")
	p := s.page(a, "/notifications/mentions")
	p.refreshed(notificationBadge + `.textContent === '3' && Boolean(document.querySelector('#notifications .post'))`)
	p.lacks("#notifications", "liked", "followed")

	p.click(`.tabs [href="/notifications/people"]`)
	p.shows("#notifications button.follow", "Follow back")
	p.lacks("#notifications", "liked", "mentioned")
	p.click("#notifications button.follow")
	p.shows("#notifications button.follow", "Unfollow")

	p.click(`.tabs [href="/notifications/reactions"]`)
	p.shows("#notifications li", "ADMIRES liked your post")
	if n := a.call("GET", "/v1/notifications/unread", nil)["count"].(float64); n < 3 {
		t.Errorf("%v are unread, though no tab has shown them all", n)
	}
	p.keys("jo")
	p.shows(".post.focus", "a fine fig")
}

func liveNotifications(t *testing.T, s *fixture) {
	a, b, c := s.join(t, "popular"), s.join(t, "fan1"), s.join(t, "fan2")
	own := a.post("worth a look")
	p := s.page(a, "/about")
	p.visible("#live.live")
	b.call("PUT", "/v1/posts/"+own+"/like", nil)
	p.shows("#say", "FAN1 liked your post")
	p.goTo("/notifications")
	p.shows("#notifications li", "FAN1 liked your post")
	c.call("PUT", "/v1/posts/"+own+"/like", nil)
	p.shows("#notifications li", "FAN2 and FAN1 liked your post")
	p.until(`document.querySelectorAll('#notifications li').length === 1 && document.querySelectorAll('#notifications .face').length === 2`)

	mention := b.post("helo @popular")
	p.shows("#notifications .post .text", "helo")
	b.call("PATCH", "/v1/posts/"+mention, map[string]string{"text": "hello @popular"})
	p.refreshed(`document.querySelector('#notifications .post .text').textContent === 'hello @popular'`)
	b.call("DELETE", "/v1/posts/"+mention, nil)
	p.refreshed(`!document.querySelector('#notifications').textContent.includes('mentioned you')`)
}

func replyingInline(t *testing.T, s *fixture) {
	a, b := s.join(t, "responds"), s.join(t, "wonders")
	b.post("are the figs ripe, @responds?")
	p := s.page(a, "/notifications")
	p.click("#notifications [data-act=reply]")
	p.focused("#notifications textarea")
	p.keys("they are")
	p.click("#notifications form .main")
	p.until(`!document.querySelector('#notifications textarea, dialog') && location.pathname === '/notifications'`)
	p.focused("#notifications [data-act=reply]")
	s.page(b, "/notifications").shows("#notifications li:has(.post)", "they are")
}
