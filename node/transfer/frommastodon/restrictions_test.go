package frommastodon_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"grapevine/node/transfer/frommastodon"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

func dryRun(cfg *frommastodon.Config) { cfg.DryRun = true }

func oneChunk(cfg *frommastodon.Config) { cfg.ChunkSize = 0 }

func TestRestrictionsAreKeptOrAnnouncedEvenIfTheyAppearBetweenRuns(t *testing.T) {
	withCommunity(t, func(f *fixture) {
		f.takeOver(copyOnly, oneChunk)
		f.Equal("true", must(f.Operator().Settings(f.T.Context())).RestrictModerators)
		f.exec("update oauth_access_tokens set scopes = 'read write admin:read'")
		f.load("restrictions.sql")
		f.env += "SECRET_MODE=hunter2\nSMTP_PORT=25\nSINGLE_USER_MODE=yes\n"
		for _, report := range []frommastodon.Report{f.takeOver(dryRun, oneChunk), f.takeOver(oneChunk)} {
			f.announces(report, "an emoji in its text", "not kept: norss", "the setting trends", "local_live_feed_access",
				"only admins can reset passwords", "become moderators 1 [@keyed]", "can use the role once they have one 1 [@Ada]", "can now also decide appeals",
				"allowed domains below a blocked domain", "scheduled posts of accounts that are frozen", "[SINGLE_USER_MODE in line 8]",
				"[circles]", "[statuses.members_only]", "[hide_likes secret_mode]", "[SECRET_MODE]")
			f.Equal("false", strings.Contains(fmt.Sprint(report), "hunter2"))
		}
		f.answers([]exchange{
			// Local-only posts.
			{"ada", "GET /api/v1/statuses/111010000000000000", "visibility local_only", "unlisted true"},
			{visitor, "GET /api/v1/statuses/111010000000000000", "", "404"},
			{visitor, "GET /api/v1/statuses/111011000000000000", "", "404"},
			{visitor, "GET /api/v1/statuses/" + repost, "", "404"},
			{visitor, "GET /api/v1/statuses/" + teaPost + "/history", "", "404"},
			{visitor, "GET /api/v1/accounts/" + ada + "/statuses?pinned=true", "id", ""},
			{"bob", "GET /api/v1/scheduled_statuses", "params.visibility", "private public public public"},
			{"admin", "GET /api/v1/scheduled_statuses", "params.visibility", "private"},
			{"ada", "GET /api/v1/scheduled_statuses", "params.visibility", "unlisted"},
			{"ada", `POST /api/v1/statuses {"status": "Hello"}`, "visibility local_only", "public true"},
			// Other settings.
			{"admin", "GET /api/v1/accounts/verify_credentials", "source.privacy", "private"},
			{visitor, "GET /api/v1/accounts/" + ada, "discoverable", "false"},
			{"ada", "GET /api/v1/lists/4", "exclusive", "true"},
			// Accounts with two rows.
			{"bob", "GET /api/v1/admin/accounts/202", "suspended", "true"},
			{"bob", "GET /api/v1/admin/accounts/203", "suspended", "true"},
			{"bob", "GET /api/v1/admin/accounts/206", "silenced account.locked", "true true"},
			// Roles.
			{"ada", "GET /api/v1/admin/reports", "", "403"},
			{"bob", "GET /api/v1/admin/reports", "id", "13"},
		})
		for _, path := range []string{"/@Ada", "/@Ada.rss", "/@admin", "/tags/tea.rss", "/api/v1/timelines/public", "/api/v1/statuses/" + remoteReply + "/context"} {
			if reply := f.ask(visitor, "GET "+path); reply.Code != 200 || strings.Contains(reply.Body.String(), "Green") {
				t.Errorf("a visitor gets %d at %s, or reads a local-only post", reply.Code, path)
			}
		}
		var scheduler social.User
		f.Expect(200, 0, nil, "GET", "/v1/users/@bob", nil, &scheduler)
		jobs, localOnly := schema.Of(schema.FamilyJob, scheduler.ID, "", false, 9), 0
		for _, job := range must(f.Nodes[0].Store().Scan(f.T.Context(), jobs)) {
			first, _ := job.Row.First()
			localOnly += strings.Count(string(first.Value), `"local_only":true`)
		}
		f.Equal("3", localOnly) // the public ones
		f.Settle()
		f.Equal("[]", f.eve.Inbox())

		// A suspension is one action, although the log also has Mastodon's entry for it.
		var appeal social.Report
		f.Do(0, nil, "POST", "/v1/appeals", map[string]string{"username": "spam", "password": password, "text": "Sorry."}, &appeal)
		f.Succeeds(f.Operator().Moderate(f.T.Context(), social.NewAction{Action: social.ActRestore, Report: appeal.ID}))
		member, status := f.LogIn(0, "spam", password)
		f.Equal("201 422", status, f.Do(0, member, "POST", "/v1/posts", map[string]string{"text": "#Coffee"}, nil)) // a banned hashtag
	})
}

