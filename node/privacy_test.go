package node_test

import (
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

func TestAFollowThatMissedTheLockBecomesARequest(t *testing.T) {
	for name, sides := range map[string][2]int{"the lock is cut off": {0, 1}, "the follow is": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			inTown(t, 3, func(w *town) {
				ctx := w.t.Context()
				w.done(w.as("mia", 0).Follow(ctx, client.Me, "@ada"))
				heal := w.split()
				w.done(w.as("ada", sides[0]).UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true)}))
				post := sure(w.as("ada", sides[0]).Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
				w.rest()
				w.done(w.as("bob", sides[1]).Follow(ctx, client.Me, "@ada"))
				w.rest()
				heal()
				ada, bob := w.as("ada", 1), w.as("bob", 2)
				w.done(w.as("mia", 2).GetPost(ctx, post))
				w.refused(404, "")(bob.GetPost(ctx, post))
				w.same("bob follow_request", sure(ada.FollowRequests(ctx, firstPage)).Items[0].Username, sure(ada.Notifications(ctx, firstPage)).Items[0].Kind)
				w.done(ada.ApproveFollower(ctx, "@bob"))
				w.done(bob.GetPost(ctx, post))
				w.rest()
				w.same("1", len(sure(bob.Home(ctx, firstPage)).Items))
				w.done(ada.RemoveFollower(ctx, "@bob"))
				w.refused(404, "")(bob.GetPost(ctx, post))
				w.refused(404, "has not requested")(ada.ApproveFollower(ctx, "@bob"))
			})
		})
	}
}

func TestOnlyMembersReadAndWriteAPrivateChannel(t *testing.T) {
	sharded.inTown(t, func(w *town) {
		ctx, ada, bob, absent := w.t.Context(), w.as("ada", 0), w.as("bob", 1), w.refused(404, "not a member of a private channel")
		name := sure(ada.CreateChannel(ctx, client.NewChannel{Title: "Family"})).Name
		hook := sure(bob.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/bob", Events: []string{"message:" + name}}))
		w.rest()
		hello := client.NewMessage{Channel: name, Message: "hello"}
		w.done(ada.Publish(ctx, hello))
		outside := func() {
			absent(bob.Channel(ctx, name, firstPage))
			absent(bob.Publish(ctx, hello))
			absent(bob.ChannelMembers(ctx, name, firstPage))
			absent(bob.AddChannelMember(ctx, name, client.Me))
			w.rest()
			w.same("[] []", sure(bob.Channels(ctx)).Items, sure(bob.WebhookDeliveries(ctx, hook.ID, "", firstPage)).Items)
		}
		outside()
		w.done(ada.AddChannelMember(ctx, name, "@bob"))
		w.done(bob.Publish(ctx, hello))
		w.rest()
		w.same("Family 2 2", sure(bob.Channels(ctx)).Items[0].Title, len(sure(bob.Channel(ctx, name, firstPage)).Items), len(sure(bob.ChannelMembers(ctx, name, firstPage)).Items))
		w.refused(403, "owner")(bob.AddChannelMember(ctx, name, "@mia"))
		w.refused(403, "owner")(bob.DeleteChannel(ctx, name))
		w.done(bob.RemoveChannelMember(ctx, name, client.Me))
		outside()
		w.done(ada.DeleteChannel(ctx, name))
		w.rest()
		w.same("0", sure(w.nodes[2].Store().Count(ctx, schema.InChannel(name, "", false, 10))))
	})
}

func TestAnAccountHasOneVoteAfterASplit(t *testing.T) {
	inTown(t, 3, func(w *town) {
		ctx := w.t.Context()
		poll := &social.NewPoll{Options: []string{"red", "white", "RED"}, EndsAt: time.Now().Add(3 * time.Minute)}
		w.refused(422, "twice")(w.as("ada", 0).Post(ctx, client.NewPost{Text: "which?", Poll: poll}))
		poll.Options = poll.Options[:2]
		w.refused(422, "ends_at")(w.as("ada", 0).SchedulePost(ctx, client.NewPost{Text: "which?", Poll: poll}, time.Now().Add(time.Hour)))
		post := sure(w.as("ada", 0).Post(ctx, client.NewPost{Text: "which?", Poll: poll})).ID
		for _, choices := range [][]int{{0, 1}, {2}, {-1}} {
			w.refused(422, "choices")(w.as("bob", 0).Vote(ctx, post, choices...))
		}
		heal := w.split()
		w.done(w.as("bob", 0).Vote(ctx, post, 0))
		w.done(w.as("mia", 0).Vote(ctx, post, 0))
		w.same("2", sure(w.as("bob", 0).GetPost(ctx, post)).Poll.Voters)
		w.rest()
		w.done(w.as("bob", 1).Vote(ctx, post, 1))
		heal()
		time.Sleep(time.Until(poll.EndsAt))
		for i := range 3 {
			p := sure(w.as("bob", i).GetPost(ctx, post)).Poll
			w.same("[{red 1} {white 1}] 2 [1] true", p.Options, p.Voters, p.Choices, p.Closed)
			w.refused(409, "ended")(w.as("ada", i).Vote(ctx, post, 0))
		}
	})
}

func TestAnAuthorCannotUncoverWhatAModeratorCovered(t *testing.T) {
	scattered.inTown(t, func(w *town) {
		post := w.says("ada", 0, "look")
		w.moderate(0, social.NewAction{Action: social.ActMarkSensitive, Post: post})
		p := sure(w.as("ada", 0).RevisePost(w.t.Context(), post, client.PostPatch{Sensitive: new(false), ContentWarning: new("food")}))
		w.moderate(0, social.NewAction{Action: social.ActRestore, Post: post})
		w.same("true food false", p.Sensitive, p.ContentWarning, sure(w.as("bob", 0).GetPost(w.t.Context(), post)).Sensitive)
	})
}

func TestUnlockingApprovesThoseWhoWait(t *testing.T) {
	inTown(t, 5, func(w *town) {
		ctx, ada, bob := w.t.Context(), w.as("ada", 0), w.as("bob", 3)
		w.done(ada.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(true)}))
		post := sure(ada.Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
		w.rest()
		w.done(bob.Follow(ctx, client.Me, "@ada"))
		w.rest()
		w.refused(404, "")(bob.GetPost(ctx, post))
		w.done(ada.UpdateUser(ctx, client.Me, client.UserPatch{Locked: new(false)}))
		w.rest()
		w.done(bob.GetPost(ctx, post))
		w.same("0 1", len(sure(ada.FollowRequests(ctx, firstPage)).Items), len(sure(bob.Home(ctx, firstPage)).Items))
	})
}
