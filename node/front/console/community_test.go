package console_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/pquerna/otp/totp"

	"grapevine/node/config"
)

// admin signs up an account, and has the operator make it an admin.
func (s *fixture) admin(t *testing.T, name string) *account {
	a, operator := s.join(t, name), &account{t: t, url: s.v.urls[0], token: config.Secret{1}.OperatorToken()}
	operator.call("PUT", "/v1/users/"+a.id+"/role", map[string]string{"role": "admin"})
	return a
}

// press clicks the button with a label, in the view or in a dialog.
func (p *tab) press(label string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`(b => (b?.click(), Boolean(b)))([...document.querySelectorAll('main button, dialog button')].findLast(b => b.textContent === %q && !b.ariaDisabled))`, label))
}

// send fills in the fields of a form, given as names and values, and sends it.
func (p *tab) send(form string, fields ...string) {
	p.t.Helper()
	for i := 0; i < len(fields); i += 2 {
		p.fill(fmt.Sprintf("%s [name=%q]", form, fields[i]), fields[i+1])
	}
	p.checkAccessible(form)
	p.click(form + " [type=submit]")
}

func (p *tab) read(selector string) string {
	p.t.Helper()
	p.visible(selector)
	text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](fmt.Sprintf("document.querySelector(%q).textContent", selector)))
	if err != nil {
		p.t.Fatal(err)
	}
	return text
}

// redrawn redraws a view repeatedly until it has an element.
func (p *tab) redrawn(selector string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`Boolean(document.querySelector(%q)) || (document.querySelector('main[aria-busy]') || dispatchEvent(new Event('again')), false)`, selector))
}

// redraw draws the view again, as many actions do, and waits until that is done.
func (p *tab) redraw() {
	p.t.Helper()
	p.run(`window.drawn = false; addEventListener('shown', () => { window.drawn = true }, { once: true }); dispatchEvent(new Event('again'))`)
	p.until(`window.drawn`)
}

// moderating has a cluster of its own, since it changes who may sign up.
func moderating(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	ada := s.join(t, "ada")
	bob := s.page(s.join(t, "bob"), "#/post/"+ada.post("buy <b>grapes</b>"))
	bob.press("Report")
	bob.send("dialog", "reason", "spam")
	bob.shows("#say", "moderators")

	mia := s.page(s.admin(t, "mia"), "#/moderation")
	mia.shows(`#nav [href="#/moderation"] .badge`, "1")
	mia.shows(".item blockquote", "buy <b>grapes</b>")
	mia.checkAccessible("reports")
	mia.screenshot("reports", 1440, 900)
	mia.press("Remove post")
	mia.send("dialog", "reason", "No ads")
	mia.shows("main", "No open reports")
	author := s.page(ada, "#/home")
	author.shows(".told", "No ads")
	author.shows(".told blockquote", "buy <b>grapes</b>")
	author.run(pastes)
	author.visible(".tray li img")
	author.send(".composer", "text", "my stall")
	author.shows(".post .text", "my stall")

	mia.goTo("#/moderation/filters")
	mia.send("#filter", "phrase", "raisins")
	mia.shows("main .item", "raisins")
	author.send(".composer", "text", "raisins, then")
	author.shows("#say", "when a moderator approves")
	mia.goTo("#/moderation/open")
	mia.shows("main .item", "It matches the filter “raisins”")
	mia.press("Suspend")
	mia.send("dialog", "reason", "Ads again")
	mia.shows("main", "No open reports")
	outside := open(s.browser, t, s.v.urls[0])
	outside.send("#login", "username", "ada", "password", "a long password")
	outside.shows("#login .wrong", "Ads again")
	outside.press("Appeal this decision")
	outside.send("dialog", "text", "I will stop")
	outside.shows("#say", "Appeal sent")
	mia.goTo("#/moderation/log")
	mia.shows("main .item", "@mia suspended @ada")
	mia.goTo("#/moderation/open")
	mia.shows("main .item", "Decision: Account suspended (“Ads again”)Appeal: I will stop")
	mia.goTo("#/moderation/user/@ada") // suspended
	mia.shows("main .item blockquote", "my stall")
	mia.until(`document.querySelector('img.evidence')?.naturalWidth > 0`)

	mia.goTo("#/moderation/joining")
	mia.send("#invite")
	link := mia.read("main .item code")
	mia.send("#rules", "sign_up", "approval")
	mia.shows("#say", "Changes saved")
	mia.goTo("#/moderation/community")
	mia.send("#details", "name", "The Vineyard", "description", "For <b>growers</b>", "rules", "Be kind\nNo ads", "contact_user", "mia")
	mia.shows(".brand", "The Vineyard")
	outside.goTo("#/login")
	outside.shows(".hero", "The VineyardFor <b>growers</b>")
	outside.shows("#community-rules li:last-child", "No ads")
	outside.checkAtBothWidths("apply")
	outside.send("#signup", "reason", "I live here", "username", "eve", "email", "eve@example.org", "password", "a long password")
	outside.shows("main :focus", "once a moderator has approved your account. You will be told by email.")
	outside.send("#login", "username", "eve", "password", "a long password")
	outside.shows("#login .wrong", "an email will go to eve@example.org")
	outside.checkAtBothWidths("applied")
	mia.goTo("#/moderation/log")
	mia.shows("main .item", "Sign-ups need approval or an invitation.")
	mia.shows("main .item", "It allows 1 sign-up within 7 days.")
	mia.checkAtBothWidths("audit-log")
	mia.goTo("#/moderation/open")
	mia.shows("main .item", "Reason for joining: I live here")
	outside.checkNoErrors()
	open(s.browser, t, link).signUp("dan", "Dan")
}

