package console_test

import (
	"fmt"
	"testing"
)

func TestRelations(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"follows, mutes and blocks show at once, and roll back": optimisticRelations,
		"a mutual follow is a friendship on every screen":       mutualFollow,
		"requests are answered, and followers removed":          answeringRequests,
		"a post's menu mutes, blocks and reports its author":    safetyFromPost,
		"blocked and muted accounts are listed":                 blocked,
		"a profile is added to lists":                           listsFromProfile,
		"a list is made, filled, changed and deleted":           editingLists,
	})
}

func (a *account) relationTo(other *account) map[string]any {
	a.t.Helper()
	return a.call("GET", "/v1/users/me/relations/"+other.id, nil)
}

// untilRead waits until a condition holds for r, the member's reply to a GET.
func (p *tab) untilRead(path, condition string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`(fetch(%[1]q, { headers: { Authorization: 'Bearer ' + localStorage.token } }).then(r => r.json()).then(r => { window[%[2]q] = %[3]s }), window[%[2]q] === true)`,
		path, path+condition, condition))
}

func optimisticRelations(t *testing.T, s *fixture) {
	a, b := s.join(t, "hopeful"), s.join(t, "unreachable")
	p := s.page(a, "/user/"+b.id)
	p.visible("#follow")
	// Writes hang until they are refused. Reads of relations fail, so that only the rollback can correct the page.
	p.run(`{ const really = fetch, refusal = () => new Response('{"detail":"not now"}', { status: 503 });
		window.fetch = async (path, how) => how.method !== 'GET' ? new Promise((answer) => { window.refuse = () => answer(refusal()) })
			: path.includes('relations') ? refusal() : really(path, how) }`)
	refuse := func(shown string) {
		t.Helper()
		p.shows(".profile", shown)
		p.until(`Boolean(window.refuse)`)
		p.run(`refuse(); delete window.refuse`)
		p.shows("#say, dialog .wrong", "not now")
		p.until(fmt.Sprintf(`!document.querySelector('.profile').textContent.includes(%q)`, shown))
	}
	p.click("#follow")
	p.shows(".profile", "1 follower")
	refuse("Unfollow")
	p.shows(".profile", "0 followers")
	for action, shown := range map[string]string{"mute-author": "Muted", "block": "Blocked"} {
		p.act(action)
		p.click("dialog [type=submit]")
		refuse(shown)
		p.press("Cancel")
		p.until(`!document.querySelector('dialog')`)
	}
}

func mutualFollow(t *testing.T, s *fixture) {
	a, b := s.join(t, "chum"), s.join(t, "buddy")
	a.follow(b)
	b.follow(a)
	p := s.page(a, "/friends/me")
	p.refreshed(`Boolean(document.querySelector('main [data-id="` + b.id + `"]'))`)
	p.click("main .person")
	p.shows(".profile .pill", "Friends")
	p.shows(".profile", "1 friend")
	p.click("main .menu > button")
	p.lacks(".popup", "Add friend")
	p.click("main .menu > button")
	p.click("#follow")
	p.shows(".profile .pill", "Follows you")
	p.act("befriend")
	p.shows(".profile .pill", "Friend request sent")

	other := s.page(b, "/user/"+a.id)
	other.refreshed(`Boolean(document.querySelector('.profile .answers'))`)
	other.checkLayout("friend-request")
	other.press("Accept")
	other.shows(".profile .pill", "Friends")
	other.act("unfriend")
	other.untilRead("/v1/users/me/friends", "r.items.length === 0")
}

func answeringRequests(t *testing.T, s *fixture) {
	a, b := s.join(t, "guarded"), s.join(t, "knocking")
	a.call("PATCH", "/v1/users/me", map[string]bool{"locked": true, "private_follows": true})
	b.follow(a)
	p := s.page(a, "/followers/@guarded")
	p.refreshed(`Boolean(document.querySelector('#requests'))`)
	p.checkLayout("followers")
	p.press("Approve")
	p.refreshed(`!document.querySelector('#requests') && Boolean(document.querySelector('main .account'))`)

	other := s.page(b, "/user/@guarded")
	other.click(`.profile [href="/@guarded/followers"]`)
	other.shows("main", "This list is private")
	other.click(`.tabs [href="/@guarded/common"]`)
	other.shows("h1", "People who follow you and")

	p.act("remove-follower")
	p.shows("main", "No one yet")
	p.untilRead("/v1/users/me/followers", "r.items.length === 0")
}

