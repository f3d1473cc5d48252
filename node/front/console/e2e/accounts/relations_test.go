//go:build full

package accounts_test

import (
	"fmt"
	"testing"

	"grapevine/testnet/browsertest"
)

func TestRelations(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"follows, mutes and blocks show at once, and roll back": optimisticRelations,
		"a mutual follow is a friendship on every screen":       mutualFollow,
		"requests are answered, and followers removed":          answeringRequests,
		"a post's menu mutes, blocks and reports its author":    safetyFromPost,
		"blocked and muted accounts are listed":                 blocked,
		"a profile is added to lists":                           listsFromProfile,
		"a list is made, filled, changed and deleted":           editingLists,
	})
}

func relationTo(a *browsertest.Account, other *browsertest.Account) map[string]any {
	a.T.Helper()
	return a.Call("GET", "/v1/users/me/relations/"+other.ID, nil)
}

func optimisticRelations(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "hopeful"), s.Join(t, "unreachable")
	p := s.Page(a, "/user/"+b.ID)
	p.Visible("#follow")
	// Writes hang until they are refused. Reads of relations fail, so that only the rollback can correct the page.
	p.Run(`{ const really = fetch, refusal = () => new Response('{"detail":"not now"}', { status: 503 });
		window.fetch = async (path, how) => how.method !== 'GET' ? new Promise((answer) => { window.refuse = () => answer(refusal()) })
			: path.includes('relations') ? refusal() : really(path, how) }`)
	refuse := func(shown string) {
		t.Helper()
		p.Shows(".profile", shown)
		p.Until(`Boolean(window.refuse)`)
		p.Run(`refuse(); delete window.refuse`)
		p.Shows("#say, dialog .wrong", "not now")
		p.Until(fmt.Sprintf(`!document.querySelector('.profile').textContent.includes(%q)`, shown))
	}
	p.Click("#follow")
	p.Shows(".profile", "1 follower")
	refuse("Unfollow")
	p.Shows(".profile", "0 followers")
	for action, shown := range map[string]string{"mute-author": "Muted", "block": "Blocked"} {
		p.Act(action)
		p.Click("dialog [type=submit]")
		refuse(shown)
		p.Press("Cancel")
		p.Until(`!document.querySelector('dialog')`)
	}
}

func mutualFollow(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "chum"), s.Join(t, "buddy")
	a.Follow(b)
	b.Follow(a)
	p := s.Page(a, "/friends/me")
	p.Refreshed(`Boolean(document.querySelector('main [data-id="` + b.ID + `"]'))`)
	p.Click("main .person")
	p.Shows(".profile .pill", "Friends")
	p.Shows(".profile", "1 friend")
	p.Click("main .menu > button")
	p.Lacks(".popup", "Add friend")
	p.Click("main .menu > button")
	p.Click("#follow")
	p.Shows(".profile .pill", "Follows you")
	p.Act("befriend")
	p.Shows(".profile .pill", "Friend request sent")

	other := s.Page(b, "/user/"+a.ID)
	other.Refreshed(`Boolean(document.querySelector('.profile .answers'))`)
	other.CheckLayout("friend-request")
	other.Press("Accept")
	other.Shows(".profile .pill", "Friends")
	other.Act("unfriend")
	other.UntilRead("/v1/users/me/friends", "r.items.length === 0")
}

func answeringRequests(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "guarded"), s.Join(t, "knocking")
	a.Call("PATCH", "/v1/users/me", map[string]bool{"locked": true, "private_follows": true})
	b.Follow(a)
	p := s.Page(a, "/followers/@guarded")
	p.Refreshed(`Boolean(document.querySelector('#requests'))`)
	p.CheckLayout("followers")
	p.Press("Approve")
	p.Refreshed(`!document.querySelector('#requests') && Boolean(document.querySelector('main .account'))`)

	other := s.Page(b, "/user/@guarded")
	other.Click(`.profile [href="/@guarded/followers"]`)
	other.Shows("main", "This list is private")
	other.Click(`.tabs [href="/@guarded/common"]`)
	other.Shows("h1", "People who follow you and")

	p.Act("remove-follower")
	p.Shows("main", "No one yet")
	p.UntilRead("/v1/users/me/followers", "r.items.length === 0")
}

