package replica

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// A disk cannot tell a crash from a rollback, and its lost dots may be known only to a client. So an incarnation
// outlives only an orderly stop. The node then stores a nonce, and leaves it with one member, its witness. The
// witness confirms the nonce once, so neither an older state of the disk nor a copy can use it.

const (
	proofRetry  = 250 * time.Millisecond
	proofWait   = 2 * time.Second // for a write that no other node can coordinate meanwhile
	witnessWait = time.Second     // by which a stop may be delayed
)

// nonce identifies an orderly stop of an incarnation.
type nonce struct {
	Replica causal.Replica `cbor:"1,keyasint"`
	Random  uint64         `cbor:"2,keyasint"`
}

// orderlyStop is the last one that the disk knows of. It has no witness if there was none.
type orderlyStop struct {
	nonce
	witness p2p.NodeID
}

func (o orderlyStop) encode() []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(o.Replica))
	return append(binary.BigEndian.AppendUint64(b, o.Random), o.witness...)
}

func readStop(snapshot store.Snapshot, of causal.Replica) (orderlyStop, error) {
	b, _, err := snapshot.Get(metaKey(metaStop))
	if err != nil || len(b) <= 16 || causal.Replica(binary.BigEndian.Uint64(b)) != of {
		return orderlyStop{}, err
	}
	return orderlyStop{nonce{of, binary.BigEndian.Uint64(b[8:])}, p2p.NodeID(b[16:])}, nil
}

// loadStop reads the last orderly stop of the current incarnation.
func (wp *writePath) loadStop() error {
	err := wp.engine.View(func(snapshot store.Snapshot) (err error) {
		wp.lastStop, err = readStop(snapshot, wp.applier.Replica())
		return err
	})
	wp.awaitingProof.Store(wp.lastStop.witness != "")
	return wrapped("reading identity", err)
}

// recordStop lets the next start keep the incarnation. The applier must have ended. A failure costs only a new one.
func (wp *writePath) recordStop() {
	id, place := wp.applier.identity.now(), wp.placement.Load()
	if !id.proven || place == nil || !place.members[wp.cfg.Self] {
		return
	}
	members := place.ring.View().Members()
	i := slices.IndexFunc(members, func(m ring.Member) bool {
		return m.Node != wp.cfg.Self && m.State == ring.Active && wp.net.alive(m.Node)
	})
	if i < 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), witnessWait)
	defer cancel()
	stop := orderlyStop{nonce{id.replica, rand.Uint64()}, members[i].Node}
	err := wp.net.call(ctx, stop.witness, protoStopped, stop.nonce, new(struct{}))
	if err == nil {
		b := store.Batch{Essential: true}
		b.Put(metaKey(metaStop), stop.encode())
		err = wp.engine.Commit(ctx, &b)
	}
	if err != nil {
		wp.log.Debug("the next start needs a new incarnation", "error", err)
	}
}

// runProof asks the witness of the last stop. Until it has confirmed, the next write starts a new incarnation.
func (wp *writePath) runProof() {
	defer wp.awaitingProof.Store(false)
	stop := wp.lastStop
	if stop.witness == "" {
		return
	}
	select {
	case <-wp.known:
	case <-wp.ctx.Done():
		return
	}
	for !wp.applier.identity.now().proven {
		ctx, cancel := context.WithTimeout(wp.ctx, digestTimeout)
		var confirmed bool
		err := wp.net.call(ctx, stop.witness, protoStarted, stop.nonce, &confirmed)
		cancel()
		if confirmed {
			wp.applier.identity.prove(stop.Replica)
		}
		if err == nil || time.Since(wp.started) > silenceTimeout {
			return
		}
		wp.awaitingProof.Store(wp.net.alive(stop.witness))
		if !sleep(wp.ctx, proofRetry) {
			return
		}
	}
}

// awaitProof delays a write while the witness is reachable and has not answered. If another owner is reachable, it
// returns wire.ErrNotServing, so that the other owner coordinates the write.
func (wp *writePath) awaitProof(ctx context.Context, p store.Partition) error {
	deadline := time.Now().Add(proofWait)
	for !wp.applier.identity.now().proven && wp.awaitingProof.Load() && time.Now().Before(deadline) {
		if slices.ContainsFunc(wp.placement.Load().sets[p].owners, wp.net.alive) {
			return wire.ErrNotServing
		}
		if !sleep(ctx, 10*time.Millisecond) {
			return ctx.Err()
		}
	}
	return nil
}

// witnessed has the nonces of members that have stopped. It is not stored, because a disk can be rolled back.
type witnessed struct {
	mu     sync.Mutex
	nonces map[p2p.NodeID]nonce
}

func (w *witnessed) keep(of p2p.NodeID, n nonce) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.nonces == nil {
		w.nonces = map[p2p.NodeID]nonce{}
	}
	w.nonces[of] = n
}

func (w *witnessed) take(of p2p.NodeID) (n nonce, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	n, ok = w.nonces[of]
	delete(w.nonces, of)
	return n, ok
}

func (wp *writePath) handleStopped(_ context.Context, from p2p.NodeID, n nonce) (struct{}, error) {
	if !wp.placement.Load().members[from] {
		return struct{}{}, wire.ErrNotServing
	}
	wp.witnessed.keep(from, n)
	return struct{}{}, nil
}

func (wp *writePath) handleStarted(_ context.Context, from p2p.NodeID, n nonce) (confirmed bool, _ error) {
	kept, ok := wp.witnessed.take(from)
	return ok && kept == n, nil
}
