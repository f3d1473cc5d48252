package replica

import (
	"slices"
	"strings"
	"sync/atomic"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// placement holds the state that this node derives from one ring view. It is immutable, except for
// ownerSet.fastest.
type placement struct {
	ring   *ring.Ring
	height ring.Height // of its view
	self   p2p.NodeID
	sets   []*ownerSet  // by partition
	own    []bool       // by partition: this node is an owner
	hold   []bool       // by partition: this node is an owner, or is becoming one
	owners []p2p.NodeID // of any partition, except this node, in id order from this node on
	// replicas has the incarnations of the members that are not gone.
	replicas map[causal.Replica]bool
	// members has their ids.
	members map[p2p.NodeID]bool
	// isSmall means that there are at most two members, or that the ring keeps one copy.
	isSmall bool
}

// ownerSet is the set of nodes that store some partitions.
type ownerSet struct {
	owners []p2p.NodeID // the owners except this node
	peers  []p2p.NodeID // owners plus the future owners
	// fastest is the owner that acknowledged the last batch first, or nil if none has yet.
	fastest atomic.Pointer[p2p.NodeID]
}

func newPlacement(r *ring.Ring, self p2p.NodeID) *placement {
	n := r.Partitions()
	pl := &placement{
		ring: r, self: self, sets: make([]*ownerSet, n), own: make([]bool, n), hold: make([]bool, n),
		replicas: map[causal.Replica]bool{}, members: map[p2p.NodeID]bool{}, height: r.View().Height(),
	}
	for _, m := range r.View().Members() {
		if m.State != ring.Gone {
			pl.replicas[m.Replica], pl.members[m.Node] = true, true
		}
	}
	sets, hasOneCopy := map[string]*ownerSet{}, true
	for i := range n {
		p := store.Partition(i)
		owners, coming := r.Owners(p), r.FutureOwners(p)
		pl.own[i] = slices.Contains(owners, self)
		pl.hold[i] = pl.own[i] || slices.Contains(coming, self)
		hasOneCopy = hasOneCopy && len(owners)+len(coming) <= 1
		key := joinIDs(owners) + "|" + joinIDs(coming)
		if sets[key] == nil {
			sets[key] = newOwnerSet(owners, coming, self)
			pl.owners = append(pl.owners, sets[key].owners...)
		}
		pl.sets[i] = sets[key]
	}
	pl.isSmall = len(pl.members) <= 2 || r.Copies() == 1 || hasOneCopy
	slices.Sort(pl.owners)
	pl.owners = slices.Compact(pl.owners)
	at, _ := slices.BinarySearch(pl.owners, self)
	pl.owners = slices.Concat(pl.owners[at:], pl.owners[:at])
	return pl
}

// willOwn reports whether this node is a future owner of a partition.
func (pl *placement) willOwn(p store.Partition) bool { return pl.hold[p] && !pl.own[p] }

// firstOwner returns the first peer in order that owns a partition and satisfies fit, or "". Using
// the same order for many partitions assigns them all to a few peers.
func (pl *placement) firstOwner(p store.Partition, order []p2p.NodeID, fit func(p2p.NodeID) bool) p2p.NodeID {
	for _, node := range order {
		if slices.Contains(pl.sets[p].owners, node) && fit(node) {
			return node
		}
	}
	return ""
}

func newOwnerSet(owners, coming []p2p.NodeID, self p2p.NodeID) *ownerSet {
	all := slices.Concat(owners, coming)
	isSelf := func(id p2p.NodeID) bool { return id == self }
	return &ownerSet{
		owners: slices.DeleteFunc(slices.Clone(owners), isSelf),
		peers:  slices.DeleteFunc(slices.Clone(all), isSelf),
	}
}

// joinIDs returns a string that identifies a set of nodes, regardless of their order.
func joinIDs(ids []p2p.NodeID) string {
	parts := make([]string, len(ids))
	for i, id := range ids {
		parts[i] = string(id)
	}
	slices.Sort(parts)
	return strings.Join(parts, ",")
}

// shared returns the partitions that both this node and a peer store, ascending.
func (pl *placement) shared(peer p2p.NodeID) []store.Partition {
	var out []store.Partition
	for i, set := range pl.sets {
		if pl.hold[i] && slices.Contains(set.peers, peer) {
			out = append(out, store.Partition(i))
		}
	}
	return out
}
