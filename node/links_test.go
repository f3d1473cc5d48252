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
func (w *town) ownersOf(name string) (owners []int) {
	ring := w.nodes[0].Store().Ring()
	ids := ring.Owners(ring.PartitionOf(schema.User(sure(w.as(name, 0).User(w.t.Context(), "me")).ID).Slot))
	for i, n := range w.nodes {
		if slices.Contains(ids, n.id) {
			owners = append(owners, i)
		}
	}
	return owners
}

func TestADeletionAndALogoutHoldOnEveryNodeAlthoughAnOwnerIsCutOffFromTheOthers(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*simnet.Network, p2p.NodeID, p2p.NodeID){"cut": (*simnet.Network).Cut, "silent": (*simnet.Network).Sever} {
		t.Run(name, func(t *testing.T) {
			sharded.inTown(t, func(w *town) {
				ctx, owners, post := w.t.Context(), w.ownersOf("ada"), w.says("ada", 0, "regret")
				fail(w.net, w.nodes[owners[0]].id, w.nodes[owners[1]].id)
				fail(w.net, w.nodes[owners[0]].id, w.nodes[owners[2]].id)
				w.rest()
				for node := range w.nodes {
					w.done(w.as("ada", node).GetPost(ctx, post))
				}
				began := time.Now()
				w.done(w.as("ada", owners[1]).DeletePost(ctx, post))
				w.done(w.as("ada", owners[1]).LogOut(ctx))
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

func TestBlocksMutesAndRemovedRepostsHoldOnEveryNodeOnceTheyAreAnswered(t *testing.T) {
	sharded.inTown(t, func(w *town) {
		ctx := w.t.Context()
		w.done(w.as("ada", 0).Follow(ctx, "me", "@mia"))
		ofAda, ofBob, ofMia := w.says("ada", 0, "figs"), w.says("bob", 0, "grapes"), w.says("mia", 0, "olives")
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
		inHome := func(node int) bool { return len(sure(w.as("ada", node).Home(ctx, firstPage)).Items) > 1 }
		reposted := func(node int) bool { return sure(w.as("ada", node).GetPost(ctx, ofMia)).Viewer.Reposted }
		for i := range 25 { // more changes than are pushed to caches at once
			ada := w.as("ada", i%5)
			w.done(ada.BlockUser(ctx, "me", "@bob"))
			everywhere("the blocker's view", false, sees("ada", ofBob))
			everywhere("the blocked account's view", false, sees("bob", ofAda))
			w.done(ada.UnblockUser(ctx, "me", "@bob"))
			w.done(w.as("bob", (i+1)%5).Befriend(ctx, "me", "@ada"))
			everywhere("the former blocker's view", true, sees("ada", ofBob))

			w.done(ada.MuteUser(ctx, "me", "@mia"))
			everywhere("a muted post", false, inHome)
			w.done(ada.UnmuteUser(ctx, "me", "@mia"))
			everywhere("an unmuted post", true, inHome)

			w.done(ada.Repost(ctx, ofMia))
			w.done(ada.Unrepost(ctx, ofMia))
			everywhere("a removed repost", false, reposted)
			time.Sleep(150 * time.Millisecond) // fan-out has finished with this unblock before the next block
		}
	})
}

func TestPostsThatAreMergedOnReadAreNoOlderThanOtherCachedRows(t *testing.T) {
	sharded.inTown(t, func(w *town) {
		ctx := w.t.Context()
		for i := range 8 {
			tag := fmt.Sprint("grape", i)
			w.done(w.as("ada", 0).FollowTag(ctx, tag))
			w.rest()
			w.done(w.as("ada", 0).Home(ctx, firstPage))
			time.Sleep(1100 * time.Millisecond) // without a lease, nothing is pushed
			w.done(w.as("bob", 1).Post(ctx, client.NewPost{Text: "#" + tag}))
			time.Sleep(300 * time.Millisecond)
			w.same(fmt.Sprint(i+1), len(sure(w.as("ada", 0).Home(ctx, firstPage)).Items))
		}
	})
}
