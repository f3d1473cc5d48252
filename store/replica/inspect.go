package replica

import (
	"fmt"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/inspect"
)

type (
	// PartitionStatus describes one partition as this node sees it.
	PartitionStatus = inspect.PartitionStatus
	// Transfer is a partition that is being copied to this node.
	Transfer = inspect.Transfer
	// Totals sums up what this node stores in addition to the rows of its own partitions.
	Totals = inspect.Totals
)

// Status describes all partitions. It returns nil before this node has joined.
func (s *Store) Status() []PartitionStatus { return inspect.Status(inspectHost{s.network}) }

// Totals returns the sums over all partitions.
func (s *Store) Totals() Totals { return inspect.Sum(inspectHost{s.network}) }

// Held returns rows of one partition as they are on this node's disk, whether or not the node owns
// the partition and has caught up, and the dots that it has applied there. The dots are read first,
// so the rows reflect at least those writes. An absent row is the zero Row. Held returns
// store.ErrUnavailable before this node has joined, and another error if a key belongs to another
// partition.
func (lc *localCopies) Held(p store.Partition, keys []store.Key) ([]crdt.Row, *causal.Vector, error) {
	place := lc.placement.Load()
	if place == nil || int(p) >= len(lc.partitions) {
		return nil, nil, store.ErrUnavailable
	}
	for _, k := range keys {
		if lc.partitionOf(k.Slot) != p {
			return nil, nil, fmt.Errorf("replica: key %s is not in partition %d", k, p)
		}
	}
	seen := lc.partitions[p].snapshot()
	rows, err := lc.getLocal(keys)
	return rows, seen, err
}

// inspectHost implements inspect.Node.
type inspectHost struct{ *network }

func (h inspectHost) Alive(node p2p.NodeID) bool         { return h.alive(node) }
func (h inspectHost) VectorSum(p store.Partition) uint64 { return h.partitions[p].vectorDigest() }

func (h inspectHost) State(id store.Partition) inspect.State {
	p := h.partitions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	return inspect.State{
		Stored: h.stores(id), Ready: p.ready(), Complete: p.rec.complete, Dropping: p.rec.dropping, HintBytes: p.rec.hinted,
		Writes: p.vector.Len(), Rows: p.stats.rows, Bytes: p.stats.bytes, Marks: p.stats.marks, Log: p.stats.logged,
		Lost: p.lost.Load(), Transfer: p.transfer,
	}
}

func (h inspectHost) Lagging(p store.Partition) (peers []p2p.NodeID) {
	for _, peer := range h.placement.Load().sets[p].peers {
		if h.partitions[p].peerMayLack(peer) {
			peers = append(peers, peer)
		}
	}
	return peers
}
