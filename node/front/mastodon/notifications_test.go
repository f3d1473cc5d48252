package mastodon_test

import (
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

const (
	inboxPath  = "/api/v1/notifications"
	groupsPath = "/api/v2/notifications"
)

// then waits for the next millisecond, since notifications are ordered by millisecond.
func (a *app) then() *app {
	time.Sleep(time.Millisecond)
	return a
}

// statusAction applies an action such as favourite to a status.
func (a *app) statusAction(verb, status string) reply {
	a.t.Helper()
	return a.then().post("/api/v1/statuses/"+status+"/"+verb, nil)
}

func TestNotificationsAreSelectedPagedAndDismissed(t *testing.T) {
	t.Parallel()
	ada, bob, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "eve")
	post := ada.publish("hello")
	bob.post("/api/v1/accounts/"+ada.id+"/follow", nil)
	bob.statusAction("favourite", post)
	eve.statusAction("reblog", post)
	reply := eve.then().publish("hi @"+ada.name, "in_reply_to_id", post)
	quote := bob.then().publish("look", "quoted_status_id", post)
	if _, err := eve.v1().Befriend(t.Context(), eve.id, ada.id); err != nil { // of a kind that Mastodon lacks
		t.Fatal(err)
	}
	ids := strings.Fields(ada.await(inboxPath, "*.type", "quote mention reblog favourite follow").
		has("0.status.id", quote, "0.account.id", bob.id, "1.status.id", reply, "2.status.id", post, "4.status", nil).at("*.id"))
	ada.checkPaging(inboxPath+"?", slices.Sorted(slices.Values(ids)))
	ada.get(inboxPath+"?types[]=follow&types[]=reblog").has("*.type", "reblog follow")
	ada.get(inboxPath+"?types[]=admin.report").has("#", 0)
	ada.get(inboxPath+"?exclude_types[]=quote&account_id="+bob.id).has("*.type", "favourite follow")
	ada.get(inboxPath+"/unread_count?exclude_types[]=follow").has("count", 4)
	ada.get(inboxPath+"/"+ids[1]).has("type", "mention")
	bob.try("GET", inboxPath+"/"+ids[1], nil).is(404)
	bob.try("POST", inboxPath+"/"+ids[1]+"/dismiss", nil).is(404)

	ada.post(inboxPath+"/"+ids[1]+"/dismiss", nil)
	ada.get(inboxPath).has("*.type", "quote reblog favourite follow")
	ada.try("GET", inboxPath+"/"+ids[1], nil).is(404)

	ada.post(inboxPath+"/clear", nil)
	ada.get(inboxPath).has("#", 0)
	ada.get(inboxPath+"/unread_count").has("count", 0)
}

func TestGroupsOfNotificationsAndMarkersAgreeWithV1(t *testing.T) {
	t.Parallel()
	ada, bob, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "eve")
	post := ada.publish("hello")
	bob.statusAction("favourite", post)
	bob.then().publish("hi @" + ada.name)
	eve.statusAction("favourite", post)
	ids := strings.Fields(ada.await(inboxPath, "#", 3).at("*.id"))
	all := ada.get(groupsPath).has("notification_groups.*.type", "favourite mention", "notification_groups.*.notifications_count", "2 1",
		"notification_groups.0.sample_account_ids.*", eve.id+" "+bob.id, "accounts.#", 2, "statuses.#", 2)
	ada.get(groupsPath+"?grouped_types[]=reblog").has("notification_groups.*.group_key", "ungrouped-"+strings.Join(ids, " ungrouped-"))
	ada.get(groupsPath+"/unread_count").has("count", 2)
	ada.get(groupsPath+"/unread_count?limit=1").has("count", 1)
	ada.get(groupsPath+"?types[]=favourite&expand_accounts=partial_avatars").has("accounts.*.id", eve.id, "partial_accounts.*.acct", bob.name)
	ada.try("GET", groupsPath+"?expand_accounts=some", nil).is(422)
	ada.get(groupsPath+"?supported_types[]=mention").has("notification_groups.0.fallback.title", eve.name+" liked your post", "notification_groups.1.fallback", nil)
	ada.get(inboxPath+"/"+ids[1]+"?supported_types[]=follow").has("fallback.title", bob.name+" mentioned you")
	likes, mention := groupsPath+"/"+all.at("notification_groups.0.group_key"), groupsPath+"/"+all.at("notification_groups.1.group_key")
	ada.get(likes).has("notification_groups.*.notifications_count", 2)
	ada.get(likes+"/accounts").has("*.id", eve.id+" "+bob.id)
	ada.get(mention).has("notification_groups.*.type", "mention")

	// Apps send the number of a group back, as a bound and as a marker.
	var numbers struct {
		Groups []struct {
			Newest int64 `json:"most_recent_notification_id"`
		} `json:"notification_groups"`
	}
	if err := json.Unmarshal(all.body, &numbers); err != nil {
		t.Fatal(err)
	}
	number := strconv.FormatInt(numbers.Groups[1].Newest, 10)
	ada.get(inboxPath+"?since_id="+number).has("*.id", ids[0])
	ada.get(inboxPath+"?max_id="+number).has("*.id", ids[2])
	ada.get(inboxPath+"?max_id=9223372036854775807").has("#", 3)
	ada.get(inboxPath+"/"+number).has("id", ids[1])
	ada.get(groupsPath+"/ungrouped-"+number).has("notification_groups.0.page_max_id", ids[1])
	bob.try("GET", inboxPath+"/"+number, nil).is(404)
	const markers = "/api/v1/markers?timeline[]=home&timeline[]=notifications"
	ada.get(markers).has("home", nil, "notifications", nil)
	ada.post("/api/v1/markers", url.Values{"home[last_read_id]": {post}, "notifications[last_read_id]": {number}}).
		has("home.version", 1, "notifications.last_read_id", ids[1])
	ada.await("/v1/notifications/unread", "count", 1)
	if err := ada.v1().ReadNotifications(t.Context(), ids[0]); err != nil {
		t.Fatal(err)
	}
	ada.await(markers, "notifications.last_read_id", ids[0]).has("home.last_read_id", post, "notifications.version", 2)
	ada.get(groupsPath+"/unread_count").has("count", 0)
	ada.post("/api/v1/markers", object{"notifications": object{"last_read_id": ids[2]}}).has("notifications.last_read_id", ids[2])
	ada.get(inboxPath+"/unread_count").has("count", 2)
	ada.try("POST", "/api/v1/markers", object{"home": object{"last_read_id": "what?"}}).is(422)

	ada.post(likes+"/dismiss", nil)
	ada.try("GET", likes, nil).is(404)
	ada.post(mention+"/dismiss", nil)
	ada.get(groupsPath).has("notification_groups.#", 0)
}

