package replica

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

const (
	pruneChunk = 2048            // log entries deleted in one commit
	pruneMany  = 512             // minimum entries for a commit while writes are arriving
	pruneQuiet = 2 * time.Second // time without writes after which any number is pruned
)

// runMaintenance does background work: it prunes stable dots from the logs, drops copies that are
// no longer needed, finishes snapshots, and repairs.
func (ae *antiEntropy) runMaintenance() {
	select {
	case <-ae.known:
	case <-ae.ctx.Done():
		return
	}
	for sleep(ae.ctx, hlc.UntilNext(time.Now(), ae.cfg.SyncEvery)) { // aligned with the node's other timers
		now := time.Now()
		var extra []store.Partition
		first := rand.N(len(ae.partitions)) // so that every partition gets a turn at repairing
		for i := range ae.partitions {
			id := store.Partition((first + i) % len(ae.partitions))
			if !ae.needsMaintenance(id, now) {
				continue
			}
			if !ae.stores(id) && !ae.partitions[id].record().dropping {
				extra = append(extra, id)
			} else if err := ae.maintainPartition(id, time.Since(now) < repairTime); err != nil && ae.ctx.Err() == nil {
				ae.log.Debug("could not clean up a partition", "partition", id, "error", err)
			}
		}
		if err := ae.dropProved(extra); err != nil && ae.ctx.Err() == nil {
			ae.log.Debug("could not drop stale copies", "partitions", len(extra), "error", err)
		}
	}
}

// needsMaintenance is a cheap check for whether a partition may need maintenance.
func (ae *antiEntropy) needsMaintenance(id store.Partition, now time.Time) bool {
	p := ae.partitions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := p.rec.snapshot.canFinish(p.vector)
	if !ae.stores(id) || p.rec.dropping || rest {
		return p.rec.dropping || rest || !p.vector.Empty() || p.stats.rows > 0 || p.rec.complete
	}
	if p.rec.snapshot != nil && p.ready() {
		return true
	}
	if p.suspect && p.ready() && now.Sub(p.added) >= pruneQuiet {
		return true
	}
	return p.stats.logged >= pruneMany || p.stats.logged > 0 && now.Sub(p.added) >= pruneQuiet
}

// repairTime is the part of each round in which repairs may begin. They read whole partitions, and can wait.
const repairTime = 50 * time.Millisecond

func (ae *antiEntropy) maintainPartition(id store.Partition, mayRepair bool) error {
	switch p := ae.partitions[id]; {
	case p.record().dropping:
		return ae.finishDrop(ae.ctx, id)
	case p.canFinishSnapshot():
		return ae.finishSnapshot(ae.ctx, id)
	case p.record().snapshot != nil:
		return ae.abandonSnapshot(id)
	}
	if err := ae.prune(id); err != nil || !mayRepair || !ae.partitions[id].isSuspect() {
		return err
	}
	return ae.repair(id)
}

// stable returns the dots that every current or future owner of a partition is known to have.
func (ae *antiEntropy) stable(id store.Partition) *causal.Vector {
	set := ae.placement.Load().sets[id]
	p := ae.partitions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	common := p.vector
	for _, peer := range set.peers {
		theirs := p.theirs[peer]
		if theirs == nil {
			theirs = causal.NewVector()
		}
		common = common.Intersect(theirs)
	}
	if fault.SkipStability.IsOn() {
		return p.vector.Clone()
	}
	return common.Clone()
}

// prune moves the dots that have become stable from the log of a partition to its base.
// This is causal stability (Baquero, Almeida, Shoker 2014). A node that still needs
// pruned dots, because it lost or never had them, takes a snapshot.
func (ae *antiEntropy) prune(id store.Partition) error {
	stable := ae.stable(id)
	for {
		if ae.partitions[id].record().base.Covers(stable) {
			return nil
		}
		w := &pruneWork{partition: id, stable: stable, done: make(chan error, 1)}
		if err := ae.applier.do(ae.ctx, w); err != nil {
			return err
		}
		if w.pruned < pruneChunk/2 {
			return nil
		}
	}
}

// pruneWork moves stable dots from the log to the base.
//
// The base stays closed: a dot moves only if the births that it ended are in the base or move with
// it. Otherwise a node that receives the base with a snapshot could later receive such a birth and
// would not know that it has ended. But a birth that has not arrived may never do so, and would keep
// every later put of its row in the log. It is listed as overdue instead.
type pruneWork struct {
	partition store.Partition
	stable    *causal.Vector
	pruned    int
	done      chan error
}

