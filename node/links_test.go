package node_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/schema"
)

// ownersOf returns the numbers of the nodes that own an account.
func (w *community) ownersOf(name string) (owners []int) {
	ring := w.nodes[0].Store().Ring()
	ids := ring.Owners(ring.PartitionOf(schema.User(mustValue(w.as(name, 0).User(w.t.Context(), "me")).ID).Slot))
	for i, n := range w.nodes {
		if slices.Contains(ids, n.id) {
			owners = append(owners, i)
		}
	}
	return owners
}

func TestDeletionAndLogoutApplyEverywhereWithOneOwnerCutOff(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*simnet.Network, p2p.NodeID, p2p.NodeID){"cut": (*simnet.Network).Cut, "silent": (*simnet.Network).Sever} {
		t.Run(name, func(t *testing.T) {
			sharded.withCommunity(t, func(w *community) {
				ctx, owners, post := w.t.Context(), w.ownersOf("ada"), w.postText("ada", 0, "regret")
				fail(w.net, w.nodes[owners[0]].id, w.nodes[owners[1]].id)
				fail(w.net, w.nodes[owners[0]].id, w.nodes[owners[2]].id)
				w.settle()
				for node := range w.nodes {
					w.succeeds(w.as("ada", node).GetPost(ctx, post))
				}
				began := time.Now()
				w.succeeds(w.as("ada", owners[1]).DeletePost(ctx, post))
				w.succeeds(w.as("ada", owners[1]).LogOut(ctx))
				if took := time.Since(began); took > 200*time.Millisecond {
					t.Errorf("they took %v", took)
				}
				for node := range w.nodes {
					w.refused(http.StatusNotFound, "")(w.as("bob", node).GetPost(ctx, post))
					w.refused(http.StatusUnauthorized, "")(w.as("ada", node).Post(ctx, client.NewPost{Text: "revoked"}))
				}
			})
		})
	}
}

func TestBlocksMutesAndRemovedRepostsApplyEverywhereOnceAcknowledged(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx := w.t.Context()
		w.succeeds(w.as("ada", 0).Follow(ctx, "me", "@mia"))
		ofAda, ofBob, ofMia := w.postText("ada", 0, "figs"), w.postText("bob", 0, "grapes"), w.postText("mia", 0, "olives")
		everywhere := func(what string, want bool, is func(node int) bool) {
			t.Helper()
			for node := range w.nodes {
				if is(node) != want {
					t.Fatalf("node %d: %s is %v", node, what, !want)
				}
			}
		}
		sees := func(name, post string) func(int) bool {
			return func(node int) bool { return errorOf(w.as(name, node).GetPost(ctx, post)) == nil }
		}
		inHome := func(node int) bool { return len(mustValue(w.as("ada", node).Home(ctx, firstPage)).Items) > 1 }
		reposted := func(node int) bool { return mustValue(w.as("ada", node).GetPost(ctx, ofMia)).Viewer.Reposted }
		for i := range 25 { // more changes than are pushed to caches at once
			ada := w.as("ada", i%5)
			w.succeeds(ada.BlockUser(ctx, "me", "@bob"))
			everywhere("the blocker's view", false, sees("ada", ofBob))
			everywhere("the blocked account's view", false, sees("bob", ofAda))
			w.succeeds(ada.UnblockUser(ctx, "me", "@bob"))
			w.succeeds(w.as("bob", (i+1)%5).Befriend(ctx, "me", "@ada"))
			everywhere("the former blocker's view", true, sees("ada", ofBob))

			w.succeeds(ada.MuteUser(ctx, "me", "@mia"))
			everywhere("a muted post", false, inHome)
			w.succeeds(ada.UnmuteUser(ctx, "me", "@mia"))
			everywhere("an unmuted post", true, inHome)

			w.succeeds(ada.Repost(ctx, ofMia))
			w.succeeds(ada.Unrepost(ctx, ofMia))
			everywhere("a removed repost", false, reposted)
			time.Sleep(150 * time.Millisecond) // fan-out has finished with this unblock before the next block
		}
	})
}

func TestPostsMergedOnReadAreAsFreshAsOtherCachedRows(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx := w.t.Context()
		for i := range 8 {
			tag := fmt.Sprint("grape", i)
			w.succeeds(w.as("ada", 0).FollowTag(ctx, tag))
			w.settle()
			w.succeeds(w.as("ada", 0).Home(ctx, firstPage))
			time.Sleep(1100 * time.Millisecond) // without a lease, nothing is pushed
			w.succeeds(w.as("bob", 1).Post(ctx, client.NewPost{Text: "#" + tag}))
			time.Sleep(300 * time.Millisecond)
			w.equal(fmt.Sprint(i+1), len(mustValue(w.as("ada", 0).Home(ctx, firstPage)).Items))
		}
	})
}
