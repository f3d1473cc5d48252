package e2e_test

import (
	"fmt"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func textsOf(posts []social.Post) (texts []string) {
	for _, p := range posts {
		texts = append(texts, p.Text)
	}
	return texts
}

func TestAuthorsDecideWhatIsInTheirThreads(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 1)
		reply := func(name, text, to string) (social.Post, error) {
			return w.As(name, 0).Post(ctx, client.NewPost{Text: text, ReplyTo: to})
		}
		root := w.PostText("ada", 0, "a question for @mia")
		thread := func(viewer, want string) {
			w.T.Helper()
			w.Settle()
			for i := range w.Nodes {
				w.Equal(want, textsOf(testenv.Must(w.As(viewer, i).Thread(ctx, root, social.PageRequest{})).Descendants))
			}
		}
		rude, dull := testenv.Must(reply("bob", "rude", root)).ID, testenv.Must(reply("mia", "dull", root)).ID
		w.Refused(403, "")(w.As("bob", 0).HideReply(ctx, dull))
		thread(simcluster.Visitor, "[rude dull]")
		heal := w.Split()
		w.Succeeds(ada.BlockUser(ctx, client.Me, "@bob"))
		heal()
		w.Succeeds(w.As("bob", 0).EditPost(ctx, rude, "ruder"))
		w.Succeeds(reply("bob", "more", rude))
		w.Succeeds(reply("bob", "sideways", dull))
		thread(simcluster.Visitor, "[dull]")
		w.Equal("[]", testenv.Must(w.As("mia", 2).Thread(ctx, rude, social.PageRequest{})).Ancestors)

		heal = w.Split()
		w.Succeeds(ada.HideReply(ctx, dull), ada.SetReplyPolicy(ctx, root, social.ReplyFollowers))
		heal()
		thread("mia", "[]")
		thread("ada", "[dull]")
		w.Succeeds(ada.UnhideReply(ctx, dull))
		w.Join("eve")
		w.Refused(403, "followers")(reply("eve", "no", root))
		w.Succeeds(w.As("eve", 3).Follow(ctx, client.Me, "@ada"))
		w.Succeeds(reply("eve", "following", root))
		w.Succeeds(ada.SetReplyPolicy(ctx, root, social.ReplyMentioned))
		w.Settle()
		w.Refused(403, "mentions")(reply("eve", "no", root))
		w.Succeeds(reply("mia", "mentioned", root))
		thread(simcluster.Visitor, "[dull following mentioned]")
	})
}

func TestOldPostsAreDeletedSlowlyWithExceptions(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		post := func(text string) string { return testenv.Must(ada.Post(ctx, client.NewPost{Text: text})).ID }
		left := func() []string {
			return textsOf(testenv.Must(ada.UserPosts(ctx, client.Me, social.PageRequest{Limit: 100})).Items)
		}
		w.Succeeds(ada.Pin(ctx, post("pinned")), ada.Bookmark(ctx, post("saved")), ada.Like(ctx, post("liked")), w.As("bob", 0).Repost(ctx, post("popular")))
		direct := testenv.Must(ada.Post(ctx, simcluster.DirectPost("direct", "@bob"))).ID
		w.Succeeds(ada.Repost(ctx, w.PostText("bob", 0, "reposted")))
		for range 11 {
			post("old")
		}
		advanceClocks(w, 48*time.Hour)
		post("new")
		w.Succeeds(ada.SetAutoDelete(ctx, social.AutoDelete{Days: 1, KeepReposts: 1}))
		all, owner := len(left()), w.OwnersOf("ada")[0]
		w.Crash(owner) // it may know of a bookmark
		time.Sleep(3 * time.Minute)
		w.Equal(fmt.Sprint(all), len(left()))
		w.Start(owner)
		for range 20 {
			time.Sleep(10 * time.Second)
			now := len(left())
			if all-now > 10 {
				w.T.Errorf("%d posts were deleted at once", all-now)
			}
			all = now
		}
		w.Equal("[new direct popular liked saved pinned]", left())
		advanceClocks(w, 48*time.Hour)
		w.Equal("[direct popular liked saved pinned]", left())
		w.Succeeds(ada.GetPost(ctx, direct))
	})
}