func passwordReset(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "forgets"), "#/settings")
	p.click("#email")
	p.send("dialog", "email", "forgets@example.org", "password", "a long password")
	p.shows("main", "sent to forgets@example.org")
	p.click("#two-factor")
	p.send("dialog", "password", "a long password")
	code, err := totp.GenerateCode(p.read("#factor-key"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	p.until(`document.querySelector('dialog img').naturalWidth > 0 && document.querySelectorAll('dialog').length === 1`)
	p.send("dialog", "code", code)
	recovery := p.read(`dialog[aria-label="Recovery codes"] pre`)[:19]
	p.run(`navigator.clipboard.writeText = async (text) => { window.copied = text }`)
	p.press("Copy")
	p.until(`window.copied === document.querySelector('dialog pre').textContent`)

	admin := s.page(s.admin(t, "helps"), "#/moderation/user/@forgets")
	admin.press("Reset password")
	p = open(s.browser, t, admin.read("main .secret pre"))
	p.send("#reset", "new_password", "another password")
	p.send("#login", "username", "forgets", "password", "another password")
	p.send("#login", "code", recovery)
	p.shows("#account", "@forgets")
	p.checkNoErrors()
}

func pollWithWarning(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "polls"), "#/home")
	p.click("button[aria-label='Content warning']")
	p.click("button[aria-label=Poll]")
	p.send(".composer", "text", "Which one?", "content_warning", "Wine", "poll.options[0]", "Red", "poll.options[1]", "White")
	p.shows(".post .cover", "Wine")
	p.until(`!document.querySelector('.post .text')`)
	p.click(".post .cover")
	p.click(`.poll [data-choice="1"]`)
	p.shows(`.poll [aria-pressed="true"]`, "White100%")
	p.press("Bookmark")
	p.shows(".post .menu", "Remove bookmark")
	p.press("Pin to profile")
	p.shows(".post .pill", "Pinned")
	p.press("Quote")
	p.send("dialog", "text", "Please vote")
	p.shows(".post .preview", "⚠ Wine")
	p.checkAccessible("a poll and a quote")
	p.screenshot("poll", 1440, 1100)
	p.goTo("#/bookmarks")
	p.shows("h1", "Bookmarks")
	p.shows(".post", "Wine")
	p.goTo("#/me")
	p.shows("#pins", "Wine")
}

func timelineFilters(t *testing.T, s *fixture) {
	reader, writer := s.join(t, "curator"), s.join(t, "stranger")
	p := s.page(reader, "#/tag/curated")
	p.press("Follow hashtag")
	p.shows(".follow-tag", "Unfollow hashtag")
	p.goTo("#/filters")
	p.press("Add filter")
	p.send("dialog", "title", "Spoilers", "keywords", "finale", "expiry", "24")
	p.shows("main .item", "Expires")

	read := writer.post("seen on the phone #curated")
	reader.call("PUT", "/v1/markers/home", map[string]string{"last_read_id": read})
	newest := writer.post("the finale was good #curated")
	p.goTo("#/home")
	p.refreshed(`document.querySelector('.post .cover')?.textContent.includes('Filtered: Spoilers') && !document.querySelector('main').textContent.includes('was good')`)
	p.shows(".post[data-read]", "seen on the phone")
	p.click(".post .cover")
	p.shows(".post .text", "was good")
	p.press("Mute thread")
	p.shows(".post .menu", "Unmute thread")
	p.until(fmt.Sprintf(`(fetch('/v1/markers', { headers: { Authorization: 'Bearer %s' } }).then(r => r.json()).then(m => { window.marked = m.home.last_read_id }), window.marked === %q)`, reader.token, newest))

	p.send(".composer", "text", "nur für euch", "visibility", "unlisted", "language", "de")
	p.shows(".post:has(.text[lang=de]) .pill", "Unlisted")

	for _, id := range []string{newest, read} {
		reader.call("PUT", "/v1/posts/"+id+"/bookmark", nil)
	}
	p.goTo("#/bookmarks")
	p.shows("h1", "Bookmarks")
	p.shows(".post:first-child", "seen on the phone") // saved last
}

func lockedAccountAndChannel(t *testing.T, s *fixture) {
	shy := s.page(s.join(t, "withdrawn"), "#/settings")
	shy.click("#locked")
	shy.shows("#say", "Changes saved")
	shy.run(`document.querySelector('#say').textContent = ''`)
	shy.send("#muted-words", "words", "spoiler")
	shy.shows("#say", "Changes saved")
	other := s.page(s.join(t, "applies"), "#/user/@withdrawn")
	other.press("Request to follow")
	other.shows("#follow", "Cancel request")
	shy.goTo("#/followers/@withdrawn")
	shy.redrawn("#requests")
	shy.press("Approve")
	shy.until(`!document.querySelector('#requests')`)

	shy.goTo("#/channel/lobby")
	shy.press("New private channel")
	shy.send("dialog", "title", "Family")
	shy.press("Add member")
	shy.send("dialog", "user", "@applies")
	shy.shows("#members", "@applies")
	shy.send("main form:has(#message)", "message", "Supper at six")
	other.goTo("#/channel/lobby")
	other.redrawn(`.tabs a[href*="private."]`)
	other.click(`.tabs a[href*="private."]`)
	other.refreshed(`document.body.innerText.includes('Supper at six')`)
	other.screenshot("private", 390, 800)
}
