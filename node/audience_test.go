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

func TestNativeAPIPostsGetAccountDefaults(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		ctx, carol := w.t.Context(), w.signUp(0, "carol")
		w.expect(http.StatusOK, 0, carol, "PATCH", "/v1/users/me/posting-defaults", map[string]any{"visibility": "followers", "language": "de", "sensitive": true}, nil)
		var plain, chosen social.Post
		w.expect(http.StatusCreated, 0, carol, "POST", "/v1/posts", map[string]any{"text": "x"}, &plain)
		w.equal("followers de true", plain.Visibility, plain.Language, plain.Sensitive)
		w.refused(404, "")(w.as("bob", 0).GetPost(ctx, plain.ID))
		w.expect(http.StatusCreated, 0, carol, "POST", "/v1/posts", map[string]any{"text": "x", "visibility": "public", "language": "", "sensitive": false}, &chosen)
		w.equal("public  false", chosen.Visibility, chosen.Language, chosen.Sensitive)
	})
}

func TestImageWithContentWarningIsSensitive(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		ctx, carol := w.t.Context(), w.signUp(0, "carol")
		w.tokens["carol"] = carol.Session.Token
		c := w.as("carol", 0)
		picture := func() []string {
			var file bytes.Buffer
			w.succeeds(png.Encode(&file, image.NewGray(image.Rect(0, 0, 3, 2))))
			return []string{mustValue(c.Upload(ctx, &file, "")).ID}
		}
		w.equal("true", mustValue(c.Post(ctx, client.NewPost{Media: picture(), ContentWarning: "food"})).Sensitive)
		bare, warned := mustValue(c.Post(ctx, client.NewPost{Media: picture()})), mustValue(c.Post(ctx, client.NewPost{Text: "x", ContentWarning: "food"}))
		w.equal("false false", bare.Sensitive, warned.Sensitive)
		w.succeeds(c.RevisePost(ctx, bare.ID, client.PostPatch{ContentWarning: new("food"), Sensitive: new(false)}))
		w.succeeds(c.RevisePost(ctx, warned.ID, client.PostPatch{Media: new(picture())}))
		w.equal("true true", mustValue(c.GetPost(ctx, bare.ID)).Sensitive, mustValue(c.GetPost(ctx, warned.ID)).Sensitive)
	})
}

func TestRecipientOfFollowersOnlyPostIsNotifiedOfPostAndDeletion(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		ctx, ada, bob := w.t.Context(), w.as("ada", 0), w.as("bob", 0)
		hook := mustValue(bob.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/bob", Events: []string{"post.deleted"}}))
		now := mustValue(ada.Post(ctx, client.NewPost{Text: "now", Visibility: social.Followers, To: []string{"@bob"}}))
		w.succeeds(ada.SchedulePost(ctx, client.NewPost{Text: "later, @bob@node", Visibility: social.Followers, ToMentions: true}, time.Now().Add(time.Second)))
		w.settle()
		w.equal("2 2 0", len(mustValue(bob.Notifications(ctx, firstPage)).Items), len(mustValue(bob.Mentions(ctx, firstPage)).Items), len(mustValue(bob.Home(ctx, firstPage)).Items))
		w.refused(404, "")(w.as("mia", 0).GetPost(ctx, now.ID))
		w.succeeds(ada.DeletePost(ctx, now.ID))
		w.settle()
		w.equal("1 1", len(mustValue(bob.Notifications(ctx, firstPage)).Items), len(w.hooks.of(hook.URL)))
	})
}

func TestPostGetsDefaultLaterIfAccountIsUnreadable(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx := w.t.Context()
		w.succeeds(w.as("mia", 1).Follow(ctx, client.Me, "@ada"))
		w.succeeds(w.as("ada", 1).SetPostingDefaults(ctx, social.PostingDefaultsPatch{Visibility: new(social.Followers)}))
		heal := w.split()
		private := mustValue(w.as("ada", 0).Post(ctx, client.NewPost{Text: "secret #grape"}))
		public := mustValue(w.as("bob", 0).Post(ctx, client.NewPost{Text: "news #grape", Key: "once"}))
		w.equal("direct direct", private.Visibility, public.Visibility)
		heal()

		texts := func(posts []social.Post) string {
			var all []string
			for _, p := range posts {
				all = append(all, string(p.Visibility)+" "+p.Text)
			}
			return strings.Join(all, ", ")
		}
		visitor := w.as("", 0)
		w.equal("followers secret #grape", texts(mustValue(w.as("mia", 0).Home(ctx, firstPage)).Items))
		w.refused(404, "")(visitor.GetPost(ctx, private.ID))
		w.equal("public news #grape", texts(mustValue(visitor.Public(ctx, firstPage)).Items))
		w.equal("public news #grape", texts(mustValue(visitor.Tagged(ctx, "grape", firstPage)).Items))
		w.equal("1", len(mustValue(visitor.SearchPosts(ctx, social.Search{Query: "news"}, firstPage)).Items))

		w.succeeds(w.as("ada", 0).DeletePost(ctx, private.ID))
		w.settle()
		w.equal("", texts(mustValue(w.as("mia", 0).Home(ctx, firstPage)).Items))
	})
}
