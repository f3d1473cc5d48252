package mastodon_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
)

func TestAFollowChangesOnlyTheOptionsThatItNames(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	follow := accounts + bob.id + "/follow"
	ada.post(follow+"?notify=true&reblogs=false", nil).has("following", true, "notifying", true, "showing_reblogs", false, "languages", nil)
	ada.post(follow, object{"languages": []string{"EN", "zh-tw", "en"}}).has("notifying", true, "showing_reblogs", false, "languages.*", "en zh-TW")
	ada.post(follow, url.Values{"reblogs": {"true"}}).has("notifying", true, "showing_reblogs", true, "languages.#", 2)
	ada.post(follow, url.Values{"languages[]": {""}}).has("notifying", true, "languages", nil)
	if said := ada.try("POST", follow, object{"languages": []string{"not a code"}}).is(422).at("error"); !strings.Contains(said, "languages") {
		t.Errorf("a bad language is answered with %q", said)
	}
	ada.post(accounts+bob.id+"/unfollow", nil).has("notifying", false, "showing_reblogs", false)
	ada.post(follow, nil).has("notifying", false, "showing_reblogs", true)
}

func TestOptionsOfAFollowShapeHomeListsStreamsAndNotifications(t *testing.T) {
	t.Parallel()
	ada, bob, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "eve")
	ada.post(accounts+bob.id+"/follow", object{"notify": true, "reblogs": false, "languages": []string{"en"}})
	bob.await(accounts+bob.id+"/followers", "#", 1)
	list := ada.post("/api/v1/lists", object{"title": "friends"}).at("id")
	ada.post("/api/v1/lists/"+list+"/accounts", object{"account_ids": []string{bob.id}})
	l := ada.listen(t, "?stream=user")
	l.sendCommands(subscribe("list", "list", list))

	bob.post(statuses+"/"+eve.publish("boost me")+"/reblog", nil)
	bob.publish("hallo", "language", "de")
	wanted := bob.publish("hello", "language", "en")
	l.next("user", "update").has("id", wanted)
	l.next("list "+list, "update").has("id", wanted)
	l.next("user", "notification").has("type", "status", "status.id", wanted, "account.id", bob.id)
	ada.await(inboxPath+"?types[]=status", "*.status.id", wanted)
	for _, timeline := range []string{"home", "list/" + list} {
		ada.await("/api/v1/timelines/"+timeline, "*.id", wanted)
	}
	ada.await(accounts+bob.id+"/statuses", "#", 3)
	ada.post(accounts+bob.id+"/follow", object{"reblogs": true, "languages": []string{}})
	ada.await("/api/v1/timelines/home", "#", 3)
}

func TestAMuteHasAnExpiryAndCanKeepNotifications(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	ada.post(accounts+bob.id+"/follow", nil)
	hello := bob.publish("hello @" + ada.name)
	ada.await("/api/v1/timelines/home", "*.id", hello)
	ada.await(inboxPath, "*.status.id", hello)
	ends := ada.post(accounts+bob.id+"/mute", object{"duration": 3600, "notifications": false}).has("muting", true, "muting_notifications", false).at("muting_expires_at")
	if left := time.Until(must(time.Parse(time.RFC3339, ends))); left < 55*time.Minute || left > time.Hour {
		t.Errorf("the mute ends at %s", ends)
	}
	ada.get("/api/v1/mutes").has("*.id", bob.id, "0.mute_expires_at", ends)
	ada.get("/api/v1/timelines/home").has("#", 0)
	ada.get(inboxPath).has("*.status.id", hello)
	ada.post(accounts+bob.id+"/mute", nil).has("muting_notifications", true, "muting_expires_at", nil)
	ada.get(inboxPath).has("#", 0)
}

func TestNotesArePrivateAndFeaturedAccountsArePublic(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	ada.post(accounts+bob.id+"/note", object{"comment": "likes <tea>"}).has("note", "likes <tea>")
	bob.get(accounts+"relationships?id="+ada.id).has("0.note", "")
	if r := must(ada.v1().With(client.WithConsistency("quorum")).Relation(t.Context(), client.Me, bob.id)); r.Note != "likes <tea>" {
		t.Errorf("/v1 has the relation %+v", r)
	}
	if said := ada.try("POST", accounts+bob.id+"/note", object{"comment": strings.Repeat("é", 2001)}).is(422).at("error"); !strings.Contains(said, "comment") {
		t.Errorf("a long note is answered with %q", said)
	}
	ada.post(accounts+bob.id+"/note", nil).has("note", "")

	ada.try("POST", accounts+bob.id+"/endorse", nil).is(422)
	ada.post(accounts+bob.id+"/follow", nil)
	ada.post(accounts+bob.id+"/pin", nil).has("endorsed", true)
	ada.post(accounts+bob.id+"/unendorse", nil).has("endorsed", false)
	ada.post(accounts+bob.id+"/endorse", nil).has("endorsed", true)
	ada.get("/api/v1/endorsements").has("*.id", bob.id)
	visitor(t).await(accounts+ada.id+"/endorsements", "*.id", bob.id)
	ada.post(accounts+bob.id+"/unfollow", nil).has("endorsed", false)
	ada.get("/api/v1/endorsements").has("#", 0)
}

// isNotSuggested checks for one account, because those of other tests are suggested too.
func (a *app) isNotSuggested(other *app) {
	a.t.Helper()
	if ids := a.get("/api/v1/suggestions").at("*.id"); strings.Contains(ids, other.id) {
		a.t.Errorf("%s is suggested to %s", other.name, a.name)
	}
}

func TestANewcomerIsSuggestedActiveMembersWhoAreNotReported(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	defer c.close()
	ada, spammer, newcomer := c.signUp(t, "ada"), c.signUp(t, "spammer"), c.signUp(t, "newcomer")
	ada.publish("hello")
	spammer.publish("cheap watches")
	newcomer.await("/api/v2/suggestions", "*.sources.0", "most_followed most_followed")
	ada.post("/api/v1/reports", object{"account_id": spammer.id, "category": "spam"})
	c.signUp(t, "bo").post("/api/v1/reports", object{"account_id": spammer.id, "category": "spam"})
	newcomer.await("/api/v1/suggestions", "*.id", ada.id)
}

func TestADismissedSuggestionIsHiddenOnlyFromItsAccount(t *testing.T) {
	t.Parallel()
	ada, bob, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "eve")
	ada.post(accounts+bob.id+"/follow", nil)
	bob.post(accounts+eve.id+"/follow", nil)
	ada.await("/api/v2/suggestions", "0.account.id", eve.id).has("0.sources.0", "friends_of_friends")
	ada.do("DELETE", "/api/v1/suggestions/"+eve.id, nil)
	ada.do("DELETE", "/api/v1/suggestions/1", nil)
	ada.isNotSuggested(eve)
	bob.await("/v1/users/"+ada.id+"/suggestions", "items.*.user.id", eve.id)
}

func TestRelationshipsShowMutualBlocksAndSuspendedAccounts(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	ada.post(accounts+bob.id+"/block", nil)
	bob.post(accounts+ada.id+"/block", nil)
	address := accounts + "relationships?id[]=" + bob.id
	ada.await(address, "0.blocked_by", true).has("0.blocking", true)
	operator := client.New(ada.cluster.url(), client.WithToken(config.Secret{1}.OperatorToken()))
	must(operator.Moderate(t.Context(), social.NewAction{User: bob.id, Action: social.ActSuspend, Reason: "spam"}))
	ada.await(address, "#", 0)
	ada.get(address+"&with_suspended=true").has("*.id", bob.id, "0.blocking", true)
}
