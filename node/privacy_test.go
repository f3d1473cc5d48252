package node_test

import (
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

func TestFollowConcurrentWithLockBecomesRequest(t *testing.T) {
	for name, sides := range map[string][2]int{"the lock is cut off": {0, 1}, "the follow is": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			withCommunity(t, 3, func(w *community) {
				ctx := w.t.Context()
				w.succeeds(w.as("mia", 0).Follow(ctx, client.Me, "@ada"))
				heal := w.split()
				w.succeeds(w.as("ada", sides[0]).UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true)}))
				post := mustValue(w.as("ada", sides[0]).Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
				w.settle()
				w.succeeds(w.as("bob", sides[1]).Follow(ctx, client.Me, "@ada"))
				w.settle()
				heal()
				ada, bob := w.as("ada", 1), w.as("bob", 2)
				w.succeeds(w.as("mia", 2).GetPost(ctx, post))
				w.refused(404, "")(bob.GetPost(ctx, post))
				w.equal("bob follow_request", mustValue(ada.FollowRequests(ctx, firstPage)).Items[0].Username, mustValue(ada.Notifications(ctx, firstPage)).Items[0].Kind)
				w.succeeds(ada.ApproveFollower(ctx, "@bob"))
				w.succeeds(bob.GetPost(ctx, post))
				w.settle()
				w.equal("1", len(mustValue(bob.Home(ctx, firstPage)).Items))
				w.succeeds(ada.RemoveFollower(ctx, "@bob"))
				w.refused(404, "")(bob.GetPost(ctx, post))
				w.refused(404, "has not requested")(ada.ApproveFollower(ctx, "@bob"))
			})
		})
	}
}

func TestOnlyMembersReadAndWriteAPrivateChannel(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx, ada, bob, absent := w.t.Context(), w.as("ada", 0), w.as("bob", 1), w.refused(404, "not a member of a private channel")
		name := mustValue(ada.CreateChannel(ctx, client.NewChannel{Title: "Family"})).Name
		hook := mustValue(bob.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/bob", Events: []string{"message:" + name}}))
		w.settle()
		hello := client.NewMessage{Channel: name, Message: "hello"}
		w.succeeds(ada.Publish(ctx, hello))
		outside := func() {
			absent(bob.Channel(ctx, name, firstPage))
			absent(bob.Publish(ctx, hello))
			absent(bob.ChannelMembers(ctx, name, firstPage))
			absent(bob.AddChannelMember(ctx, name, client.Me))
			w.settle()
			w.equal("[] []", mustValue(bob.Channels(ctx)).Items, mustValue(bob.WebhookDeliveries(ctx, hook.ID, "", firstPage)).Items)
		}
		outside()
		w.succeeds(ada.AddChannelMember(ctx, name, "@bob"))
		w.succeeds(bob.Publish(ctx, hello))
		w.settle()
		w.equal("Family 2 2", mustValue(bob.Channels(ctx)).Items[0].Title, len(mustValue(bob.Channel(ctx, name, firstPage)).Items), len(mustValue(bob.ChannelMembers(ctx, name, firstPage)).Items))
		w.refused(403, "owner")(bob.AddChannelMember(ctx, name, "@mia"))
		w.refused(403, "owner")(bob.DeleteChannel(ctx, name))
		w.succeeds(bob.RemoveChannelMember(ctx, name, client.Me))
		outside()
		w.succeeds(ada.DeleteChannel(ctx, name))
		w.settle()
		w.equal("0", mustValue(w.nodes[2].Store().Count(ctx, schema.InChannel(name, "", false, 10))))
	})
}

func TestAnAccountHasOneVoteAfterASplit(t *testing.T) {
	withCommunity(t, 3, func(w *community) {
		ctx := w.t.Context()
		poll := &social.NewPoll{Options: []string{"red", "white", "RED"}, EndsAt: time.Now().Add(3 * time.Minute)}
		w.refused(422, "twice")(w.as("ada", 0).Post(ctx, client.NewPost{Text: "which?", Poll: poll}))
		poll.Options = poll.Options[:2]
		w.refused(422, "ends_at")(w.as("ada", 0).SchedulePost(ctx, client.NewPost{Text: "which?", Poll: poll}, time.Now().Add(time.Hour)))
		post := mustValue(w.as("ada", 0).Post(ctx, client.NewPost{Text: "which?", Poll: poll})).ID
		for _, choices := range [][]int{{0, 1}, {2}, {-1}} {
			w.refused(422, "choices")(w.as("bob", 0).Vote(ctx, post, choices...))
		}
		heal := w.split()
		w.succeeds(w.as("bob", 0).Vote(ctx, post, 0))
		w.succeeds(w.as("mia", 0).Vote(ctx, post, 0))
		w.equal("2", mustValue(w.as("bob", 0).GetPost(ctx, post)).Poll.Voters)
		w.settle()
		w.succeeds(w.as("bob", 1).Vote(ctx, post, 1))
		heal()
		time.Sleep(time.Until(poll.EndsAt))
		for i := range 3 {
			p := mustValue(w.as("bob", i).GetPost(ctx, post)).Poll
			w.equal("[{red 1} {white 1}] 2 [1] true", p.Options, p.Voters, p.Choices, p.Closed)
			w.refused(409, "ended")(w.as("ada", i).Vote(ctx, post, 0))
		}
	})
}

func TestAuthorCannotRemoveModeratorsCover(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		post := w.postText("ada", 0, "look")
		w.moderate(0, social.NewAction{Action: social.ActMarkSensitive, Post: post})
		p := mustValue(w.as("ada", 0).RevisePost(w.t.Context(), post, client.PostPatch{Sensitive: new(false), ContentWarning: new("food")}))
		w.moderate(0, social.NewAction{Action: social.ActRestore, Post: post})
		w.equal("true food false", p.Sensitive, p.ContentWarning, mustValue(w.as("bob", 0).GetPost(w.t.Context(), post)).Sensitive)
	})
}

func TestUnlockingApprovesPendingRequests(t *testing.T) {
	withCommunity(t, 5, func(w *community) {
		ctx, ada, bob := w.t.Context(), w.as("ada", 0), w.as("bob", 3)
		w.succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true)}))
		post := mustValue(ada.Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
		w.settle()
		w.succeeds(bob.Follow(ctx, client.Me, "@ada"))
		w.settle()
		w.refused(404, "")(bob.GetPost(ctx, post))
		w.succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(false)}))
		w.settle()
		w.succeeds(bob.GetPost(ctx, post))
		w.equal("0 1", len(mustValue(ada.FollowRequests(ctx, firstPage)).Items), len(mustValue(bob.Home(ctx, firstPage)).Items))
	})
}
