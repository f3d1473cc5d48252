//go:build full

package staff_test

import (
	"fmt"
	"testing"

	"grapevine/testnet/browsertest"
)

func TestKeepingAnOpenCommunitySafe(t *testing.T) {
	t.Parallel()
	s := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: browsertest.NewCluster(t, 2)}
	mia, ada, bob := s.Admin(t, "mia"), s.Join(t, "ada"), s.Join(t, "bob")
	controllingPosts(s, ada, bob)
	removingAndPurging(s, mia, ada, bob)
	banning(s, mia)
}

func controllingPosts(s *browsertest.Fixture, ada, bob *browsertest.Account) {
	root := ada.Post("A question")
	reply := fmt.Sprintf("[data-post=%q]", bob.Post("A rude answer", "reply_to", root))
	p := s.Page(ada, "/post/"+root)
	p.Click(reply + " .menu > button")
	p.Click("[data-act=hide-reply]")
	p.Shows(reply, "Hidden by you")
	p.Click(".focus .menu > button")
	p.Click("[data-act=replies]")
	p.Send("dialog", "policy", "mentioned")
	p.Shows(".focus", "Limited replies")
	p.CheckLayout("hidden-reply")

	p.GoTo("/settings/auto-delete")
	p.Send("#auto-delete", "days", "30", "keep_likes", "5")
	p.Shows("dialog", "This deletes 0 posts now")
	p.Send("dialog")
	p.Shows("body", "Changes saved")
	p.Reload()
	p.Has("[name=days]", "30")
	p.CheckLayout("auto-delete")
	p.GoTo("/settings/sessions")
	p.Shows("#access", "Deletes posts after 30 days")
	s.Page(bob, "/post/"+root).Until(`document.querySelector('.focus [data-act=reply]')?.disabled && document.querySelectorAll('.post').length === 1`)
}

func removingAndPurging(s *browsertest.Fixture, mia, ada, bob *browsertest.Account) {
	bob.Call("POST", "/v1/notifications", map[string]string{"channel": "lobby", "message": "An insult"})
	p := s.Page(ada, "/channel/lobby")
	p.Click(".bubble + .menu > button")
	p.Click("[data-act=report]")
	p.Send("dialog", "reason", "other")
	p.Shows("body", "Report sent")

	p = s.Page(mia, "/moderation/open")
	p.Shows(caseOf(bob), "An insult")
	p.Click(".report [data-action=remove]")
	p.Send("dialog", "reason", "Be kind")
	p.Shows("main", "No open reports.")

	bob.PostPicture("Illegal", nil)
	ada.PostPicture("The same picture", nil)
	ada.Call("POST", "/v1/reports", map[string]string{"post": bob.Newest().ID, "reason": "legal"})
	bob.Call("DELETE", "/v1/users/me", map[string]string{"password": "a long password"})
	p.Reload()
	p.Visible("img.evidence")
	p.CheckLayout("deleted-account")
	p.Click(".report [data-action=remove]")
	p.Send("dialog", "reason", "Illegal")
	p.Shows("main", "No open reports.")
	p.GoTo("/moderation/log")
	p.Click("[data-action=purge]")
	p.Shows(".purge-plan", "Also destroy")
	p.CheckLayout("purge-plan")
	p.Click(".purge-plan [type=checkbox]")
	ada.PostPicture("And another", nil)
	p.Send("dialog", "reason", "Illegal")
	p.Shows("dialog", "The files have changed")
	p.Until(`!document.querySelector('.purge-plan [type=checkbox]').checked`)
	p.CheckLayout("purge-plan-outdated")
	p.Click(".purge-plan [type=checkbox]")
	p.Send("dialog", "reason", "Illegal")
	p.Shows("dialog", "may still hold them")
}

func banning(s *browsertest.Fixture, mia *browsertest.Account) {
	p := s.Page(mia, "/moderation/sign-ups")
	p.Send("#sign-up-rule", "value", "spam.example", "days", "7")
	p.Shows(".moderation-row", "spam.example")
	p.Choose("[type=file]", "junk.example\nnot a domain\n")
	p.Send("#import-sign-up-rules")
	p.Shows("#import-sign-up-rules", "1 row cannot be imported")
	p.CheckLayout("sign-up-rules")
	p.GoTo("/moderation/joining")
	p.Click("[name=proof_of_work]")
	p.Send("#rules", "ip_days", "7")
	p.Shows("body", "Changes saved")

	eve := browsertest.Open(s.Browser, mia.T, s.Cluster.URLs[0]+"/join")
	eve.Send("#signup", "username", "eve", "password", "a long password", "email", "eve@junk.example")
	eve.Shows("#signup", "does not accept this address")
	eve.Send("#signup", "email", "eve@example.org")
	eve.Until(`!document.querySelector('#signup')`)

	p.GoTo("/moderation/user/@eve")
	p.Shows("#links", "127.0.0.1")
	p.Click(".account-summary [data-action=suspend]")
	p.Send("dialog", "reason", "Spam", "days", "3")
	p.Shows("#history", "3 days")
	p.CheckLayout("banned-account")

	eve = browsertest.Open(s.Browser, mia.T, s.Cluster.URLs[0]+"/login")
	eve.Send("#login", "username", "eve", "password", "a long password")
	eve.Shows("#login", "This ends on")
	eve.CheckLayout("suspended")
	eve.Press("Delete account")
	eve.Send("dialog")
	eve.Shows("body", "Your account is deleted")
}
