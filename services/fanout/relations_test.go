package fanout_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// edge leads from one account to another, by their ids.
type edge struct{ from, to string }

func (e edge) back() edge { return edge{e.to, e.from} }

// network is a naive model of the relations between accounts.
type network struct {
	follows, agreed, blocks, mutes map[edge]bool
	posts                          map[string][]string // by author, oldest first
}

func newNetwork() *network {
	return &network{map[edge]bool{}, map[edge]bool{}, map[edge]bool{}, map[edge]bool{}, map[string][]string{}}
}

func (n *network) blocked(e edge) bool { return n.blocks[e] || n.blocks[e.back()] }

// from returns the targets of the edges that start at an account and satisfy holds, in ascending
// order.
func from(edges map[edge]bool, who string, holds func(edge) bool) []string {
	ids := []string{}
	for e := range edges {
		if edges[e] && e.from == who && (holds == nil || holds(e)) {
			ids = append(ids, e.to)
		}
	}
	slices.Sort(ids)
	return ids
}

// reversed returns the edges in the opposite direction.
func reversed(edges map[edge]bool) map[edge]bool {
	back := map[edge]bool{}
	for e, on := range edges {
		back[e.back()] = on
	}
	return back
}

func (n *network) friends(who string) []string {
	either := maps.Clone(n.follows)
	for e, on := range n.agreed {
		either[e] = either[e] || on
	}
	return from(either, who, func(e edge) bool {
		return n.follows[e] && n.follows[e.back()] || n.agreed[e] && n.agreed[e.back()]
	})
}

// home returns the newest posts in an account's home, newest first.
func (n *network) home(who string) []string {
	ids := slices.Clone(n.posts[who])
	for _, author := range from(n.follows, who, func(e edge) bool { return !n.mutes[e] }) {
		ids = append(ids, n.posts[author]...)
	}
	slices.Sort(ids)
	slices.Reverse(ids)
	return ids[:min(len(ids), social.DefaultPage)]
}

// act performs an action in the model and reports whether it is allowed.
func (n *network) act(what string, e edge) bool {
	switch what {
	case "follow", "befriend":
		if n.blocked(e) {
			return false
		}
		if what == "follow" {
			n.follows[e] = true
		} else {
			n.agreed[e] = true
		}
	case "unfollow":
		n.follows[e] = false
	case "unfriend":
		n.agreed[e], n.agreed[e.back()] = false, false
	case "block":
		n.blocks[e] = true
		for _, side := range []edge{e, e.back()} {
			n.follows[side], n.agreed[side] = false, false
		}
	case "unblock":
		n.blocks[e] = false
	case "mute":
		n.mutes[e] = true
	case "unmute":
		n.mutes[e] = false
	}
	return true
}

// do performs the same action through the services.
func (w *fixture) do(what string, e edge) error {
	befriend := func(ctx context.Context, who social.Identity, ref, other string) error {
		_, err := w.graph.Befriend(ctx, who, ref, other)
		return err
	}
	actions := map[string]func(context.Context, social.Identity, string, string) error{
		"follow": w.graph.Follow, "unfollow": w.graph.Unfollow, "befriend": befriend, "unfriend": w.graph.Unfriend,
		"block": w.graph.Block, "unblock": w.graph.Unblock, "mute": w.graph.Mute, "unmute": w.graph.Unmute,
	}
	return actions[what](w.t.Context(), social.Identity{User: e.from}, e.from, e.to)
}

// ids reads a list to its end.
func (w *fixture) ids(list func(social.PageRequest) (social.Page[social.User], error)) []string {
	w.t.Helper()
	ids := []string{}
	for pageReq := (social.PageRequest{Limit: 3}); ; {
		page, err := list(pageReq)
		w.must(err)
		for _, u := range page.Items {
			ids = append(ids, u.ID)
		}
		if pageReq.Cursor = page.Next; pageReq.Cursor == "" {
			return ids
		}
	}
}

