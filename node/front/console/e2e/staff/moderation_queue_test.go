//go:build full

package staff_test

import (
	"fmt"
	"testing"

	"grapevine/testnet/browsertest"
	"grapevine/testnet/fediverse"
)

// These cases have clusters of their own, since they count what is in the queue.
func TestHandlingReports(t *testing.T) {
	t.Parallel()
	browser := browsertest.Chromium(t)
	for name, test := range (browsertest.Cases{
		"suspending a spammer resolves all reports about it": suspendingASpammer,
		"selected reports are assigned and dismissed":        actingOnManyReports,
		"an account's page has its notes and history":        accountHistory,
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, &browsertest.Fixture{Browser: browser, Cluster: browsertest.NewCluster(t, 2)})
		})
	}
}

// reportPosts reports n new posts of another account, and returns the ids of the reports.
func reportPosts(a *browsertest.Account, author *browsertest.Account, n int) (ids []string) {
	a.T.Helper()
	for i := range n {
		post := author.Post(fmt.Sprint("Cheap grapes, offer ", i))
		ids = append(ids, a.Call("POST", "/v1/reports", map[string]string{"post": post, "reason": "spam"})["id"].(string))
	}
	return ids
}

// caseOf is the selector of an account's entry in the queue.
func caseOf(a *browsertest.Account) string { return fmt.Sprintf(".case[data-id=%q]", a.ID) }

func suspendingASpammer(t *testing.T, s *browsertest.Fixture) {
	mia, spammer, rude, bob, eve := s.Admin(t, "mia"), s.Join(t, "spammer"), s.Join(t, "rude"), s.Join(t, "bob"), s.Join(t, "eve")
	warning := mia.Call("POST", "/v1/moderation/actions", map[string]string{"action": "warn", "user": spammer.ID, "reason": "No ads"})
	spammer.Call("POST", "/v1/appeals", map[string]any{"action": warning["id"], "text": "They are cheap"})
	eve.Call("POST", "/v1/reports", map[string]string{"user": rude.ID, "reason": "other", "comment": "Shouts at everyone"})
	reportPosts(bob, spammer, 7)
	reportPosts(eve, spammer, 7)

	p := s.Page(mia, "/moderation/open")
	p.Shows(caseOf(spammer), "14 reports · 2 reporters")
	p.Shows(caseOf(spammer), "Reported by @eve")
	p.Shows(`.sections > nav .badge`, "16")
	p.CheckLayout("queue")
	p.Press("Show 12 more reports")
	p.Shows(caseOf(spammer), "Reported by @bob")

	p.Click(caseOf(spammer) + " .verdict [data-action=suspend]")
	p.Shows("dialog", "@spammer")
	p.Shows("dialog", "This resolves 14 reports.")
	p.CheckLayout("suspension")
	p.Send("dialog", "reason", "Spam")
	p.Shows(`.sections > nav .badge`, "2")
	p.Until(`document.querySelectorAll('.report').length === 2`)
	p.Shows(caseOf(spammer), "Appeal: They are cheap")
	p.Shows(caseOf(rude), "Shouts at everyone")
}

func actingOnManyReports(t *testing.T, s *browsertest.Fixture) {
	mia, first, second, bob := s.Admin(t, "mia"), s.Join(t, "first"), s.Join(t, "second"), s.Join(t, "bob")
	colleague := newModerator(s, mia, "colleague")
	reportPosts(bob, first, 2)
	ids := reportPosts(bob, second, 3)

	p := s.Page(mia, "/moderation/open")
	p.Click(caseOf(first) + " .case-head [type=checkbox]")
	p.Shows(".selection-bar", "2 reports selected")
	p.Click(fmt.Sprintf(".report[data-id=%q] [type=checkbox]", ids[0]))
	p.Shows(".selection-bar", "3 reports selected 2 accounts")
	p.CheckLayout("selection")
	p.Click(".selection-bar [data-action=assign]")
	p.Send("dialog", "assignee", colleague.ID)
	p.Until(`[...document.querySelectorAll('.assignee')].filter(n => n.textContent === 'Assigned to @colleague').length === 3`)

	theirs := s.Page(colleague, "/moderation/open?show=mine")
	theirs.Until(`document.querySelectorAll('.report').length === 3`)
	theirs.Click(caseOf(first) + " [data-action=classify]")
	theirs.Send("dialog", "reason", "legal")
	theirs.Shows(caseOf(first), "Illegal content")
	theirs.Until(`!document.querySelector('dialog')`)
	theirs.Click(caseOf(first) + " [data-action=assign]")
	theirs.Send("dialog", "assignee", "")
	theirs.Until(`document.querySelectorAll('.report').length === 1`)

	p.Click(".selection-bar [data-action=dismiss]")
	for _, text := range []string{"@first", "@second", "This resolves 3 reports."} {
		p.Shows("dialog", text)
	}
	colleague.Call("POST", "/v1/moderation/actions", map[string]string{"action": "dismiss", "report": ids[0]})
	p.Send("dialog")
	p.Shows("dialog", "applied to 2 of 3 reports")
	p.Shows("dialog li", "@second 1 report@colleague has already resolved this report")
	p.CheckLayout("skipped-reports")
	p.Press("Close")
	p.Until(`document.querySelectorAll('.report').length === 2 && !document.querySelector('.selection-bar, dialog')`)

	p.GoTo("/moderation/resolved")
	p.Shows(".item", "@colleague dismissed a report about @second")
	p.Press("Reopen")
	p.Send("dialog")
	p.Shows(`.sections > nav .badge`, "3")
}

