package replica

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"sync"

	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
)

// identity is the incarnation under which this node writes.
type identity struct {
	replica causal.Replica
	// proven reports whether the disk is known to have every dot that the incarnation has used (witness.go).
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

// Replica returns the current incarnation of this node's disk.
func (ap *applier) Replica() causal.Replica { return ap.identity.now().replica }

// loadIdentity reads the incarnation and its clock, or creates an incarnation.
func (ap *applier) loadIdentity() error {
	var id identity
	var floor hlc.Timestamp
	err := ap.engine.View(func(snapshot store.Snapshot) error {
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
	ap.clock = hlc.NewClock(ap.cfg.Now, floor)
	if id.replica == 0 {
		id = identity{drawReplica(), true} // the disk has never been written
		b := store.Batch{Essential: true}
		b.Put(metaKey(metaReplica), binary.BigEndian.AppendUint64(nil, uint64(id.replica)))
		if err := ap.engine.Commit(ap.ctx, &b); err != nil {
			return fmt.Errorf("replica: writing identity: %w", err)
		}
	}
	ap.identity.set(id)
	return nil
}

// renew gives this node a new incarnation, in the same commit as its first dot.
func (eb *engineBatch) renew() {
	eb.identity = identity{drawReplica(), true}
	eb.out.Put(metaKey(metaReplica), binary.BigEndian.AppendUint64(nil, uint64(eb.identity.replica)))
	id := eb.identity
	eb.then = append(eb.then, func() {
		eb.ap.identity.set(id)
		eb.ap.metrics.incarnations.Inc()
		eb.ap.log.Info("new incarnation: the disk may be missing writes of the previous one", "replica", id.replica)
		eb.ap.ringChanged.raise() // so that the ring view gets the new id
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
func (ap *applier) rolledBack(of causal.Replica, peer p2p.NodeID, p store.Partition) {
	if fault.TrustOldDisk.IsOn() || ap.identity.now().replica != of {
		return
	}
	ap.log.Warn("this disk is missing writes that a peer has seen from it: it was restored or copied",
		"peer", peer.Short(), "partition", p)
	w := &incarnationWork{of: of, done: make(chan error, 1)}
	if err := ap.submit(ap.ctx, w); err != nil {
		return // closing
	}
	if err := <-w.done; err != nil {
		ap.log.Error("could not start a new incarnation", "error", err)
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
func (ap *applier) checkUsed(peer p2p.NodeID, p store.Partition, theirs *causal.Vector) {
	r := ap.identity.now().replica
	if theirs.Max(r) > ap.partitions[p].used(r) {
		ap.rolledBack(r, peer, p)
	}
}