// compare compares everything visible of an account with the model.
func (w *fixture) compare(n *network, id string) {
	w.t.Helper()
	who, ctx := social.Identity{User: id}, w.t.Context()
	requests := func(d social.RequestDirection) []string {
		return w.ids(func(c social.PageRequest) (social.Page[social.User], error) {
			return w.graph.Requests(ctx, who, id, d, c)
		})
	}
	own := func(list func(context.Context, social.Identity, string, social.PageRequest) (social.Page[social.User], error)) []string {
		return w.ids(func(c social.PageRequest) (social.Page[social.User], error) { return list(ctx, who, id, c) })
	}
	open := func(e edge) bool { return !n.agreed[e.back()] }
	for what, lists := range map[string][2][]string{
		"following": {own(w.graph.Following), from(n.follows, id, nil)},
		"followers": {own(w.graph.Followers), from(reversed(n.follows), id, nil)},
		"friends":   {own(w.graph.Friends), n.friends(id)},
		"asked":     {requests(social.Outgoing), from(n.agreed, id, open)},
		"asking":    {requests(social.Incoming), from(reversed(n.agreed), id, func(e edge) bool { return !n.agreed[e] })},
		"blocks":    {own(w.graph.Blocks), from(n.blocks, id, nil)},
		"mutes":     {own(w.graph.Mutes), from(n.mutes, id, nil)},
		"home":      {w.shown(who), n.home(id)},
	} {
		wantIDs(w.t, what+" of "+id, lists[0], lists[1])
	}
	got, err := w.graph.Counts(ctx, id)
	w.must(err)
	want := social.RelationCounts{
		Following: len(from(n.follows, id, nil)), Followers: len(from(reversed(n.follows), id, nil)), Friends: len(n.friends(id)),
	}
	if got != want {
		w.t.Errorf("counts of %s: %+v, want %+v", id, got, want)
	}
}

func TestRandomRelationsMatchNaiveModel(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			inBubble(t, func(w *fixture) { w.relateAtRandom(rand.New(rand.NewPCG(seed, 1))) })
		})
	}
}

// relateAtRandom performs random actions between accounts, sometimes before the consequences of the
// previous one are written, and periodically compares the results with the model.
func (w *fixture) relateAtRandom(random *rand.Rand) {
	w.start(newLog(w), true, nil)
	n := newNetwork()
	var ids []string
	for i := range 5 {
		ids = append(ids, w.signUp(fmt.Sprint("user", i)).User)
	}
	actions := []string{"follow", "follow", "follow", "befriend", "befriend", "unfollow", "unfriend", "block", "unblock", "mute", "unmute", "post"}
	for i := range 400 {
		e := edge{ids[random.IntN(5)], ids[random.IntN(5)]}
		what := actions[random.IntN(len(actions))]
		switch {
		case what == "post":
			n.posts[e.from] = append(n.posts[e.from], w.post(social.Identity{User: e.from}, social.NewPost{Text: "x"}))
		case e.from != e.to:
			if err, may := w.do(what, e), n.act(what, e); (err == nil) != may || err != nil && social.KindOf(err) != social.Forbidden {
				w.t.Fatalf("act %d, %s: %v, want it to be allowed: %v", i, what, err, may)
			}
		}
		if random.IntN(2) == 0 {
			synctest.Wait()
		}
		if i%40 == 39 {
			synctest.Wait()
			for _, id := range ids {
				w.compare(n, id)
			}
		}
		if w.t.Failed() {
			w.t.Fatalf("after act %d", i)
		}
	}
}

func wantNone(w *fixture, f store.Family) {
	w.t.Helper()
	if keys := w.rows.Keys(f); len(keys) > 0 {
		w.t.Errorf("family %d: %v is left", f, keys)
	}
}

