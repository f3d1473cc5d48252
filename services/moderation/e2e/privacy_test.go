package e2e_test

import (
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestFollowConcurrentWithLockBecomesRequest(t *testing.T) {
	for name, sides := range map[string][2]int{"the lock is cut off": {0, 1}, "the follow is": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
				w.AllowOneCopy()
				ctx := w.T.Context()
				w.Succeeds(w.As("mia", 0).Follow(ctx, client.Me, "@ada"))
				heal := w.Split()
				w.Succeeds(w.As("ada", sides[0]).UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true)}))
				post := testenv.Must(w.As("ada", sides[0]).Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
				w.Settle()
				w.Succeeds(w.As("bob", sides[1]).Follow(ctx, client.Me, "@ada"))
				w.Settle()
				heal()
				ada, bob := w.As("ada", 1), w.As("bob", 2)
				w.Succeeds(w.As("mia", 2).GetPost(ctx, post))
				w.Refused(404, "")(bob.GetPost(ctx, post))
				requests := testenv.Must(ada.FollowRequests(ctx, social.PageRequest{}))
				notified := testenv.Must(ada.Notifications(ctx, social.PageRequest{}, client.NotificationOptions{}))
				w.Equal("bob follow_request", requests.Items[0].Username, notified.Items[0].Kind)
				w.Succeeds(ada.ApproveFollower(ctx, "@bob"))
				w.Succeeds(bob.GetPost(ctx, post))
				w.Settle()
				w.Equal("1", len(testenv.Must(bob.Home(ctx, social.PageRequest{})).Items))
				w.Succeeds(ada.RemoveFollower(ctx, "@bob"))
				w.Refused(404, "")(bob.GetPost(ctx, post))
				w.Refused(404, "has not requested")(ada.ApproveFollower(ctx, "@bob"))
			})
		})
	}
}

func TestOnlyMembersReadAndWriteAPrivateChannel(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob, absent := w.T.Context(), w.As("ada", 0), w.As("bob", 1), w.Refused(404, "not a member of a private channel")
		name := testenv.Must(ada.CreateChannel(ctx, client.NewChannel{Title: "Family"})).Name
		hook := testenv.Must(bob.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/bob", Events: []string{"message:" + name}}))
		w.Settle()
		hello := client.NewMessage{Channel: name, Message: "hello"}
		w.Succeeds(ada.Publish(ctx, hello))
		outside := func() {
			absent(bob.Channel(ctx, name, social.PageRequest{}))
			absent(bob.Publish(ctx, hello))
			absent(bob.ChannelMembers(ctx, name, social.PageRequest{}))
			absent(bob.AddChannelMember(ctx, name, client.Me))
			w.Settle()
			w.Equal("[] []", testenv.Must(bob.Channels(ctx)).Items, testenv.Must(bob.WebhookDeliveries(ctx, hook.ID, "", social.PageRequest{})).Items)
		}
		outside()
		w.Succeeds(ada.AddChannelMember(ctx, name, "@bob"))
		w.Succeeds(bob.Publish(ctx, hello))
		w.Settle()
		w.Equal("Family 2 2", testenv.Must(bob.Channels(ctx)).Items[0].Title, len(testenv.Must(bob.Channel(ctx, name, social.PageRequest{})).Items), len(testenv.Must(bob.ChannelMembers(ctx, name, social.PageRequest{})).Items))
		w.Refused(403, "owner")(bob.AddChannelMember(ctx, name, "@mia"))
		w.Refused(403, "owner")(bob.DeleteChannel(ctx, name))
		w.Succeeds(bob.RemoveChannelMember(ctx, name, client.Me))
		outside()
		w.Succeeds(ada.DeleteChannel(ctx, name))
		w.Settle()
		w.Equal("0", testenv.Must(w.Nodes[2].Store().Count(ctx, schema.InChannel(name, "", false, 10))))
	})
}

func TestAnAccountHasOneVoteAfterASplit(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		w.AllowOneCopy()
		ctx := w.T.Context()
		poll := &social.NewPoll{Options: []string{"red", "white", "RED"}, EndsAt: time.Now().Add(3 * time.Minute)}
		w.Refused(422, "twice")(w.As("ada", 0).Post(ctx, client.NewPost{Text: "which?", Poll: poll}))
		poll.Options = poll.Options[:2]
		w.Refused(422, "ends_at")(w.As("ada", 0).SchedulePost(ctx, client.NewPost{Text: "which?", Poll: poll}, time.Now().Add(time.Hour)))
		post := testenv.Must(w.As("ada", 0).Post(ctx, client.NewPost{Text: "which?", Poll: poll})).ID
		for _, choices := range [][]int{{0, 1}, {2}, {-1}} {
			w.Refused(422, "choices")(w.As("bob", 0).Vote(ctx, post, choices...))
		}
		heal := w.Split()
		w.Succeeds(w.As("bob", 0).Vote(ctx, post, 0))
		w.Succeeds(w.As("mia", 0).Vote(ctx, post, 0))
		w.Equal("2", testenv.Must(w.As("bob", 0).GetPost(ctx, post)).Poll.Voters)
		w.Settle()
		w.Succeeds(w.As("bob", 1).Vote(ctx, post, 1))
		heal()
		time.Sleep(time.Until(poll.EndsAt))
		for i := range 3 {
			p := testenv.Must(w.As("bob", i).GetPost(ctx, post)).Poll
			w.Equal("[{red 1} {white 1}] 2 [1] true", p.Options, p.Voters, p.Choices, p.Closed)
			w.Refused(409, "ended")(w.As("ada", i).Vote(ctx, post, 0))
		}
	})
}

func TestAuthorCannotRemoveModeratorsCover(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		post := w.PostText("ada", 0, "look")
		w.Moderate(0, social.NewAction{Action: social.ActMarkSensitive, Post: post})
		patch := client.PostPatch{Sensitive: new(false), ContentWarning: new("food")}
		p := testenv.Must(w.As("ada", 0).EditPost(w.T.Context(), post, patch))
		w.Moderate(0, social.NewAction{Action: social.ActRestore, Post: post})
		w.Equal("true food false", p.Sensitive, p.ContentWarning, testenv.Must(w.As("bob", 0).GetPost(w.T.Context(), post)).Sensitive)
	})
}

func TestUnlockingApprovesPendingRequests(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 3)
		w.Succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true)}))
		post := testenv.Must(ada.Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
		w.Settle()
		w.Succeeds(bob.Follow(ctx, client.Me, "@ada"))
		w.Settle()
		w.Refused(404, "")(bob.GetPost(ctx, post))
		w.Succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(false)}))
		w.Settle()
		w.Succeeds(bob.GetPost(ctx, post))
		w.Equal("0 1", len(testenv.Must(ada.FollowRequests(ctx, social.PageRequest{})).Items), len(testenv.Must(bob.Home(ctx, social.PageRequest{})).Items))
	})
}
