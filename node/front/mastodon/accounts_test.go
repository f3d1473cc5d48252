package mastodon_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
)

const accounts = "/api/v1/accounts/"

func TestProfileCanBeUpdated(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	fresh := ada.get(accounts+"verify_credentials").has("id", ada.id, "acct", ada.name, "source.privacy", "public")
	for _, picture := range []string{"avatar", "header"} {
		if kind := visitor(t).get(fresh.at(picture)).header.Get("Content-Type"); kind != "image/png" {
			t.Errorf("the default %s is %s", picture, kind)
		}
	}
	changed := ada.sendPicture("PATCH", accounts+"update_credentials", "avatar", "display_name", "Ada", "note", "a <b>", "source[privacy]", "private",
		"fields_attributes[0][name]", "site", "fields_attributes[0][value]", "https://example.org", "fields_attributes[1][name]", "", "fields_attributes[1][value]", "",
	).is(200).has("display_name", "Ada", "note", "<p>a &lt;b&gt;</p>", "source.note", "a <b>", "source.fields.*.value", "https://example.org")
	if !strings.Contains(changed.at("avatar"), "/v1/media/") || !strings.HasPrefix(changed.at("fields.0.value"), `<a href="https://example.org"`) {
		t.Errorf("the profile is %s", changed.body)
	}
	ada.get("/api/v1/preferences").has("posting:default:visibility", "private")
	ada.post(statuses, object{"status": "quiet"}).has("visibility", "private")
	ada.do("PATCH", accounts+"update_credentials", object{"discoverable": false, "indexable": true, "bot": false}).has("discoverable", false, "indexable", true, "display_name", "Ada", "statuses_count", 1)
	if avatar := ada.do("DELETE", "/api/v1/profile/avatar", nil).at("avatar"); !strings.HasSuffix(avatar, "/missing.png") {
		t.Errorf("the avatar is still %s", avatar)
	}
	visitor(t).await(accounts+"lookup?acct=@"+ada.name+"@127.0.0.1", "display_name", "Ada").has("statuses_count", 0)
	visitor(t).try("GET", accounts+"lookup?acct="+ada.name+"@elsewhere.example", nil).is(404)
	visitor(t).get("/.well-known/webfinger?resource=acct:"+ada.name+"@127.0.0.1").has("links.#", 1)
	visitor(t).await("/api/v1/accounts?id[]=1&id[]="+ada.id, "*.id", ada.id)
}

func TestRelationsAreChangedAndListed(t *testing.T) {
	t.Parallel()
	ada, bob, cy := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cy")
	ada.do("PATCH", accounts+"update_credentials", url.Values{"locked": {"true"}}).has("locked", true)
	bob.await(accounts+ada.id, "locked", true)
	bob.post(accounts+ada.id+"/follow", url.Values{"reblogs": {"true"}, "notify": {"false"}}).has("requested", true, "following", false)
	ada.await("/api/v1/follow_requests", "*.id", bob.id)
	ada.post("/api/v1/follow_requests/"+bob.id+"/authorize", nil).has("followed_by", true, "requested_by", false)
	bob.await(accounts+"relationships?id="+ada.id+"&id="+cy.id, "*.following", "true false")
	cy.post(accounts+bob.id+"/follow", nil).has("following", true, "showing_reblogs", true)
	cy.await(accounts+"familiar_followers?id[]="+ada.id, "0.accounts.*.id", bob.id)
	cy.await(accounts+bob.id, "followers_count", 1)
	cy.await(accounts+bob.id, "following_count", 1)
	ada.await(accounts+bob.id+"/following", "*.id", ada.id)
	ada.await(accounts+ada.id+"/followers", "*.id", bob.id)
	ada.post(accounts+bob.id+"/remove_from_followers", nil)
	bob.await(accounts+"relationships?id[]="+ada.id, "0.following", false)

	cy.try("POST", accounts+bob.id+"/mute", object{"duration": -1}).is(422)
	cy.post(accounts+bob.id+"/mute", object{"duration": 0}).has("muting", true)
	cy.get("/api/v1/mutes").has("*.id", bob.id)
	cy.post(accounts+bob.id+"/unmute", nil).has("muting", false)
	cy.post(accounts+bob.id+"/block", nil).has("blocking", true, "blocked_by", false, "following", false)
	cy.get("/api/v1/blocks").has("*.id", bob.id)
	bob.await(accounts+"relationships?id[]="+cy.id, "0.blocked_by", true)
	bob.try("POST", accounts+cy.id+"/follow", nil).is(403)
	cy.post(accounts+bob.id+"/unblock", nil).has("blocking", false)
}