func safetyFromPost(t *testing.T, s *fixture) {
	a, bore, troll := s.join(t, "weary"), s.join(t, "bore"), s.join(t, "troll")
	a.follow(bore)
	a.follow(troll)
	insult := troll.post("you <b>fool</b>")
	bore.post("as I was saying")
	p := s.page(a, "/home")
	p.shows(".post", "you <b>fool</b>")
	p.shows(".post", "as I was saying")
	choose := func(action, name string) {
		t.Helper()
		p.click(`.post:has([href="/` + name + `"]) .menu > button`)
		p.click(".popup [data-act=" + action + "]")
		p.shows("dialog h2", name)
	}

	choose("mute-author", "@bore")
	p.checkLayout("mute")
	p.click("dialog [name=keep]")
	p.send("dialog", "seconds", "86400")
	p.until(`!document.querySelector('dialog') && !document.querySelector('main').textContent.includes('as I was saying')`)
	if mute, _ := a.relationTo(bore)["mute"].(map[string]any); mute["keep_notifications"] != true || mute["expires_at"] == nil {
		t.Errorf("the mute is %v", mute)
	}

	choose("report", "@troll")
	p.shows("dialog", "you <b>fool</b>")
	p.checkLayout("report")
	p.send("dialog", "reason", "other", "comment", "Rude")
	p.shows("#say", "moderators")
	reports := s.admin(t, "warden").call("GET", "/v1/moderation/reports", nil)["items"].([]any)
	if len(reports) != 1 || reports[0].(map[string]any)["post"] != insult {
		t.Errorf("the reports are %v", reports)
	}

	choose("block", "@troll")
	p.send("dialog")
	p.until(`!document.querySelector('dialog, .post')`)
	if r := a.relationTo(troll); r["blocking"] != true {
		t.Errorf("the relation is %v", r)
	}
	p.goTo("/@troll")
	p.shows("main", "You have blocked this account")
	p.press("Unblock")
	p.shows(".post", "you <b>fool</b>")
}

func blocked(t *testing.T, s *fixture) {
	a, b := s.join(t, "quiet"), s.join(t, "noisy")
	for _, c := range []struct{ relation, path, undo string }{{"mutes", "/muted", "Unmute"}, {"blocks", "/blocked", "Unblock"}} {
		a.call("PUT", "/v1/users/me/"+c.relation+"/"+b.id, nil)
		p := s.page(a, c.path)
		p.shows("main li .person", "@noisy")
		p.shows("main li button", c.undo)
		p.click("main li button")
		p.until(`!document.querySelector('main li button').textContent.includes('` + c.undo + `')`)
		p.untilRead("/v1/users/me/"+c.relation, "r.items.length === 0")
	}
}

func listsFromProfile(t *testing.T, s *fixture) {
	a, b := s.join(t, "sorter"), s.join(t, "sorted")
	b.post("worth a list")
	old := a.call("POST", "/v1/lists", map[string]string{"title": "Old"})["id"].(string)
	a.call("POST", "/v1/lists", map[string]string{"title": "Other"})
	a.call("PUT", "/v1/lists/"+old+"/members/"+b.id, nil)
	p := s.page(a, "/user/"+b.id)
	p.act("lists")
	checked := func(want string) {
		t.Helper()
		p.until(fmt.Sprintf(`[...document.querySelectorAll('dialog .check:has(:checked)')].map(n => n.textContent).join() === %q`, want))
		p.untilRead("/v1/lists?member=@sorted", fmt.Sprintf(`r.items.map(l => l.title).join() === %q`, want))
	}
	checked("Old")
	p.send("dialog", "title", "New")
	checked("Old,New")
	p.click("dialog .check input")
	checked("New")
	p.checkLayout("list-picker")
	p.goTo("/lists")
	p.click(".list-links li:last-child a")
	p.shows(".post", "worth a list")
}

func editingLists(t *testing.T, s *fixture) {
	a, b := s.join(t, "curator"), s.join(t, "curated")
	b.post("from before")
	a.follow(s.join(t, "candidate"))
	p := s.page(a, "/lists")
	p.send(`[aria-label="New list"]`, "title", "Tea <b>")
	p.shows("h1", "Tea <b>")
	p.press("Add accounts")
	p.shows("dialog", "@candidate")
	p.send("dialog", "user", "@curated")
	p.shows("dialog h3", "1 member")
	p.checkLayout("list-members")
	p.click("dialog .dialog-title button")
	p.shows(".post", "from before")
	b.post("as it happens")
	p.shows(".post", "as it happens")

	p.act("edit")
	p.click("dialog [name=exclusive]")
	p.send("dialog", "title", "Coffee", "replies_policy", "none")
	p.shows("h1", "Coffee")
	p.untilRead("/v1/lists", `r.items[0].exclusive && r.items[0].replies_policy === 'none'`)
	p.click("#list-members")
	p.click(`dialog [data-id="` + b.id + `"] button`)
	p.shows("dialog h3", "0 members")
	p.click("dialog .dialog-title button")
	p.shows("main", "No posts here yet")

	p.act("remove")
	p.click("dialog [type=submit]")
	p.shows("main", "You have no lists yet")
}
