package content_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestDirectPostReachesOnlyItsRecipients(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		carol := w.SignUp(0, "carol")
		w.Tokens["carol"] = carol.Session.Token
		w.Join("dave")
		ada, bob, outsider := w.As("ada", 1), w.As("bob", 2), w.As("carol", 3)
		w.Succeeds(outsider.Follow(ctx, client.Me, "@ada"))
		hook := testenv.Must(outsider.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/carol", Events: []string{"*", "post.updated", "post.deleted"}}))
		question := testenv.Must(outsider.Post(ctx, simcluster.DirectPost("who did it, @ada and @bob?"))).ID
		w.Settle()
		stream := w.Listen(4, carol, "home,notifications&types=post,notification,post.updated,post.deleted", "")
		defer stream.Stop()

		first := testenv.Must(ada.Post(ctx, simcluster.DirectPost("secret: I think @carol did it", "@bob", "@Bob")))
		w.Equal(testenv.Must(bob.Account(ctx, client.Me)).ID, strings.Join(first.Mentions, " "))
		w.Succeeds(ada.EditPost(ctx, first.ID, client.PostPatch{Text: "secret: @carol did it, with @dave"}))
		w.Succeeds(bob.Post(ctx, client.NewPost{Text: "secret: a reply without to", Visibility: social.Direct, ReplyTo: first.ID}))
		aside := simcluster.DirectPost("secret: a reply to her post, about @carol", "@bob")
		aside.ReplyTo = question
		w.Succeeds(ada.Post(ctx, aside))
		w.Succeeds(ada.DeletePost(ctx, testenv.Must(ada.Post(ctx, simcluster.DirectPost("secret: deleted, @carol", "@bob"))).ID))

		// Carol cannot take over the username in a scheduled post before it is published.
		w.Succeeds(ada.SchedulePost(ctx, simcluster.DirectPost("secret: later, @carol", "@bob"), time.Now().Add(time.Minute)))
		w.Succeeds(bob.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("robert")}))
		w.Settle()
		w.Refused(409, "is taken")(outsider.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("bob")}))
		time.Sleep(time.Minute)

		var archive bytes.Buffer
		w.Succeeds(ada.Export(ctx, client.Me, "", &archive))
		w.Succeeds(w.As("dave", 0).Import(ctx, client.Me, "", &archive))
		w.Settle()

		chats := testenv.Must(bob.Conversations(ctx, social.PageRequest{})).Items
		w.Equal("2 1 4", len(chats), len(chats[0].People), len(testenv.Must(bob.ConversationPosts(ctx, chats[0].ID, social.PageRequest{})).Items))
		w.Equal("3", len(testenv.Must(bob.Mentions(ctx, social.PageRequest{}, social.PostFilter{Author: "@ada"})).Items))
		w.Refused(404, "")(outsider.GetPost(ctx, first.ID))
		w.Refused(404, "")(w.As("dave", 4).GetPost(ctx, first.ID))
		for what, got := range map[string]any{
			"home": testenv.Must(outsider.Home(ctx, social.PageRequest{})), "mentions": testenv.Must(outsider.Mentions(ctx, social.PageRequest{})),
			"conversations": testenv.Must(outsider.Conversations(ctx, social.PageRequest{})), "search": testenv.Must(outsider.SearchPosts(ctx, social.Search{Query: "secret"}, social.PageRequest{})),
			"stream": stream.Body(),
		} {
			if said := string(testenv.Must(social.JSON(got))); strings.Contains(said, "secret") || strings.Contains(said, first.ID) {
				w.T.Errorf("carol finds it in her %s: %s", what, said)
			}
		}
		notified := testenv.Must(outsider.Notifications(ctx, social.PageRequest{}, client.NotificationOptions{}))
		delivered := testenv.Must(outsider.WebhookDeliveries(ctx, hook.ID, "", social.PageRequest{}))
		w.Equal("[] [] []", notified.Items, delivered.Items, w.Hooks.Of(hook.URL))
	})
}

func TestRecipientListIsRejectedWhereItCannotBeHonoured(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, soon := w.T.Context(), w.As("ada", 0), time.Now().Add(time.Hour)
		w.Refused(422, "only for direct posts")(ada.Post(ctx, client.NewPost{Text: "psst", To: []string{"@bob"}}))
		w.Refused(422, "to")(ada.Post(ctx, simcluster.DirectPost("psst, @bob", []string{}...)))
		for _, nobody := range []string{"@nobody", "bob", "", social.NewID(1, time.Now())} {
			w.Refused(422, "there is no account")(ada.Post(ctx, simcluster.DirectPost("psst", "@bob", nobody)))
		}

		w.Succeeds(w.As("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "lottery", Action: social.FilterHold}))
		w.Settle()
		w.Refused(422, "approval")(ada.Post(ctx, simcluster.DirectPost("lottery, @mia", "@bob"))) // a direct post is never held

		ada = w.As("ada", 2)
		addressed := client.NewPost{Text: "psst, @mia", Visibility: social.Followers, To: []string{"@bob"}}
		w.Succeeds(ada.SchedulePost(ctx, simcluster.DirectPost("psst, @mia", "@bob"), soon))
		w.Succeeds(ada.Post(ctx, addressed))
		w.Succeeds(ada.SchedulePost(ctx, addressed, soon))
	})
}

func TestConversationContinuesAfterParticipantIsDeleted(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		first := testenv.Must(ada.Post(ctx, simcluster.DirectPost("hello", "@bob", "@mia")))
		w.Succeeds(w.As("mia", 0).DeleteUser(ctx, client.Me, simcluster.Password))
		w.Settle()
		next := simcluster.DirectPost("still there?", first.Mentions...)
		w.Refused(422, "there is no account")(ada.Post(ctx, next))
		next.ReplyTo = first.ID
		w.Succeeds(ada.Post(ctx, next))
		w.Equal("1", len(testenv.Must(ada.Conversations(ctx, social.PageRequest{})).Items))
	})
}
