package feeds_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// homeOf returns the posts of a user's home timeline, as a node encodes them for a request without
// a session.
func homeOf(w *simcluster.Simulation, name string, node int, query string) string {
	w.T.Helper()
	var home struct{ Items json.RawMessage }
	who := &simcluster.Account{}
	who.Session.Token = w.Tokens[name]
	w.Expect(http.StatusOK, node, who, "GET", "/v1/timelines/home"+query, nil, &home)
	return string(home.Items)
}

// profileOf returns an account with its counts, likewise.
func profileOf(w *simcluster.Simulation, name string, node int, query string) string {
	w.T.Helper()
	var profile json.RawMessage
	w.Expect(http.StatusOK, node, nil, "GET", "/v1/users/@"+name+query, nil, &profile)
	return string(profile)
}

func TestRemoteRowCacheReflectsEveryChange(t *testing.T) {
	simcluster.WithCommunity(t, 6, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 1), w.As("bob", 2)
		w.Succeeds(ada.Follow(ctx, "me", "@bob"))
		post, other := w.PostText("bob", 3, "grapes"), w.PostText("bob", 4, "olives")
		moderate := func(act social.Act) func() error {
			return func() error {
				return simcluster.ErrorOf(w.As("mia", 5).Moderate(ctx, social.NewAction{Action: act, User: "@bob", Reason: "the rules"}))
			}
		}
		shown := func(node int, query string) string {
			return homeOf(w, "ada", node, query) + profileOf(w, "ada", node, query)
		}
		before := ""
		for _, change := range []struct {
			name string
			do   func() error
		}{
			{"a post", func() error { return simcluster.ErrorOf(bob.Post(ctx, client.NewPost{Text: "figs"})) }},
			{"an edit", func() error {
				return simcluster.ErrorOf(bob.EditPost(ctx, post, client.PostPatch{Text: "sour grapes"}))
			}},
			{"a like", func() error { return ada.Like(ctx, post) }},
			{"a like by another", func() error { return w.As("mia", 0).Like(ctx, post) }},
			{"a bookmark", func() error { return ada.Bookmark(ctx, post) }},
			{"a repost", func() error { return ada.Repost(ctx, post, "") }},
			{"a deletion", func() error { return bob.DeletePost(ctx, other) }},
			{"a muted word", func() error { return ada.MuteWords(ctx, "figs") }},
			{"a mute", func() error { return ada.MuteUser(ctx, "me", "@bob") }},
			{"its end", func() error { return ada.UnmuteUser(ctx, "me", "@bob") }},
			{"a suspension", moderate(social.ActSuspend)},
			{"its end", moderate(social.ActRestore)},
			{"a block", func() error { return ada.BlockUser(ctx, "me", "@bob") }},
			{"its end", func() error { return ada.UnblockUser(ctx, "me", "@bob") }},
			{"a follow", func() error { return ada.Follow(ctx, "me", "@bob") }},
			{"a follower", func() error { return w.As("mia", 0).Follow(ctx, "me", "@ada") }},
		} {
			w.Succeeds(change.do())
			time.Sleep(time.Second) // a lease
			want := shown(0, "?consistency=quorum")
			if want == before {
				w.T.Errorf("%s changes nothing", change.name)
			}
			before = want
			for node := range 2 * len(w.Nodes) {
				if got := shown(node/2, ""); got != want {
					w.T.Fatalf("after %s, node %d shows\n%s, want\n%s", change.name, node/2, got, want)
				}
			}
		}
		w.Succeeds(ada.LogOut(ctx))
		for node := range w.Nodes {
			w.Refused(http.StatusUnauthorized, "")(w.As("ada", node).Home(ctx, social.PageRequest{}))
		}
	})
}
