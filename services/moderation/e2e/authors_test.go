package e2e_test

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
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
		w.Succeeds(w.As("bob", 0).EditPost(ctx, rude, client.PostPatch{Text: "ruder"}))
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
		w.Succeeds(ada.Pin(ctx, post("pinned")), ada.Bookmark(ctx, post("saved")), ada.Like(ctx, post("liked")))
		w.Succeeds(w.As("bob", 0).Repost(ctx, post("popular"), ""))
		direct := testenv.Must(ada.Post(ctx, simcluster.DirectPost("direct", "@bob"))).ID
		w.Succeeds(ada.Repost(ctx, w.PostText("bob", 0, "reposted"), ""))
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

func postsOf(w *simcluster.Simulation, name string) []string {
	return textsOf(testenv.Must(w.As(name, 0).UserPosts(w.T.Context(), client.Me, social.PageRequest{})).Items)
}

func TestAFanWhoIsSuspendedOrUnreachableStillKeepsAPost(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		w.Succeeds(bob.Like(ctx, w.PostText("ada", 0, "liked")), bob.Repost(ctx, w.PostText("ada", 0, "reposted"), ""))
		w.PostText("ada", 0, "ignored")
		advanceClocks(w, 48*time.Hour)
		w.Moderate(0, social.NewAction{Action: social.ActSuspend, User: "@bob"})
		w.Settle()
		rule := social.AutoDelete{Days: 1, KeepLikes: 1, KeepReposts: 1}
		w.Equal("1", testenv.Must(ada.CountAutoDelete(ctx, rule)))
		w.Equal("3", testenv.Must(ada.CountAutoDelete(ctx, social.AutoDelete{Days: 1})))

		other := 1
		for slices.Contains(w.OwnersOf("ada"), other) {
			other++
		}
		w.Crash(other) // it may have a like
		w.Succeeds(ada.SetAutoDelete(ctx, rule))
		time.Sleep(4 * time.Minute)
		w.Equal("[ignored reposted liked]", postsOf(w, "ada"))
		w.Start(other)
		time.Sleep(3 * time.Minute)
		w.Equal("[reposted liked]", postsOf(w, "ada"))
	})
}

// slowReader pauses for as long as the automatic deletion takes to begin.
type slowReader struct{}

func (slowReader) Read([]byte) (int, error) {
	time.Sleep(4 * time.Minute)
	return 0, io.EOF
}

func TestAutomaticDeletionWaitsForThePinsOfAnImport(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		w.Succeeds(bob.Pin(ctx, w.PostText("bob", 0, "pinned")), bob.Like(ctx, w.PostText("bob", 0, "liked")))
		w.PostText("bob", 0, "old")
		var archive bytes.Buffer
		w.Succeeds(bob.Export(ctx, client.Me, "", &archive))
		advanceClocks(w, 48*time.Hour)
		w.Succeeds(ada.SetAutoDelete(ctx, social.AutoDelete{Days: 1}))

		cutOff := archive.String()[:strings.Index(archive.String(), `{"type":"pin"`)]
		filler := strings.Repeat(`{"type":"like","post":"`+social.NewID(0, time.Now())+`"}`+"\n", 200) // ends a batch
		rest := archive.String()[len(cutOff):]
		file := io.MultiReader(strings.NewReader(cutOff+filler), slowReader{}, strings.NewReader(rest))
		w.Succeeds(ada.Import(ctx, client.Me, "", file))
		time.Sleep(2 * time.Minute)
		w.Equal("[liked pinned]", postsOf(w, "ada"))
	})
}

func TestAnImportedReplyObeysTheReplyPolicy(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		root := w.PostText("ada", 0, "a question")
		reply := testenv.Must(bob.Post(ctx, client.NewPost{Text: "rude", ReplyTo: root})).ID
		var archive bytes.Buffer
		w.Succeeds(bob.Export(ctx, client.Me, "", &archive))
		w.Succeeds(bob.DeletePost(ctx, reply), ada.SetReplyPolicy(ctx, root, social.ReplyMentioned))
		w.Settle()
		w.Equal("1", testenv.Must(w.As("mia", 0).Import(ctx, client.Me, "", &archive)).Posts)
		w.Settle()
		thread := testenv.Must(ada.Thread(ctx, root, social.PageRequest{}))
		w.Equal("[] 0", textsOf(thread.Descendants), thread.Post.Counts.Replies)
	})
}

func TestAHiddenReplyStaysHiddenWhileTheNodesOfItsHostAreDown(t *testing.T) {
	simcluster.Layout{Nodes: 6, Copies: 1}.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, host := w.T.Context(), w.OwnersOf("ada")[0]
		var others []string
		for i := 0; len(others) < 2; i++ {
			name := fmt.Sprint("guest", i)
			if w.Join(name); w.OwnersOf(name)[0] != host {
				others = append(others, name)
			}
		}
		line := []string{w.PostText("ada", 0, "a question")}
		for depth := range 45 { // more than a page shows above a post
			reply := client.NewPost{Text: "deeper", ReplyTo: line[depth]}
			line = append(line, testenv.Must(w.As(others[depth%2], 0).Post(ctx, reply)).ID)
		}
		w.Succeeds(w.As("ada", 0).HideReply(ctx, line[45]))
		w.Settle()
		reader := w.As(simcluster.Visitor, (host+1)%len(w.Nodes))
		w.Equal("[]", testenv.Must(reader.Thread(ctx, line[44], social.PageRequest{})).Descendants)
		w.Crash(host)
		time.Sleep(time.Minute)
		for _, page := range []social.PageRequest{{}, {AuthorFirst: true}} {
			thread := testenv.Must(w.As(simcluster.Visitor, (host+2)%len(w.Nodes)).Thread(ctx, line[44], page))
			w.Equal("[] true", textsOf(thread.Descendants), thread.Partial)
		}
	})
}
