package replica

import (
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/store"
)

const (
	aloneGrace     = 3 * time.Second  // after this, an isolated owner serves its own copy
	silenceTimeout = 10 * time.Second // how long to wait for an owner that is alive but does not answer
)

// generationsOf returns the current generation of each partition's copy (see
// partition.generation).
func (s *Store) generationsOf(ps []store.Partition) []int {
	out := make([]int, len(ps))
	for i, p := range ps {
		out[i] = s.partitions[p].currentGeneration()
	}
	return out
}

// noteCovered records that this node has everything that a peer had in some partitions. generations
// holds the generation of each copy when the peer was asked; incomplete lists the partitions whose
// copy on the peer was never complete.
func (s *Store) noteCovered(peer p2p.NodeID, ps []store.Partition, generations []int, incomplete []store.Partition) {
	for i, id := range ps {
		s.partitions[id].cover(peer, !slices.Contains(incomplete, id), generations[i])
	}
}

// openCaughtUp opens partitions to reads once this node has covered the vector of
// every reachable owner. An owner that reaches no other for a while serves what it has,
// as each side of a split network must, unless its copy has never been complete.
func (s *Store) openCaughtUp() {
	place := s.placement.Load()
	w := &completeWork{done: make(chan error, 1)}
	for i, p := range s.partitions {
		if generation := p.currentGeneration(); place.hold[i] && !p.ready() && s.isCovered(p, place.sets[i], place.own[i]) {
			w.partitions = append(w.partitions, store.Partition(i))
			w.generations = append(w.generations, generation)
		}
	}
	if len(w.partitions) == 0 {
		return
	}
	if err := s.submit(s.ctx, w); err != nil {
		return // closing
	}
	if err := <-w.done; err != nil {
		s.log.Warn("cannot record which partitions are complete", "error", err)
		return
	}
	for i, id := range w.partitions {
		if w.opened[i] {
			s.partitions[id].open(w.generations[i])
		}
	}
	s.progress.raise()
}

func (s *Store) isCovered(p *partition, set *ownerSet, own bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	met := 0
	for _, o := range set.owners {
		if p.covered[o] {
			met++
		} else if s.alive(o) && !s.syncing.silentFor(o, now, silenceTimeout) {
			return false
		}
	}
	if !p.rec.complete {
		// If all owners have the same writes, there is nothing more to fetch.
		return met == len(set.owners) || met > 0 && p.whole
	}
	alone := own && now.Sub(p.since) > aloneGrace
	return met > 0 || len(set.owners) == 0 || alone
}

// completeWork records that copies are complete.
type completeWork struct {
	partitions  []store.Partition
	generations []int  // per partition
	opened      []bool // per partition: still assigned to this node, and not marked stale since
	done        chan error
}

func (w *completeWork) size() int64      { return 0 }
func (w *completeWork) finish(err error) { w.done <- err }
func (w *completeWork) add(eb *engineBatch) error {
	w.opened = make([]bool, len(w.partitions))
	for i, p := range w.partitions {
		if !eb.stores(p) || eb.s.partitions[p].currentGeneration() != w.generations[i] {
			continue
		}
		if rec := eb.peek(p); !rec.complete || rec.hinted > 0 {
			rec = eb.record(p)
			rec.hadHints = rec.hadHints || rec.hinted > 0
			rec.complete, rec.hinted = true, 0 // any hints are now the owner's own rows
			rec.inherited.Clear()
		}
		w.opened[i] = true
	}
	return nil
}

// allCaughtUp reports whether this node has caught up with every partition that it
// stores.
func (s *Store) allCaughtUp() bool {
	place := s.placement.Load()
	for i, p := range s.partitions {
		if place.hold[i] && !p.ready() {
			return false
		}
	}
	return true
}

// Lags reports whether this node owns a partition but has not caught up with it.
func (s *Store) Lags(p store.Partition) bool {
	s.checkPause()
	place := s.placement.Load()
	return place != nil && place.own[p] && !s.partitions[p].ready()
}

// Generation returns a number that changes whenever this node's copy of a partition falls behind.
func (s *Store) Generation(p store.Partition) int { return s.partitions[p].currentGeneration() }
