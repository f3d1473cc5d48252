//go:build full

package staff_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"grapevine/testnet/browsertest"
)

func TestModerating(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"a report leads to a removal, a suspension and an appeal": moderating,
		"moderators search the members, and act on them":          memberList,
		"a report cites rules, which moderators see":              citingRules,
		"an admin adds an emoji, which names and posts show":      customEmoji,
		"the navigation has only what a role may use":             moderationSections,
	})
}

// reportPost opens the report dialog of the post that a thread shows.
func reportPost(p *browsertest.Tab) {
	p.T.Helper()
	p.Click(".post.focus .menu > button")
	p.Click(".post.focus [data-act=report]")
}

// newModerator signs up an account, and has an admin make it a moderator.
func newModerator(s *browsertest.Fixture, admin *browsertest.Account, name string) *browsertest.Account {
	a := s.Join(admin.T, name)
	admin.Call("PUT", "/v1/users/"+a.ID+"/role", map[string]string{"role": "moderator"})
	return a
}

func moderationSections(t *testing.T, s *browsertest.Fixture) {
	admin := s.Admin(t, "keeper")
	p := s.Page(newModerator(s, admin, "helper"), "/moderation/emoji")
	p.Shows("main", "Only admins can use this page")
	p.Lacks(".sections > nav", "Emoji", "Community", "Federation", "Announcements", "Relays")

	p.Do(chromedp.EmulateViewport(360, 800))
	p.GoTo("/moderation")
	p.Shows("h1", "Moderation")
	p.Click(`.sections > nav [href="/moderation/filters"]`)
	p.Shows("h1", "Filters")
	p.Click("main [title=Back]")
	p.Shows("h1", "Moderation")

	s.Page(s.Join(t, "nosy"), "/moderation").Shows("main", "Only moderators can use this page")
}

// moderating has a cluster of its own, since it changes who may sign up.
func moderating(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	ada := s.Join(t, "ada")
	bob := s.Page(s.Join(t, "bob"), "/post/"+ada.Post("buy <b>grapes</b>"))
	reportPost(bob)
	bob.Send("dialog", "reason", "spam")
	bob.Shows("#say", "moderators")

	mia := s.Page(s.Admin(t, "mia"), "/moderation")
	mia.Shows(`#nav [href="/moderation"] .badge`, "1")
	mia.Shows(".item blockquote", "buy <b>grapes</b>")
	mia.Press("Remove post")
	mia.Shows("dialog", "This resolves 1 report.")
	mia.Send("dialog", "reason", "No ads")
	mia.Shows("main", "No open reports")
	mia.Until(`![...document.querySelectorAll('#nav [href="/moderation"] .badge, .sections .badge')].some(n => n.checkVisibility())`)
	author := s.Page(ada, "/home")
	author.Shows(".told", "No ads")
	author.Shows(".told blockquote", "buy <b>grapes</b>")
	author.Run(browsertest.Pastes)
	author.Visible(".tray li img")
	author.Send(".composer", "text", "my stall")
	author.Press("Post anyway")
	author.Shows(".post .text", "my stall")

	mia.GoTo("/moderation/filters")
	mia.Send("#filter", "phrase", "raisins")
	mia.Shows("main .item", "raisins")
	author.Send(".composer", "text", "raisins, then")
	author.Shows("#say", "when a moderator approves")
	mia.GoTo("/moderation/open")
	mia.Shows("main .item", "It matches the filter “raisins”")
	mia.Press("Suspend")
	mia.Shows("dialog", "@ada")
	mia.Send("dialog", "reason", "Ads again")
	mia.Shows("main", "No open reports")
	outside := browsertest.Open(s.Browser, t, s.Cluster.URLs[0])
	outside.Send("#login", "username", "ada", "password", "a long password")
	outside.Shows("#login .wrong", "Ads again")
	outside.Press("Appeal this decision")
	outside.Send("dialog", "text", "I will stop")
	outside.Shows("#say", "Appeal sent")
	mia.GoTo("/moderation/log")
	mia.Shows("main .item", "@mia suspended @ada")
	mia.GoTo("/moderation/open")
	mia.Shows("main .item", "Decision: Account suspended (“Ads again”)Appeal: I will stop")
	mia.GoTo("/moderation/user/@ada") // suspended
	mia.Shows("main .item blockquote", "my stall")
	mia.Until(`document.querySelector('img.evidence')?.naturalWidth > 0`)

	mia.GoTo("/moderation/joining")
	mia.Visible("#rules")
	mia.Send("#invite")
	link := mia.Read("main .item code")
	mia.Send("#rules", "sign_up", "approval")
	mia.Shows("#say", "Changes saved")
	mia.CheckNothingClipped("registrations")
	mia.GoTo("/moderation/community")
	mia.Send("#details", "name", "The Vineyard", "description", "For <b>growers</b>", "rules", "Be kind\nNo ads", "contact_user", "mia")
	mia.Shows(".brand", "The Vineyard")
	outside.GoTo("/login")
	outside.Shows(".hero", "The VineyardFor <b>growers</b>")
	outside.Shows("#community-rules li:last-child", "No ads")
	outside.CheckAtBothWidths("apply")
	outside.Send("#signup", "reason", "I live here", "username", "eve", "email", "eve@example.org", "password", "a long password")
	outside.Shows("main :focus", "once a moderator has approved your account.")
	outside.Shows("main :focus", "cannot send email")
	outside.Send("#login", "username", "eve", "password", "a long password")
	outside.Shows("#login .wrong", "Try logging in again later")
	outside.CheckAtBothWidths("applied")
	mia.GoTo("/moderation/log")
	mia.Shows("main .item", "Sign-ups need approval or an invitation.")
	mia.Shows("main .item", "It allows 1 sign-up within 7 days.")
	mia.CheckAtBothWidths("audit-log")
	mia.GoTo("/moderation/open")
	mia.Shows("main .item", "Reason for joining: I live here")
	outside.CheckNoErrors()
	browsertest.Open(s.Browser, t, link).SignUp("dan", "Dan")
}