func accountHistory(t *testing.T, s *browsertest.Fixture) {
	mia, ada, bob := s.Admin(t, "mia"), s.Join(t, "ada"), s.Join(t, "bob")
	colleague := newModerator(s, mia, "colleague")
	ids := reportPosts(bob, ada, 3)
	mia.Call("POST", "/v1/moderation/actions", map[string]string{"action": "warn", "report": ids[0], "reason": "No ads"})
	mia.Call("POST", "/v1/moderation/users/@ada/notes", map[string]string{"text": "Sells <b>grapes</b>"})

	p := s.Page(colleague, "/moderation/user/@ada")
	p.Shows("#notes li", "Sells <b>grapes</b>")
	p.Shows("#history", "@mia warned @ada")
	p.Shows("#resolved-reports", "Reported by @bob")
	p.Shows("#open-reports", "offer 2")
	p.Shows("#posts", "offer 0")
	p.Send("#notes", "text", "Promised to stop")
	p.Shows("#notes li", "Promised to stop")
	p.Has("#notes textarea", "")
	p.CheckLayout("moderated-account")
	p.Until(`document.querySelectorAll('#notes [title="Delete note"]').length === 1`)
	p.Click(`#notes [title="Delete note"]`)
	p.Press("Delete")
	p.Until(`document.querySelectorAll('#notes li').length === 1`)

	p.Click(".account-summary [data-action=silence]")
	p.Shows("dialog", "This resolves 2 reports.")
	p.Send("dialog", "reason", "Ads again")
	p.Shows(".account-summary", "Silenced")
	p.Shows("#open-reports", "No open reports")
	p.Shows("#history", "@colleague silenced @ada")

	p.Click("#posts .item a")
	p.Press("Mark as sensitive")
	p.Send("dialog", "reason", "Ripe")
	p.Shows("main", "Unmark as sensitive")
}

func TestAnAdminSubscribesToRelaysAndBlockLists(t *testing.T) {
	t.Parallel()
	s := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: browsertest.NewCluster(t, 1, func(v *browsertest.Cluster) { v.PublicURL = "https://" + browsertest.OwnHost })}
	s.Cluster.Servers.Serve(browsertest.OwnHost, s.Cluster.Nodes[0].Handler())
	ada := s.Admin(t, "ada")
	ada.Call("PATCH", "/v1/moderation/settings", map[string]string{"federation": "open"})
	far := s.Cluster.Servers.NewServer(browsertest.FarHost)

	relay := browsertest.RemoteAccount{Account: far.NewAccount("relay"), T: t}
	relay.Actor["type"] = "Service"
	far.Publish(relay.Actor)
	p := s.Page(ada, "/moderation/relays")
	p.Send("#relay", "url", relay.URI)
	p.Shows(".item", "Waiting for an answer")
	p.CheckLayout("relays")
	relay.Send("Accept", relay.Gets(`"Follow"`).ID)
	p.Refreshed(`document.querySelector('.item').textContent.includes('Accepted')`)
	p.Press("Remove")
	p.Send("dialog")
	p.Shows("main", "No relays")

	list := "https://" + browsertest.FarHost + "/blocks.csv"
	publish := func(rows string) { far.Handle(list, fediverse.Content("text/csv", []byte("#domain,#severity\n"+rows))) }
	publish("ads.example,suspend\nloud.example,silence\n")
	p.Click(`.sections > nav [href="/moderation/blocklists"]`)
	p.Send("#subscribe", "url", list)
	p.Shows("dialog", "Adds 2 rules")
	p.Shows("dialog li", "loud.example Limited")
	p.CheckLayout("block-list-preview")
	p.Send("dialog")
	p.Shows(".item", "2 rules")

	publish("ads.example,suspend\n")
	p.Press("Preview changes")
	p.Shows("dialog", "Lifts 1 rule")
	p.Send("dialog")
	p.Shows(".item", "1 rule ·")
	p.Press("Apply automatically")
	p.Shows(".item .pill", "Automatic")
	p.CheckNothingClipped("block lists")
	p.Press("Unsubscribe")
	p.Click("dialog [name=lift]")
	p.Send("dialog")
	p.Shows("main", "No subscriptions")
	p.GoTo("/moderation/federation")
	p.Shows(".foot", "No rules")
}
