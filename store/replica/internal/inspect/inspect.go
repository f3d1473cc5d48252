// Package inspect describes a node's copies of the partitions for operators, metrics and tests. It
// is read-only and sends no requests to other nodes.
package inspect

import (
	"slices"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// Node is the part of the store that this package uses.
type Node interface {
	// Ring returns the current placement, or nil before this node has joined.
	Ring() *ring.Ring
	// Alive reports whether a node can be reached.
	Alive(p2p.NodeID) bool
	// State returns the state of this node's copy of a partition. It is cheap.
	State(store.Partition) State
	// VectorSum returns a hash of a partition's version vector.
	VectorSum(store.Partition) uint64
	// Lagging returns the peers that store a partition and may lack writes of this node's copy.
	Lagging(store.Partition) []p2p.NodeID
}

// State is the state of one copy at one moment.
type State struct {
	Stored    bool // the ring gives this node a copy
	Ready     bool // it has caught up
	Complete  bool // it has caught up at some time
	Lost      bool // it is not complete, nor is that of any reachable member
	Dropping  bool // its entries are being deleted
	HintBytes int64
	Writes    uint64 // dots applied
	Rows      int
	Bytes     int64     // of the rows
	Marks     int       // rows with recorded removals
	Log       int       // entries in the log of dots
	Transfer  *Progress // or nil
}

func (s State) hasData() bool { return s.Rows > 0 || s.Writes > 0 }

// PartitionStatus describes one partition as this node sees it.
type PartitionStatus struct {
	ID         store.Partition
	First      store.Slot
	Last       store.Slot
	Owners     []p2p.NodeID // in order of preference
	Coming     []p2p.NodeID
	Leader     p2p.NodeID   // the first reachable owner, or empty
	Stored     bool         // the ring assigns this node a copy
	CaughtUp   bool         // and serves reads from it
	Incomplete bool         // this copy has never been complete
	Lost       bool         // nor has any other on a reachable member, so the partition is unavailable
	Hint       bool         // kept for the owners, as a hint
	Moved      bool         // others own it now; kept until every owner has proved its own copy
	Writes     uint64       // dots applied
	Rows       int          // stored here, including invisible ones
	Bytes      int64        // of these rows
	Log        int          // writes that some owner may still lack
	HeldBack   []p2p.NodeID // the members that may lack them
	Transfer   *Transfer    // in progress to this node, or nil
	VectorSum  uint64       // equal for equal version vectors
}

// Totals sums up what this node stores in addition to the rows of its own partitions.
type Totals struct {
	LogEntries int64 // writes that some owner may still lack
	Marks      int64 // rows with recorded removals
	Hints      int64 // partitions kept as hints
	HintBytes  int64 // of the writes accepted as hints
	Moved      int64 // partitions that others own now and that are not dropped yet
	MovedBytes int64 // of their rows
}

// Sum returns the totals over all partitions.
func Sum(n Node) (t Totals) {
	r := n.Ring()
	if r == nil {
		return t
	}
	for i := range r.Partitions() {
		s := n.State(store.Partition(i))
		t.LogEntries += int64(s.Log)
		t.Marks += int64(s.Marks)
		switch {
		case s.Stored || !s.hasData():
		case s.HintBytes > 0:
			t.Hints++
			t.HintBytes += s.HintBytes
		default:
			t.Moved++
			t.MovedBytes += s.Bytes
		}
	}
	return t
}

// Status describes all partitions. It returns nil before the node has joined.
func Status(n Node) []PartitionStatus {
	r := n.Ring()
	if r == nil {
		return nil
	}
	all := make([]PartitionStatus, r.Partitions())
	for i := range all {
		all[i] = describe(n, r, store.Partition(i))
	}
	return all
}

func describe(n Node, r *ring.Ring, p store.Partition) PartitionStatus {
	s := n.State(p)
	st := PartitionStatus{ID: p, Owners: r.Owners(p), Coming: r.FutureOwners(p), Stored: s.Stored}
	st.First, st.Last = r.Slots(p)
	if i := slices.IndexFunc(st.Owners, n.Alive); i >= 0 {
		st.Leader = st.Owners[i]
	}
	if !s.Stored && !s.hasData() && !s.Dropping {
		return st
	}
	st.VectorSum = n.VectorSum(p)
	st.CaughtUp = s.Stored && s.Ready
	st.Incomplete = s.Stored && !s.Complete
	st.Lost = s.Stored && s.Lost
	st.Hint = !s.Stored && s.HintBytes > 0
	st.Moved = !s.Stored && !st.Hint
	st.Writes, st.Rows, st.Bytes, st.Log = s.Writes, s.Rows, s.Bytes, s.Log
	if s.Stored && s.Log > 0 {
		st.HeldBack = n.Lagging(p)
	}
	if s.Transfer != nil {
		st.Transfer = s.Transfer.current()
	}
	return st
}
