package mastodon_test

import (
	"net/url"
	"testing"
)

func TestAQuotePolicySaysWhoMayQuote(t *testing.T) {
	t.Parallel()
	ada, fan, eve := signUp(t, "ada"), signUp(t, "fan"), signUp(t, "eve")
	fan.post(accounts+ada.id+"/follow", nil)
	ada.do("PATCH", accounts+"update_credentials", url.Values{"source[quote_policy]": {"followers"}}).has("source.quote_policy", "followers")
	ada.get("/api/v1/preferences").has("posting:default:quote_policy", "followers")
	id := ada.post(statuses, object{"status": "by default"}).has("quote_approval.automatic.*", "followers", "quote_approval.current_user", "automatic").at("id")
	one, quoting := statuses+"/"+id, object{"status": "look", "quoted_status_id": id}
	for who, want := range map[*app]string{fan: "automatic", eve: "denied", ada: "automatic"} { // from the cache of encoded statuses
		who.await(accounts+ada.id+"/statuses", "0.quote_approval.current_user", want)
	}
	eve.try("POST", statuses, quoting).is(422)
	earlier := fan.post(statuses, quoting).at("id")

	eve.try("PUT", one+"/interaction_policy", object{"quote_approval_policy": "public"}).is(403)
	ada.try("PUT", one+"/interaction_policy", object{"quote_approval_policy": "friends"}).is(422)
	ada.do("PUT", one+"/interaction_policy", object{"quote_approval_policy": "nobody"}).has("quote_approval.automatic.#", 0, "edited_at", nil)
	fan.await(one, "quote_approval.current_user", "denied")
	fan.try("POST", statuses, quoting).is(422)
	fan.get(statuses+"/"+earlier).has("quote.state", "accepted")
	ada.post(statuses, quoting)

	ada.do("PUT", one, object{"status": "edited", "quote_approval_policy": "public"})
	eve.await(one, "quote_approval.current_user", "automatic")
	eve.post(statuses, object{"quoted_status_id": id}).has("quote.quoted_status.id", id)
}

func TestARevokedQuoteIsNotShownListedOrCounted(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	id := ada.publish("hello")
	one := statuses + "/" + id
	hidden := bob.publish("psst", "quoted_status_id", id, "visibility", "private")
	quote := bob.publish("look", "quoted_status_id", id)
	ada.await(one+"/quotes", "*.id", quote)
	ada.await(one, "quotes_count", 1)
	bob.try("POST", one+"/quotes/"+quote+"/revoke", nil).is(403)
	ada.try("POST", one+"/quotes/"+hidden+"/revoke", nil).is(404)
	ada.post(one+"/quotes/"+quote+"/revoke", nil).has("id", quote, "quote.state", "revoked", "quote.quoted_status", nil, "content", "<p>look</p>")
	ada.await(one+"/quotes", "#", 0)
	ada.await(one, "quotes_count", 0)
	ada.await("/api/v1/notifications", "#", 0)

	ada.do("DELETE", one, nil)
	bob.await(statuses+"/"+hidden, "quote.state", "deleted")
}

func TestOnlyItsAuthorQuotesOrBoostsAPrivatePost(t *testing.T) {
	t.Parallel()
	ada, fan, eve := signUp(t, "ada"), signUp(t, "fan"), signUp(t, "eve")
	fan.post(accounts+ada.id+"/follow", nil)
	id := ada.post(statuses, object{"status": "psst", "visibility": "private"}).has("quote_approval.current_user", "automatic").at("id")
	one := statuses + "/" + id
	fan.await(one, "quote_approval.current_user", "denied")
	fan.try("POST", statuses, object{"status": "look", "quoted_status_id": id, "visibility": "private"}).is(422)
	fan.try("POST", one+"/reblog", nil).is(403)
	ada.post(statuses, object{"status": "look", "quoted_status_id": id, "visibility": "public"}).has("visibility", "private", "quote.quoted_status.id", id)
	boost := ada.post(one+"/reblog", nil).has("visibility", "private", "reblog.reblogged", true).at("id")
	fan.await(statuses+"/"+boost, "reblog.id", id)
	eve.try("GET", statuses+"/"+boost, nil).is(404)
}
