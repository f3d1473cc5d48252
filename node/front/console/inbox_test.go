package console_test

import "testing"

func TestInbox(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"what is written while a message is on its way stays":    chatting,
		"people write to one another":                            messages,
		"a friend request is accepted where it is announced":     friends,
		"a filtered mention waits until its request is accepted": notificationRequests,
		"looking at notifications reads them":                    reading,
		"followers are approved, and a channel is private":       lockedAccountAndChannel,
	})
}

func chatting(t *testing.T, s *fixture) {
	a, b := s.join(t, "chats"), s.join(t, "listens")
	b.post("hello, @chats", "visibility", "direct")
	p := s.page(a, "/messages")
	typesOn := func() {
		p.run(holdReply)
		p.fill("#message", "one")
		p.click("form:has(#message) .main")
		p.until(`Boolean(window.answer)`)
		p.fill("#message", "onetwo")
		p.run(`window.answer()`)
		p.until(`document.querySelector('#message').value === 'two'`)
	}
	p.refreshed(`Boolean(document.querySelector('li.unread'))`)
	p.click("li a.person")
	p.shows(".said .text", "hello")
	typesOn()
	p.goTo("/channel/chats")
	p.shows("h1", "Channel chats")
	typesOn()
}

func messages(t *testing.T, s *fixture) {
	a, b, c := s.join(t, "writes"), s.join(t, "answers"), s.join(t, "suspect")
	a.post("are you there, @answers?", "visibility", "direct")
	const badge = `document.querySelector('#nav [href="#/messages"] .badge')`
	p := s.page(b, "/messages")
	p.refreshed(`document.querySelector('li.unread')?.textContent.includes('are you there') && ` + badge + `.textContent === '1'`)
	p.goTo("/notifications")
	p.shows("#notifications li", "WRITES sent you a direct message")
	p.click(`#notifications [href^="#/messages/"]`)
	p.shows("h1", "WRITES")
	p.shows(".said .text", "are you there")
	p.until(badge + `.hidden`)
	p.fill("#message", "I am")
	p.reload()
	p.click("[aria-label='Write a message'] .main")
	p.shows(".mine .text", "I am")
	q := s.page(a, "/messages")
	q.click("li a.person")
	q.shows(".said:not(.mine) .text", "I am")
	p.fill("#message", "Still, and I think @suspect did it")
	p.click("[aria-label='Write a message'] .main")
	q.refreshed(`document.querySelector('.messages').textContent.includes('Still')`)
	c.getsNoMessage(t, a)
	p.goTo("/messages")
	p.until(`document.querySelector('li.notice') && !document.querySelector('li.unread')`)
}

func friends(t *testing.T, s *fixture) {
	a, b := s.join(t, "asked"), s.join(t, "asker")
	b.call("POST", "/v1/users/"+b.id+"/friends", map[string]string{"friend": a.id})
	p := s.page(a, "/notifications")
	p.shows("#notifications li", "sent you a friend request")
	p.click("#notifications .answers .main")
	p.until(`!document.querySelector('.answers')`)
	if r := a.call("GET", "/v1/users/"+a.id+"/relations/"+b.id, nil); r["friends"] != true {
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
	p.until(`(r => (r.open('GET', '/v1/notifications/requests', false), r.setRequestHeader('Authorization', 'Bearer ' + localStorage.token), r.send(), r.response.includes('may I')))(new XMLHttpRequest())`)
	p.goTo("/notifications")
	p.shows("main .title a", "Filtered (1)")
	p.click("main .title a")
	p.shows("#requests li", "may I")
	p.checkAccessible("a notification request")
	p.press("Accept")
	p.shows("#requests", "No requests")
	p.goTo("/notifications")
	p.shows("#notifications li", "UNKNOWN mentioned you")
}

func reading(t *testing.T, s *fixture) {
	a, b := s.join(t, "notified"), s.join(t, "notifier")
	b.post("hello @notified")
	b.post("well said", "quote", a.post("quotable"))
	b.follow(a)
	s.join(t, "notifier2").follow(a)
	p := s.page(a, "/home")
	p.shows("#nav .badge", "4")
	p.goTo("/notifications")
	p.shows("#notifications li", "NOTIFIER quoted your post")
	p.until(`/NOTIFIER2? and NOTIFIER2? followed you/.test(document.querySelector('#notifications').textContent)`)
	p.shows("#notifications .unread", "mentioned you") // still marked
	p.until(`document.querySelector('#nav .badge').hidden && !document.title.includes('(')`)
}

func lockedAccountAndChannel(t *testing.T, s *fixture) {
	shy := s.page(s.join(t, "withdrawn"), "/settings")
	shy.click("#locked")
	shy.shows("#say", "Changes saved")
	shy.run(`document.querySelector('#say').textContent = ''`)
	shy.send("#muted-words", "words", "spoiler")
	shy.shows("#say", "Changes saved")
	other := s.page(s.join(t, "applies"), "/user/@withdrawn")
	other.press("Request to follow")
	other.shows("#follow", "Cancel request")
	shy.goTo("/followers/@withdrawn")
	shy.reloaded("#requests")
	shy.press("Approve")
	shy.until(`!document.querySelector('#requests')`)

	shy.goTo("/channel/lobby")
	shy.press("New private channel")
	shy.send("dialog", "title", "Family")
	shy.press("Add member")
	shy.send("dialog", "user", "@applies")
	shy.shows("#members", "@applies")
	shy.send("main form:has(#message)", "message", "Supper at six")
	other.goTo("/channel/lobby")
	other.reloaded(`.tabs a[href*="private."]`)
	other.click(`.tabs a[href*="private."]`)
	other.refreshed(`document.body.innerText.includes('Supper at six')`)
	other.screenshot("private", 390, 800)
}
