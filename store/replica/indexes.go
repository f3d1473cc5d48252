package replica

import (
	"cmp"
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/rowcache"
)

// UsesIndexes implements store.Rows.
func (lc *localCopies) UsesIndexes() bool { return lc.HasIndexes() && lc.cfg.AllHaveIndexes() }

// HasIndexes reports whether this node's indexes are complete.
func (lc *localCopies) HasIndexes() bool { return lc.indexProgress.Load().phase == indexesBuilt }

// lacks reports whether a family is an index that this node cannot serve to its peers yet.
func (lc *localCopies) lacks(f store.Family) bool { return f.IsIndex() && !lc.HasIndexes() }

// computes reports whether any of the queries must be answered from the sources of its index.
func (m batchRead[Q, A]) computes(qs []Q) bool {
	return slices.ContainsFunc(qs, func(q Q) bool { return m.asRead(q).Family.IsIndex() }) && !m.rp.copies.UsesIndexes()
}

// compute answers queries of indexes from their sources.
func (m batchRead[Q, A]) compute(ctx context.Context, qs []Q) ([]A, error) {
	return m.fill(qs, func(reads []store.Read) (results []rowcache.Result, _ error) {
		found, err := m.rp.cfg.Indexes.Compute(reads,
			func(rs []store.Range) ([][]store.Entry, error) { return m.rp.ScanMany(ctx, rs...) },
			func(r store.Range) (int, error) { return m.rp.Count(ctx, r) })
		for _, entries := range found {
			results = append(results, rowcache.Result{Entries: entries, Count: len(entries)})
		}
		return results, err
	})
}

// reader returns an index.Get for one state of the staged rows. It keeps the first error in failed.
func (eb *engineBatch) reader(state func(*staged) crdt.Row, failed *error) func(store.Key) crdt.Row {
	return func(k store.Key) crdt.Row {
		r, err := eb.read(k)
		*failed = cmp.Or(*failed, err)
		return state(r)
	}
}

func (r *staged) before() crdt.Row { return r.stored }
func (r *staged) after() crdt.Row  { return r.row }

// updateIndexes stages the changes of indexes that follow from those of all other rows.
func (eb *engineBatch) updateIndexes() (err error) {
	set, before, after := eb.ap.cfg.Indexes, eb.reader((*staged).before, &err), eb.reader((*staged).after, &err)
	for _, k := range set.Affected(eb.stale) {
		if !eb.indexProgress.covers(k) || eb.isDropping(k.Slot) {
			continue
		}
		if !fault.KeepIndexRows.IsOn() {
			set.Derive(store.Entry{Key: k, Row: before(k)}, -1, before, &eb.derived)
		}
		set.Derive(store.Entry{Key: k, Row: after(k)}, 1, after, &eb.derived)
	}
	for _, change := range eb.derived.Net() {
		if eb.isDropping(change.Key.Slot) {
			continue
		}
		r := eb.stage(change.Key)
		if change.IsSum {
			after(r.key)
		}
		r.row, r.unread = change.Apply(r.row), false
		eb.stale, eb.indexRows = append(eb.stale, r.key), append(eb.indexRows, r.key)
	}
	return err
}

func (eb *engineBatch) isDropping(slot store.Slot) bool {
	return eb.peek(eb.ap.partitionOf(slot)).dropping
}

// putIndexRows adds the operations for the rows that updateIndexes has staged.
func (eb *engineBatch) putIndexRows() {
	for _, k := range eb.indexRows {
		r, key := eb.stage(k), eb.keep(append(dataPrefix(eb.bytes, k.Slot, k.Family), k.Sort...))
		if r.row.Exists() {
			eb.out.Put(key, eb.keep(r.row.Append(eb.bytes)))
		} else {
			eb.out.Delete(key)
		}
		if listed := eb.ap.cfg.Indexed(k.Family); listed && r.row.Exists() {
			eb.index(k, r)
		} else if listed {
			eb.unindex(k)
		}
	}
}

// dropIndexRows deletes up to limit rows of indexes after an engine key, up to the end of a slot. It returns the
// last one if there may be more.
func (eb *engineBatch) dropIndexRows(after []byte, last store.Slot, limit int) (reached []byte, _ error) {
	err := eb.snapshot.Scan([]byte{spaceDerived}, after, false, func(key, _ []byte) bool {
		k, err := parseDataKey(key)
		if err != nil || k.Slot > last {
			return false
		}
		eb.drop(k)
		if limit--; limit == 0 {
			reached = slices.Clone(key)
		}
		return limit > 0
	})
	return reached, err
}

// localView implements store.View. Unlike a peer, its reader has no other owner to ask for an index that is being built.
type localView struct{ snapshotReader }

// Scan implements store.View.
func (v localView) Scan(r store.Range) ([]store.Entry, error) {
	if !r.Family.IsIndex() || v.hasIndexes {
		return v.snapshotReader.Scan(r)
	}
	found, err := v.copies.cfg.Indexes.Compute([]store.Read{store.RangeRead(r)}, v.copies.scanManyLocal, v.Count)
	return slices.Concat(found...), err
}
