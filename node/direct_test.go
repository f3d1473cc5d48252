package node_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

func directPost(text string, to ...string) client.NewPost {
	return client.NewPost{Text: text, Visibility: social.Direct, To: to}
}

func TestDirectPostReachesOnlyItsRecipients(t *testing.T) {
	withCommunity(t, 5, func(w *community) {
		ctx := w.t.Context()
		carol := w.signUp(0, "carol")
		w.tokens["carol"] = carol.Session.Token
		w.join("dave")
		ada, bob, outsider := w.as("ada", 1), w.as("bob", 2), w.as("carol", 3)
		w.succeeds(outsider.Follow(ctx, client.Me, "@ada"))
		hook := mustValue(outsider.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/carol", Events: []string{"*", "post.updated", "post.deleted"}}))
		question := mustValue(outsider.Post(ctx, directPost("who did it, @ada and @bob?"))).ID
		w.settle()
		stream := w.listen(4, carol, "home,notifications&types=post,notification,post.updated,post.deleted", "")
		defer stream.stop()

		first := mustValue(ada.Post(ctx, directPost("secret: I think @carol did it", "@bob", "@Bob")))
		w.equal(mustValue(bob.User(ctx, client.Me)).ID, strings.Join(first.Mentions, " "))
		w.succeeds(ada.RevisePost(ctx, first.ID, client.PostPatch{Text: "secret: @carol did it, with @dave"}))
		w.succeeds(bob.Post(ctx, client.NewPost{Text: "secret: a reply without to", Visibility: social.Direct, ReplyTo: first.ID}))
		aside := directPost("secret: a reply to her post, about @carol", "@bob")
		aside.ReplyTo = question
		w.succeeds(ada.Post(ctx, aside))
		w.succeeds(ada.DeletePost(ctx, mustValue(ada.Post(ctx, directPost("secret: deleted, @carol", "@bob"))).ID))

		// Carol takes over the username in a scheduled post before it is published.
		w.succeeds(ada.SchedulePost(ctx, directPost("secret: later, @carol", "@bob"), time.Now().Add(time.Minute)))
		w.succeeds(bob.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("robert")}))
		w.settle()
		w.succeeds(outsider.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("bob")}))
		time.Sleep(time.Minute)

		var archive bytes.Buffer
		w.succeeds(ada.Export(ctx, client.Me, &archive))
		w.succeeds(w.as("dave", 0).Import(ctx, client.Me, &archive))
		w.settle()

		chats := mustValue(bob.Conversations(ctx, firstPage)).Items
		w.equal("2 1 4", len(chats), len(chats[0].People), len(mustValue(bob.ConversationPosts(ctx, chats[0].ID, firstPage)).Items))
		w.equal("3", len(mustValue(bob.Mentions(ctx, firstPage, social.PostFilter{Author: "@ada"})).Items))
		w.refused(404, "")(outsider.GetPost(ctx, first.ID))
		w.refused(404, "")(w.as("dave", 4).GetPost(ctx, first.ID))
		for what, got := range map[string]any{
			"home": mustValue(outsider.Home(ctx, firstPage)), "mentions": mustValue(outsider.Mentions(ctx, firstPage)),
			"conversations": mustValue(outsider.Conversations(ctx, firstPage)), "search": mustValue(outsider.SearchPosts(ctx, social.Search{Query: "secret"}, firstPage)),
			"stream": stream.body(),
		} {
			if said := string(mustValue(social.JSON(got))); strings.Contains(said, "secret") || strings.Contains(said, first.ID) {
				w.t.Errorf("carol finds it in her %s: %s", what, said)
			}
		}
		w.equal("[] [] []", mustValue(outsider.Notifications(ctx, firstPage)).Items, mustValue(outsider.WebhookDeliveries(ctx, hook.ID, "", firstPage)).Items, w.hooks.of(hook.URL))
	})
}

func TestRecipientListIsRejectedWhereItCannotBeHonoured(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx, ada, soon := w.t.Context(), w.as("ada", 0), time.Now().Add(time.Hour)
		w.refused(422, "only for direct posts")(ada.Post(ctx, client.NewPost{Text: "psst", To: []string{"@bob"}}))
		w.refused(422, "to")(ada.Post(ctx, directPost("psst, @bob", []string{}...)))
		for _, nobody := range []string{"@nobody", "bob", "", social.NewID(1, time.Now())} {
			w.refused(422, "there is no account")(ada.Post(ctx, directPost("psst", "@bob", nobody)))
		}

		w.succeeds(w.as("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "lottery", Action: social.FilterHold}))
		w.settle()
		w.refused(422, "approval")(ada.Post(ctx, directPost("lottery, @mia", "@bob"))) // a direct post is never held

		ada = w.as("ada", 2)
		addressed := client.NewPost{Text: "psst, @mia", Visibility: social.Followers, To: []string{"@bob"}}
		w.succeeds(ada.SchedulePost(ctx, directPost("psst, @mia", "@bob"), soon))
		w.succeeds(ada.Post(ctx, addressed))
		w.succeeds(ada.SchedulePost(ctx, addressed, soon))
	})
}

func TestConversationContinuesAfterParticipantIsDeleted(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		ctx, ada := w.t.Context(), w.as("ada", 0)
		first := mustValue(ada.Post(ctx, directPost("hello", "@bob", "@mia")))
		w.succeeds(w.as("mia", 0).DeleteUser(ctx, client.Me))
		w.settle()
		next := directPost("still there?", first.Mentions...)
		w.refused(422, "there is no account")(ada.Post(ctx, next))
		next.ReplyTo = first.ID
		w.succeeds(ada.Post(ctx, next))
		w.equal("1", len(mustValue(ada.Conversations(ctx, firstPage)).Items))
	})
}
