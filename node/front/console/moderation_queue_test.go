package console_test

import (
	"fmt"
	"testing"

	"grapevine/testnet/fediverse"
)

// These cases have clusters of their own, since they count what is in the queue.
func TestHandlingReports(t *testing.T) {
	t.Parallel()
	browser := chromium(t)
	for name, test := range (cases{
		"suspending a spammer resolves all reports about it": suspendingASpammer,
		"selected reports are assigned and dismissed":        actingOnManyReports,
		"an account's page has its notes and history":        accountHistory,
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, &fixture{browser, newTestCluster(t, 2)})
		})
	}
}

// reportPosts reports n new posts of another account, and returns the ids of the reports.
func (a *account) reportPosts(author *account, n int) (ids []string) {
	a.t.Helper()
	for i := range n {
		post := author.post(fmt.Sprint("Cheap grapes, offer ", i))
		ids = append(ids, a.call("POST", "/v1/reports", map[string]string{"post": post, "reason": "spam"})["id"].(string))
	}
	return ids
}

// caseOf is the selector of an account's entry in the queue.
func caseOf(a *account) string { return fmt.Sprintf(".case[data-id=%q]", a.id) }

func suspendingASpammer(t *testing.T, s *fixture) {
	mia, spammer, rude, bob, eve := s.admin(t, "mia"), s.join(t, "spammer"), s.join(t, "rude"), s.join(t, "bob"), s.join(t, "eve")
	warning := mia.call("POST", "/v1/moderation/actions", map[string]string{"action": "warn", "user": spammer.id, "reason": "No ads"})
	spammer.call("POST", "/v1/appeals", map[string]any{"action": warning["id"], "text": "They are cheap"})
	eve.call("POST", "/v1/reports", map[string]string{"user": rude.id, "reason": "other", "comment": "Shouts at everyone"})
	bob.reportPosts(spammer, 7)
	eve.reportPosts(spammer, 7)

	p := s.page(mia, "/moderation/open")
	p.shows(caseOf(spammer), "14 reports · 2 reporters")
	p.shows(caseOf(spammer), "Reported by @eve")
	p.shows(`.sections > nav .badge`, "16")
	p.checkLayout("queue")
	p.press("Show 12 more reports")
	p.shows(caseOf(spammer), "Reported by @bob")

	p.click(caseOf(spammer) + " .verdict [data-action=suspend]")
	p.shows("dialog", "@spammer")
	p.shows("dialog", "This resolves 14 reports.")
	p.checkLayout("suspension")
	p.send("dialog", "reason", "Spam")
	p.shows(`.sections > nav .badge`, "2")
	p.until(`document.querySelectorAll('.report').length === 2`)
	p.shows(caseOf(spammer), "Appeal: They are cheap")
	p.shows(caseOf(rude), "Shouts at everyone")
}

func actingOnManyReports(t *testing.T, s *fixture) {
	mia, first, second, bob := s.admin(t, "mia"), s.join(t, "first"), s.join(t, "second"), s.join(t, "bob")
	colleague := s.moderator(mia, "colleague")
	bob.reportPosts(first, 2)
	ids := bob.reportPosts(second, 3)

	p := s.page(mia, "/moderation/open")
	p.click(caseOf(first) + " .case-head [type=checkbox]")
	p.shows(".selection-bar", "2 reports selected")
	p.click(fmt.Sprintf(".report[data-id=%q] [type=checkbox]", ids[0]))
	p.shows(".selection-bar", "3 reports selected 2 accounts")
	p.checkLayout("selection")
	p.click(".selection-bar [data-action=assign]")
	p.send("dialog", "assignee", colleague.id)
	p.until(`[...document.querySelectorAll('.assignee')].filter(n => n.textContent === 'Assigned to @colleague').length === 3`)

	theirs := s.page(colleague, "/moderation/open?show=mine")
	theirs.until(`document.querySelectorAll('.report').length === 3`)
	theirs.click(caseOf(first) + " [data-action=assign]")
	theirs.send("dialog", "assignee", "")
	theirs.until(`document.querySelectorAll('.report').length === 1`)

	p.click(".selection-bar [data-action=dismiss]")
	for _, text := range []string{"@first", "@second", "This resolves 3 reports."} {
		p.shows("dialog", text)
	}
	colleague.call("POST", "/v1/moderation/actions", map[string]string{"action": "dismiss", "report": ids[0]})
	p.send("dialog")
	p.shows("dialog", "applied to 2 of 3 reports")
	p.shows("dialog li", "@second 1 report@colleague has already resolved this report")
	p.checkLayout("skipped-reports")
	p.press("Close")
	p.until(`document.querySelectorAll('.report').length === 2 && !document.querySelector('.selection-bar, dialog')`)

	p.goTo("/moderation/resolved")
	p.shows(".item", "@colleague dismissed a report about @second")
	p.press("Reopen")
	p.send("dialog")
	p.shows(`.sections > nav .badge`, "3")
}

