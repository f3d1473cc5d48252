package replica

import (
	"bytes"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store"
)

// The removal of a Switched row leaves its time in the row, and the merge ends every earlier put. This file keeps
// such removals out of the change log where they change nothing, forgets them after store.RemovalsLast, and
// undoes the puts that come later than that.

// switchedOnAt returns loggedDot.switchedOnAt. The time of a birth would not do: a restore keeps the old one.
func (eb *engineBatch) switchedOnAt(d *delta) hlc.Timestamp {
	for _, e := range d.rows {
		if e.Row.Exists() && eb.ap.cfg.Defaults(e.Key.Family).Switched {
			return d.time
		}
	}
	return 0
}

// removesNothing reports whether a write has only left its time in a row that was absent here. Readers of the change
// log would take that for the end of something, and could tell from it who has blocked whom.
func (eb *engineBatch) removesNothing(d loggedDot, r touched) bool {
	if len(r.ended) != 1 || r.ended[0] != d.dot {
		return false
	}
	row := eb.stage(r.key)
	return !row.unread && !row.shown
}

// noteDefeated logs the rows of a put that has come after its removal once more, without a dot. A reader that has
// seen the put on another owner skips its dot, and the removal may have been logged without the row.
func (eb *engineBatch) noteDefeated(p store.Partition, d loggedDot) {
	if d.switchedOnAt == 0 || !eb.peek(p).complete {
		return
	}
	for _, r := range d.touched {
		if row := eb.stage(r.key).row; row.RemovedAt > d.switchedOnAt && !row.Exists() && !eb.removesNothing(d, r) {
			eb.defeated = append(eb.defeated, store.Change{Partition: p, Keys: []store.Key{r.key}})
		}
	}
}

// undoIfTooLate removes the Switched rows that a write has brought, if a later removal may have been forgotten. That
// is a write of its own, so that the nodes which have kept the rows lose them too.
func (eb *engineBatch) undoIfTooLate(p store.Partition, d loggedDot) error {
	rec := eb.peek(p)
	before := min(rec.forgotten, eb.ap.forgetBefore())
	if d.switchedOnAt == 0 || d.switchedOnAt >= before || !rec.complete {
		return nil
	}
	var undo store.Write
	for _, r := range d.touched {
		row, err := eb.read(r.key)
		if err != nil {
			return err
		}
		if row.existed || !eb.ap.cfg.Defaults(r.key.Family).Switched {
			continue
		}
		removal := store.Mutation{Key: r.key, Op: store.Remove, Ends: []causal.Dot{}}
		for _, b := range row.row.Births {
			if b.Time < before {
				removal.Ends = append(removal.Ends, b.Dot)
			}
		}
		undo.Mutations = append(undo.Mutations, removal)
	}
	_, err := eb.coordinate(&localWrite{partition: p, write: undo})
	return err
}

// forgetBefore returns the time before which removals need not be kept. It moves once a day, so that all owners
// forget the same ones at the same moment.
func (b *base) forgetBefore() hlc.Timestamp {
	return hlc.At(b.cfg.Now().Add(-store.RemovalsLast).Truncate(24 * time.Hour))
}

// noteRemoval lowers oldestRemoval to the RemovedAt of a row.
func (p *partition) noteRemoval(at hlc.Timestamp) {
	for at != 0 {
		oldest := p.oldestRemoval.Load()
		if oldest != 0 && oldest <= uint64(at) || p.oldestRemoval.CompareAndSwap(oldest, uint64(at)) {
			return
		}
	}
}

// forgetEvery is the time between two looks for partitions with old removals.
const forgetEvery = time.Minute

func (ae *antiEntropy) runForgetting() {
	for sleep(ae.ctx, hlc.UntilNext(time.Now(), forgetEvery)) {
		if ae.placement.Load() == nil {
			continue
		}
		before := ae.forgetBefore()
		for i, p := range ae.partitions {
			id, oldest := store.Partition(i), hlc.Timestamp(p.oldestRemoval.Load())
			if oldest == 0 || oldest >= before || !ae.hasAllOfOwners(id) {
				continue
			}
			p.oldestRemoval.Store(0) // the rows that keep a removal set it again
			if err := ae.forgetRemovals(id, before); err != nil {
				p.noteRemoval(oldest)
				ae.log.Debug("could not forget old removals", "partition", id, "error", err)
			}
		}
	}
}

// hasAllOfOwners reports whether every other current or future owner answers, and has nothing that this copy lacks.
// An old put can then come only from a node that is no owner, or from an old disk.
func (ae *antiEntropy) hasAllOfOwners(id store.Partition) bool {
	if !ae.copies.serves(id) {
		return false
	}
	for _, peer := range ae.placement.Load().sets[id].peers {
		if !ae.net.alive(peer) {
			return false
		}
		theirs, err := ae.exchangeVectors(ae.ctx, peer, []store.Partition{id})
		if err != nil || ae.fetch(ae.ctx, peer, id, theirs.vectors[0]) != nil {
			return false
		}
	}
	return true
}

// forgetRemovals clears the RemovedAt of a partition's rows where it is before a time.
func (ae *antiEntropy) forgetRemovals(id store.Partition, before hlc.Timestamp) error {
	for after := []byte(nil); ; {
		began := time.Now()
		keys, last, err := ae.findOldRemovals(id, before, after)
		if err == nil && len(keys) > 0 {
			err = ae.applier.do(ae.ctx, &forgetWork{id, keys, before, make(chan error, 1)})
		}
		if after = last; err != nil || after == nil {
			return err
		}
		ae.Pace(ae.ctx, time.Since(began))
	}
}

// forgetChunk is the maximum number of rows that one step of forgetRemovals looks at.
const forgetChunk = 1024

// findOldRemovals looks at the rows after an engine key, and returns the key at which it stopped, if any.
func (ae *antiEntropy) findOldRemovals(
	id store.Partition, before hlc.Timestamp, after []byte,
) (keys []store.Key, last []byte, err error) {
	seen, size := 0, 0
	err = ae.engine.View(func(snapshot store.Snapshot) error {
		return ae.copies.scanPartition(snapshot, id, after, func(key, value []byte) (bool, error) {
			row, _, err := crdt.ConsumeRow(value)
			if err != nil {
				return false, err
			}
			if row.RemovedAt == 0 || row.RemovedAt >= before {
				ae.partitions[id].noteRemoval(row.RemovedAt)
			} else {
				k, _ := parseDataKey(key) // the scan has checked it
				keys, size = append(keys, k), size+len(key)+len(value)
			}
			if seen++; seen == forgetChunk || size > maxPage {
				last = bytes.Clone(key)
			}
			return last == nil, nil
		})
	})
	return keys, last, err
}

// forgetWork clears the RemovedAt of some rows, in the commit that records that it has.
type forgetWork struct {
	partition store.Partition
	keys      []store.Key
	before    hlc.Timestamp
	done      chan error
}

func (w *forgetWork) size() int64      { return 0 }
func (w *forgetWork) finish(err error) { w.done <- err }
func (w *forgetWork) wait() error      { return <-w.done }

func (w *forgetWork) add(eb *engineBatch) error {
	if !eb.stores(w.partition) {
		return nil
	}
	rec := eb.record(w.partition)
	rec.forgotten = max(rec.forgotten, w.before)
	for _, k := range w.keys {
		r, err := eb.read(k)
		if err != nil {
			return err
		}
		if r.row.RemovedAt < w.before {
			eb.mergeInto(r, eb.context(w.partition), crdt.Row{}, causal.Nothing{}) // has the row written
			r.row.RemovedAt = 0
		}
	}
	return nil
}
