package replica

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store"
)

// txn combines the effects of many pieces of work into one engine batch. Only the applier
// uses it: work is added within one engine snapshot, the batch is committed, and only
// then are vectors and caches updated and waiting callers notified.
type txn struct {
	s        *Store
	snapshot store.Snapshot
	rows     map[store.Key]*staged
	slab     []staged // where most of rows lie
	dirty    []*staged
	parts    map[store.Partition]*part
	batch    store.Batch
	bytes    []byte // where most keys and values of batch lie
	changes  []store.Change
	stale    []store.Key // of the rows that are changed or deleted
	touched  []touched   // by the last delta
	staged   int         // estimated bytes of staged rows
	clock    hlc.Timestamp
	identity identity
	then     []func() // called once the batch is durable
}

// staged is a row that the transaction has read and possibly changed.
type staged struct {
	key     store.Key
	trace   trace
	row     crdt.Row
	size    int  // of the entry in the engine, 0 if there is none
	existed bool // it was visible to readers before
	marked  bool // its Removed was not empty before
	dirty   bool
}

// part is what the transaction changes of a partition.
type part struct {
	seenBy
	record *record // a modified copy, or nil
	grown  tally
}

// fewRows is the size of a map of rows that is cleared quickly.
const fewRows = 256

// newTxn begins a transaction in the memory of the last.
func (s *Store) newTxn(snapshot store.Snapshot) *txn {
	t := s.spare
	if t == nil || faulty(ackBeforeFsync) {
		t = &txn{rows: map[store.Key]*staged{}, parts: map[store.Partition]*part{}}
		s.spare = t
	}
	if cap(t.slab) > max(fewRows, 16*len(t.rows)) { // clear would go through all that the map has ever needed
		for i := range t.slab {
			delete(t.rows, t.slab[i].key)
		}
	}
	clear(t.rows)
	clear(t.parts)
	clear(t.slab)
	*t = txn{
		s: s, snapshot: snapshot, identity: s.identity.now(), rows: t.rows, parts: t.parts, slab: t.slab[:0], dirty: t.dirty[:0],
		batch: store.Batch{Ops: t.batch.Ops[:0]}, bytes: t.bytes[:0], changes: t.changes[:0], stale: t.stale[:0], touched: t.touched,
	}
	return t
}

// keep returns what was appended to t.bytes.
func (t *txn) keep(appended []byte) []byte {
	from := len(t.bytes)
	t.bytes = appended
	return slices.Clip(appended[from:])
}

// size estimates the engine batch that the transaction will need.
func (t *txn) size() int { return t.batch.Size() + t.staged }

func (t *txn) part(p store.Partition) *part {
	of := t.parts[p]
	if of == nil {
		of = new(part)
		of.applied, t.parts[p] = t.s.partitions[p].vector, of
	}
	return of
}

func (t *txn) context(p store.Partition) *seenBy { return &t.part(p).seenBy }

// record returns a copy of the partition's record for modification.
func (t *txn) record(p store.Partition) *record {
	of := t.part(p)
	if of.record == nil {
		of.record = t.s.partitions[p].rec.clone()
	}
	return of.record
}

// peek returns the partition's record for reading. Only the applier replaces it.
func (t *txn) peek(p store.Partition) *record {
	if of := t.parts[p]; of != nil && of.record != nil {
		return of.record
	}
	return t.s.partitions[p].rec
}

// stores reports whether writes of the partition are kept here.
func (t *txn) stores(p store.Partition) bool { return t.s.stores(p) && !t.peek(p).dropping }

// grow returns the change of the partition's tally, for modification.
func (t *txn) grow(p store.Partition) *tally { return &t.part(p).grown }

func (t *txn) read(k store.Key) (r *staged, err error) {
	if r, ok := t.rows[k]; ok {
		return r, nil
	}
	r = t.stage(k)
	if !t.s.young.lacks(t.s.partitionOf(k.Slot), r.trace) {
		r.row, r.size, err = readRow(t.snapshot, k)
		r.existed, r.marked = r.row.Exists(), len(r.row.Removed) > 0
	}
	return r, err
}

// stage enters a row as absent.
func (t *txn) stage(k store.Key) *staged {
	t.slab = append(t.slab, staged{key: k, trace: t.s.traceOf(k)})
	r := &t.slab[len(t.slab)-1]
	t.rows[k] = r
	return r
}

// drop deletes a row without reading it. Later work in the transaction does not find it.
func (t *txn) drop(k store.Key) {
	if r := t.rows[k]; r != nil {
		r.dirty = false
	}
	t.stage(k)
	t.stale = append(t.stale, k)
	t.batch.Delete(dataKey(k))
	if t.s.cfg.Indexed(k.Family) {
		t.batch.Delete(indexKey(k.Family, k.Sort))
	}
}

