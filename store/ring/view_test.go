package ring_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store/ring"
)

// drawMembers generates entries that often agree in node, epoch and state.
func drawMembers(t *rapid.T) []ring.Member {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) ring.Member {
		m := ring.Member{
			Node:    node(rapid.IntRange(0, 2).Draw(t, "node")),
			Replica: causal.Replica(rapid.Uint64Range(1, 2).Draw(t, "replica")),
			State:   ring.State(rapid.IntRange(0, 3).Draw(t, "state")),
			Weight:  rapid.Uint32Range(0, 2).Draw(t, "weight"),
			Zone:    rapid.SampledFrom([]string{"", "a"}).Draw(t, "zone"),
			Epoch:   rapid.Uint64Range(0, 2).Draw(t, "epoch"),
		}
		for range rapid.IntRange(0, 2).Draw(t, "announcements") {
			m = m.Announce(drawRole(t))
		}
		return m
	}), 0, 6).Draw(t, "entries")
}

// drawMerged generates a view that has merged some entries, and may have changed its copies.
func drawMerged(t *rapid.T) *ring.View {
	v := ring.NewView(ring.Cluster{ID: "test"})
	for _, m := range drawMembers(t) {
		v.Set(m)
	}
	for range rapid.IntRange(0, 2).Draw(t, "changes of copies") {
		if v.AnnounceCopies(rapid.IntRange(2, 4).Draw(t, "copies")); rapid.Bool().Draw(t, "completed") {
			v.CompleteCopies()
		}
	}
	return v
}

func merged(t *rapid.T, a, b *ring.View) *ring.View {
	out := a.Clone()
	changed, err := out.Merge(b)
	if err != nil || changed == equal(a, out) {
		t.Fatalf("changed %v, error %v", changed, err)
	}
	return out
}

func equal(a, b *ring.View) bool {
	return bytes.Equal(a.Append(nil), b.Append(nil)) && a.Digest() == b.Digest()
}

func TestMergingViewsIsCommutativeAssociativeAndIdempotent(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := drawMerged(t), drawMerged(t), drawMerged(t)
		if !equal(merged(t, a, b), merged(t, b, a)) {
			t.Fatal("not commutative")
		}
		if !equal(merged(t, merged(t, a, b), c), merged(t, a, merged(t, b, c))) {
			t.Fatal("not associative")
		}
		if !equal(merged(t, a, a), a) {
			t.Fatal("not idempotent")
		}
	})
}

func TestAViewIsAtLeastAsHighAsThoseThatItHasMerged(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawMerged(t), drawMerged(t)
		both := merged(t, a, b)
		if both.Height().Compare(a.Height()) < 0 || both.Height().Compare(b.Height()) < 0 {
			t.Fatalf("%v and %v give %v", a.Height(), b.Height(), both.Height())
		}
	})
}

func TestEachStepOfAMemberRaisesTheView(t *testing.T) {
	t.Parallel()
	joining := ring.Member{Node: "n", Weight: 100}
	replacing := joining.Complete().Announce(ring.Role{})
	v := ring.NewView(ring.Cluster{})
	for _, m := range []ring.Member{
		joining, joining.Complete(), replacing, replacing.Complete(), {Node: "n", State: ring.Gone}, {Node: "n", Epoch: 1},
	} {
		before := v.Height()
		if v.Set(m); v.Height().Compare(before) <= 0 {
			t.Errorf("%+v takes the view from %v to %v", m, before, v.Height())
		}
	}
}

func TestAMemberMovesForwardOnly(t *testing.T) {
	t.Parallel()
	v := ring.NewView(ring.Cluster{})
	active := ring.Member{Node: "n", State: ring.Active, Weight: 100, Epoch: 1}
	steps := []struct {
		why     string
		epoch   uint64
		state   ring.State
		changes bool
	}{
		{"the first entry", 1, ring.Active, true},
		{"the same again", 1, ring.Active, false},
		{"back to joining", 1, ring.Joining, false},
		{"on to gone", 1, ring.Gone, true},
		{"back from gone", 1, ring.Active, false},
		{"anew in a later epoch", 2, ring.Joining, true},
		{"gone in an earlier epoch", 1, ring.Gone, false},
	}
	for _, s := range steps {
		m := active
		m.Epoch, m.State = s.epoch, s.state
		if v.Set(m) != s.changes {
			t.Errorf("%s: changed is %v", s.why, !s.changes)
		}
	}
	if m, ok := v.Member("n"); !ok || m.State != ring.Joining || m.Epoch != 2 {
		t.Errorf("got %+v", m)
	}
}