func (w *pruneWork) size() int64      { return 0 }
func (w *pruneWork) finish(err error) { w.done <- err }
func (w *pruneWork) wait() error      { return <-w.done }

// logEntry is one entry of the log of dots.
type logEntry struct {
	dot   causal.Dot
	ended []causal.Dot
	value []byte // as stored; set only if it ended a birth that has not arrived
}

func (w *pruneWork) add(eb *engineBatch) error {
	w.pruned = 0
	if !eb.stores(w.partition) || eb.peek(w.partition).snapshot != nil {
		return nil
	}
	entries, err := w.collect(eb)
	if err != nil {
		return err
	}
	late, err := w.listOverdue(eb, entries)
	if err != nil {
		return err
	}
	moving := closure(entries, eb.peek(w.partition).base)
	if len(moving) == 0 {
		return nil
	}
	rec := eb.record(w.partition)
	for _, e := range moving {
		eb.out.Delete(eb.keep(appendDotKey(eb.bytes, w.partition, e.dot)))
		rec.base.Add(e.dot)
	}
	rec.overdue = late.outside(rec.base)
	eb.statsDelta(w.partition).logged -= len(moving)
	w.pruned = len(moving)
	return nil
}

// listOverdue moves the births that have not arrived from the entries to the record's list, which it returns.
func (w *pruneWork) listOverdue(eb *engineBatch, entries []logEntry) (overdue, error) {
	late, vector := eb.peek(w.partition).overdue, eb.ap.partitions[w.partition].vector
	for i := range entries {
		e := &entries[i]
		if e.value == nil {
			continue
		}
		rows, err := consumeTouched(e.value, wire.Packed())
		if err != nil {
			return nil, err
		}
		e.ended = nil
		for _, row := range rows {
			for _, birth := range row.ended {
				if vector.Contains(birth) || len(late) >= maxOverdue {
					e.ended = append(e.ended, birth)
				} else {
					late = late.with(row.key, birth)
				}
			}
		}
	}
	return late, nil
}

// collect returns the stable entries of the log, up to pruneChunk. It reads only those that may
// have ended a birth: most dots only add rows, and their entries are no longer in the engine's
// memory.
func (w *pruneWork) collect(eb *engineBatch) (entries []logEntry, err error) {
	p := eb.ap.partitions[w.partition]
	wanted := eb.peek(w.partition).base.Missing(w.stable).Intersect(p.vector)
	for _, replica := range wanted.Replicas() {
		ending := p.ending.Max(replica)
		for _, r := range wanted.Ranges(replica) {
			if r.First <= ending {
				if entries, err = w.read(eb, entries, replica, causal.Range{First: r.First, Last: min(r.Last, ending)}); err != nil {
					return nil, err
				}
			}
			for seq := max(r.First, ending+1); seq <= r.Last && len(entries) < pruneChunk; seq++ {
				entries = append(entries, logEntry{dot: causal.Dot{Replica: replica, Seq: seq}})
			}
			if len(entries) == pruneChunk {
				return entries, nil
			}
		}
	}
	return entries, nil
}

// read appends entries of the log, up to pruneChunk in all.
func (w *pruneWork) read(eb *engineBatch, entries []logEntry, replica causal.Replica, r causal.Range) ([]logEntry, error) {
	first := dotKey(w.partition, causal.Dot{Replica: replica, Seq: r.First})
	var failed error
	err := eb.snapshot.Scan(first[:len(first)-8], first, false, func(key, value []byte) bool {
		_, dot, err := parseDotKey(key)
		if failed = err; err != nil || dot.Seq > r.Last || len(entries) == pruneChunk {
			return false
		}
		e := logEntry{dot: dot}
		_, failed = eachTouched(value, func(_ []byte, ended []causal.Dot) error {
			e.ended = append(e.ended, ended...)
			return nil
		})
		if !e.endsWithin(eb.ap.partitions[w.partition].vector) {
			e.value = bytes.Clone(value)
		}
		entries = append(entries, e)
		return failed == nil
	})
	return entries, errors.Join(err, failed)
}

// closure returns the largest subset of entries that keeps base closed.
func closure(entries []logEntry, base *causal.Vector) []logEntry {
	for {
		within := base.Clone()
		for _, e := range entries {
			within.Add(e.dot)
		}
		closed := slices.DeleteFunc(entries, func(e logEntry) bool { return !e.endsWithin(within) })
		if len(closed) == len(entries) {
			return closed
		}
		entries = closed
	}
}

func (e *logEntry) endsWithin(v *causal.Vector) bool {
	return !slices.ContainsFunc(e.ended, func(d causal.Dot) bool { return !v.Contains(d) })
}