// readRow reads a row as it is stored, visible or not, and the size of its entry, 0 if
// there is none.
func readRow(snapshot store.Snapshot, k store.Key) (row crdt.Row, size int, err error) {
	return readRowIn(make([]byte, 0, 4+len(k.Sort)), snapshot, k)
}

// readRowIn is readRow with room for the engine's key.
func readRowIn(room []byte, snapshot store.Snapshot, k store.Key) (row crdt.Row, size int, err error) {
	key := append(dataPrefix(room, k.Slot, k.Family), k.Sort...)
	value, ok, err := snapshot.Get(key)
	if err != nil || !ok {
		return crdt.Row{}, 0, err
	}
	row, _, err = crdt.ConsumeRow(value)
	if err != nil {
		return crdt.Row{}, 0, fmt.Errorf("row %v: %w", k, err)
	}
	return row, len(key) + len(value), nil
}

// merge merges a change or a remote state into a row.
func (t *txn) merge(k store.Key, mine causal.Context, remote crdt.Row, theirs causal.Context) error {
	r, err := t.read(k)
	if err != nil {
		return err
	}
	if !r.dirty {
		t.staged += valueBytes(r.row) // the whole row is written, however small the change
		t.dirty, t.stale = append(t.dirty, r), append(t.stale, k)
	}
	ended := t.peek(t.s.partitionOf(k.Slot)).snapshot.withEnded(k, r.row, remote)
	r.row = crdt.Merge(ended, mine, remote, theirs)
	r.dirty = true
	t.staged += valueBytes(remote) + 3*len(k.Sort) + 192
	return nil
}

// cellBytes is the approximate size of an encoded counter cell.
const cellBytes = 32

func valueBytes(r crdt.Row) int {
	n := 0
	for _, b := range r.Births {
		n += len(b.Value)
	}
	for _, f := range r.Fields {
		n += len(f.Value)
	}
	return n + cellBytes*len(r.Cells)
}

// coordinate checks a client's write, assigns it a dot, and applies it. If the write
// changes nothing, the delta has no rows.
func (t *txn) coordinate(l *localWrite) (delta, error) {
	p, w := l.partition, l.write
	for _, m := range w.Mutations {
		r, err := t.read(m.Key)
		if err != nil {
			return delta{}, err
		}
		if unseen := l.blind || !r.row.Exists(); l.standIn && unseen && (m.Op != store.Put || m.If == store.IfExists) {
			return delta{}, store.ErrUnavailable // the owners may have the row, or a newer one
		}
		if m.If == store.IfAbsent && r.row.Exists() {
			return t.standing(p, w), store.ErrExists
		}
		if m.If == store.IfExists && !r.row.Exists() {
			return delta{}, store.ErrNotFound
		}
	}
	d := delta{partition: p, dot: t.nextDot(p), time: t.s.clock.Now(), rows: make([]store.Entry, 0, len(w.Mutations))}
	for _, m := range w.Mutations {
		if change := t.change(m, d.dot, d.time); !change.IsZero() {
			d.rows = append(d.rows, store.Entry{Key: m.Key, Row: change})
		}
	}
	if len(d.rows) == 0 {
		return t.standing(p, w), nil
	}
	t.clock = d.time
	return d, t.apply(&d)
}

// standing returns the delta without rows of a write that changes nothing. Its dot is
// that of the newest birth among the rows, or zero if none exists.
func (t *txn) standing(p store.Partition, w store.Write) delta {
	var newest crdt.Birth
	for _, m := range w.Mutations {
		if r := t.rows[m.Key]; r != nil {
			if birth, ok := r.row.Last(); ok && birth.Time >= newest.Time {
				newest = birth
			}
		}
	}
	return delta{partition: p, dot: newest.Dot}
}

// change returns the effect of a mutation on its row as this coordinator sees it.
func (t *txn) change(m store.Mutation, dot causal.Dot, now hlc.Timestamp) crdt.Row {
	change := changeOf(t.rows[m.Key].row, m, dot, now)
	if m.Ends != nil {
		change = change.EndingOnly(m.Ends)
	}
	return change
}

func changeOf(row crdt.Row, m store.Mutation, dot causal.Dot, now hlc.Timestamp) crdt.Row {
	switch m.Op {
	case store.Remove:
		return row.Remove()
	case store.Put:
		change := row.Put(dot, now, m.Value)
		for _, f := range m.Fields {
			change.Fields = append(change.Fields, crdt.Field{ID: f.ID, Birth: dot, Dot: dot, Time: now, Value: f.Value})
		}
		return change
	default:
		var change crdt.Row
		for _, f := range m.Fields {
			change.Fields = append(change.Fields, row.Update(dot, now, f.ID, f.Value).Fields...)
		}
		return change
	}
}

