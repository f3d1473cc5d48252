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

func TestADirectPostReachesThoseInToAndNobodyElse(t *testing.T) {
	inTown(t, 5, func(w *town) {
		ctx := w.t.Context()
		carol := w.signUp(0, "carol")
		w.tokens["carol"] = carol.Session.Token
		w.join("dave")
		ada, bob, outsider := w.as("ada", 1), w.as("bob", 2), w.as("carol", 3)
		w.done(outsider.Follow(ctx, client.Me, "@ada"))
		hook := sure(outsider.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/carol", Events: []string{"*", "post.updated", "post.deleted"}}))
		question := sure(outsider.Post(ctx, directPost("who did it, @ada and @bob?"))).ID
		w.rest()
		stream := w.listen(4, carol, "home,notifications&types=post,notification,post.updated,post.deleted", "")
		defer stream.stop()

		first := sure(ada.Post(ctx, directPost("secret: I think @carol did it", "@bob", "@Bob")))
		w.same(sure(bob.User(ctx, client.Me)).ID, strings.Join(first.Mentions, " "))
		w.done(ada.RevisePost(ctx, first.ID, client.PostPatch{Text: "secret: @carol did it, with @dave"}))
		w.done(bob.Post(ctx, client.NewPost{Text: "secret: a reply without to", Visibility: social.Direct, ReplyTo: first.ID}))
		aside := directPost("secret: a reply to her post, about @carol", "@bob")
		aside.ReplyTo = question
		w.done(ada.Post(ctx, aside))
		w.done(ada.DeletePost(ctx, sure(ada.Post(ctx, directPost("secret: deleted, @carol", "@bob"))).ID))

		// Carol takes over the username in a scheduled post before it is published.
		w.done(ada.SchedulePost(ctx, directPost("secret: later, @carol", "@bob"), time.Now().Add(time.Minute)))
		w.done(bob.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("robert")}))
		w.rest()
		w.done(outsider.UpdateUser(ctx, client.Me, client.UserPatch{Username: new("bob")}))
		time.Sleep(time.Minute)

		var archive bytes.Buffer
		w.done(ada.Export(ctx, client.Me, &archive))
		w.done(w.as("dave", 0).Import(ctx, client.Me, &archive))
		w.rest()

		chats := sure(bob.Conversations(ctx, firstPage)).Items
		w.same("2 1 4", len(chats), len(chats[0].People), len(sure(bob.ConversationPosts(ctx, chats[0].ID, firstPage)).Items))
		w.same("3", len(sure(bob.Mentions(ctx, firstPage, social.PostFilter{Author: "@ada"})).Items))
		w.refused(404, "")(outsider.GetPost(ctx, first.ID))
		w.refused(404, "")(w.as("dave", 4).GetPost(ctx, first.ID))
		for what, got := range map[string]any{
			"home": sure(outsider.Home(ctx, firstPage)), "mentions": sure(outsider.Mentions(ctx, firstPage)),
			"conversations": sure(outsider.Conversations(ctx, firstPage)), "search": sure(outsider.SearchPosts(ctx, social.Search{Query: "secret"}, firstPage)),
			"stream": stream.body(),
		} {
			if said := string(sure(social.JSON(got))); strings.Contains(said, "secret") || strings.Contains(said, first.ID) {
				w.t.Errorf("carol finds it in her %s: %s", what, said)
			}
		}
		w.same("[] [] []", sure(outsider.Notifications(ctx, firstPage)).Items, sure(outsider.WebhookDeliveries(ctx, hook.ID, "", firstPage)).Items, w.hooks.of(hook.URL))
	})
}

func TestToIsRefusedWhereItCouldNotBeKept(t *testing.T) {
	sharded.inTown(t, func(w *town) {
		ctx, ada, soon := w.t.Context(), w.as("ada", 0), time.Now().Add(time.Hour)
		w.refused(422, "only for direct posts")(ada.Post(ctx, client.NewPost{Text: "psst", To: []string{"@bob"}}))
		w.refused(422, "to")(ada.Post(ctx, directPost("psst, @bob", []string{}...)))
		for _, nobody := range []string{"@nobody", "bob", "", social.NewID(1, time.Now())} {
			w.refused(422, "there is no account")(ada.Post(ctx, directPost("psst", "@bob", nobody)))
		}

		w.done(w.as("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "lottery", Action: social.FilterHold}))
		w.rest()
		w.refused(422, "approval")(ada.Post(ctx, directPost("lottery, @mia", "@bob"))) // a direct post is never held

		w.older.Store(w.nodes[0].id, true)
		ada = w.as("ada", 2)
		addressed := client.NewPost{Text: "psst, @mia", Visibility: social.Followers, To: []string{"@bob"}}
		w.refused(503, "all nodes")(ada.SchedulePost(ctx, addressed, soon))
		w.done(ada.SchedulePost(ctx, directPost("psst, @mia", "@bob"), soon))
		w.done(ada.Post(ctx, addressed))
		w.crash(0)
		w.rest()
		w.refused(503, "all nodes")(ada.SchedulePost(ctx, addressed, soon))
		w.older.Clear()
		w.done(ada.SchedulePost(ctx, addressed, soon))
	})
}

func TestAConversationContinuesWhenOneOfItsPeopleIsGone(t *testing.T) {
	scattered.inTown(t, func(w *town) {
		ctx, ada := w.t.Context(), w.as("ada", 0)
		first := sure(ada.Post(ctx, directPost("hello", "@bob", "@mia")))
		w.done(w.as("mia", 0).DeleteUser(ctx, client.Me))
		w.rest()
		next := directPost("still there?", first.Mentions...)
		w.refused(422, "there is no account")(ada.Post(ctx, next))
		next.ReplyTo = first.ID
		w.done(ada.Post(ctx, next))
		w.same("1", len(sure(ada.Conversations(ctx, firstPage)).Items))
	})
}
