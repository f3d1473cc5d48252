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

// antiEntropy compares this node's copies with those of its peers and fetches what is missing. From what it learns of
// their vectors, it opens copies to reads, prunes their logs, repairs them and drops them.
type antiEntropy struct {
	*base
	copies  *localCopies
	net     *network
	applier *applier

	kicks    kickQueue
	syncing  syncing
	covered  broadcast // this node has caught up further with a peer
	progress signal    // some partitions have caught up
}

func newAntiEntropy(b *base, copies *localCopies, net *network, ap *applier, kicks kickQueue) *antiEntropy {
	return &antiEntropy{base: b, copies: copies, net: net, applier: ap, kicks: kicks}
}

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
func (ae *antiEntropy) runSync() {
	select {
	case <-ae.known:
	case <-ae.ctx.Done():
		return
	}
	last := time.Now()
	for turn := 0; ; {
		ae.openCaughtUp()
		timer := time.NewTimer(ae.syncPause(last) - time.Since(last)) // kicks do not delay the next turn
		select {
		case <-timer.C:
			last = time.Now()
			if peers := ae.net.peers(); len(peers) > 0 {
				turn++
				ae.syncWith(peers[turn%len(peers)], kick{})
				ae.syncAroundUnreachable(peers[turn%len(peers)])
			}
		case k := <-ae.kicks:
			for _, p := range ae.net.peers() {
				if k.peer == "" || k.peer == p {
					ae.syncWith(p, k)
				}
			}
		case <-ae.covered.wait():
		case <-ae.ctx.Done():
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// syncAroundUnreachable compares the partitions that have an unreachable owner with their other owners, except
// one. The writes of the unreachable owner arrive only that way, and must not wait for a peer's turn.
func (ae *antiEntropy) syncAroundUnreachable(except p2p.NodeID) {
	place := ae.placement.Load()
	unreachable := func(owner p2p.NodeID) bool { return !ae.net.alive(owner) }
	if !slices.ContainsFunc(place.owners, unreachable) {
		return
	}
	for _, peer := range place.owners {
		if peer == except || unreachable(peer) {
			continue
		}
		ps := slices.DeleteFunc(place.shared(peer), func(p store.Partition) bool {
			return !ae.partitions[p].ready() || !slices.ContainsFunc(place.sets[p].owners, unreachable)
		})
		if len(ps) > 0 {
			ae.syncWith(peer, kick{partitions: ps})
		}
	}
}

// syncPause returns the time from one round to the next. It varies in steps of a fifth, so that it
// ends when the failure detector wakes too.
func (ae *antiEntropy) syncPause(last time.Time) time.Duration {
	if isFull := ae.applier.lackedSpaceWithin(2 * ae.cfg.SyncEvery); !isFull && !ae.copies.allCaughtUp() {
		return catchUpInterval
	}
	fifth := ae.cfg.SyncEvery / 5
	return hlc.UntilNext(last, fifth) + fifth*(3+rand.N[time.Duration](3))
}

// syncWith starts to fetch the writes that a peer has and this node lacks, in the partitions of the
// kick or in all that a round finds to differ.
func (ae *antiEntropy) syncWith(peer p2p.NodeID, k kick) {
	if ae.syncing.begin(peer, k) {
		ae.spawn(func() {
			for more := true; more; k, more = ae.syncing.next(peer) {
				if err := ae.syncOnce(peer, k.partitions); err != nil && ae.ctx.Err() == nil {
					ae.log.Debug("sync round failed", "peer", peer.Short(), "error", err)
				}
				ae.covered.broadcast()
			}
		})
	}
}

func (ae *antiEntropy) syncOnce(peer p2p.NodeID, ps []store.Partition) error {
	if len(ps) > 0 {
		return ae.reconcileAll(peer, ps)
	}
	ae.metrics.rounds.Inc()
	return ae.round(peer)
}

// round fetches everything that a peer has seen and this node has not.
func (ae *antiEntropy) round(peer p2p.NodeID) error {
	place := ae.placement.Load()
	shared := place.shared(peer)
	generations, digests := ae.generationsOf(shared), ae.vectorDigests(shared)
	reply, err := ae.sendDigest(peer, syncRequest{Ring: place.ring.Digest(), Digest: combine(digests)})
	if err != nil {
		return err
	}
	ae.net.membership.Notice(peer, reply.Ring) // the views may have become equal without an exchange
	if reply.Ring != place.ring.Digest() {
		// With different views the shared partitions differ, so the views are merged
		// first.
		if err := ae.net.membership.Exchange(ae.ctx, peer); err != nil {
			return err
		}
		ae.kicks.peer(peer)
		return nil
	}
	if reply.Same {
		ae.noteEqual(peer, shared, digests)
		ae.noteCovered(peer, shared, generations, reply.Incomplete)
		return errors.Join(ae.handOver(peer, place), ae.seekCopies(peer, place))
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
		ae.noteEqual(peer, shared[i:i+1], digests[i:i+1])
		ae.noteCovered(peer, shared[i:i+1], generations[i:i+1], reply.Incomplete)
	}
	if err = ae.reconcileAll(peer, differing); err != nil && !errors.Is(err, store.ErrNoSpace) {
		return err
	}
	return errors.Join(err, ae.handOver(peer, place), ae.seekCopies(peer, place))
}

// sendDigest sends the digest that opens a round and records whether the peer answers. Both sides also
// learn whether the cluster is in use, which so spreads without messages of its own.
func (ae *antiEntropy) sendDigest(peer p2p.NodeID, request syncRequest) (reply syncReply, err error) {
	ctx, cancel := context.WithTimeout(ae.ctx, digestTimeout)
	defer cancel()
	request.UseLeft = ae.useLeft()
	err = ae.net.call(ctx, peer, protoSync, request, &reply)
	ae.extendUse(reply.UseLeft)
	ae.applier.stream.adoptSplit(reply.Split)
	ae.syncing.answers(peer, err == nil, time.Now())
	return reply, err
}

// handOver sends a peer the vectors of the hints and moved copies that this node holds for the
// peer's partitions. They may contain a write that was acknowledged while no other node was
// reachable. The peer fetches the writes that it lacks.
func (ae *antiEntropy) handOver(peer p2p.NodeID, place *placement) error {
	var owed []store.Partition
	for i, set := range place.sets {
		if !place.hold[i] && slices.Contains(set.peers, peer) && ae.partitions[i].peerMayLack(peer) {
			owed = append(owed, store.Partition(i))
		}
	}
	for ps := range slices.Chunk(owed, wire.MaxVectors) {
		if _, err := ae.exchangeVectors(ae.ctx, peer, ps); err != nil {
			return err
		}
	}
	return nil
}

// reconcileAll is reconcile for any number of partitions.
func (ae *antiEntropy) reconcileAll(peer p2p.NodeID, ps []store.Partition) error {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		if err := ae.reconcile(peer, chunk); err != nil {
			return err
		}
	}
	return nil
}

// reconcile exchanges the vectors of some partitions and fetches what is missing.
func (ae *antiEntropy) reconcile(peer p2p.NodeID, ps []store.Partition) error {
	generations := ae.generationsOf(ps)
	answer, err := ae.exchangeVectors(ae.ctx, peer, ps)
	if err != nil {
		return err
	}
	var missing uint64
	for i, p := range ps {
		missing += ae.partitions[p].missing(answer.vectors[i]).Len()
	}
	if 0 < missing && missing < fewMissing && ae.copies.allCaughtUp() && !sleep(ae.ctx, inFlight) {
		return ae.ctx.Err()
	}
	var failed error
	for i, p := range ps {
		if !ae.stores(p) {
			continue // the ring has changed: this node no longer stores it
		}
		switch err := ae.fetch(ae.ctx, peer, p, answer.vectors[i]); {
		case errors.Is(err, errBusy):
		case errors.Is(err, p2p.ErrUnreachable), ae.ctx.Err() != nil:
			return err
		case err != nil: // this partition alone failed
			failed = err
		default:
			ae.noteCovered(peer, ps[i:i+1], generations[i:i+1], answer.incomplete())
			ae.covered.broadcast()
		}
	}
	return failed
}