// memberList has a cluster of its own, since it changes who may sign up.
func memberList(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	admin := s.Admin(t, "mia")
	s.Join(t, "hermit").Call("PATCH", "/v1/users/me", map[string]any{"unsearchable": true, "display_name": "<b>Zoë</b> of the far hills and valleys"})
	s.Join(t, "loud")
	admin.Call("POST", "/v1/moderation/actions", map[string]string{"action": "suspend", "user": "@loud", "reason": "Ads"})
	admin.Call("PATCH", "/v1/moderation/settings", map[string]string{"sign_up": "approval"})
	s.Join(t, "hopeful")

	p := s.Page(admin, "/moderation/user")
	listed := func(names string) {
		t.Helper()
		p.Until(fmt.Sprintf(`[...document.querySelectorAll('.member .person .dim')].map(n => n.textContent).sort().join(' ') === %q`, names))
	}
	listed("@hermit @hopeful @loud @mia")
	for _, text := range []string{"@loud Suspended", "@hopeful Awaiting approval", "@mia Admin", "Joined "} {
		p.Shows(".member", text)
	}
	p.CheckLayout("members")

	p.TypeAt("#find-members [name=q]", "zoe"+kb.Enter)
	listed("@hermit")
	p.TypeAt(".member .menu > button", kb.Enter)
	p.CheckAtBothWidths("member-actions")
	p.Do(chromedp.KeyEvent(kb.Tab + kb.Tab + kb.Tab + kb.Enter))
	p.Shows(`dialog[aria-label="Silence"]`, "@hermit")
	p.Send("dialog", "reason", "Too loud")
	p.Shows(".member", "Silenced")
	listed("@hermit") // the search is kept

	p.Send("#find-members", "q", "", "state", "pending")
	listed("@hopeful")
	p.Click(".member .menu > button")
	p.Press("Approve")
	p.Shows("dialog", "This resolves 1 report.")
	p.Send("dialog")
	p.Shows("main", "No accounts match")
	p.CheckNoErrors()
}

// citingRules has a cluster of its own, since it sets the rules.
func citingRules(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	admin := s.Admin(t, "mia")
	admin.Call("PATCH", "/v1/community", map[string]any{"rules": []string{"Be kind", "No <b>ads</b>", "Stay on topic, which here means tea, teapots and whatever is eaten with tea"}})
	bob := s.Page(s.Join(t, "bob"), "/post/"+s.Join(t, "ada").Post("buy grapes"))
	reportPost(bob)
	bob.Visible("dialog select:focus")
	bob.Until(`!document.querySelector('dialog fieldset').checkVisibility()`)
	bob.Send("dialog", "reason", "violation")
	bob.Shows("dialog .wrong", "Choose at least one rule")
	bob.TypeAt("dialog select", kb.Tab+kb.Tab+" "+kb.Tab+" ")
	bob.CheckAtBothWidths("report-form")
	bob.Send("dialog", "comment", "Again")
	bob.Shows("#say", "moderators")

	admin.Call("PATCH", "/v1/community", map[string]any{"rules": []string{"Anything goes"}})
	mia := s.Page(admin, "/moderation")
	mia.Shows("main .item", "Reason: Breaks rules 2 and 3Rule 2: No <b>ads</b>Rule 3: Stay on topic")
	mia.CheckAtBothWidths("cited-rules")
	bob.CheckNoErrors()
}

func customEmoji(t *testing.T, s *browsertest.Fixture) {
	ada := s.Admin(t, "potter")
	ada.Call("PATCH", "/v1/users/me", map[string]string{"display_name": "Ada :teapot:"})
	ada.Post("at 10:30:00, :teapot: or :nothing:")
	p := s.Page(ada, "/moderation/emoji")
	p.Visible("#emoji")
	p.Do(chromedp.SetUploadFiles("#emoji [name=file]", browsertest.MediaFiles(t, "media/pictures/testdata/moving.gif")))
	p.Send("#emoji", "shortcode", "teapot")
	p.Press("Edit")
	p.Send("dialog", "category", "Tea")
	p.Shows("main .pill", "Tea")

	reader := s.Page(ada, "/user/@potter")
	reader.Until(`['h1', '.post .person', '.post .text'].every(place => document.querySelector(place + ' img[alt=":teapot:"]')?.naturalWidth > 0)`)
	reader.Shows(".post .text", "or :nothing:")

	reader.Click("#nav .new")
	reader.Fill("#new-text", "tea")
	reader.Click("dialog button[aria-label=Emoji]")
	reader.Click(".picker fieldset[aria-label=Tea] [title*=teapot]:has(img)")
	reader.Has("#new-text", "tea :teapot: ")
}
