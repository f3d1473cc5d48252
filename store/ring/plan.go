package ring

import (
	"cmp"
	"slices"

	"grapevine/p2p"
	"grapevine/store"
)

// Move is the transfer of one copy of a partition.
type Move struct {
	Partition store.Partition
	// From is the node that gives up its copy, or "" if the partition had too few copies before.
	From p2p.NodeID
	// To is the node that takes over the copy, or "" if too few members remain.
	To p2p.NodeID
}

// Plan returns the moves when the view changes from one to another of the same cluster,
// ascending by partition. It compares owners only. To include pending
// changes, pass the result of Settled.
func Plan(from, to *View) []Move {
	before, after := New(from), New(to)
	var moves []Move
	for i := range before.owners {
		old, now := before.owners[i], after.owners[i]
		gives, takes := without(old, now), without(now, old)
		for n := range max(len(gives), len(takes)) {
			moves = append(moves, Move{store.Partition(i), at(gives, n), at(takes, n)})
		}
	}
	return moves
}

// Load is the sum of a plan's moves to and from one node.
type Load struct {
	Node       p2p.NodeID
	Takes      int   // partitions that it takes over
	Gives      int   // partitions that it gives up
	TakesBytes int64 // of rows, according to size
	GivesBytes int64
}

// Loads returns the sums of moves by node, ascending by Node. size returns the bytes of
// one copy of a partition.
func Loads(moves []Move, size func(store.Partition) int64) []Load {
	sums := map[p2p.NodeID]*Load{}
	of := func(id p2p.NodeID) *Load {
		if sums[id] == nil {
			sums[id] = &Load{Node: id}
		}
		return sums[id]
	}
	for _, m := range moves {
		if m.To != "" {
			l := of(m.To)
			l.Takes++
			l.TakesBytes += size(m.Partition)
		}
		if m.From != "" {
			l := of(m.From)
			l.Gives++
			l.GivesBytes += size(m.Partition)
		}
	}
	out := make([]Load, 0, len(sums))
	for _, l := range sums {
		out = append(out, *l)
	}
	slices.SortFunc(out, func(a, b Load) int { return cmp.Compare(a.Node, b.Node) })
	return out
}

// without returns the ids of a that are not in b, in the order of a.
func without(a, b []p2p.NodeID) (out []p2p.NodeID) {
	for _, id := range a {
		if !slices.Contains(b, id) {
			out = append(out, id)
		}
	}
	return out
}

// at returns ids[i], or "" beyond the end.
func at(ids []p2p.NodeID, i int) p2p.NodeID {
	if i < len(ids) {
		return ids[i]
	}
	return ""
}
