package mastodon_test

import (
	"net/url"
	"strings"
	"testing"
)

const (
	policyPath   = groupsPath + "/policy"
	policyV1Path = inboxPath + "/policy"
	requestsPath = inboxPath + "/requests"
)

func TestBothVersionsOfThePolicyShowTheSameRules(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	ada.get(policyPath).has("for_private_mentions", "accept", "for_limited_accounts", "drop").decodeStrictly(new(nativePolicy))
	ada.do("PATCH", policyPath, url.Values{"for_new_accounts": {"drop"}, "for_not_followers": {"filter"}, "for_limited_accounts": {"filter"}})
	ada.get(policyV1Path).has("filter_new_accounts", true, "filter_not_followers", true, "filter_not_following", false).decodeStrictly(new(nativePolicyV1))
	ada.do("PUT", policyV1Path, object{"filter_new_accounts": true, "filter_not_followers": false, "filter_not_following": true, "filter_private_mentions": true}).
		decodeStrictly(new(nativePolicyV1))
	ada.do("PATCH", policyPath, nil).has("for_new_accounts", "drop", "for_not_followers", "accept", "for_not_following", "filter",
		"for_private_mentions", "filter", "for_limited_accounts", "filter")
	ada.await("/v1/notifications/policy", "for_not_following", "filter")
	if refusal := ada.try("PATCH", policyPath, object{"for_new_accounts": "hide"}).is(422).at("error"); !strings.HasPrefix(refusal, "for_new_accounts:") {
		t.Errorf("the refusal is %q", refusal)
	}
}

func TestFilteredNotificationsWaitInRequests(t *testing.T) {
	t.Parallel()
	ada, bob, cyd, dan, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cyd"), signUp(t, "dan"), signUp(t, "eve")
	hi := "hi @" + ada.name
	post := ada.publish("hello")
	ada.post(accounts+eve.id+"/follow", nil)
	ada.do("PATCH", policyPath, object{"for_not_following": "filter"})
	l := ada.listen(t, "")
	l.sendCommands(subscribe("user:notification"))
	first := bob.publish(hi)
	bob.statusAction("favourite", post)
	cyd.then().publish(hi)
	dan.then().publish(hi)
	secret := bob.then().publish(hi, "visibility", "direct")
	ada.await(inboxPath+"?include_filtered=true", "*.filtered", "true true true true true")
	friendly := eve.publish(hi)
	l.next("user:notification", "notification").has("status.id", friendly)
	ada.await(inboxPath, "*.status.id", friendly)
	ada.get(groupsPath).has("notification_groups.*.status_id", friendly)
	ada.get(inboxPath+"/unread_count").has("count", 1)
	ada.get(inboxPath+"/unread_count?account_id="+bob.id).has("count", 0)
	ada.await("/api/v1/conversations", "#", 0)
	ada.get(inboxPath+"?account_id="+bob.id).has("*.type", "mention favourite mention")
	ada.await("/v1/notifications/filtered", "items.#", 5)
	ada.await("/v1/notifications/requests", "items.*.count", "1 1 2")

	ada.post(inboxPath+"/clear", nil)
	ada.get(policyV1Path).has("summary.pending_requests_count", 3, "summary.pending_notifications_count", 4)
	ids := strings.Fields(ada.get(requestsPath).has("*.account.id", dan.id+" "+cyd.id+" "+bob.id).at("*.id"))
	ada.get(ada.get(requestsPath+"?limit=2").link("next")).has("*.id", ids[2])
	ada.get(requestsPath+"?limit=1&min_id="+ids[2]).has("*.id", ids[1])
	bobs := requestsPath + "/" + ids[2]
	ada.get(bobs).has("notifications_count", 2, "last_status.id", secret).decodeStrictly(new(nativeRequest))

	bob.do("DELETE", statuses+"/"+first, nil)
	ada.await(bobs, "notifications_count", 1)
	ada.post(bobs+"/accept", nil)
	ada.try("GET", bobs, nil).is(404)
	ada.get(inboxPath).has("*.type", "mention favourite", "0.filtered", nil)
	ada.get("/api/v1/conversations").has("*.last_status.id", secret)
	ada.post(requestsPath+"/dismiss", object{"id": ids})
	ada.get(requestsPath).has("#", 0)
	ada.get(inboxPath+"?include_filtered=true").has("#", 2)

	cyd.publish(hi)
	ada.post(requestsPath+"/accept?id[]="+ada.await(requestsPath, "*.notifications_count", 1).at("0.id"), nil)
	ada.get(inboxPath).has("*.account.id", cyd.id+" "+bob.id+" "+bob.id)
}

func TestAFilteredDirectPostIsNotStreamedAsAConversation(t *testing.T) {
	t.Parallel()
	ada, stranger, friend := signUp(t, "ada"), signUp(t, "sam"), signUp(t, "eve")
	ada.post(accounts+friend.id+"/follow", nil)
	ada.do("PATCH", policyPath, object{"for_private_mentions": "filter"})
	l := ada.listen(t, "?stream=direct")
	l.sendCommands()
	filtered := stranger.publish("@"+ada.name, "visibility", "direct")
	ada.await(inboxPath+"?include_filtered=true", "*.status.id", filtered)
	wanted := friend.publish("@"+ada.name, "visibility", "direct")
	l.next("direct", "conversation").has("last_status.id", wanted)
	ada.await("/api/v1/conversations", "*.last_status.id", wanted)
}
