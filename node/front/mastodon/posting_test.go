package mastodon_test

import (
	"strings"
	"testing"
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
