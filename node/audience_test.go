package node_test

import (
	"bytes"
	"image"
	"image/png"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestPostsOfTheNativeAPIGetTheAccountsDefaults(t *testing.T) {
	scattered.inTown(t, func(w *town) {
		ctx, carol := w.t.Context(), w.signUp(0, "carol")
		w.expect(http.StatusOK, 0, carol, "PATCH", "/v1/users/me/posting-defaults", map[string]any{"visibility": "followers", "language": "de", "sensitive": true}, nil)
		var plain, chosen social.Post
		w.expect(http.StatusCreated, 0, carol, "POST", "/v1/posts", map[string]any{"text": "x"}, &plain)
		w.same("followers de true", plain.Visibility, plain.Language, plain.Sensitive)
		w.refused(404, "")(w.as("bob", 0).GetPost(ctx, plain.ID))
		w.expect(http.StatusCreated, 0, carol, "POST", "/v1/posts", map[string]any{"text": "x", "visibility": "public", "language": "", "sensitive": false}, &chosen)
		w.same("public  false", chosen.Visibility, chosen.Language, chosen.Sensitive)
	})
}

func TestAPictureWithAContentWarningIsSensitive(t *testing.T) {
	scattered.inTown(t, func(w *town) {
		ctx, carol := w.t.Context(), w.signUp(0, "carol")
		w.tokens["carol"] = carol.Session.Token
		c := w.as("carol", 0)
		picture := func() []string {
			var file bytes.Buffer
			w.done(png.Encode(&file, image.NewGray(image.Rect(0, 0, 3, 2))))
			return []string{sure(c.Upload(ctx, &file, "")).ID}
		}
		w.same("true", sure(c.Post(ctx, client.NewPost{Media: picture(), ContentWarning: "food"})).Sensitive)
		bare, warned := sure(c.Post(ctx, client.NewPost{Media: picture()})), sure(c.Post(ctx, client.NewPost{Text: "x", ContentWarning: "food"}))
		w.same("false false", bare.Sensitive, warned.Sensitive)
		w.done(c.RevisePost(ctx, bare.ID, client.PostPatch{ContentWarning: new("food"), Sensitive: new(false)}))
		w.done(c.RevisePost(ctx, warned.ID, client.PostPatch{Media: new(picture())}))
		w.same("true true", sure(c.GetPost(ctx, bare.ID)).Sensitive, sure(c.GetPost(ctx, warned.ID)).Sensitive)
	})
}

func TestARecipientOfAFollowersOnlyPostIsToldOfItAndOfItsEnd(t *testing.T) {
	scattered.inTown(t, func(w *town) {
		ctx, ada, bob := w.t.Context(), w.as("ada", 0), w.as("bob", 0)
		hook := sure(bob.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/bob", Events: []string{"post.deleted"}}))
		now := sure(ada.Post(ctx, client.NewPost{Text: "now", Visibility: social.Followers, To: []string{"@bob"}}))
		w.done(ada.SchedulePost(ctx, client.NewPost{Text: "later, @bob@node", Visibility: social.Followers, ToMentions: true}, time.Now().Add(time.Second)))
		w.rest()
		w.same("2 2 0", len(sure(bob.Notifications(ctx, firstPage)).Items), len(sure(bob.Mentions(ctx, firstPage)).Items), len(sure(bob.Home(ctx, firstPage)).Items))
		w.refused(404, "")(w.as("mia", 0).GetPost(ctx, now.ID))
		w.done(ada.DeletePost(ctx, now.ID))
		w.rest()
		w.same("1 1", len(sure(bob.Notifications(ctx, firstPage)).Items), len(w.hooks.of(hook.URL)))
	})
}

func TestAPostOnANodeThatCannotReadTheAccountGetsItsDefaultLater(t *testing.T) {
	sharded.inTown(t, func(w *town) {
		ctx := w.t.Context()
		w.done(w.as("mia", 1).Follow(ctx, client.Me, "@ada"))
		w.done(w.as("ada", 1).SetPostingDefaults(ctx, social.PostingDefaultsPatch{Visibility: new(social.Followers)}))
		heal := w.split()
		private := sure(w.as("ada", 0).Post(ctx, client.NewPost{Text: "secret #grape"}))
		public := sure(w.as("bob", 0).Post(ctx, client.NewPost{Text: "news #grape", Key: "once"}))
		w.same("direct direct", private.Visibility, public.Visibility)
		heal()

		texts := func(posts []social.Post) string {
			var all []string
			for _, p := range posts {
				all = append(all, string(p.Visibility)+" "+p.Text)
			}
			return strings.Join(all, ", ")
		}
		visitor := w.as("", 0)
		w.same("followers secret #grape", texts(sure(w.as("mia", 0).Home(ctx, firstPage)).Items))
		w.refused(404, "")(visitor.GetPost(ctx, private.ID))
		w.same("public news #grape", texts(sure(visitor.Public(ctx, firstPage)).Items))
		w.same("public news #grape", texts(sure(visitor.Tagged(ctx, "grape", firstPage)).Items))
		w.same("1", len(sure(visitor.SearchPosts(ctx, social.Search{Query: "news"}, firstPage)).Items))

		w.done(w.as("ada", 0).DeletePost(ctx, private.ID))
		w.rest()
		w.same("", texts(sure(w.as("mia", 0).Home(ctx, firstPage)).Items))
	})
}