func accountHistory(t *testing.T, s *fixture) {
	mia, ada, bob := s.admin(t, "mia"), s.join(t, "ada"), s.join(t, "bob")
	colleague := s.moderator(mia, "colleague")
	ids := bob.reportPosts(ada, 3)
	mia.call("POST", "/v1/moderation/actions", map[string]string{"action": "warn", "report": ids[0], "reason": "No ads"})
	mia.call("POST", "/v1/moderation/users/@ada/notes", map[string]string{"text": "Sells <b>grapes</b>"})

	p := s.page(colleague, "/moderation/user/@ada")
	p.shows("#notes li", "Sells <b>grapes</b>")
	p.shows("#history", "@mia warned @ada")
	p.shows("#resolved-reports", "Reported by @bob")
	p.shows("#open-reports", "offer 2")
	p.shows("#posts", "offer 0")
	p.send("#notes", "text", "Promised to stop")
	p.shows("#notes li", "Promised to stop")
	p.has("#notes textarea", "")
	p.checkLayout("moderated-account")
	p.until(`document.querySelectorAll('#notes [title="Delete note"]').length === 1`)
	p.click(`#notes [title="Delete note"]`)
	p.press("Delete")
	p.until(`document.querySelectorAll('#notes li').length === 1`)

	p.click(".account-summary [data-action=silence]")
	p.shows("dialog", "This resolves 2 reports.")
	p.send("dialog", "reason", "Ads again")
	p.shows(".account-summary", "Silenced")
	p.shows("#open-reports", "No open reports")
	p.shows("#history", "@colleague silenced @ada")

	p.click("#posts .item a")
	p.press("Mark as sensitive")
	p.send("dialog", "reason", "Ripe")
	p.shows("main", "Unmark as sensitive")
}

func TestAnAdminSubscribesToRelaysAndBlockLists(t *testing.T) {
	t.Parallel()
	s := &fixture{chromium(t), newTestCluster(t, 1, func(v *testCluster) { v.publicURL = "https://" + ownHost })}
	s.v.servers.Serve(ownHost, s.v.nodes[0].Handler())
	ada := s.admin(t, "ada")
	ada.call("PATCH", "/v1/moderation/settings", map[string]string{"federation": "open"})
	far := s.v.servers.NewServer(farHost)

	relay := remoteAccount{far.NewAccount("relay"), t}
	relay.Actor["type"] = "Service"
	far.Publish(relay.Actor)
	p := s.page(ada, "/moderation/relays")
	p.send("#relay", "url", relay.URI)
	p.shows(".item", "Waiting for an answer")
	p.checkLayout("relays")
	relay.send("Accept", relay.gets(`"Follow"`).ID)
	p.refreshed(`document.querySelector('.item').textContent.includes('Accepted')`)
	p.press("Remove")
	p.send("dialog")
	p.shows("main", "No relays")

	list := "https://" + farHost + "/blocks.csv"
	publish := func(rows string) { far.Handle(list, fediverse.Content("text/csv", []byte("#domain,#severity\n"+rows))) }
	publish("ads.example,suspend\nloud.example,silence\n")
	p.click(`.sections > nav [href="/moderation/blocklists"]`)
	p.send("#subscribe", "url", list)
	p.shows("dialog", "Adds 2 rules")
	p.shows("dialog li", "loud.example Limited")
	p.checkLayout("block-list-preview")
	p.send("dialog")
	p.shows(".item", "2 rules")

	publish("ads.example,suspend\n")
	p.press("Preview changes")
	p.shows("dialog", "Lifts 1 rule")
	p.send("dialog")
	p.shows(".item", "1 rule ·")
	p.press("Apply automatically")
	p.shows(".item .pill", "Automatic")
	p.checkNothingClipped("block lists")
	p.press("Unsubscribe")
	p.click("dialog [name=lift]")
	p.send("dialog")
	p.shows("main", "No subscriptions")
	p.goTo("/moderation/federation")
	p.shows(".foot", "No rules")
}
