package replica

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

const (
	digestTimeout   = time.Second            // for a digest; short, so that a peer that hangs delays no other
	syncTimeout     = 5 * time.Second        // for a request to a peer that has answered the digest
	catchUpInterval = 100 * time.Millisecond // between rounds while catching up
	inFlight        = 100 * time.Millisecond // time for the newest writes to arrive without a fetch
	fewMissing      = 4096                   // inFlight applies if fewer dots are missing
)

// kick requests a round of anti-entropy soon, with one peer or, if peer is empty, with all. If
// partitions is set, the round covers only those, in which the peer is known to be ahead of this
// node.
type kick struct {
	peer       p2p.NodeID
	partitions []store.Partition
}

// kickQueue holds the kicks that runSync has not taken yet. Through it, the parts below antiEntropy ask for rounds.
type kickQueue chan kick

// all requests a round with every peer.
func (q kickQueue) all() { q.add(kick{}) }

// peer requests a round with one peer.
func (q kickQueue) peer(peer p2p.NodeID) { q.add(kick{peer: peer}) }

// add queues a kick. It drops the kick if the queue is full, since rounds also happen
// periodically.
func (q kickQueue) add(k kick) {
	select {
	case q <- k:
	default:
	}
}

// runWatch reacts when members become reachable or unreachable. It calls recount, so that waiting
// writes count their copies again, syncs immediately with a peer that has returned or has a new route,
// and looks for relays to members that are believed dead.
func (nw *network) runWatch(recount func()) {
	select {
	case <-nw.known:
	case <-nw.ctx.Done():
		return
	}
	updates, stop := nw.cfg.Members.Updates()
	defer stop()
	rerouted, unsubscribe := nw.rerouted.subscribe()
	defer unsubscribe()
	ringChanged, unsubscribe := nw.ringChanged.subscribe()
	defer unsubscribe()
	relayed := map[p2p.NodeID]bool{} // keyed by the reachable peers
	for {
		for _, m := range nw.placement.Load().ring.View().Members() {
			wasRelayed, was := relayed[m.Node]
			isRelayed, is := nw.links.Via(m.Node) != "", m.Node != nw.cfg.Self && nw.alive(m.Node)
			if is && (!was || isRelayed && !wasRelayed) {
				nw.noteTopologyChange()
				nw.kicks.peer(m.Node)
			}
			if was != is {
				nw.livenessChanges.Add(1)
				nw.outages.note(m.Node, is)
			}
			if was && !is {
				nw.peerLost.Store(int64(time.Since(nw.started)))
			}
			if relayed[m.Node] = isRelayed; !is {
				delete(relayed, m.Node)
			}
			if !is && nw.needsRoute(m.Node) {
				nw.links.Watch(m.Node)
			}
		}
		recount()
		select {
		case <-updates:
		case <-rerouted:
		case <-ringChanged:
		case <-nw.ctx.Done():
			return
		}
	}
}

// syncing tracks the running rounds: at most one per peer, but several peers at once.
type syncing struct {
	mu     sync.Mutex
	busy   map[p2p.NodeID]bool
	again  map[p2p.NodeID]kick      // to run after the current round
	silent map[p2p.NodeID]time.Time // when a peer stopped answering
}

// begin reports whether a round may begin. If not, the kick runs after the current round.
func (y *syncing) begin(peer p2p.NodeID, k kick) bool {
	y.mu.Lock()
	defer y.mu.Unlock()
	if y.busy == nil {
		y.busy, y.again, y.silent = map[p2p.NodeID]bool{}, map[p2p.NodeID]kick{}, map[p2p.NodeID]time.Time{}
	}
	if y.busy[peer] {
		if queued, is := y.again[peer]; !is || len(queued.partitions) > 0 { // a queued full round already covers every partition
			y.again[peer] = k
		}
		return false
	}
	y.busy[peer] = true
	return true
}

// next returns the kick that arrived during the round, or ends the work with the peer.
func (y *syncing) next(peer p2p.NodeID) (kick, bool) {
	y.mu.Lock()
	defer y.mu.Unlock()
	k, more := y.again[peer]
	delete(y.again, peer)
	if !more {
		delete(y.busy, peer)
	}
	return k, more
}