func TestListsOfAccountsArePagedInBothDirections(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	post, list := ada.publish("hello"), ada.post("/api/v1/lists", object{"title": "fans"}).at("id")
	var ids []string
	for range 5 {
		fan := signUp(t, "fan")
		fan.post(accounts+ada.id+"/follow", nil)
		fan.post(statuses+"/"+post+"/favourite", nil)
		ids = append(ids, fan.id)
	}
	slices.Sort(ids)
	ada.post("/api/v1/lists/"+list+"/accounts", object{"account_ids": ids})
	for _, address := range []string{accounts + ada.id + "/followers?", statuses + "/" + post + "/favourited_by?", "/api/v1/lists/" + list + "/accounts?"} {
		ada.checkPaging(address, ids)
	}
}

func TestTheCommunitysRulesAndLimitsApply(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, func(cfg *config.Config, _ *node.Deps) {
		cfg.PublicURL, cfg.PostsPerMinute = "https://social.example/", 3
	})
	defer c.close()
	ada, bob := c.signUp(t, "ada"), c.signUp(t, "bob")
	operator := client.New(c.url(), client.WithToken(config.Secret{1}.OperatorToken()))
	ada.get(accounts+"verify_credentials").has("url", "https://social.example/@"+ada.name)

	must(operator.AddFilter(t.Context(), social.NewFilter{Phrase: "casino", Action: social.FilterHold}))
	if said := ada.try("POST", statuses, object{"status": "casino"}).is(422).at("error"); !strings.Contains(said, "moderator") {
		t.Errorf("a held post is answered with %q", said)
	}
	post := ada.publish("rude")
	bob.post("/api/v1/reports", object{"account_id": ada.id, "status_ids": []string{post}, "category": "spam"}).has("target_account.id", ada.id, "category", "spam")
	bob.try("POST", "/api/v1/reports", object{"account_id": bob.id, "status_ids": []string{post}}).is(404)
	if open := must(operator.Reports(t.Context(), social.ReportOpen, social.PageRequest{})).Items; !slices.ContainsFunc(open, func(r social.Report) bool { return r.Post == post }) {
		t.Errorf("the reports are %+v", open)
	}

	var refused reply
	eventually(t, "the limit is reached", func() bool {
		refused = ada.try("POST", statuses, object{"status": "more"})
		return refused.status == 429
	})
	h := refused.header
	if _, err := time.Parse(time.RFC3339, h.Get("X-RateLimit-Reset")); err != nil || h.Get("X-RateLimit-Limit") != "3" || h.Get("X-RateLimit-Remaining") != "0" {
		t.Errorf("the limit is told as %v", h)
	}

	stranger := &app{t: t, cluster: c}
	registered := stranger.post("/api/v1/apps", object{"client_name": "x", "redirect_uris": "app://back", "scopes": "read write"})
	stranger.token = stranger.post("/oauth/token", object{
		"grant_type": "client_credentials", "client_id": registered.at("client_id"), "client_secret": registered.at("client_secret"), "scope": "read write",
	}).at("access_token")
	form := object{"username": "eve", "password": password, "email": "eve@example.org", "locale": "en"}
	stranger.try("POST", "/api/v1/accounts", form).is(422)
	form["agreement"] = true
	must(operator.ChangeSettings(t.Context(), social.SettingsPatch{SignUp: new(social.SignUpInvite)}))
	if got := stranger.try("POST", "/api/v1/accounts", form); got.status < 400 {
		t.Errorf("a sign-up without an invitation is answered with %d", got.status)
	}
	form["invite_code"] = must(operator.Invite(t.Context(), social.NewInvite{})).Code
	stranger.token = stranger.post("/api/v1/accounts", form).at("access_token")
	stranger.get(accounts+"verify_credentials").has("username", "eve")
}
