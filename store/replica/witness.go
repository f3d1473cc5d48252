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
func (s *Store) loadStop() error {
	err := s.engine.View(func(snapshot store.Snapshot) (err error) {
		s.lastStop, err = readStop(snapshot, s.Replica())
		return err
	})
	s.awaitingProof.Store(s.lastStop.witness != "")
	return wrapped("reading identity", err)
}

// recordStop lets the next start keep the incarnation. The applier must have ended. A failure costs only a new one.
func (s *Store) recordStop() {
	id, place := s.identity.now(), s.placement.Load()
	if !id.proven || place == nil || !place.members[s.cfg.Self] {
		return
	}
	members := place.ring.View().Members()
	i := slices.IndexFunc(members, func(m ring.Member) bool {
		return m.Node != s.cfg.Self && m.State == ring.Active && s.alive(m.Node)
	})
	if i < 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), witnessWait)
	defer cancel()
	stop := orderlyStop{nonce{id.replica, rand.Uint64()}, members[i].Node}
	err := s.call(ctx, stop.witness, protoStopped, stop.nonce, new(struct{}))
	if err == nil {
		b := store.Batch{Essential: true}
		b.Put(metaKey(metaStop), stop.encode())
		err = s.engine.Commit(ctx, &b)
	}
	if err != nil {
		s.log.Debug("the next start needs a new incarnation", "error", err)
	}
}

// runProof asks the witness of the last stop. Until it has confirmed, the next write starts a new incarnation.
func (s *Store) runProof() {
	defer s.awaitingProof.Store(false)
	stop := s.lastStop
	if stop.witness == "" {
		return
	}
	select {
	case <-s.known:
	case <-s.ctx.Done():
		return
	}
	for !s.identity.now().proven {
		ctx, cancel := context.WithTimeout(s.ctx, digestTimeout)
		var confirmed bool
		err := s.call(ctx, stop.witness, protoStarted, stop.nonce, &confirmed)
		cancel()
		if confirmed {
			s.identity.prove(stop.Replica)
		}
		if err == nil || time.Since(s.started) > silenceTimeout {
			return
		}
		s.awaitingProof.Store(s.alive(stop.witness))
		if !sleep(s.ctx, proofRetry) {
			return
		}
	}
}

// awaitProof delays a write while the witness is reachable and has not answered. If another owner is reachable, it
// returns wire.ErrNotServing, so that the other owner coordinates the write.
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

func (s *Store) handleStopped(_ context.Context, from p2p.NodeID, n nonce) (struct{}, error) {
	if !s.placement.Load().members[from] {
		return struct{}{}, wire.ErrNotServing
	}
	s.witnessed.keep(from, n)
	return struct{}{}, nil
}

func (s *Store) handleStarted(_ context.Context, from p2p.NodeID, n nonce) (confirmed bool, _ error) {
	kept, ok := s.witnessed.take(from)
	return ok && kept == n, nil
}