func TestViewsOfDifferentClustersDoNotMerge(t *testing.T) {
	t.Parallel()
	v := ring.NewView(ring.Cluster{ID: "a"})
	for _, c := range []ring.Cluster{{ID: "b"}, {ID: "a", PartitionBits: 4}, {ID: "a", Copies: 5}} {
		other := ring.NewView(c)
		other.Set(ring.Member{Node: "n"})
		if changed, err := v.Merge(other); changed || !errors.Is(err, ring.ErrOtherCluster) {
			t.Errorf("%+v: changed %v, error %v", c, changed, err)
		}
	}
	if len(v.Members()) > 0 {
		t.Error("a refused merge left members")
	}
}

func TestClusterAppliesDefaultsAndLimits(t *testing.T) {
	t.Parallel()
	if c := ring.NewView(ring.Cluster{ID: "x"}).Cluster(); c != (ring.Cluster{ID: "x", PartitionBits: 8, Copies: 3}) {
		t.Errorf("got %+v", c)
	}
	if c := ring.NewView(ring.Cluster{PartitionBits: 99, Copies: 99}).Cluster(); c.PartitionBits != 16 || c.Copies != ring.MaxCopies {
		t.Errorf("got %+v", c)
	}
}

func TestEntriesOutOfBoundsAreRefused(t *testing.T) {
	t.Parallel()
	v := ring.NewView(ring.Cluster{})
	for _, m := range []ring.Member{
		{},
		{Node: p2p.NodeID(strings.Repeat("n", ring.MaxNode+1))},
		{Node: "n", Zone: strings.Repeat("z", ring.MaxZone+1)},
		{Node: "n", State: ring.Gone + 1},
	} {
		if v.Set(m) {
			t.Errorf("took %+v", m)
		}
	}
	for i := range ring.MaxMembers {
		v.Set(ring.Member{Node: node(i), Epoch: 1})
	}
	if v.Set(ring.Member{Node: "one more"}) {
		t.Error("took one member too many")
	}
	if !v.Set(ring.Member{Node: node(0), Epoch: 2}) {
		t.Error("a full view took no news of a member it has")
	}
}

func TestTheLargestViewFitsAMessage(t *testing.T) {
	t.Parallel()
	v := ring.NewView(ring.Cluster{ID: strings.Repeat("c", ring.MaxClusterID)})
	for i := range ring.MaxMembers {
		id := string(node(i))
		v.Set(ring.Member{
			Node: p2p.NodeID(id + strings.Repeat("n", ring.MaxNode-len(id))), Replica: 1<<64 - 1,
			State: ring.Gone, Weight: 1<<32 - 1, Zone: strings.Repeat("z", ring.MaxZone), Epoch: 1<<64 - 1,
			Step: 1<<32 - 1, Changing: true, Next: ring.Role{Weight: 1<<32 - 1},
		})
	}
	if size := len(v.Append(nil)); size > p2p.MaxMessage {
		t.Errorf("%d bytes", size)
	}
}

func TestViewEncodingRoundTrip(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		v := drawMerged(t)
		encoded := v.Append(nil)
		got, rest, err := ring.ConsumeView(append(encoded, "rest"...))
		if err != nil || string(rest) != "rest" || !equal(got, v) {
			t.Fatalf("rest %q, error %v", rest, err)
		}
		for n := range encoded {
			if _, _, err := ring.ConsumeView(encoded[:n]); !errors.Is(err, ring.ErrMalformed) {
				t.Fatalf("%d of %d bytes: got %v, want ErrMalformed", n, len(encoded), err)
			}
		}
	})
}

func TestStatesHaveNames(t *testing.T) {
	t.Parallel()
	for s, want := range map[ring.State]string{
		ring.Joining: "joining", ring.Active: "active", ring.Leaving: "leaving", ring.Gone: "gone", 9: "invalid",
	} {
		if s.String() != want {
			t.Errorf("got %s, want %s", s, want)
		}
	}
}

// A decoded view, encoded again, decodes to the same view.
func FuzzConsumeView(f *testing.F) {
	f.Add(ring.NewView(ring.Cluster{ID: "empty"}).Append(nil))
	f.Add(cluster(3, nil).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		v, _, err := ring.ConsumeView(b)
		if err != nil {
			return
		}
		again, rest, err := ring.ConsumeView(v.Append(nil))
		if err != nil || len(rest) > 0 || !equal(v, again) {
			t.Fatalf("read again: rest %x, error %v", rest, err)
		}
	})
}