func TestPollEndAndEditSendNotifications(t *testing.T) {
	t.Parallel()
	ada, bob, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "eve")
	post := ada.publish("first")
	eve.statusAction("reblog", post)
	ada.then().do("PUT", "/api/v1/statuses/"+post, object{"status": "second"})
	eve.await(inboxPath, "*.type", "update").has("0.account.id", ada.id, "0.status.id", post)

	// On a busy machine the poll may end before the vote arrives; then the next poll stays open
	// longer.
	for open := time.Second; ; open *= 2 {
		poll, err := ada.v1().Post(t.Context(), client.NewPost{Text: "which?", Poll: &social.NewPoll{Options: []string{"a", "b"}, EndsAt: time.Now().Add(open)}})
		if err == nil && bob.v1().Vote(t.Context(), poll.ID, 0) == nil && time.Now().Before(poll.Poll.EndsAt) {
			bob.await(inboxPath, "0.status.id", poll.ID).has("0.type", "poll", "0.status.poll.expired", true)
			ada.await(inboxPath+"?types[]=poll", "0.status.id", poll.ID)
			break
		}
		if open > time.Minute {
			t.Fatalf("no vote was accepted: %v", err)
		}
	}
	eve.get(inboxPath).has("*.type", "update")
}

func TestMutedThreadSendsNoNotifications(t *testing.T) {
	t.Parallel()
	ada, bob := signUp(t, "ada"), signUp(t, "bob")
	root := ada.publish("root")
	first := bob.publish("first", "in_reply_to_id", root)
	second := ada.publish("second", "in_reply_to_id", first)
	ada.await(inboxPath, "*.status.id", first)
	ada.statusAction("mute", second).has("muted", true)
	ada.get("/api/v1/statuses/"+root).has("muted", true)
	bob.get("/api/v1/statuses/"+root).has("muted", false)

	bob.do("DELETE", "/api/v1/statuses/"+first, nil) // the thread survives a deleted post
	third := bob.then().publish("third", "in_reply_to_id", second)
	bob.statusAction("favourite", root)
	other := bob.then().publish("elsewhere, @" + ada.name)
	ada.await(inboxPath, "*.status.id", other)
	ada.statusAction("unmute", root).has("muted", false)
	ada.await(inboxPath, "*.status.id", other+" "+root+" "+third)
	ada.statusAction("mute", root)
	ada.get(inboxPath).has("#", 3)
}

func TestConversationsAreReadAndRemoved(t *testing.T) {
	t.Parallel()
	const path = "/api/v1/conversations"
	ada, bob, eve := signUp(t, "ada"), signUp(t, "bob"), signUp(t, "eve")
	unread := func(want int) {
		t.Helper()
		ada.await("/v1/conversations/unread", "count", want)
	}
	older := bob.publish("@"+ada.name+" one", "visibility", "direct")
	newer := eve.then().publish("@"+ada.name+" two", "visibility", "direct")
	id := ada.await(path, "*.last_status.id", newer+" "+older).has("*.unread", "true true", "1.accounts.*.id", bob.id).at("1.id")
	ada.get(ada.get(path+"?limit=1").link("next")).has("*.id", id)
	ada.get(path+"?limit=1&min_id=0").has("*.id", id)
	ada.get(path+"?since_id="+older).has("*.last_status.id", newer)
	unread(2)
	ada.post(path+"/"+id+"/read", nil).has("unread", false)
	unread(1)
	ada.post(path+"/"+id+"/unread", nil).has("unread", true)
	eve.try("DELETE", path+"/"+id, nil).is(404)
	ada.do("DELETE", path+"/"+id, nil)
	ada.get(path).has("*.last_status.id", newer)
	unread(1)
	again := bob.publish("@"+ada.name+" three", "visibility", "direct")
	ada.await(path, "*.last_status.id", again+" "+newer)
}
