package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// dropProved drops hints and moved copies if every owner is ready and has all their writes. The
// owners' earlier answers may be out of date, so it asks them again.
func (ae *antiEntropy) dropProved(ids []store.Partition) error {
	proofs, err := ae.proofs(ids)
	for _, id := range ids {
		hint := ae.partitions[id].record().hinted > 0
		if hint && fault.DropHint.IsOn() || !hint && fault.DropCopyEarly.IsOn() {
			proofs[id] = ae.partitions[id].snapshot()
		}
		if proofs[id] == nil {
			continue
		}
		w := &dropWork{partition: id, proved: proofs[id], done: make(chan error, 1)}
		if err := ae.applier.do(ae.ctx, w); err != nil {
			return err
		}
		if err := ae.finishDrop(ae.ctx, id); err != nil {
			return err
		}
	}
	return err
}

// proofs asks the owners of partitions for their vectors. For each partition that all its
// owners are ready to serve, it returns this node's vector if all of them cover it.
func (ae *antiEntropy) proofs(ids []store.Partition) (map[store.Partition]*causal.Vector, error) {
	proved := map[store.Partition]*causal.Vector{}
	asked := map[p2p.NodeID][]store.Partition{}
	for _, id := range ids {
		owners := ae.placement.Load().sets[id].owners
		cannotConfirm := func(o p2p.NodeID) bool { // without sending a request
			return ae.partitions[id].peerMayLack(o) || !ae.net.alive(o)
		}
		if len(owners) == 0 || slices.ContainsFunc(owners, cannotConfirm) {
			continue
		}
		proved[id] = ae.partitions[id].snapshot()
		for _, o := range owners {
			asked[o] = append(asked[o], id)
		}
	}
	for owner, ps := range asked {
		for chunk := range slices.Chunk(ps, wire.MaxVectors) {
			answer, err := ae.exchangeVectors(ae.ctx, owner, chunk)
			if err != nil {
				return map[store.Partition]*causal.Vector{}, err
			}
			for i, id := range chunk {
				if v := proved[id]; v != nil && (!answer.keeps(id) || !answer.vectors[i].Covers(v)) {
					delete(proved, id)
				}
			}
		}
	}
	return proved, nil
}

// dropWork drops a copy. One commit discards the vector together with the rows: a vector without
// its rows would make other nodes treat the rows as removed.
type dropWork struct {
	partition store.Partition
	proved    *causal.Vector
	done      chan error
}

func (w *dropWork) size() int64      { return 0 }
func (w *dropWork) finish(err error) { w.done <- err }
func (w *dropWork) wait() error      { return <-w.done }

func (w *dropWork) add(eb *engineBatch) error {
	p := eb.ap.partitions[w.partition]
	ctx := eb.context(w.partition)
	if eb.ap.stores(w.partition) || !ctx.adding.Empty() || !w.proved.Covers(ctx.applied) {
		return nil // the copy is needed again, or new writes have arrived
	}
	rec, used := newRecord(), eb.peek(w.partition)
	rec.dropping, rec.last = true, used.last
	if r := eb.identity.replica; ctx.applied.Max(r) > 0 {
		rec.last = causal.Dot{Replica: r, Seq: max(ctx.applied.Max(r), lastOf(used.last, r))}
	}
	eb.part(w.partition).record = rec
	eb.then = append(eb.then, func() {
		p.reset()
		eb.ap.metrics.dropped.Inc()
	})
	return nil
}

func lastOf(d causal.Dot, r causal.Replica) uint64 {
	if d.Replica == r {
		return d.Seq
	}
	return 0
}

// finishDrop deletes the entries of a dropped copy.
func (ae *antiEntropy) finishDrop(ctx context.Context, id store.Partition) error {
	w := &sweepWork{partition: id, done: make(chan error, 1)}
	for ; ae.partitions[id].record().dropping; w.after = w.reached {
		began := time.Now()
		if err := ae.applier.do(ctx, w); err != nil {
			return err
		}
		ae.applier.yield(ctx, began)
	}
	if ae.stores(id) { // it is needed again by now
		ae.kicks.all()
	}
	return nil
}

// sweepChunk is the maximum number of entries that one commit deletes.
const sweepChunk = 1024

// sweepWork deletes some entries of a dropped copy.
type sweepWork struct {
	partition store.Partition
	// The rows up to the engine key after are deleted, so the scan skips the engine's tombstones.
	// The work sets reached to the last row that it deletes.
	after, reached []byte
	afterIndexRow  []byte // like after, for the rows of indexes
	done           chan error
}

func (w *sweepWork) size() int64      { return 0 }
func (w *sweepWork) finish(err error) { w.done <- err }
func (w *sweepWork) wait() error      { return <-w.done }

func (w *sweepWork) add(eb *engineBatch) error {
	if !eb.peek(w.partition).dropping {
		return nil
	}
	if more, err := w.sweepIndexes(eb); more || err != nil {
		return err
	}
	left := sweepChunk
	err := eb.ap.copies.scanPartition(eb.snapshot, w.partition, w.after, func(key, _ []byte) (bool, error) {
		k, err := parseDataKey(key)
		if err != nil {
			return false, err
		}
		eb.drop(k)
		if left--; left == 0 {
			w.reached = bytes.Clone(key)
		}
		return left > 0, nil
	})
	if err != nil {
		return err
	}
	if left > 0 {
		prefix := dotKey(w.partition, causal.Dot{})[:3]
		err = eb.snapshot.Scan(prefix, nil, false, func(key, _ []byte) bool {
			eb.out.Delete(bytes.Clone(key))
			left--
			return left > 0
		})
	}
	if err == nil && left > 0 {
		rec := newRecord()
		rec.last = eb.peek(w.partition).last
		eb.part(w.partition).record = rec
	}
	return err
}

// sweepIndexes deletes some rows of indexes, which go first, and reports whether there may be more.
func (w *sweepWork) sweepIndexes(eb *engineBatch) (more bool, _ error) {
	if w.after != nil {
		return false, nil
	}
	first, last := eb.ap.Ring().Slots(w.partition)
	if w.afterIndexRow == nil {
		w.afterIndexRow = binary.BigEndian.AppendUint16([]byte{spaceDerived}, uint16(first))
	}
	reached, err := eb.dropIndexRows(w.afterIndexRow, last, buildChunk)
	eb.then = append(eb.then, func() { w.afterIndexRow = reached })
	return reached != nil, err
}
