package console_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestModerating(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"a report leads to a removal, a suspension and an appeal": moderating,
		"moderators search the members, and act on them":          memberList,
		"a report cites rules, which moderators see":              citingRules,
		"an admin adds an emoji, which names and posts show":      customEmoji,
		"the navigation has only what a role may use":             moderationSections,
	})
}

// reportPost opens the report dialog of the post that a thread shows.
func (p *tab) reportPost() {
	p.t.Helper()
	p.click(".post.focus .menu > button")
	p.click(".post.focus [data-act=report]")
}

// moderator signs up an account, and has an admin make it a moderator.
func (s *fixture) moderator(admin *account, name string) *account {
	a := s.join(admin.t, name)
	admin.call("PUT", "/v1/users/"+a.id+"/role", map[string]string{"role": "moderator"})
	return a
}

func moderationSections(t *testing.T, s *fixture) {
	admin := s.admin(t, "keeper")
	p := s.page(s.moderator(admin, "helper"), "/moderation/emoji")
	p.shows("main", "Only admins can use this page")
	p.lacks(".sections > nav", "Emoji", "Community", "Federation", "Announcements", "Relays")

	p.do(chromedp.EmulateViewport(360, 800))
	p.goTo("/moderation")
	p.shows("h1", "Moderation")
	p.click(`.sections > nav [href="/moderation/filters"]`)
	p.shows("h1", "Filters")
	p.click("main [title=Back]")
	p.shows("h1", "Moderation")

	s.page(s.join(t, "nosy"), "/moderation").shows("main", "Only moderators can use this page")
}

// moderating has a cluster of its own, since it changes who may sign up.
func moderating(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	ada := s.join(t, "ada")
	bob := s.page(s.join(t, "bob"), "/post/"+ada.post("buy <b>grapes</b>"))
	bob.reportPost()
	bob.send("dialog", "reason", "spam")
	bob.shows("#say", "moderators")

	mia := s.page(s.admin(t, "mia"), "/moderation")
	mia.shows(`#nav [href="/moderation"] .badge`, "1")
	mia.shows(".item blockquote", "buy <b>grapes</b>")
	mia.press("Remove post")
	mia.shows("dialog", "This resolves 1 report.")
	mia.send("dialog", "reason", "No ads")
	mia.shows("main", "No open reports")
	mia.until(`![...document.querySelectorAll('#nav [href="/moderation"] .badge, .sections .badge')].some(n => n.checkVisibility())`)
	author := s.page(ada, "/home")
	author.shows(".told", "No ads")
	author.shows(".told blockquote", "buy <b>grapes</b>")
	author.run(pastes)
	author.visible(".tray li img")
	author.send(".composer", "text", "my stall")
	author.press("Post anyway")
	author.shows(".post .text", "my stall")

	mia.goTo("/moderation/filters")
	mia.send("#filter", "phrase", "raisins")
	mia.shows("main .item", "raisins")
	author.send(".composer", "text", "raisins, then")
	author.shows("#say", "when a moderator approves")
	mia.goTo("/moderation/open")
	mia.shows("main .item", "It matches the filter “raisins”")
	mia.press("Suspend")
	mia.shows("dialog", "@ada")
	mia.send("dialog", "reason", "Ads again")
	mia.shows("main", "No open reports")
	outside := open(s.browser, t, s.v.urls[0])
	outside.send("#login", "username", "ada", "password", "a long password")
	outside.shows("#login .wrong", "Ads again")
	outside.press("Appeal this decision")
	outside.send("dialog", "text", "I will stop")
	outside.shows("#say", "Appeal sent")
	mia.goTo("/moderation/log")
	mia.shows("main .item", "@mia suspended @ada")
	mia.goTo("/moderation/open")
	mia.shows("main .item", "Decision: Account suspended (“Ads again”)Appeal: I will stop")
	mia.goTo("/moderation/user/@ada") // suspended
	mia.shows("main .item blockquote", "my stall")
	mia.until(`document.querySelector('img.evidence')?.naturalWidth > 0`)

	mia.goTo("/moderation/joining")
	mia.visible("#rules")
	mia.send("#invite")
	link := mia.read("main .item code")
	mia.send("#rules", "sign_up", "approval")
	mia.shows("#say", "Changes saved")
	mia.checkNothingClipped("registrations")
	mia.goTo("/moderation/community")
	mia.send("#details", "name", "The Vineyard", "description", "For <b>growers</b>", "rules", "Be kind\nNo ads", "contact_user", "mia")
	mia.shows(".brand", "The Vineyard")
	outside.goTo("/login")
	outside.shows(".hero", "The VineyardFor <b>growers</b>")
	outside.shows("#community-rules li:last-child", "No ads")
	outside.checkAtBothWidths("apply")
	outside.send("#signup", "reason", "I live here", "username", "eve", "email", "eve@example.org", "password", "a long password")
	outside.shows("main :focus", "once a moderator has approved your account.")
	outside.shows("main :focus", "You will be told by email.")
	outside.send("#login", "username", "eve", "password", "a long password")
	outside.shows("#login .wrong", "An email will go to eve@example.org")
	outside.checkAtBothWidths("applied")
	mia.goTo("/moderation/log")
	mia.shows("main .item", "Sign-ups need approval or an invitation.")
	mia.shows("main .item", "It allows 1 sign-up within 7 days.")
	mia.checkAtBothWidths("audit-log")
	mia.goTo("/moderation/open")
	mia.shows("main .item", "Reason for joining: I live here")
	outside.checkNoErrors()
	open(s.browser, t, link).signUp("dan", "Dan")
}

