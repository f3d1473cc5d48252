package frommastodon_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// withDebris is withCommunity with what testdata/debris.sql adds.
func withDebris(t *testing.T, test func(*fixture)) {
	withCommunity(t, func(f *fixture) {
		f.load("debris.sql")
		test(f)
	})
}

func TestOddRowsAreConvertedOrNamed(t *testing.T) {
	withDebris(t, func(f *fixture) {
		f.takeOver(copyOnly, oneChunk)
		f.announces(f.takeOver(copyOnly, oneChunk), "private key is damaged get a new one 1 [@admin]", "one blocks the other 1 [32]", "follows that repeat another 1 [3]", "[@ada to @ada_", "@lost20]")
		f.exec("delete from follows where id = 31; delete from accounts where id = 31")
		f.takeOver(oneChunk)
		f.answers([]exchange{
			{"ada", "GET /api/v1/accounts/relationships?id[]=" + eve, "following", "true"},
			{"ada", "GET /api/v1/scheduled_statuses/3", "params.poll.options", "2025 2026"},
			{"ada", "GET /api/v1/followed_tags", "name", "Tea"},
			{server, "GET /users/bob", "id", site + "/users/bob"},
			{server, "GET /users/Bob", "", "410"},
			{server, "GET /users/Ada", "id name", adaURI + " Ada L."},
			{server, "GET /users/ada", "id name", site + "/users/ada Another"},
			{visitor, "GET /api/v1/statuses/111008000000000001", "content", "<p><em>One</em></p>"},
			{visitor, "GET /api/v1/statuses/111008000000000004", "mentions.id tags.name", bob + " tea"},
			{visitor, "GET /api/v1/instance/rules", "text hint", "Be kind. Even on Mondays."},
		})
		f.contains(f.values(visitor, "GET /api/v1/instance/privacy_policy", "content"), "old.example")
		f.contains(f.values(visitor, "GET /api/v1/statuses/111008000000000004", "content"), "<strong>Four</strong>", `href="https://tea.example/"`, "mention", "hashtag")
		f.Equal("201 201", f.logIn("bob", password, backupCode), f.logIn("another@mail.example", password, ""))
	})
}

func (f *fixture) contains(text string, parts ...string) {
	f.T.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			f.T.Errorf("%q is not in %s", part, text)
		}
	}
}

func TestTheDecisionsOfModeratorsStand(t *testing.T) {
	withDebris(t, func(f *fixture) {
		f.takeOver(oneChunk)
		ctx, operator, all := f.T.Context(), f.Operator(), social.PageRequest{}
		removed := f.eve.Note("<p>Removed</p>")
		removed["id"], removed["inReplyTo"] = "https://far.example/posts/removed", adaURI+"/statuses/"+pollPost
		status, _ := f.eve.Send(ctx, site+"/inbox", f.eve.Activity("Create", removed))
		f.Settle()
		f.Equal("202", status, f.values("ada", "GET /api/v1/statuses/"+pollPost+"/context", "descendants.id"))

		history := must(operator.AuditLogOf(ctx, "@bob", all)).Items
		f.Equal("restore suspend true", history[0].Action, history[1].Action, history[0].Undoes == history[1].ID)
		f.Equal("suspend", must(operator.ReportsAbout(ctx, "@spam", "resolved", all)).Items[0].Outcome.Action)
		f.contains(fmt.Sprint(must(operator.AuditLog(ctx, all)), must(operator.RemovedTrends(ctx)), must(operator.Relays(ctx))), "created the domain block bad.example", "scandal", "accepted")
		for list, subject := range map[social.SignUpList]string{social.BlockedNetworks: "203.0.113.7", social.BlockedMailDomains: "a@spam.example", social.BlockedMailboxes: "S.pam+x@mail.example"} {
			f.Equal(subject+" 1", subject, len(must(operator.SignUpRules(ctx, list, subject, client.PageRequest{})).Items))
		}
		f.Equal("403 403", f.logIn("spam", password, ""), f.logIn("frozen", password, ""))
		appeal := must(operator.ReportsAbout(ctx, "@spam", "open", all)).Items[0]
		f.Succeeds(operator.Moderate(ctx, social.NewAction{Action: social.ActRestore, Report: appeal.ID}))
		f.Equal("Sorry. 201", appeal.Comment, f.logIn("spam", password, ""))
	})
}

func TestMembersMissNothingOnTheFirstDay(t *testing.T) {
	withDebris(t, func(f *fixture) {
		f.takeOver(oneChunk)
		f.Equal("true", must(f.Operator().ClusterSettings(f.T.Context())).Values["link-previews"])
		f.contains(f.ask(visitor, "GET /@Ada/"+teaPost+"/embed").Body.String(), "Green")
		f.answers([]exchange{
			{visitor, "GET /api/oembed?url=" + site + "/@Ada/" + teaPost, "author_name", "Ada L."},
			{visitor, "GET /api/v1/accounts/" + ada, "fields.verified_at", "2023-02-01T00:00:00.000Z"},
			{visitor, "GET /api/v1/instance", "stats.domain_count", "1"},
			{visitor, "GET /api/v1/instance/peers", ".", "far.example"},
			{visitor, "GET /api/v1/instance/domain_blocks", "domain", ""},
			{"ada", "GET /api/v1/instance/domain_blocks", "domain severity comment", "bad.*****le suspend <nil>"},
			{"ada", "POST /api/v2/notifications/clear", "", ""},
			{"ada", "GET /api/v1/notifications", "id", ""},
		})
		f.SkipTime(61 * time.Minute)
		f.Settle()
		f.answers([]exchange{{"ada", "GET /api/v1/accounts/" + ada + "/statuses?max_id=111009000000000000", "id", pollPost + " " + teaPost}}) // automatic deletion
	})
}

func TestOldPostsOfOtherServersComeOnlyIfTheyConcernAMember(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		const untouched = "111008000000000002"
		f.exec("delete from settings where var = 'content_cache_retention_period'")
		f.announces(f.takeOver(copyOnly, oneChunk), "concern no member 1 ["+untouched+"]")
		f.exec("insert into bookmarks (account_id, status_id) values (" + ada + ", " + untouched + ")")
		f.Equal("posts +1 -0, bookmarks +1 -0", changes(f.takeOver(copyOnly, oneChunk)))
	})
}
