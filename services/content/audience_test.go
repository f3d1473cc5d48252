package content_test

import (
	"bytes"
	"image"
	"image/png"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestNativeAPIPostsGetAccountDefaults(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, carol := w.T.Context(), w.SignUp(0, "carol")
		w.Expect(http.StatusOK, 0, carol, "PATCH", "/v1/users/me/posting-defaults", map[string]any{"visibility": "followers", "language": "de", "sensitive": true}, nil)
		var plain, chosen social.Post
		w.Expect(http.StatusCreated, 0, carol, "POST", "/v1/posts", map[string]any{"text": "x"}, &plain)
		w.Equal("followers de true", plain.Visibility, plain.Language, plain.Sensitive)
		w.Refused(404, "")(w.As("bob", 0).GetPost(ctx, plain.ID))
		w.Expect(http.StatusCreated, 0, carol, "POST", "/v1/posts", map[string]any{"text": "x", "visibility": "public", "language": "", "sensitive": false}, &chosen)
		w.Equal("public  false", chosen.Visibility, chosen.Language, chosen.Sensitive)
	})
}

func TestImageWithContentWarningIsSensitive(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, carol := w.T.Context(), w.SignUp(0, "carol")
		w.Tokens["carol"] = carol.Session.Token
		c := w.As("carol", 0)
		picture := func() []string {
			var file bytes.Buffer
			w.Succeeds(png.Encode(&file, image.NewGray(image.Rect(0, 0, 3, 2))))
			return []string{testenv.Must(c.Upload(ctx, &file, "")).ID}
		}
		w.Equal("true", testenv.Must(c.Post(ctx, client.NewPost{Media: picture(), ContentWarning: "food"})).Sensitive)
		bare, warned := testenv.Must(c.Post(ctx, client.NewPost{Media: picture()})), testenv.Must(c.Post(ctx, client.NewPost{Text: "x", ContentWarning: "food"}))
		w.Equal("false false", bare.Sensitive, warned.Sensitive)
		w.Succeeds(c.EditPost(ctx, bare.ID, client.PostPatch{ContentWarning: new("food"), Sensitive: new(false)}))
		w.Succeeds(c.EditPost(ctx, warned.ID, client.PostPatch{Media: new(picture())}))
		w.Equal("true true", testenv.Must(c.GetPost(ctx, bare.ID)).Sensitive, testenv.Must(c.GetPost(ctx, warned.ID)).Sensitive)
	})
}

func TestRecipientOfFollowersOnlyPostIsNotifiedOfPostAndDeletion(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		hook := testenv.Must(bob.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/bob", Events: []string{"post.deleted"}}))
		now := testenv.Must(ada.Post(ctx, client.NewPost{Text: "now", Visibility: social.Followers, To: []string{"@bob"}}))
		w.Succeeds(ada.SchedulePost(ctx, client.NewPost{Text: "later, @bob@node", Visibility: social.Followers, ToMentions: true}, time.Now().Add(time.Second)))
		w.Settle()
		notified := testenv.Must(bob.Notifications(ctx, social.PageRequest{}, client.NotificationOptions{}))
		w.Equal("2 2 0", len(notified.Items), len(testenv.Must(bob.Mentions(ctx, social.PageRequest{})).Items),
			len(testenv.Must(bob.Home(ctx, social.PageRequest{})).Items))
		w.Refused(404, "")(w.As("mia", 0).GetPost(ctx, now.ID))
		w.Succeeds(ada.DeletePost(ctx, now.ID))
		w.Settle()
		notified = testenv.Must(bob.Notifications(ctx, social.PageRequest{}, client.NotificationOptions{}))
		w.Equal("1 1", len(notified.Items), len(w.Hooks.Of(hook.URL)))
	})
}

func TestPostsStayLocalByDefault(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.PublicURL = "https://tea.example" }
		for i := range w.Nodes {
			w.Crash(i)
			w.Start(i)
			w.Converge()
		}
		w.Succeeds(w.Operator().ChangeSettings(ctx, social.SettingsPatch{Federation: new(social.FederationOpen)}))
		carol := w.SignUp(0, "carol")
		w.Expect(http.StatusOK, 0, carol, "PATCH", "/v1/users/me/posting-defaults", map[string]bool{"local_only": true}, nil)
		for path, text := range map[string]string{"/v1/posts": "text", "/api/v1/statuses": "status"} {
			isLocal := func(more string) bool {
				reply := w.Send(0, carol, "POST", path, `{"`+text+`":"x"`+more+`}`)
				w.Equal("2", reply.Code/100)
				return strings.Contains(reply.Body.String(), `"local_only":true`)
			}
			w.Equal("true false false", isLocal(""), isLocal(`,"local_only":false`), isLocal(`,"visibility":"direct"`))
		}
	})
}
