package replica

import (
	"errors"
	"slices"
	"sync"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// Errors of Leave and Forget.
var (
	ErrLastMember    = errors.New("replica: the only active member of a cluster cannot leave it")
	ErrAlive         = errors.New("replica: the node is alive: it can leave by itself")
	ErrUnknownMember = errors.New("replica: no such member of the ring")
)

// leaving records whether this process is to leave the ring, and whether it has.
type leaving struct {
	mu     sync.Mutex
	wanted bool
	done   bool
	left   chan struct{} // closed when done
}

func (l *leaving) begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wanted = true
}

func (l *leaving) begun() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wanted
}

func (l *leaving) finish() (first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if first = !l.done; first {
		l.done = true
		close(l.left)
	}
	return first
}

// Leave begins to hand this node's data over to others; the node leaves when they have
// it. Leave returns ErrLastMember if no other member can take the data, and does nothing
// if the node is already leaving.
func (s *Store) Leave() error {
	v := s.viewNow()
	if v == nil {
		return store.ErrUnavailable
	}
	m, ok := v.Member(s.cfg.Self)
	if !ok || m.State >= ring.Leaving {
		return nil
	}
	isOther := func(o ring.Member) bool { return o.Node != s.cfg.Self && o.State == ring.Active }
	if !slices.ContainsFunc(v.Members(), isOther) {
		return ErrLastMember
	}
	s.leaving.begin()
	m.State = ring.Leaving
	v.Set(m)
	return s.adopt(v)
}

// Left returns a channel that is closed when this node has left the ring and the
// reachable owners have confirmed that they have all its data. The process may then end.
func (s *Store) Left() <-chan struct{} { return s.leaving.left }

// Forget removes a dead member from the ring. Others take over its partitions from the
// remaining copies. If the member returns, it joins again with its data. Forget returns
// ErrUnknownMember for an unknown node and ErrAlive for a reachable one.
func (s *Store) Forget(id p2p.NodeID) error {
	v := s.viewNow()
	if v == nil {
		return store.ErrUnavailable
	}
	m, ok := v.Member(id)
	switch {
	case !ok:
		return ErrUnknownMember
	case s.alive(id):
		return ErrAlive
	case m.State == ring.Gone:
		return nil
	}
	m.State = ring.Gone
	v.Set(m)
	return s.adopt(v)
}

// Repair compares this node with all reachable members: the vectors immediately, and the
// rows of each partition as soon as no writes arrive for it.
func (s *Store) Repair() {
	for _, p := range s.partitions {
		p.doubt(true)
	}
	s.kickSync("")
}

// succeeded reports whether this node can leave the ring: the nodes that will own its
// partitions store them already and have caught up.
func (s *Store) succeeded(v *ring.View) bool {
	without := v.Clone()
	m, _ := without.Member(s.cfg.Self)
	m.State = ring.Gone
	without.Set(m)
	next := ring.New(without)
	heirs := map[p2p.NodeID][]store.Partition{}
	place := s.placement.Load()
	for i, own := range place.own {
		for _, o := range next.Owners(store.Partition(i)) {
			if own && (s.alive(o) || !slices.Contains(place.sets[i].owners, o)) {
				heirs[o] = append(heirs[o], store.Partition(i))
			}
		}
	}
	for heir, ps := range heirs {
		if !s.areReady(heir, ps) {
			return false
		}
	}
	return (len(heirs) > 0 || !slices.Contains(place.own, true)) && s.cfg.Beside.HandedOver(next, false)
}

// areReady asks a peer whether it stores partitions and has caught up with them.
func (s *Store) areReady(peer p2p.NodeID, ps []store.Partition) bool {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		answer, err := s.exchangeVectors(s.ctx, peer, chunk)
		if err != nil || slices.ContainsFunc(chunk, func(p store.Partition) bool { return !answer.ready(p) }) {
			return false
		}
	}
	return true
}

// concludeLeaving closes Left when the owners have everything that is stored here and at
// least one other member has the view in which this node is gone, since gossip may have
// lost it. This node no longer coordinates writes; the barrier waits for those in
// progress.
func (s *Store) concludeLeaving() error {
	if err := s.do(s.ctx, barrier(make(chan error, 1))); err != nil {
		return err
	}
	heard := func(peer p2p.NodeID) bool { return s.exchangeRing(s.ctx, peer) == nil }
	if !slices.ContainsFunc(s.peers(), heard) || !s.handedOver() || !s.cfg.Beside.HandedOver(s.Ring(), true) {
		return nil
	}
	if s.leaving.finish() {
		s.log.Info("left the cluster: the new owners have all of this node's data")
	}
	return nil
}

// handedOver asks the reachable owners whether they have everything that is stored here.
// Earlier answers prove nothing: an owner may since have lost its disk or been restored
// from a backup. The request contains this node's vectors, so an owner that lacks
// something fetches it.
func (s *Store) handedOver() bool {
	place, asked := s.placement.Load(), map[p2p.NodeID][]store.Partition{}
	for i, p := range s.partitions {
		if p.empty() {
			continue
		}
		owners := slices.DeleteFunc(slices.Clone(place.sets[i].owners), func(o p2p.NodeID) bool { return !s.alive(o) })
		if place.hold[i] || len(owners) == 0 || slices.ContainsFunc(owners, p.owes) {
			return false // known already, without a request
		}
		for _, o := range owners {
			asked[o] = append(asked[o], store.Partition(i))
		}
	}
	for owner, ps := range asked {
		if !s.covers(owner, ps) {
			return false
		}
	}
	return true
}

// covers asks a peer whether it has everything that this node has of some partitions.
func (s *Store) covers(peer p2p.NodeID, ps []store.Partition) bool {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		answer, err := s.exchangeVectors(s.ctx, peer, chunk)
		if err != nil {
			return false
		}
		for i, p := range chunk {
			if !answer.vectors[i].Covers(s.partitions[p].snapshot()) {
				return false
			}
		}
	}
	return true
}
