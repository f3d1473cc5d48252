package mastodon_test

import (
	"bytes"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
)

const (
	adminAccounts = "/api/v1/admin/accounts"
	adminReports  = "/api/v1/admin/reports"
)

func (c *cluster) asOperator() *client.Client {
	return client.New(c.url(), client.WithToken(config.Secret{1}.OperatorToken()))
}

// member returns the app of a new account that every owner has.
func (c *cluster) member(t *testing.T, name string) *app {
	return c.signUp(t, name, client.WithDurability("all"))
}

// moderator returns the app of a new moderator.
func (c *cluster) moderator(t *testing.T) *app {
	mia := c.member(t, "mia")
	must(c.asOperator().SetRole(t.Context(), mia.id, social.RoleModerator))
	return mia
}

// These tests have their own cluster, since announcements and sign-ups reach everyone.
func TestRunningACommunityFromAnApp(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 5, func(cfg *config.Config, _ *node.Deps) { cfg.WebhookAllowPrivate = true })
	t.Cleanup(c.close)
	must(c.asOperator().DescribeCommunity(t.Context(), social.CommunityPatch{Rules: &[]string{"Be kind.", "No ads."}}))
	t.Run("members read announcements and react", func(t *testing.T) { testAnnouncements(t, c) })
	t.Run("moderators are told of a report, and handle it", func(t *testing.T) { testReports(t, c) })
	t.Run("moderators act on accounts", func(t *testing.T) { testAccountActions(t, c) })
	t.Run("admins block sign-ups, also through apps", func(t *testing.T) { testSignUpBlocks(t, c) })
	t.Run("moderators are told of sign-ups, and decide on them", func(t *testing.T) { testSignUps(t, c) })
}

