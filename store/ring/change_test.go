package ring_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"grapevine/p2p"
	"grapevine/store/ring"
)

func TestAnnouncingAChangeMovesNothing(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		v := drawView(t)
		announced := v.Clone()
		announced.Set(rapid.SampledFrom(v.Members()).Draw(t, "member").Announce(drawRole(t)))
		announced.AnnounceCopies(rapid.IntRange(1, 5).Draw(t, "announced copies"))
		if moves := ring.Plan(v, announced); len(moves) > 0 {
			t.Fatalf("moves %v", moves)
		}
	})
}

// Only the nodes that will own a partition copy it for one new weight, however small the change.
func TestANewWeightIsPreparedOnlyByTheNewOwners(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		v := drawView(t).Settled()
		m := rapid.SampledFrom(v.Members()).Draw(t, "member")
		v.Set(m.Announce(ring.Role{Weight: rapid.Uint32Range(0, 400).Draw(t, "next weight"), Zone: m.Zone}))
		now, next := ring.New(v), ring.New(v.Settled())
		for _, p := range partitions(now) {
			if slices.ContainsFunc(now.FutureOwners(p), func(id p2p.NodeID) bool { return !next.Owns(id, p) }) {
				t.Fatalf("partition %d: %v prepare, and %v will own it", p, now.FutureOwners(p), next.Owners(p))
			}
		}
	})
}

func TestAnnouncingTheCurrentValueCancelsAChange(t *testing.T) {
	t.Parallel()
	pending := cluster(5, nil)
	m, _ := pending.Member(node(0))
	changing := m.Announce(ring.Role{})
	pending.Set(changing)
	pending.AnnounceCopies(5)
	cancelled := pending.Clone()
	cancelled.Set(changing.Announce(m.Role()))
	cancelled.AnnounceCopies(3)
	if _, err := pending.Merge(cancelled); err != nil {
		t.Fatal(err)
	}
	if moves := ring.Plan(cluster(5, nil), pending.Settled()); len(moves) > 0 {
		t.Errorf("moves %v", moves)
	}
}

func TestAMemberThatIsGoneStaysSoWhenOthersChangeItsRole(t *testing.T) {
	t.Parallel()
	v := cluster(4, nil)
	m, _ := v.Member(node(0))
	v = with(v, m.Node, ring.Gone)
	if v.Set(m.Announce(ring.Role{}).Complete()) {
		t.Error("it is back")
	}
}

func TestAViewWithoutChangesKeepsItsEncoding(t *testing.T) {
	t.Parallel()
	v := ring.NewView(ring.Cluster{ID: "c"})
	v.Set(ring.Member{Node: "n", Replica: 9, State: ring.Leaving, Weight: 100, Zone: "z", Epoch: 2})
	const want = "\x01\x01c\x08\x03\x01" + "\x01n\x00\x00\x00\x00\x00\x00\x00\x09\x02\x64\x01z\x02"
	if got := string(v.Append(nil)); got != want {
		t.Errorf("got %q", got)
	}
}