// memberList has a cluster of its own, since it changes who may sign up.
func memberList(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	admin := s.admin(t, "mia")
	s.join(t, "hermit").call("PATCH", "/v1/users/me", map[string]any{"unsearchable": true, "display_name": "<b>Zoë</b> of the far hills and valleys"})
	s.join(t, "loud")
	admin.call("POST", "/v1/moderation/actions", map[string]string{"action": "suspend", "user": "@loud", "reason": "Ads"})
	admin.call("PATCH", "/v1/moderation/settings", map[string]string{"sign_up": "approval"})
	s.join(t, "hopeful")

	p := s.page(admin, "/moderation/user")
	listed := func(names string) {
		t.Helper()
		p.until(fmt.Sprintf(`[...document.querySelectorAll('.member .person .dim')].map(n => n.textContent).sort().join(' ') === %q`, names))
	}
	listed("@hermit @hopeful @loud @mia")
	for _, text := range []string{"@loud Suspended", "@hopeful Awaiting approval", "@mia Admin", "Joined "} {
		p.shows(".member", text)
	}
	p.checkLayout("members")

	p.typeAt("#find-members [name=q]", "zoe"+kb.Enter)
	listed("@hermit")
	p.typeAt(".member .menu > button", kb.Enter)
	p.checkAtBothWidths("member-actions")
	p.do(chromedp.KeyEvent(kb.Tab + kb.Tab + kb.Tab + kb.Enter))
	p.shows(`dialog[aria-label="Silence"]`, "@hermit")
	p.send("dialog", "reason", "Too loud")
	p.shows(".member", "Silenced")
	listed("@hermit") // the search is kept

	p.send("#find-members", "q", "", "state", "pending")
	listed("@hopeful")
	p.click(".member .menu > button")
	p.press("Approve")
	p.shows("dialog", "This resolves 1 report.")
	p.send("dialog")
	p.shows("main", "No accounts match")
	p.checkNoErrors()
}

// citingRules has a cluster of its own, since it sets the rules.
func citingRules(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	admin := s.admin(t, "mia")
	admin.call("PATCH", "/v1/community", map[string]any{"rules": []string{"Be kind", "No <b>ads</b>", "Stay on topic, which here means tea, teapots and whatever is eaten with tea"}})
	bob := s.page(s.join(t, "bob"), "/post/"+s.join(t, "ada").post("buy grapes"))
	bob.reportPost()
	bob.visible("dialog select:focus")
	bob.until(`!document.querySelector('dialog fieldset').checkVisibility()`)
	bob.send("dialog", "reason", "violation")
	bob.shows("dialog .wrong", "Choose at least one rule")
	bob.typeAt("dialog select", kb.Tab+kb.Tab+" "+kb.Tab+" ")
	bob.checkAtBothWidths("report-form")
	bob.send("dialog", "comment", "Again")
	bob.shows("#say", "moderators")

	admin.call("PATCH", "/v1/community", map[string]any{"rules": []string{"Anything goes"}})
	mia := s.page(admin, "/moderation")
	mia.shows("main .item", "Reason: Breaks rules 2 and 3Rule 2: No <b>ads</b>Rule 3: Stay on topic")
	mia.checkAtBothWidths("cited-rules")
	bob.checkNoErrors()
}

func customEmoji(t *testing.T, s *fixture) {
	ada := s.admin(t, "potter")
	ada.call("PATCH", "/v1/users/me", map[string]string{"display_name": "Ada :teapot:"})
	ada.post("at 10:30:00, :teapot: or :nothing:")
	p := s.page(ada, "/moderation/emoji")
	p.visible("#emoji")
	p.do(chromedp.SetUploadFiles("#emoji [name=file]", mediaTestFiles(t, "media/pictures/testdata/moving.gif")))
	p.send("#emoji", "shortcode", "teapot")
	p.press("Edit")
	p.send("dialog", "category", "Tea")
	p.shows("main .pill", "Tea")

	reader := s.page(ada, "/user/@potter")
	reader.until(`['h1', '.post .person', '.post .text'].every(place => document.querySelector(place + ' img[alt=":teapot:"]')?.naturalWidth > 0)`)
	reader.shows(".post .text", "or :nothing:")

	reader.click("#nav .new")
	reader.fill("#new-text", "tea")
	reader.click("dialog button[aria-label=Emoji]")
	reader.click(".picker fieldset[aria-label=Tea] [title*=teapot]:has(img)")
	reader.has("#new-text", "tea :teapot: ")
}