func testAnnouncements(t *testing.T, c *cluster) {
	const path = "/api/v1/announcements"
	ada, bob := c.member(t, "ada"), c.member(t, "bob")
	stream := ada.listen(t, "?stream=user")
	stream.sendCommands()
	id := must(c.asOperator().CreateAnnouncement(t.Context(), social.NewAnnouncement{Text: "<b>#Tea :pot: with @" + bob.name, EndsAt: new(time.Now().Add(time.Hour))})).ID
	stream.next("user", "announcement").has("id", id, "read", nil)
	shown := ada.get(path).has("#", 1, "0.read", false, "0.mentions.0.id", bob.id, "0.tags.0.name", "tea", "0.starts_at", nil)
	if content := shown.at("0.content"); !strings.HasPrefix(content, "<p>&lt;b&gt;") {
		t.Errorf("the content is %s", content)
	}

	reaction := path + "/" + id + "/reactions/" + url.PathEscape("🍵")
	bob.do("PUT", reaction, nil)
	bob.try("PUT", path+"/"+id+"/reactions/tea", nil).is(422)
	bob.post(path+"/"+id+"/dismiss", nil)
	bob.get(path).has("0.read", true, "0.reactions.0.me", true, "0.reactions.0.count", 1)
	stream.next("user", "announcement.reaction").has("announcement_id", id, "name", "🍵", "count", 1)
	ada.await(path, "0.reactions.0.me", false).has("0.read", false)
	bob.do("DELETE", reaction, nil)
	bob.get(path).has("0.reactions.#", 0)

	pot := must(c.asOperator().PutEmoji(t.Context(), "pot", bytes.NewReader(must(os.ReadFile(movingGIF)))))
	eventually(t, "a custom emoji is accepted", func() bool { return bob.try("PUT", path+"/"+id+"/reactions/pot", nil).status == 200 })
	eventually(t, "it is shown", func() bool {
		shown := bob.get(path)
		return strings.HasSuffix(shown.at("0.reactions.0.url"), pot.URL) && shown.at("0.emojis.*.shortcode") == "pot"
	})

	if err := c.asOperator().RemoveAnnouncement(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	stream.take(func(f frame) bool { return f.Event == "announcement.delete" && f.Payload == id })
	bob.try("PUT", reaction, nil).is(404)
}

func testReports(t *testing.T, c *cluster) {
	ada, bob, mia, phone := c.member(t, "ada"), c.member(t, "bob"), c.moderator(t), newPhone(t)
	mia.post(pushPath, phone.subscription(true, object{"alerts": object{"admin.report": true}}))
	mia.post(accounts+bob.id+"/block", nil)
	stream := mia.listen(t, "?stream=user:notification")
	stream.sendCommands()
	secret := ada.publish("buy tea, @"+bob.name, "visibility", "direct")

	complaint := object{"account_id": ada.id, "status_ids": []string{secret}, "rule_ids": []int{2}, "comment": "an ad", "forward": true}
	for name, value := range map[string]any{"rule_ids": []int{3}, "collection_ids": []string{"1"}, "category": "boring"} {
		if said := bob.try("POST", "/api/v1/reports", object{"account_id": ada.id, name: value}).is(422).at("error"); !strings.HasPrefix(said, name) {
			t.Errorf("a wrong %s is answered with %q", name, said)
		}
	}
	id := bob.post("/api/v1/reports", complaint).has("category", "violation", "rule_ids.*", 2, "forwarded", false).at("id")
	stream.next("user:notification", "notification").has("type", "admin.report", "account.id", bob.id, "report.id", id)
	phone.next()
	mia.await(inboxPath, "*.report.id", id).has("0.report.target_account.id", ada.id, "0.report.status_ids.*", secret)
	mia.get("/api/v2/notifications").has("notification_groups.0.report.comment", "an ad", "notification_groups.0.sample_account_ids.*", bob.id)
	mia.get("/v1/notifications").has("items.#", 0, "unread", 0)

	one := adminReports + "/" + id
	mia.await(adminReports+"?target_account_id="+ada.id, "*.id", id).
		has("0.account.id", bob.id, "0.target_account.account.id", ada.id, "0.rules.*.text", "No ads.", "0.statuses.*.id", secret)
	mia.get(adminReports+"?account_id="+ada.id).has("#", 0)
	bob.try("GET", one, nil).is(403)
	mia.post(one+"/assign_to_self", nil).has("assigned_account.id", mia.id)
	mia.do("PUT", one, object{"category": "spam"}).has("category", "spam", "rules.#", 0, "assigned_account.id", mia.id)
	mia.do("PUT", one, object{"rule_ids": []int{1}}).has("category", "violation", "rules.*.id", 1)
	mia.post(one+"/unassign", nil).has("assigned_account", nil)
	for range 2 {
		mia.post(one+"/resolve", nil).has("action_taken", true, "action_taken_by_account.id", mia.id, "statuses.#", 0)
	}
	mia.get(adminReports+"?resolved=true").has("*.id", id)
	mia.post(one+"/reopen", nil).has("action_taken", false, "category", "violation")

	complaint["comment"] = "and again"
	second := bob.post("/api/v1/reports", complaint).has("comment", "and again").at("id")
	mia.await(adminReports+"?min_id="+id, "*.id", second)
	mia.post(adminAccounts+"/"+ada.id+"/action", object{"type": "silence", "text": "No ads."})
	mia.await(adminReports, "#", 0)
	ada.await(inboxPath, "*.type", "moderation_warning").has("0.moderation_warning.action", "silence", "0.moderation_warning.text", "No ads.", "0.account.id", ada.id)

	mia.get(inboxPath).has("#", 1)
	must(c.asOperator().SetRole(t.Context(), mia.id, social.RoleMember))
	mia.await(inboxPath, "#", 0)
}

func testAccountActions(t *testing.T, c *cluster) {
	ada, mia := c.member(t, "offender"), c.moderator(t)
	one := adminAccounts + "/" + ada.id
	ada.get(accounts+"verify_credentials").has("role.permissions", 0)
	mia.await(accounts+"verify_credentials", "role.permissions", 0x90f14)
	ada.try("GET", adminAccounts, nil).is(403)
	mia.get(adminAccounts+"?staff=true").has("*.id", mia.id)
	mia.get("/api/v2/admin/accounts?role_ids[]=-99&username=OFF").has("*.id", ada.id, "0.email", "")
	mia.get("/api/v2/admin/accounts?origin=remote").has("#", 0)
	mia.try("GET", adminAccounts+"?email=a@example.org", nil).is(422)
	mia.try("POST", one+"/action", object{"type": "banish"}).is(422)
	for _, action := range []string{"sensitive", "disable"} {
		mia.post(one+"/action", object{"type": action})
	}
	mia.get("/api/v2/admin/accounts?status=disabled").has("*.id", ada.id, "0.sensitized", true)
	mia.post(one+"/enable", nil).has("disabled", false, "sensitized", true)
	mia.post(one+"/unsensitive", nil).has("sensitized", false)
	mia.try("POST", adminAccounts+"/"+mia.id+"/action", object{"type": "none"}).is(403)
	for _, verb := range []string{"approve", "reject", "unsuspend"} {
		mia.try("POST", one+"/"+verb, nil).is(403)
	}
	mia.try("DELETE", one, nil).is(403)

	for _, action := range []string{"silence", "suspend"} {
		mia.post(one+"/action", object{"type": action})
	}
	mia.get("/api/v2/admin/accounts?status=suspended").has("*.id", ada.id, "0.silenced", true)
	mia.get(adminAccounts+"?username=offender").has("#", 0)
	mia.post(one+"/unsuspend", nil).has("suspended", false, "silenced", true)
	mia.post(one+"/action", object{"type": "suspend"})
	mia.post(one+"/unsilence", nil).has("suspended", true, "silenced", false)
	mia.do("DELETE", one, nil).has("id", ada.id)
	mia.try("GET", one, nil).is(404)
}

func testSignUps(t *testing.T, c *cluster) {
	mia := c.moderator(t)
	ada := c.member(t, "ada")
	must(c.asOperator().ChangeSettings(t.Context(), social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
	apply := func(name string) string {
		return must(client.New(c.url(), client.WithDurability("all")).SignUp(t.Context(), client.SignUp{Username: name, Password: password, Reason: "I like tea"})).ID
	}
	bob, eve := apply("bob"), apply("eve")
	got := mia.await(inboxPath+"?types[]=admin.sign_up", "#", 3).at("*.account.id")
	for _, id := range []string{ada.id, bob, eve} {
		if !strings.Contains(got, id) {
			t.Errorf("the notifications name %s, and not %s", got, id)
		}
	}
	mia.get("/api/v2/notifications").has("notification_groups.0.type", "admin.sign_up")
	ada.get(inboxPath).has("#", 0)

	mia.get(adminAccounts+"?pending=true").has("#", 2, "0.approved", false, "0.invite_request", "I like tea")
	mia.post(adminAccounts+"/"+bob+"/approve", nil).has("approved", true, "invite_request", "I like tea")
	mia.post(adminAccounts+"/"+eve+"/reject", nil).has("id", eve)
	mia.await(inboxPath, "#", 2)
}
