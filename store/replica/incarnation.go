package replica

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

const (
	proofRetry = 250 * time.Millisecond
	proofWait  = 2 * time.Second // for a write that no other node can coordinate meanwhile
	// seenDelay is how long a member waits before it reports a replica's highest known dots, since
	// messages that the replica sent before it stopped may still be in a buffer.
	seenDelay = 300 * time.Millisecond
)

// identity is the incarnation under which this node writes.
type identity struct {
	replica causal.Replica
	// proven reports whether the disk has every dot that the incarnation has used, which
	// means that no other member knows a later one. For a disk that was copied or
	// restored from a backup this is false.
	proven bool
}

// identities guards the current identity.
type identities struct {
	mu  sync.Mutex
	cur identity
}

func (i *identities) now() identity {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.cur
}

func (i *identities) set(id identity) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.cur = id
}

// prove marks a replica as proven if it is still the current one.
func (i *identities) prove(r causal.Replica) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.cur.replica == r {
		i.cur.proven = true
	}
}

func drawReplica() causal.Replica {
	var id [8]byte
	rand.Read(id[:])
	id[0] |= 0x80 // never 0
	return causal.Replica(binary.BigEndian.Uint64(id[:]))
}

// loadIdentity reads the incarnation and its clock, or creates an incarnation.
func (s *Store) loadIdentity() error {
	var id identity
	var floor hlc.Timestamp
	err := s.engine.View(func(snapshot store.Snapshot) error {
		value, _, err := snapshot.Get(metaKey(metaReplica))
		if len(value) == 8 {
			id.replica = causal.Replica(binary.BigEndian.Uint64(value))
		}
		if err != nil {
			return err
		}
		at, _, err := snapshot.Get(metaKey(metaClock))
		if len(at) == 8 {
			floor = hlc.Timestamp(binary.BigEndian.Uint64(at))
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("replica: reading identity: %w", err)
	}
	s.clock = hlc.NewClock(s.cfg.Now, floor)
	if id.replica == 0 {
		id = identity{drawReplica(), true} // the disk has never been written
		b := store.Batch{Essential: true}
		b.Put(metaKey(metaReplica), binary.BigEndian.AppendUint64(nil, uint64(id.replica)))
		if err := s.engine.Commit(s.ctx, &b); err != nil {
			return fmt.Errorf("replica: writing identity: %w", err)
		}
	}
	s.identity.set(id)
	s.awaitingProof.Store(!id.proven)
	return nil
}

// renew gives this node a new incarnation, in the same commit as its first dot.
func (eb *engineBatch) renew() {
	eb.identity = identity{drawReplica(), true}
	eb.out.Put(metaKey(metaReplica), binary.BigEndian.AppendUint64(nil, uint64(eb.identity.replica)))
	id := eb.identity
	eb.then = append(eb.then, func() {
		eb.s.identity.set(id)
		eb.s.metrics.incarnations.Inc()
		eb.s.log.Info("new incarnation: the disk may be missing writes of the previous one", "replica", id.replica)
		eb.s.ringChanged.raise() // so that the ring view gets the new id
	})
}

// incarnationWork switches to a new incarnation.
type incarnationWork struct {
	of   causal.Replica
	done chan error
}

func (w *incarnationWork) size() int64      { return 0 }
func (w *incarnationWork) finish(err error) { w.done <- err }
func (w *incarnationWork) add(eb *engineBatch) error {
	if eb.identity.replica == w.of {
		eb.renew()
	}
	return nil
}

// rolledBack is called when a peer knows dots of this incarnation that this node has not
// used: either another process uses the same incarnation, or this disk is in an older
// state.
func (s *Store) rolledBack(of causal.Replica, peer p2p.NodeID, p store.Partition) {
	if fault.TrustOldDisk.IsOn() || s.identity.now().replica != of {
		return
	}
	s.log.Warn("this disk is missing writes that a peer has seen from it: it was restored or copied", "peer", peer.Short(), "partition", p)
	w := &incarnationWork{of: of, done: make(chan error, 1)}
	if err := s.submit(s.ctx, w); err != nil {
		return // closing
	}
	if err := <-w.done; err != nil {
		s.log.Error("could not start a new incarnation", "error", err)
	}
}

// used returns the highest sequence number that a replica has used in the partition, as
// far as this node knows.
func (p *partition) used(r causal.Replica) uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	most := p.vector.Max(r)
	if p.rec.last.Replica == r {
		most = max(most, p.rec.last.Seq)
	}
	return most
}

// checkUsed compares the dots of this incarnation that a peer has seen with those that this node
// has used. The caller must have the peer's answer before the call, since this node continues to
// write.
func (s *Store) checkUsed(peer p2p.NodeID, p store.Partition, theirs *causal.Vector) {
	r := s.identity.now().replica
	if theirs.Max(r) > s.partitions[p].used(r) {
		s.rolledBack(r, peer, p)
	}
}

// seenRequest asks a peer for the highest sequence numbers that it knows of a replica.
type seenRequest struct {
	Replica causal.Replica `cbor:"1,keyasint"`
	Ring    uint64         `cbor:"2,keyasint"`
}

// seenReply has the highest known sequence numbers, for the partitions in which there are
// any.
type seenReply struct {
	Ring       uint64            `cbor:"1,keyasint"`
	Partitions []store.Partition `cbor:"2,keyasint,omitempty"`
	Highest    []uint64          `cbor:"3,keyasint,omitempty"`
}

func (s *Store) handleSeen(ctx context.Context, _ p2p.NodeID, request seenRequest) (seenReply, error) {
	if !sleep(ctx, seenDelay) {
		return seenReply{}, ctx.Err()
	}
	if err := s.do(ctx, barrier(make(chan error, 1))); err != nil {
		return seenReply{}, err
	}
	reply := seenReply{Ring: s.placement.Load().ring.Digest()}
	for i, p := range s.partitions {
		p.mu.Lock()
		most := p.vector.Max(request.Replica)
		p.mu.Unlock()
		if most > 0 {
			reply.Partitions = append(reply.Partitions, store.Partition(i))
			reply.Highest = append(reply.Highest, most)
		}
	}
	return reply, nil
}

// barrier is work without effect. It is done when everything queued before it is done.
type barrier chan error

func (b barrier) size() int64            { return 0 }
func (b barrier) add(*engineBatch) error { return nil }
func (b barrier) finish(err error)       { b <- err }
func (b barrier) wait() error            { return <-b }

// runProof asks all other members whether they know later dots of this incarnation than the disk
// has. Until all have answered, the next write starts a new incarnation.
func (s *Store) runProof() {
	select {
	case <-s.known:
	case <-s.ctx.Done():
		return
	}
	asked := map[p2p.NodeID]bool{}
	for {
		id := s.identity.now()
		if id.proven {
			return
		}
		if s.askForProof(id.replica, asked) {
			s.identity.prove(id.replica)
			return
		}
		if !sleep(s.ctx, proofRetry) {
			return
		}
	}
}

// askForProof asks the reachable members that have not confirmed the identity yet. It reports
// whether all other members have confirmed it. If there are no other members it returns false,
// since the disk may date from before they joined.
func (s *Store) askForProof(r causal.Replica, asked map[p2p.NodeID]bool) bool {
	silent, dead, confirmed := 0, 0, 0
	for _, m := range s.placement.Load().ring.View().Members() {
		switch {
		case m.Node == s.cfg.Self || m.State == ring.Gone:
		case asked[m.Node]:
			confirmed++
		case !s.alive(m.Node):
			dead++
		case s.confirmsIdentity(r, m.Node):
			asked[m.Node] = true
			confirmed++
		default:
			silent++
		}
	}
	s.awaitingProof.Store(silent > 0 && time.Since(s.started) < silenceTimeout)
	return silent == 0 && dead == 0 && confirmed > 0
}

// confirmsIdentity asks one member to confirm the identity. If the member has a different ring
// view, it may know of members that this node does not, so the views are exchanged and the member
// is asked again.
func (s *Store) confirmsIdentity(r causal.Replica, peer p2p.NodeID) bool {
	ctx, cancel := context.WithTimeout(s.ctx, digestTimeout)
	defer cancel()
	var reply seenReply
	request := seenRequest{Replica: r, Ring: s.placement.Load().ring.Digest()}
	if err := s.call(ctx, peer, protoSeen, request, &reply); err != nil || len(reply.Partitions) != len(reply.Highest) {
		return false
	}
	if reply.Ring != request.Ring {
		_ = s.membership.Exchange(s.ctx, peer) // if it fails the peer is asked again
		return false
	}
	for i, p := range reply.Partitions {
		if int(p) < len(s.partitions) && reply.Highest[i] > s.partitions[p].used(r) {
			s.rolledBack(r, peer, p)
			return false
		}
	}
	return true
}

// awaitProof delays a write while a reachable member has not answered. If another owner is
// reachable, it returns wire.ErrNotServing, so that the other owner coordinates the write. It does
// not wait for unreachable members.
func (s *Store) awaitProof(ctx context.Context, p store.Partition) error {
	deadline := time.Now().Add(proofWait)
	for !s.identity.now().proven && s.awaitingProof.Load() && time.Now().Before(deadline) {
		if slices.ContainsFunc(s.placement.Load().sets[p].owners, s.alive) {
			return wire.ErrNotServing
		}
		if !sleep(ctx, 10*time.Millisecond) {
			return ctx.Err()
		}
	}
	return nil
}