// A follow that was checked before a block and written after it finds the block in the
// blocker's slot. The same holds for a friend request.
func TestARemoteFollowThatMissedALockEnds(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob, zoe := w.signUp("ann").User, w.signUp("bob").User, social.RemoteID("https://far.example/zoe")
		w.start(newLog(w), true, nil)
		w.write(schema.Set(schema.User(ann), schema.Flag(schema.FieldLocked, true)))
		tick()
		for follower, asks := range map[string]bool{bob: true, zoe: false} {
			w.write(store.Mutation{Key: schema.Following(follower, ann), Op: store.Put})
			synctest.Wait()
			rows, err := w.rows.GetMany(t.Context(), []store.Key{schema.Following(follower, ann), schema.Applied(follower, ann)})
			if w.must(err); rows[0].Exists() || rows[1].Exists() != asks {
				t.Errorf("%s follows: %t, and asks to: %t", follower, rows[0].Exists(), rows[1].Exists())
			}
		}
	})
}

func TestFollowRacingWithBlockIsRemoved(t *testing.T) {
	for _, blockFirst := range []bool{true, false} {
		t.Run(fmt.Sprint("block first: ", blockFirst), func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				w.start(newLog(w), true, nil)
				ann, bob := w.signUp("ann"), w.signUp("bob")
				id := w.post(ann, social.NewPost{Text: "x"})
				writes := []store.Key{
					schema.Following(bob.User, ann.User), schema.Agreed(bob.User, ann.User),
					schema.Following(ann.User, bob.User), schema.Agreed(ann.User, bob.User),
				}
				if blockFirst {
					w.must(w.graph.Block(w.t.Context(), ann, ann.User, bob.User))
					synctest.Wait()
				}
				for _, k := range writes {
					_, err := w.rows.Write(w.t.Context(), store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Put}}})
					w.must(err)
				}
				if !blockFirst {
					synctest.Wait()
					_, err := w.rows.Write(w.t.Context(), store.Write{Mutations: []store.Mutation{{Key: schema.Block(ann.User, bob.User), Op: store.Put}}})
					w.must(err)
				}
				synctest.Wait()
				for f := range map[store.Family]bool{
					schema.FamilyFollowing: true, schema.FamilyFollower: true, schema.FamilyAgreed: true, schema.FamilyAsked: true,
				} {
					wantNone(w, f)
				}
				wantIDs(t, "ann's home", w.shown(ann), []string{id})
				wantIDs(t, "bob's home", w.shown(bob), nil)
			})
		})
	}
}

// No worker processes any of this before all of it has happened.
func TestEndingRemovesOnlyEarlierRelations(t *testing.T) {
	for name, c := range map[string]struct {
		actions  []string // "> " are ann's, "< " are bob's
		agreed   [2]bool  // ann, bob
		followed bool     // bob follows ann
	}{
		"declined":                            {actions: []string{"<befriend", "<follow", ">unfriend"}, followed: true},
		"declined and asked again":            {actions: []string{"<befriend", ">unfriend", "<befriend"}, agreed: [2]bool{false, true}},
		"declined, then asked the other way":  {actions: []string{"<befriend", ">unfriend", ">befriend"}, agreed: [2]bool{true, false}},
		"blocked":                             {actions: []string{"<befriend", "<follow", ">block"}},
		"blocked and unblocked":               {actions: []string{"<befriend", "<follow", ">block", ">unblock"}},
		"unblocked and followed again":        {actions: []string{"<befriend", "<follow", ">block", ">unblock", "<follow"}, followed: true},
		"unblocked and asked again":           {actions: []string{"<befriend", ">block", ">unblock", "<befriend"}, agreed: [2]bool{false, true}},
		"unblocked and asked the other way":   {actions: []string{"<befriend", ">block", ">unblock", ">befriend"}, agreed: [2]bool{true, false}},
		"removed by both and asked once more": {actions: []string{"<befriend", ">befriend", ">unfriend", "<unfriend", "<befriend"}, agreed: [2]bool{false, true}},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				ann, bob := w.signUp("ann"), w.signUp("bob")
				for _, act := range c.actions {
					e := edge{ann.User, bob.User}
					if act[0] == '<' {
						e = e.back()
					}
					w.must(w.do(act[1:], e))
				}
				w.start(newLog(w), true, nil)
				synctest.Wait()
				for i, want := range []bool{c.agreed[0], c.agreed[1], c.followed, c.agreed[1]} {
					k := []store.Key{
						schema.Agreed(ann.User, bob.User), schema.Agreed(bob.User, ann.User),
						schema.Following(bob.User, ann.User), schema.Asked(ann.User, bob.User),
					}[i]
					if got := slices.Contains(w.rows.Keys(k.Family), k); got != want {
						t.Errorf("%v is there: %v", k, got)
					}
				}
			})
		})
	}
}

