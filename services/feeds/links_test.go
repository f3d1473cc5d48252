package feeds_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestDeletionAndLogoutApplyEverywhereWithOneOwnerCutOff(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*simnet.Network, p2p.NodeID, p2p.NodeID){"cut": (*simnet.Network).Cut, "silent": (*simnet.Network).Sever} {
		t.Run(name, func(t *testing.T) {
			simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
				ctx, owners, post := w.T.Context(), w.OwnersOf("ada"), w.PostText("ada", 0, "regret")
				fail(w.Net, w.Nodes[owners[0]].Name, w.Nodes[owners[1]].Name)
				fail(w.Net, w.Nodes[owners[0]].Name, w.Nodes[owners[2]].Name)
				w.Settle()
				for node := range w.Nodes {
					w.Succeeds(w.As("ada", node).GetPost(ctx, post))
				}
				began := time.Now()
				w.Succeeds(w.As("ada", owners[1]).DeletePost(ctx, post))
				w.Succeeds(w.As("ada", owners[1]).LogOut(ctx))
				if took := time.Since(began); took > 200*time.Millisecond {
					t.Errorf("they took %v", took)
				}
				for node := range w.Nodes {
					w.Refused(http.StatusNotFound, "")(w.As("bob", node).GetPost(ctx, post))
					w.Refused(http.StatusUnauthorized, "")(w.As("ada", node).Post(ctx, client.NewPost{Text: "revoked"}))
				}
			})
		})
	}
}

func TestBlocksMutesAndRemovedRepostsApplyEverywhereOnceAcknowledged(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Succeeds(w.As("ada", 0).Follow(ctx, "me", "@mia"))
		ofAda, ofBob, ofMia := w.PostText("ada", 0, "figs"), w.PostText("bob", 0, "grapes"), w.PostText("mia", 0, "olives")
		everywhere := func(what string, want bool, is func(node int) bool) {
			t.Helper()
			for node := range w.Nodes {
				if is(node) != want {
					t.Fatalf("node %d: %s is %v", node, what, !want)
				}
			}
		}
		sees := func(name, post string) func(int) bool {
			return func(node int) bool { return simcluster.ErrorOf(w.As(name, node).GetPost(ctx, post)) == nil }
		}
		inHome := func(node int) bool {
			return len(testenv.Must(w.As("ada", node).Home(ctx, social.PageRequest{})).Items) > 1
		}
		reposted := func(node int) bool { return testenv.Must(w.As("ada", node).GetPost(ctx, ofMia)).Viewer.Reposted }
		for i := range 25 { // more changes than are pushed to caches at once
			ada := w.As("ada", i%5)
			w.Succeeds(ada.BlockUser(ctx, "me", "@bob"))
			everywhere("the blocker's view", false, sees("ada", ofBob))
			everywhere("the blocked account's view", false, sees("bob", ofAda))
			w.Succeeds(ada.UnblockUser(ctx, "me", "@bob"))
			w.Succeeds(w.As("bob", (i+1)%5).Befriend(ctx, "me", "@ada"))
			everywhere("the former blocker's view", true, sees("ada", ofBob))

			w.Succeeds(ada.MuteUser(ctx, "me", "@mia"))
			everywhere("a muted post", false, inHome)
			w.Succeeds(ada.UnmuteUser(ctx, "me", "@mia"))
			everywhere("an unmuted post", true, inHome)

			w.Succeeds(ada.Repost(ctx, ofMia, ""))
			w.Succeeds(ada.Unrepost(ctx, ofMia))
			everywhere("a removed repost", false, reposted)
			time.Sleep(150 * time.Millisecond) // fan-out has finished with this unblock before the next block
		}
	})
}

func TestPostsMergedOnReadAreAsFreshAsOtherCachedRows(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		for i := range 8 {
			tag := fmt.Sprint("grape", i)
			w.Succeeds(w.As("ada", 0).FollowTag(ctx, tag))
			w.Settle()
			w.Succeeds(w.As("ada", 0).Home(ctx, social.PageRequest{}))
			time.Sleep(1100 * time.Millisecond) // without a lease, nothing is pushed
			w.Succeeds(w.As("bob", 1).Post(ctx, client.NewPost{Text: "#" + tag}))
			time.Sleep(300 * time.Millisecond)
			w.Equal(fmt.Sprint(i+1), len(testenv.Must(w.As("ada", 0).Home(ctx, social.PageRequest{})).Items))
		}
	})
}
