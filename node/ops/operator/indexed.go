package operator

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica"
)

const (
	// protoIndexed asks a node for which partitions it serves searches and trends. The request is
	// empty, and the reply has one bit per partition.
	protoIndexed = "node/indexed/5"
	// indexTimeout is the longest that a starting node waits for the indexes of other nodes.
	indexTimeout = 5 * time.Second
)

// indexWait is the state of a starting node's wait for search and trends.
type indexWait struct {
	peers *peerProgress
	began atomic.Pointer[time.Time] // when it first had to wait for another node
	over  atomic.Bool
}

// askIndexed asks a peer what it has indexed.
func (s *Service) askIndexed(ctx context.Context, peer p2p.NodeID) ([]byte, error) {
	return s.cfg.Transport.Call(ctx, peer, protoIndexed, nil)
}

// answerIndexed is the handler of protoIndexed.
func (s *Service) answerIndexed(context.Context, p2p.NodeID, []byte) ([]byte, error) {
	var indexed partitionSet
	if r := s.cfg.Store.Ring(); r != nil {
		indexed = make(partitionSet, (r.Partitions()+7)/8)
		for i := range r.Partitions() {
			if s.cfg.Indexed(store.Partition(i)) {
				indexed[i/8] |= 1 << (i % 8)
			}
		}
	}
	return indexed, nil
}

// Indexed reports whether a starting node has finished waiting for search and trends: each
// partition is indexed here or on another owner. It does not wait for owners that are down, and
// waits at most indexTimeout for the others. Once it is true for an active node it stays true, so
// that a later fault does not take all nodes out of a load balancer.
func (s *Service) Indexed() bool {
	if s.indexes.over.Load() {
		return true
	}
	active := s.cfg.Store.Active()
	here, elsewhere := s.unindexed()
	if elsewhere {
		s.indexes.began.CompareAndSwap(nil, new(time.Now()))
	}
	if here || elsewhere && time.Since(*s.indexes.began.Load()) < indexTimeout {
		return false
	}
	if active {
		s.indexes.over.Store(true)
	}
	return true
}

// unindexed looks for partitions that no owner has indexed, and reports whether this node is
// about to index one, and whether one depends on another node that is alive.
func (s *Service) unindexed() (here, elsewhere bool) {
	self := s.self()
	lacking := slices.DeleteFunc(slices.Clone(s.cfg.Store.Status()), func(p replica.PartitionStatus) bool { return s.cfg.Indexed(p.ID) })
	var answers map[p2p.NodeID]partitionSet
	peers := s.otherOwners(lacking)
	if len(peers) > 0 {
		answers = s.indexes.peers.of(peers)
	}
	builds := !s.cfg.Engine.Stats().ReadOnly // with a full disk it might never finish
	for _, p := range lacking {
		switch {
		case slices.ContainsFunc(p.Owners, func(o p2p.NodeID) bool { return o != self && answers[o].has(p.ID) }):
		case builds && p.CaughtUp && slices.Contains(p.Owners, self):
			here = true
		case slices.ContainsFunc(p.Owners, func(o p2p.NodeID) bool { return slices.Contains(peers, o) }):
			elsewhere = true
		}
	}
	return here, elsewhere
}