func TestLaterRunsCloseWhatMastodonHasClosedAndOpenNothing(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.exec("insert into settings (var, value) values ('registrations_mode', '--- open')")
		for _, step := range []struct {
			env, sql   string
			byAdmin    social.SignUpMode
			want, says string
		}{
			{env: "EMAIL_DOMAIN_ALLOWLIST=\nSINGLE_USER_MODE=false", sql: "insert into ip_blocks (expires_at) values ('2023-01-01')", want: "open false"},
			{sql: "insert into settings (var, value) values ('min_age', '--- 16')", want: "approval false", says: "needs approval, in place of min_age"},
			{byAdmin: social.SignUpOpen, want: "open false", says: "only where Mastodon's have become stricter"},
			{env: "EMAIL_DOMAIN_ALLOWLIST=(a|b).example", want: "invite false", says: "[EMAIL_DOMAIN_ALLOWLIST]"},
			{env: "SINGLE_USER_MODE=true\nOMNIAUTH_ONLY=true", want: "closed false", says: "[SINGLE_USER_MODE OMNIAUTH_ONLY]"},
			{env: "LIMITED_FEDERATION_MODE=true", want: "closed true", says: "[LIMITED_FEDERATION_MODE]"},
		} {
			if step.byAdmin != "" {
				f.Succeeds(f.Operator().ChangeSettings(f.T.Context(), social.SettingsPatch{SignUp: &step.byAdmin}))
			}
			f.env = environment + step.env
			f.exec(step.sql)
			f.announces(must(f.try()), step.says)
			got := must(f.Operator().Settings(f.T.Context()))
			f.Equal(step.want, got.SignUp, got.MembersOnly)
		}
	})
}

func TestTheSwitchKeepsWhatTheOperatorHasSetAndOpensWhatMastodonHasOpened(t *testing.T) {
	for want, c := range map[string]struct {
		firstMode  string // Mastodon's sign-up is open at the switch
		byOperator social.SettingsPatch
	}{
		"open open true false": {firstMode: "none"},
		"closed allow-list false true": {firstMode: "open", byOperator: social.SettingsPatch{
			SignUp: new(social.SignUpClosed), RestrictModerators: new(false), SignedFetches: new(true),
			Federation: new(social.FederationAllowList),
		}},
		"open off true false": {firstMode: "open", byOperator: social.SettingsPatch{MembersOnly: new(true)}},
	} {
		t.Run(want, func(t *testing.T) {
			simulate(t, func(f *fixture) {
				f.exec("insert into settings (var, value) values ('registrations_mode', '--- " + c.firstMode + "')")
				f.takeOver(copyOnly)
				f.Succeeds(f.Operator().ChangeSettings(f.T.Context(), c.byOperator))
				f.exec("update settings set value = '--- open' where var = 'registrations_mode'")
				f.takeOver(copyOnly)
				f.takeOver()
				got := must(f.Operator().Settings(f.T.Context()))
				f.Equal(want, got.SignUp, cmp.Or(got.Federation, social.FederationOff), got.RestrictModerators, got.SignedFetches)
			})
		})
	}
}