// answers records whether a peer has answered.
func (y *syncing) answers(peer p2p.NodeID, does bool, now time.Time) {
	y.mu.Lock()
	defer y.mu.Unlock()
	if does {
		delete(y.silent, peer)
	} else if y.silent[peer].IsZero() {
		y.silent[peer] = now
	}
}

// silentFor reports whether a peer has not answered for at least the given duration.
func (y *syncing) silentFor(peer p2p.NodeID, now time.Time, long time.Duration) bool {
	y.mu.Lock()
	defer y.mu.Unlock()
	since, silent := y.silent[peer]
	return silent && now.Sub(since) >= long
}

// runSync compares this node's vectors with each peer's in turn, and immediately after a kick.
func (s *Store) runSync() {
	select {
	case <-s.known:
	case <-s.ctx.Done():
		return
	}
	last := time.Now()
	for turn := 0; ; {
		s.openCaughtUp()
		timer := time.NewTimer(s.syncPause(last) - time.Since(last)) // kicks do not delay the next turn
		select {
		case <-timer.C:
			last = time.Now()
			if peers := s.peers(); len(peers) > 0 {
				turn++
				s.syncWith(peers[turn%len(peers)], kick{})
				s.syncAroundUnreachable(peers[turn%len(peers)])
			}
		case k := <-s.kicks:
			for _, p := range s.peers() {
				if k.peer == "" || k.peer == p {
					s.syncWith(p, k)
				}
			}
		case <-s.covered.wait():
		case <-s.ctx.Done():
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// syncAroundUnreachable compares the partitions that have an unreachable owner with their other owners, except
// one. The writes of the unreachable owner arrive only that way, and must not wait for a peer's turn.
func (s *Store) syncAroundUnreachable(except p2p.NodeID) {
	place := s.placement.Load()
	unreachable := func(owner p2p.NodeID) bool { return !s.alive(owner) }
	if !slices.ContainsFunc(place.owners, unreachable) {
		return
	}
	for _, peer := range place.owners {
		if peer == except || unreachable(peer) {
			continue
		}
		ps := slices.DeleteFunc(place.shared(peer), func(p store.Partition) bool {
			return !s.partitions[p].ready() || !slices.ContainsFunc(place.sets[p].owners, unreachable)
		})
		if len(ps) > 0 {
			s.syncWith(peer, kick{partitions: ps})
		}
	}
}

// syncPause returns the time from one round to the next. It varies in steps of a fifth, so that it
// ends when the failure detector wakes too.
func (s *Store) syncPause(last time.Time) time.Duration {
	if isFull := s.lackedSpaceWithin(2 * s.cfg.SyncEvery); !isFull && !s.allCaughtUp() {
		return catchUpInterval
	}
	fifth := s.cfg.SyncEvery / 5
	return hlc.UntilNext(last, fifth) + fifth*(3+rand.N[time.Duration](3))
}

// peers returns the reachable members of the ring except this node.
func (nw *network) peers() []p2p.NodeID {
	var out []p2p.NodeID
	for _, m := range nw.placement.Load().ring.View().Members() {
		if m.Node != nw.cfg.Self && nw.alive(m.Node) {
			out = append(out, m.Node)
		}
	}
	return out
}

// syncWith starts to fetch the writes that a peer has and this node lacks, in the partitions of the
// kick or in all that a round finds to differ.
func (s *Store) syncWith(peer p2p.NodeID, k kick) {
	if s.syncing.begin(peer, k) {
		s.spawn(func() {
			for more := true; more; k, more = s.syncing.next(peer) {
				if err := s.syncOnce(peer, k.partitions); err != nil && s.ctx.Err() == nil {
					s.log.Debug("sync round failed", "peer", peer.Short(), "error", err)
				}
				s.covered.broadcast()
			}
		})
	}
}

func (s *Store) syncOnce(peer p2p.NodeID, ps []store.Partition) error {
	if len(ps) > 0 {
		return s.reconcileAll(peer, ps)
	}
	s.metrics.rounds.Inc()
	return s.round(peer)
}

// round fetches everything that a peer has seen and this node has not.
func (s *Store) round(peer p2p.NodeID) error {
	place := s.placement.Load()
	shared := place.shared(peer)
	generations, digests := s.generationsOf(shared), s.vectorDigests(shared)
	reply, err := s.sendDigest(peer, syncRequest{Ring: place.ring.Digest(), Digest: combine(digests)})
	if err != nil {
		return err
	}
	if reply.Ring != place.ring.Digest() {
		// With different views the shared partitions differ, so the views are merged
		// first.
		if err := s.membership.Exchange(s.ctx, peer); err != nil {
			return err
		}
		s.kicks.peer(peer)
		return nil
	}
	if reply.Same {
		s.noteEqual(peer, shared, digests)
		s.noteCovered(peer, shared, generations, reply.Incomplete)
		return errors.Join(s.handOver(peer, place), s.seekCopies(peer, place))
	}
	if len(reply.Digests) != len(shared) {
		return fmt.Errorf("%d digests for %d partitions", len(reply.Digests), len(shared))
	}
	var differing []store.Partition
	for i, p := range shared {
		if reply.Digests[i] != digests[i] {
			differing = append(differing, p)
			continue
		}
		s.noteEqual(peer, shared[i:i+1], digests[i:i+1])
		s.noteCovered(peer, shared[i:i+1], generations[i:i+1], reply.Incomplete)
	}
	if err = s.reconcileAll(peer, differing); err != nil && !errors.Is(err, store.ErrNoSpace) {
		return err
	}
	return errors.Join(err, s.handOver(peer, place), s.seekCopies(peer, place))
}

// sendDigest sends the digest that opens a round and records whether the peer answers.
func (s *Store) sendDigest(peer p2p.NodeID, request syncRequest) (reply syncReply, err error) {
	ctx, cancel := context.WithTimeout(s.ctx, digestTimeout)
	defer cancel()
	err = s.call(ctx, peer, protoSync, request, &reply)
	s.syncing.answers(peer, err == nil, time.Now())
	return reply, err
}

// handOver sends a peer the vectors of the hints and moved copies that this node holds for the
// peer's partitions. They may contain a write that was acknowledged while no other node was
// reachable. The peer fetches the writes that it lacks.
func (s *Store) handOver(peer p2p.NodeID, place *placement) error {
	var owed []store.Partition
	for i, set := range place.sets {
		if !place.hold[i] && slices.Contains(set.peers, peer) && s.partitions[i].peerMayLack(peer) {
			owed = append(owed, store.Partition(i))
		}
	}
	for ps := range slices.Chunk(owed, wire.MaxVectors) {
		if _, err := s.exchangeVectors(s.ctx, peer, ps); err != nil {
			return err
		}
	}
	return nil
}

// reconcileAll is reconcile for any number of partitions.
func (s *Store) reconcileAll(peer p2p.NodeID, ps []store.Partition) error {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		if err := s.reconcile(peer, chunk); err != nil {
			return err
		}
	}
	return nil
}

// reconcile exchanges the vectors of some partitions and fetches what is missing.
func (s *Store) reconcile(peer p2p.NodeID, ps []store.Partition) error {
	generations := s.generationsOf(ps)
	answer, err := s.exchangeVectors(s.ctx, peer, ps)
	if err != nil {
		return err
	}
	var missing uint64
	for i, p := range ps {
		missing += s.partitions[p].missing(answer.vectors[i]).Len()
	}
	if 0 < missing && missing < fewMissing && s.allCaughtUp() && !sleep(s.ctx, inFlight) {
		return s.ctx.Err()
	}
	var failed error
	for i, p := range ps {
		if !s.stores(p) {
			continue // the ring has changed: this node no longer stores it
		}
		switch err := s.fetch(s.ctx, peer, p, answer.vectors[i]); {
		case errors.Is(err, errBusy):
		case errors.Is(err, p2p.ErrUnreachable), s.ctx.Err() != nil:
			return err
		case err != nil: // this partition alone failed
			failed = err
		default:
			s.noteCovered(peer, ps[i:i+1], generations[i:i+1], answer.incomplete())
			s.covered.broadcast()
		}
	}
	return failed
}