func TestABlockThatAnEarlierReleaseHasLeftEndsOnlyEarlierRelations(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann").User, w.signUp("bob").User
		w.must(w.do("follow", edge{bob, ann}))
		slot := schema.User(ann).Slot
		ended := store.Key{Slot: slot, Family: schema.FamilyEnded, Sort: ann + "/" + bob + "/" + ann}
		w.write(store.Mutation{Key: ended, Op: store.Put, Value: []byte{2}})
		w.must(w.do("befriend", edge{bob, ann}))
		w.start(newLog(w), true, nil)
		synctest.Wait()
		wantNone(w, schema.FamilyFollowing)
		wantNone(w, schema.FamilyEnded)
		if len(w.rows.Keys(schema.FamilyAgreed)) != 1 {
			t.Error("the later friend request is gone")
		}
	})
}

func TestRequestAfterUnfriendingDoesNotCreateFriendship(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		for _, c := range []struct {
			before func() error
			want   social.Friendship
		}{
			{func() error { return w.do("befriend", edge{bob.User, ann.User}) }, social.Friends},
			{func() error { return w.do("unfriend", edge{ann.User, bob.User}) }, social.Requested},
		} {
			w.must(c.before())
			got, err := w.graph.Befriend(t.Context(), ann, ann.User, bob.User)
			w.must(err)
			if got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		}
	})
}

func TestEndingsSurviveFailures(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		for _, e := range []edge{{ann.User, bob.User}, {bob.User, ann.User}} {
			w.must(w.do("befriend", e))
			w.must(w.do("follow", e))
		}
		synctest.Wait()
		w.must(w.do("block", edge{ann.User, bob.User}))
		calls := 0
		w.rows.Fail(func([]store.Key, bool) error {
			if calls++; calls%3 == 0 {
				return store.ErrUnavailable
			}
			return nil
		})
		time.Sleep(time.Hour)
		w.rows.Fail(nil)
		time.Sleep(time.Minute)
		synctest.Wait()
		n := newNetwork()
		n.act("block", edge{ann.User, bob.User})
		w.compare(n, ann.User)
		w.compare(n, bob.User)
	})
}

func TestADeletedAccountLeavesNoRelationBehind(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		for _, what := range []string{"befriend", "follow", "mute"} {
			w.must(w.do(what, edge{ann.User, bob.User}))
			w.must(w.do(what, edge{bob.User, ann.User}))
		}
		w.must(w.do("block", edge{ann.User, eve.User}))
		w.must(w.do("block", edge{eve.User, ann.User}))
		w.must(w.do("mute", edge{eve.User, bob.User}))
		synctest.Wait()
		w.must(w.users.Delete(t.Context(), ann, ann.User))
		synctest.Wait()
		for f := schema.FamilyAgreed; f <= schema.FamilyMutedBy; f++ {
			for _, k := range w.rows.Keys(f) {
				if owner, other, _ := schema.Split(k); owner == ann.User || other == ann.User {
					t.Errorf("family %d: %v is left", f, k)
				}
			}
		}
		wantIDs(t, "whom eve mutes", w.rowsOf(schema.FamilyMute, eve), []string{bob.User})
		if err := w.do("follow", edge{bob.User, ann.User}); !errors.As(err, new(*social.Error)) {
			t.Errorf("following a deleted account: %v", err)
		}
	})
}
