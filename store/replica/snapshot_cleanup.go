package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
)

// canFinish reports whether there is a snapshot that needs no more pages, given the dots that are applied.
// An interrupted one may never get its last page: another peer can have sent its dots from a log meanwhile,
// and only missing dots resume it.
func (sn *snapshotProgress) canFinish(applied *causal.Vector) bool {
	return sn != nil && (sn.phase != copying || applied.Covers(sn.stable))
}

func (p *partition) canFinishSnapshot() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rec.snapshot.canFinish(p.vector)
}

// finishSnapshot runs the phases that remain after all rows have arrived.
func (ae *antiEntropy) finishSnapshot(ctx context.Context, id store.Partition) error {
	for ae.partitions[id].canFinishSnapshot() {
		w := &snapshotCleanup{partition: id, done: make(chan error, 1)}
		if err := ae.applier.do(ctx, w); err != nil {
			return fmt.Errorf("partition %d: finishing a snapshot: %w", id, err)
		}
	}
	return nil
}

// abandonSnapshot ends an interrupted snapshot if no owner has its writes any more, since nothing would resume it.
// The rows that it has brought are then ahead of the vector, which a repair evens out.
func (ae *antiEntropy) abandonSnapshot(id store.Partition) error {
	p := ae.partitions[id]
	if !p.fetching.TryLock() {
		return nil
	}
	defer p.fetching.Unlock()
	if !ae.isSnapshotLost(id) {
		return nil
	}
	p.setSuspect(true)
	return ae.applier.do(ae.ctx, &snapshotCleanup{partition: id, abandon: true, done: make(chan error, 1)})
}

func (ae *antiEntropy) isSnapshotLost(id store.Partition) bool {
	peers := ae.placement.Load().sets[id].peers
	if slices.ContainsFunc(peers, func(peer p2p.NodeID) bool { return !ae.net.alive(peer) }) {
		return false
	}
	p := ae.partitions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	mayHaveMore := func(peer p2p.NodeID) bool { return p.theirs[peer] == nil || !p.vector.Covers(p.theirs[peer]) }
	return p.ready() && !slices.ContainsFunc(peers, mayHaveMore)
}

// cleanupChunk is the maximum number of keys that one snapshotCleanup processes.
const cleanupChunk = 2048

// snapshotCleanup is one step of the cleanup after a snapshot. Rows may still have removal marks
// for births that the new base contains, and the log may have dots that it contains. Both are
// deleted, since owners that have seen the same writes must store the same bytes.
type snapshotCleanup struct {
	partition store.Partition
	abandon   bool // it gives up the pages that are missing
	done      chan error
}

func (w *snapshotCleanup) size() int64      { return 0 }
func (w *snapshotCleanup) finish(err error) { w.done <- err }
func (w *snapshotCleanup) wait() error      { return <-w.done }

func (w *snapshotCleanup) add(eb *engineBatch) error {
	sn := eb.peek(w.partition).snapshot
	vector := eb.ap.partitions[w.partition].vector // only the applier changes it
	if sn == nil || !w.abandon && !sn.canFinish(vector) {
		return nil
	}
	if sn.phase == copying {
		eb.record(w.partition).snapshot = &snapshotProgress{stable: sn.stable, phase: settling}
		return nil
	}
	var last []byte
	var err error
	if sn.phase == settling {
		last, err = w.settle(eb, sn.after)
	} else {
		last, err = w.purge(eb, sn.after)
	}
	if err != nil {
		return err
	}
	rec := eb.record(w.partition)
	switch {
	case last != nil:
		rec.snapshot = &snapshotProgress{stable: sn.stable, phase: sn.phase, after: last}
	case sn.phase == settling:
		rec.snapshot = &snapshotProgress{stable: sn.stable, phase: purging}
	default:
		rec.snapshot = nil
	}
	return nil
}

// settle drops unnecessary marks and returns the key at which it stopped.
func (w *snapshotCleanup) settle(eb *engineBatch, after []byte) (last []byte, err error) {
	if eb.ap.partitions[w.partition].stats.marks == 0 { // only the applier changes it
		return nil, nil
	}
	seen := 0
	err = eb.ap.copies.scanPartition(eb.snapshot, w.partition, after, func(key, value []byte) (bool, error) {
		seen++
		row, _, err := crdt.ConsumeRow(value)
		if err != nil {
			return false, err
		}
		if len(row.Removed) > 0 {
			k, err := parseDataKey(key)
			if err != nil {
				return false, err
			}
			if err := eb.merge(k, eb.context(w.partition), crdt.Row{}, causal.Nothing{}); err != nil {
				return false, err
			}
		}
		if seen < cleanupChunk && eb.size() <= maxCommit/3 {
			return true, nil
		}
		last = bytes.Clone(key)
		return false, nil
	})
	return last, err
}

// purge drops log entries that the base contains and returns the key at which it stopped.
func (w *snapshotCleanup) purge(eb *engineBatch, after []byte) (last []byte, err error) {
	base, seen := eb.peek(w.partition).base, 0
	prefix := dotKey(w.partition, causal.Dot{})[:3]
	var failed error
	err = eb.snapshot.Scan(prefix, after, false, func(key, _ []byte) bool {
		seen++
		_, d, err := parseDotKey(key)
		if failed = err; err != nil {
			return false
		}
		if base.Contains(d) && !bytes.Equal(key, after) {
			eb.out.Delete(bytes.Clone(key))
			eb.statsDelta(w.partition).logged--
		}
		if seen < cleanupChunk {
			return true
		}
		last = bytes.Clone(key)
		return false
	})
	return last, errors.Join(err, failed)
}
