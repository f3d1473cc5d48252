package mastodon_test

import (
	"strings"
	"testing"
	"time"

	"grapevine/services/social"
)

func TestAPrivateReplyReachesTheAccountsThatItMentions(t *testing.T) {
	t.Parallel()
	bob, cyd, eve := signUp(t, "bob"), signUp(t, "cyd"), signUp(t, "eve")
	reply := bob.publish("@"+cyd.name+" hugs", "visibility", "private", "in_reply_to_id", cyd.publish("a sad day"))
	cyd.await("/api/v1/notifications", "0.status.id", reply)
	eve.try("GET", statuses+"/"+reply, nil).is(404)
	cyd.post(statuses, object{"status": "thanks", "in_reply_to_id": reply}).has("visibility", "private", "mentions.*.id", bob.id)
}

func TestAnAddressThatLookupAcceptsIsAMention(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	address := "@" + strings.ToUpper(bob.name) + "@127.0.0.1"
	ada.get(accounts+"lookup?acct="+address).has("id", bob.id)
	made := ada.post(statuses, object{"status": address + " psst", "visibility": "direct"}).has("mentions.*.id", bob.id)
	bob.await(statuses+"/"+made.at("id"), "mentions.*.id", bob.id)
	ada.do("PUT", statuses+"/"+ada.publish("hello"), object{"status": "hello " + address}).has("mentions.*.id", bob.id)
	ada.try("POST", statuses, object{"status": "@" + bob.name + "@elsewhere.example psst", "visibility": "direct"}).is(422)
}

func TestAStatusWithAContentWarningIsSensitive(t *testing.T) {
	t.Parallel()
	signUp(t, "ada").post(statuses, object{"status": "x", "spoiler_text": "food", "sensitive": false}).has("sensitive", true)
}

func TestABoostHasTheVisibilityThatItAsksFor(t *testing.T) {
	t.Parallel()
	ada, bob, cyd := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "cyd")
	one := statuses + "/" + ada.publish("hello")
	bob.try("POST", one+"/reblog", object{"visibility": "direct"}).is(422)
	private := bob.post(one+"/reblog", object{"visibility": "private"}).has("visibility", "private").at("id")
	bob.post(one+"/reblog", nil).has("id", private)
	bob.get(one).has("reblogged", true)
	cyd.post(one+"/reblog", object{"visibility": "unlisted"}).has("visibility", "unlisted")
	ada.await(one+"/reblogged_by", "*.id", cyd.id)
	ada.await(one, "reblogs_count", 1)
	ada.await("/api/v1/notifications", "*.account.id", cyd.id)
	ada.try("GET", statuses+"/"+private, nil).is(404)
	bob.post(one+"/unreblog", nil).has("reblogged", false)
	bob.try("GET", statuses+"/"+private, nil).is(404)
}

func TestAStatusMentionsOnlyAllowedAccounts(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	ada.try("POST", statuses, object{"status": "@" + bob.name, "allowed_mentions": []string{}}).is(422).has("unexpected_accounts.*.id", bob.id)
	ada.post(statuses, object{"status": "@" + bob.name, "allowed_mentions": []string{bob.id}}).has("mentions.*.id", bob.id)
}

func TestChineseKeepsItsRegion(t *testing.T) {
	t.Parallel()
	ada := signUp(t, "ada")
	for _, code := range []string{"zh-TW", "zh-YUE"} {
		ada.post(statuses, object{"status": "茶", "language": code}).has("language", code)
	}
}

func TestWhatAnAppsCounterAllowsIsPostedScheduledEditedAndImported(t *testing.T) {
	t.Parallel()
	const family = "👨\u200d👩\u200d👧\u200d👦"
	ada, eve := signUp(t, "ada"), signUp(t, "eve")
	longest := func(letter string) string { // 200 × 24 + 200 characters
		return strings.Repeat("https://example.org/"+strings.Repeat(letter, 250)+" ", 200) + strings.Repeat(family, 200)
	}
	body := object{"status": longest("a"), "poll": object{"options": []string{strings.Repeat(family, 100), "b"}, "expires_in": 600}}
	one := statuses + "/" + ada.post(statuses, body).at("id")
	body["status"] = longest("b")
	ada.do("PUT", one, body)
	body["scheduled_at"] = time.Now().Add(time.Hour)
	ada.post(statuses, body)
	ada.publish("short", "spoiler_text", strings.Repeat("w", 4995))
	ada.try("POST", statuses, object{"status": "longer", "spoiler_text": strings.Repeat("w", 4995)}).is(422)
	ada.try("POST", statuses, object{"status": longest("a") + "!"}).is(422)
	ada.try("POST", statuses, object{"status": "https://example.org/" + strings.Repeat("a", social.MaxTextBytes)}).is(422)

	archive := ada.try("GET", "/v1/users/me/export?consistency=quorum", nil).is(200).body
	eve.try("POST", "/v1/users/me/import", archive).is(200).has("posts", 2, "skipped.#", 0)
}