func safetyFromPost(t *testing.T, s *browsertest.Fixture) {
	a, bore, troll := s.Join(t, "weary"), s.Join(t, "bore"), s.Join(t, "troll")
	a.Follow(bore)
	a.Follow(troll)
	insult := troll.Post("you <b>fool</b>")
	bore.Post("as I was saying")
	p := s.Page(a, "/home")
	p.Shows(".post", "you <b>fool</b>")
	p.Shows(".post", "as I was saying")
	choose := func(action, name string) {
		t.Helper()
		p.Click(`.post:has([href="/` + name + `"]) .menu > button`)
		p.Click(".popup [data-act=" + action + "]")
		p.Shows("dialog h2", name)
	}

	choose("mute-author", "@bore")
	p.CheckLayout("mute")
	p.Click("dialog [name=keep]")
	p.Send("dialog", "seconds", "86400")
	p.Until(`!document.querySelector('dialog') && !document.querySelector('main').textContent.includes('as I was saying')`)
	if mute, _ := relationTo(a, bore)["mute"].(map[string]any); mute["keep_notifications"] != true || mute["expires_at"] == nil {
		t.Errorf("the mute is %v", mute)
	}

	choose("report", "@troll")
	p.Shows("dialog", "you <b>fool</b>")
	p.CheckLayout("report")
	p.Send("dialog", "reason", "other", "comment", "Rude")
	p.Shows("#say", "moderators")
	reports := s.Admin(t, "warden").Call("GET", "/v1/moderation/reports", nil)["items"].([]any)
	if len(reports) != 1 || reports[0].(map[string]any)["post"] != insult {
		t.Errorf("the reports are %v", reports)
	}

	choose("block", "@troll")
	p.Send("dialog")
	p.Until(`!document.querySelector('dialog, .post')`)
	if r := relationTo(a, troll); r["blocking"] != true {
		t.Errorf("the relation is %v", r)
	}
	p.GoTo("/@troll")
	p.Shows("main", "You have blocked this account")
	p.Press("Unblock")
	p.Shows(".post", "you <b>fool</b>")
}

func blocked(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "quiet"), s.Join(t, "noisy")
	for _, c := range []struct{ relation, path, undo string }{{"mutes", "/muted", "Unmute"}, {"blocks", "/blocked", "Unblock"}} {
		a.Call("PUT", "/v1/users/me/"+c.relation+"/"+b.ID, nil)
		p := s.Page(a, c.path)
		p.Shows("main li .person", "@noisy")
		p.Shows("main li button", c.undo)
		p.Click("main li button")
		p.Until(`!document.querySelector('main li button').textContent.includes('` + c.undo + `')`)
		p.UntilRead("/v1/users/me/"+c.relation, "r.items.length === 0")
	}
}

func listsFromProfile(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "sorter"), s.Join(t, "sorted")
	b.Post("worth a list")
	old := a.Call("POST", "/v1/lists", map[string]string{"title": "Old"})["id"].(string)
	a.Call("POST", "/v1/lists", map[string]string{"title": "Other"})
	a.Call("PUT", "/v1/lists/"+old+"/members/"+b.ID, nil)
	p := s.Page(a, "/user/"+b.ID)
	p.Act("lists")
	checked := func(want string) {
		t.Helper()
		p.Until(fmt.Sprintf(`[...document.querySelectorAll('dialog .check:has(:checked)')].map(n => n.textContent).join() === %q`, want))
		p.UntilRead("/v1/lists?member=@sorted", fmt.Sprintf(`r.items.map(l => l.title).join() === %q`, want))
	}
	checked("Old")
	p.Send("dialog", "title", "New")
	checked("Old,New")
	p.Click("dialog .check input")
	checked("New")
	p.CheckLayout("list-picker")
	p.GoTo("/lists")
	p.Click(".list-links li:last-child a")
	p.Shows(".post", "worth a list")
}

func editingLists(t *testing.T, s *browsertest.Fixture) {
	a, b := s.Join(t, "curator"), s.Join(t, "curated")
	b.Post("from before")
	a.Follow(s.Join(t, "candidate"))
	p := s.Page(a, "/lists")
	p.Send(`[aria-label="New list"]`, "title", "Tea <b>")
	p.Shows("h1", "Tea <b>")
	p.Press("Add accounts")
	p.Shows("dialog", "@candidate")
	p.Send("dialog", "user", "@curated")
	p.Shows("dialog h3", "1 member")
	p.CheckLayout("list-members")
	p.Click("dialog .dialog-title button")
	p.Shows(".post", "from before")
	b.Post("as it happens")
	p.Shows(".post", "as it happens")

	p.Act("edit")
	p.Click("dialog [name=exclusive]")
	p.Send("dialog", "title", "Coffee", "replies_policy", "none")
	p.Shows("h1", "Coffee")
	p.UntilRead("/v1/lists", `r.items[0].exclusive && r.items[0].replies_policy === 'none'`)
	p.Click("#list-members")
	p.Click(`dialog [data-id="` + b.ID + `"] button`)
	p.Shows("dialog h3", "0 members")
	p.Click("dialog .dialog-title button")
	p.Shows("main", "No posts here yet")

	p.Act("remove")
	p.Click("dialog [type=submit]")
	p.Shows("main", "You have no lists yet")
}
