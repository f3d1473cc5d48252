package replica

import (
	"errors"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/replica/internal/backup"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/transact"
)

// localWrite is a client's write that this node coordinates.
type localWrite struct {
	partition    store.Partition
	write        store.Write
	checks       []transact.Check // the reads of its transaction
	restore      *backup.Step     // rows of a backup, instead of write
	bytes        int64
	until        time.Time // the end of its lease, if it has one
	urgency      urgency
	asHint       bool          // this node does not own the partition
	lacksSession bool          // and lacks writes of the client's session
	done         chan struct{} // closed when the fields below are final

	delta    delta
	delivery *delivery
	err      error
}

// urgency says which copies of a write are sent without delay. Lower values are more urgent.
type urgency uint8

const (
	allPeers   urgency = iota // its client may wait for every copy
	onePeer                   // its client waits for one other copy at most
	background                // no client waits for it
)

func newLocalWrite(p store.Partition, w store.Write, bytes int) *localWrite {
	return &localWrite{partition: p, write: w, bytes: int64(bytes), done: make(chan struct{})}
}

func (w *localWrite) size() int64 { return w.bytes }

func (w *localWrite) add(eb *engineBatch) error {
	w.delta, w.err = w.change(eb)
	switch {
	case errors.Is(w.err, store.ErrExists), errors.Is(w.err, store.ErrNotFound), errors.Is(w.err, store.ErrConflict),
		errors.Is(w.err, store.ErrUnavailable), errors.Is(w.err, wire.ErrNotServing), errors.Is(w.err, errExpired):
		return nil
	case w.err == nil && w.asHint:
		eb.record(w.partition).hinted += w.bytes
	}
	if w.err == nil && len(w.delta.rows) > 0 && len(eb.ap.placement.Load().sets[w.partition].peers) > 0 {
		eb.ap.partitions[w.partition].coordinates(w.delta.dot)
	}
	return w.err
}

// change applies the write. It checks the copy again, since it may have been dropped while the
// write was queued, along with the rows that the write's conditions depend on.
func (w *localWrite) change(eb *engineBatch) (delta, error) {
	switch {
	case !w.asHint && !eb.ap.copies.serves(w.partition):
		return delta{}, wire.ErrNotServing
	case eb.peek(w.partition).dropping:
		return delta{}, store.ErrUnavailable
	case w.restore != nil:
		return eb.restore(w.partition, *w.restore)
	}
	if err := eb.validate(w.checks); err != nil {
		return delta{}, err
	}
	return eb.coordinate(w)
}

func (w *localWrite) finish(err error) {
	if errors.Is(err, store.ErrBatchTooLarge) {
		err = store.ErrTooLarge // a write is atomic and cannot be split
	}
	if w.err == nil {
		w.err = err
	}
	close(w.done)
}

// remoteBatch is a batch that another owner coordinated.
type remoteBatch struct {
	batch *batch
	hint  bool // to be kept for unreachable owners
	whole bool // all of the batch is stored here
	done  func(error)
}

func (w *remoteBatch) size() int64 { return w.batch.bytes }

func (w *remoteBatch) add(eb *engineBatch) error {
	w.whole = true
	for i := range w.batch.deltas {
		d := &w.batch.deltas[i]
		if !w.takes(eb, d.partition) {
			w.whole = false
			continue
		}
		if !eb.ap.clock.Observe(d.time) {
			eb.ap.metrics.clockAhead.Inc()
		}
		if err := eb.apply(d); err != nil {
			return err
		}
	}
	return nil
}

// takes reports whether this node stores deltas of the partition.
func (w *remoteBatch) takes(eb *engineBatch, p store.Partition) bool {
	if !w.hint || eb.ap.stores(p) {
		return eb.stores(p)
	}
	if eb.peek(p).dropping || !eb.ap.placement.Load().members[eb.ap.cfg.Self] { // a node that has left may lose its disk
		return false
	}
	eb.record(p).hinted += w.batch.bytes / int64(len(w.batch.deltas))
	return true
}

// parts returns one part per delta.
func (w *remoteBatch) parts() []func(*engineBatch) error {
	var out []func(*engineBatch) error
	for i := range w.batch.deltas {
		d := &w.batch.deltas[i]
		out = append(out, func(eb *engineBatch) error {
			if !w.takes(eb, d.partition) {
				return nil
			}
			return eb.apply(d)
		})
	}
	return out
}

func (w *remoteBatch) finish(err error) {
	if err == nil && !w.whole {
		err = wire.ErrNotServing
	}
	w.done(err)
}

var errNotMine = errors.New("replica: this node does not store the partition")

// page is one page of catch-up: the rows touched by dots that this node missed, in the
// state that an owner has, with that owner's causal context.
type page struct {
	partition store.Partition
	theirs    *causal.Vector
	rows      []store.Entry
	dots      []pageDot
	bytes     int64
	err       error // set if the page is rejected, even if the engine batch is committed
	done      chan error
}

// pageDot is one dot of a page and the rows that it touched.
type pageDot struct {
	loggedDot
	// skip is how many of the touched rows came in earlier pages, and rest how many come in later
	// ones. The dot is applied with its last row.
	skip, rest int
}

// inPage returns the touched rows that this page has.
func (d pageDot) inPage() []touched { return d.touched[d.skip : len(d.touched)-d.rest] }

func (pg *page) size() int64      { return pg.bytes }
func (pg *page) finish(err error) { pg.done <- errors.Join(err, pg.err) }
func (pg *page) add(eb *engineBatch) error {
	if pg.err = nil; !eb.stores(pg.partition) {
		pg.err = errNotMine
		return nil
	}
	return eb.applyPage(pg)
}

// parts returns one page per dot. A row may include the effects of dots in later parts:
// rows may be ahead of the vector, never behind.
func (pg *page) parts() []func(*engineBatch) error {
	rows := make(map[store.Key]store.Entry, len(pg.rows))
	for _, e := range pg.rows {
		rows[e.Key] = e
	}
	var out []func(*engineBatch) error
	for i, d := range pg.dots {
		part := &page{partition: pg.partition, theirs: pg.theirs, dots: pg.dots[i : i+1]}
		for _, r := range d.inPage() {
			if e, ok := rows[r.key]; ok {
				part.rows = append(part.rows, e)
				delete(rows, r.key)
			}
		}
		out = append(out, part.add)
	}
	return out
}