// nextDot returns the dot of this node's next write to a partition. If it is not proven
// that the disk has every dot of its incarnation, the node takes a new incarnation first,
// since it may already have used the next dots.
func (t *txn) nextDot(p store.Partition) causal.Dot {
	exhausted := t.context(p).next(t.identity.replica) == math.MaxUint64 // possible only if a peer invented a dot
	if (!t.identity.proven || exhausted) && !faulty(trustOldDisk) {
		t.renew()
	}
	d := causal.Dot{Replica: t.identity.replica, Seq: t.context(p).next(t.identity.replica)}
	if last := t.peek(p).last; last.Replica == d.Replica {
		d.Seq = max(d.Seq, last.Seq+1)
	}
	if faulty(reuseDot) && d.Seq > 1 {
		d.Seq--
	}
	return d
}

// apply merges a delta, unless its dot is already applied.
func (t *txn) apply(d *delta) error {
	ctx := t.context(d.partition)
	if ctx.Contains(d.dot) {
		return nil
	}
	for _, e := range d.rows {
		if err := t.merge(e.Key, ctx, e.Row, causal.Nothing{}); err != nil {
			return err
		}
	}
	t.touched = d.touched(t.touched[:0])
	t.enter(d.partition, d.dot, t.touched)
	return nil
}

// applyPage merges the rows that an owner sent for the dots that this node missed. It
// first marks the births that those dots ended: a birth that arrives later must be known
// to have ended, and its absence from the owner's row cannot show that.
func (t *txn) applyPage(pg *page) error {
	ctx := t.context(pg.partition)
	for _, d := range pg.dots {
		if ctx.Contains(d.dot) || faulty(dropMarksEarly) {
			continue
		}
		for _, r := range d.touched {
			if err := t.merge(r.key, ctx, crdt.Row{Removed: r.ended}, causal.Nothing{}); err != nil {
				return err
			}
		}
	}
	for _, e := range pg.rows {
		if err := t.merge(e.Key, ctx, e.Row, pg.theirs); err != nil {
			return err
		}
	}
	for _, d := range pg.dots {
		if !ctx.Contains(d.dot) {
			t.enter(pg.partition, d.dot, d.touched)
		}
	}
	return nil
}

// enter adds a dot to the context, the log of dots and the change log.
func (t *txn) enter(p store.Partition, d causal.Dot, rows []touched) {
	keys := make([]store.Key, len(rows))
	for i, r := range rows {
		keys[i] = r.key
	}
	t.context(p).adding.Add(d)
	t.batch.Put(dotKey(p, d), t.keep(appendTouched(t.bytes, packed(), rows)))
	t.grow(p).logged++
	t.changes = append(t.changes, store.Change{Partition: p, Dot: d, Keys: keys})
}

// finish adds the operations for all staged rows to the batch. Changes are numbered from
// after+1.
func (t *txn) finish(after uint64) {
	for _, r := range t.dirty {
		if r.dirty {
			t.put(r.key, r)
		}
	}
	if len(t.changes) > 0 {
		for i := range t.changes {
			after++
			t.changes[i].Seq = after
		}
		t.batch.Put(changeKey(after), t.keep(appendChanges(t.bytes, t.changes)))
	}
	for p, of := range t.parts {
		if of.record != nil {
			t.batch.Put(recordKey(p), of.record.encode())
		}
	}
	if t.clock > 0 {
		t.batch.Put(metaKey(metaClock), binary.BigEndian.AppendUint64(nil, uint64(t.clock)))
	}
}

func (t *txn) put(k store.Key, r *staged) {
	p := t.s.partitionOf(k.Slot)
	of := t.part(p)
	grown := &of.grown
	r.row = r.row.Settle(&of.seenBy)
	size := 0
	switch key := t.keep(append(dataPrefix(t.bytes, k.Slot, k.Family), k.Sort...)); {
	case !r.row.IsZero():
		t.s.young.add(p, r.trace)
		value := t.keep(r.row.Append(t.bytes))
		size = len(key) + len(value)
		t.batch.Put(key, value)
	case r.size > 0:
		t.batch.Delete(key)
	}
	grown.bytes += int64(size - r.size)
	grown.rows += one(size > 0) - one(r.size > 0)
	grown.marks += one(len(r.row.Removed) > 0) - one(r.marked)
	if exists := r.row.Exists(); exists != r.existed && t.s.cfg.Indexed(k.Family) {
		if exists {
			t.batch.Put(indexKey(k.Family, k.Sort), binary.BigEndian.AppendUint16(nil, uint16(k.Slot)))
		} else {
			t.batch.Delete(indexKey(k.Family, k.Sort))
		}
	}
}

func one(b bool) int {
	if b {
		return 1
	}
	return 0
}
