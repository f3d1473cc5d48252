package inspect

import (
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// fakeNode has one State for each of eight partitions, which two peers own.
type fakeNode struct {
	ring   *ring.Ring
	states [8]State
	dead   p2p.NodeID
}

func (n fakeNode) Ring() *ring.Ring                   { return n.ring }
func (n fakeNode) Alive(node p2p.NodeID) bool         { return node != n.dead }
func (n fakeNode) State(p store.Partition) State      { return n.states[p] }
func (fakeNode) VectorSum(store.Partition) uint64     { return 1 }
func (fakeNode) Lagging(store.Partition) []p2p.NodeID { return []p2p.NodeID{"b"} }

func newFake(states [8]State) fakeNode {
	view := ring.NewView(ring.Cluster{ID: "test", PartitionBits: 3, Copies: 2})
	for _, node := range []p2p.NodeID{"a", "b"} {
		view.Set(ring.Member{Node: node, Replica: 1, State: ring.Active, Weight: 100, Epoch: 1})
	}
	return fakeNode{ring: ring.New(view), states: states}
}

func TestStatusAndTotalsClassifyCopies(t *testing.T) {
	t.Parallel()
	n := newFake([8]State{
		{Stored: true, Ready: true, Complete: true, Rows: 1, Bytes: 1, Log: 2, Marks: 3},
		{Stored: true},
		{Rows: 1, Bytes: 10, HintBytes: 20, Log: 1},
		{Writes: 1, Bytes: 30},
		{Dropping: true},
	})
	type kind struct{ caughtUp, incomplete, hint, moved, heldBack bool }
	want := [8]kind{{caughtUp: true, heldBack: true}, {incomplete: true}, {hint: true}, {moved: true}, {moved: true}}
	var got [8]kind
	for i, p := range Status(n) {
		got[i] = kind{p.CaughtUp, p.Incomplete, p.Hint, p.Moved, len(p.HeldBack) > 0}
	}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, want := Sum(n), (Totals{LogEntries: 3, Marks: 3, Hints: 1, HintBytes: 20, Moved: 1, MovedBytes: 30}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLeaderIsTheFirstReachableOwner(t *testing.T) {
	t.Parallel()
	n := newFake([8]State{})
	owners := n.ring.Owners(0)
	for i, dead := range owners {
		n.dead = dead
		if got := Status(n)[0].Leader; got != owners[1-i] {
			t.Errorf("without %s the leader is %q", dead, got)
		}
	}
}

func TestStatusHasACopyOfTheTransfer(t *testing.T) {
	t.Parallel()
	progress := NewProgress("a", time.Time{})
	progress.Add(1, 10)
	progress.MarkSnapshot()
	progress.Add(2, 20)
	got := Status(newFake([8]State{{Stored: true, Transfer: progress}}))[0].Transfer
	progress.Add(4, 40)
	if want := (Transfer{From: "a", Snapshot: true, Rows: 3, Bytes: 30}); *got != want {
		t.Errorf("got %+v, want %+v", *got, want)
	}
}

func TestNodeWithoutARingReportsNothing(t *testing.T) {
	t.Parallel()
	if status, totals := Status(fakeNode{}), Sum(fakeNode{}); status != nil || totals != (Totals{}) {
		t.Errorf("got %v and %+v", status, totals)
	}
}
