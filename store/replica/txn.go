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
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// txn combines the effects of many pieces of work into one engine batch. Only the applier
// uses it: work is added within one engine snapshot, the batch is committed, and only
// then are vectors and caches updated and waiting callers notified.
type txn struct {
	s        *Store
	snapshot store.Snapshot
	rows     map[uint64]*staged // by the hash of their keys
	slab     []staged           // backing memory for most of rows
	dirty    []*staged
	parts    []part            // by partition
	used     []store.Partition // partitions whose parts are not empty
	batch    store.Batch
	bytes    []byte // backing memory for most keys and values of batch
	changes  []store.Change
	stale    []store.Key // keys of the rows that are changed or deleted
	touched  []touched   // by the last delta
	named    []*staged   // rows of the last write or delta
	staged   int         // estimated bytes of staged rows
	clock    hlc.Timestamp
	identity identity
	then     []func() // called once the batch is durable
}

// staged is a row that the transaction has read and possibly changed.
type staged struct {
	key     store.Key
	summary keySummary
	next    *staged // an earlier one with the same hash
	unread  bool
	row     crdt.Row
	size    int  // of the entry in the engine, 0 if there is none
	existed bool // it was visible to readers before
	marked  bool // its Removed was not empty before
	dirty   bool
	emitted bool // it is in the change stream
}

// part holds the transaction's changes to one partition.
type part struct {
	seenBy
	record     *record // a modified copy, or nil
	statsDelta stats
	ends       bool // a dot that it adds has ended a birth
}

// fewRows is the size up to which a map of rows is cheap to clear.
const fewRows = 256

// newTxn begins a transaction, reusing the memory of the previous one.
func (s *Store) newTxn(snapshot store.Snapshot) *txn {
	t := s.spare
	if t == nil || fault.AckBeforeFsync.IsOn() {
		t = &txn{rows: map[uint64]*staged{}}
		s.spare = t
	}
	if cap(t.slab) > max(fewRows, 16*len(t.rows)) { // clear takes time proportional to the map's peak size
		for i := range t.slab {
			delete(t.rows, t.slab[i].summary.hash)
		}
	}
	clear(t.rows)
	for _, p := range t.used {
		t.parts[p] = part{seenBy: seenBy{adding: t.parts[p].adding}}
		t.parts[p].adding.Clear()
	}
	clear(t.named)
	clear(t.slab)
	*t = txn{
		s: s, snapshot: snapshot, identity: s.identity.now(), rows: t.rows, parts: t.parts, used: t.used[:0], slab: t.slab[:0], dirty: t.dirty[:0],
		batch: store.Batch{Ops: t.batch.Ops[:0]}, bytes: t.bytes[:0], changes: t.changes[:0], stale: t.stale[:0], touched: t.touched, named: t.named[:0],
	}
	return t
}

// keep returns the bytes that were appended to t.bytes.
func (t *txn) keep(appended []byte) []byte {
	from := len(t.bytes)
	t.bytes = appended
	return slices.Clip(appended[from:])
}

// size estimates the engine batch that the transaction will need.
func (t *txn) size() int { return t.batch.Size() + t.staged }

func (t *txn) part(p store.Partition) *part {
	if t.parts == nil {
		t.parts = make([]part, len(t.s.partitions))
	}
	of := &t.parts[p]
	if of.applied == nil {
		of.applied, t.used = t.s.partitions[p].vector, append(t.used, p)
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
	if t.parts != nil && t.parts[p].record != nil {
		return t.parts[p].record
	}
	return t.s.partitions[p].rec
}

// stores reports whether writes of the partition are kept here.
func (t *txn) stores(p store.Partition) bool { return t.s.stores(p) && !t.peek(p).dropping }

// statsDelta returns the change of the partition's stats, for modification.
func (t *txn) statsDelta(p store.Partition) *stats { return &t.part(p).statsDelta }

// stage returns the staged row of a key, which may not have been read yet.
func (t *txn) stage(k store.Key) *staged {
	summary := t.s.summarize(k)
	first := t.rows[summary.hash]
	for r := first; r != nil; r = r.next {
		if r.key == k {
			return r
		}
	}
	t.slab = append(t.slab, staged{key: k, summary: summary, next: first, unread: true})
	r := &t.slab[len(t.slab)-1]
	t.rows[summary.hash] = r
	return r
}

// load reads the rows that have not been read yet. Checking them in one loop lets the CPU overlap
// the filter lookups.
func (t *txn) load(p store.Partition, rows ...*staged) error {
	for _, r := range rows {
		r.unread = r.unread && !t.s.keyFilter.absent(p, r.summary)
	}
	if err := t.loadAdjacent(rows); err != nil {
		return err
	}
	for _, r := range rows {
		if r.unread {
			row, size, err := readRow(t.snapshot, r.key)
			if err != nil {
				return err
			}
			r.loaded(row, size)
		}
	}
	return nil
}

// loaded records the stored state of a row, and the size of its entry.
func (r *staged) loaded(row crdt.Row, size int) {
	r.row, r.size, r.unread = row, size, false
	r.existed, r.marked = row.Exists(), len(row.Removed) > 0
}

func (t *txn) read(k store.Key) (*staged, error) {
	r := t.stage(k)
	return r, t.load(t.s.partitionOf(k.Slot), r)
}

// drop deletes a row without reading it. Later work in the transaction does not find it.
func (t *txn) drop(k store.Key) {
	r := t.stage(k)
	*r = staged{key: k, summary: r.summary, next: r.next}
	t.stale = append(t.stale, k)
	t.batch.Delete(dataKey(k))
	if t.s.cfg.Indexed(k.Family) {
		t.unindex(k)
	}
}

// readRow reads a row as it is stored, visible or not, and the size of its entry, 0 if
// there is none.
func readRow(snapshot store.Snapshot, k store.Key) (row crdt.Row, size int, err error) {
	return readRowIn(make([]byte, 0, 4+len(k.Sort)), snapshot, k)
}

// readRowIn is readRow with a scratch buffer for the engine's key.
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
	if err == nil {
		t.mergeInto(r, mine, remote, theirs)
	}
	return err
}

func (t *txn) mergeInto(r *staged, mine causal.Context, remote crdt.Row, theirs causal.Context) {
	if !r.dirty {
		t.staged += valueBytes(r.row) // the whole row is written, however small the change
		t.dirty, t.stale = append(t.dirty, r), append(t.stale, r.key)
	}
	ended := t.peek(t.s.partitionOf(r.key.Slot)).snapshot.withEnded(r.key, r.row, remote)
	r.row = crdt.Merge(ended, mine, remote, theirs)
	r.dirty = true
	t.staged += valueBytes(remote) + 3*len(r.key.Sort) + 192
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
	t.named = t.named[:0]
	for i := range w.Mutations {
		t.named = append(t.named, t.stage(w.Mutations[i].Key))
	}
	if err := t.load(p, t.named...); err != nil {
		return delta{}, err
	}
	for i, r := range t.named {
		m := &w.Mutations[i]
		if unseen := l.lacksSession || !r.row.Exists(); l.asHint && unseen && (m.Op != store.Put || m.If == store.IfExists) {
			return delta{}, store.ErrUnavailable // the owners may have the row, or a newer one
		}
		if m.If == store.IfAbsent && r.row.Exists() {
			return emptyDelta(p, t.named), store.ErrExists
		}
		if m.If == store.IfExists && !r.row.Exists() {
			return delta{}, store.ErrNotFound
		}
	}
	d := delta{partition: p, dot: t.nextDot(p), time: t.s.clock.Now()}
	changed := d.change(t.named, w.Mutations)
	if len(changed) == 0 {
		return emptyDelta(p, t.named), nil
	}
	t.clock = d.time
	if !t.context(p).Contains(d.dot) {
		t.applyTo(changed, &d)
	}
	return d, nil
}

// emptyDelta returns the delta without rows of a write that changes nothing. Its dot is
// that of the newest birth among the rows, or zero if none exists.
func emptyDelta(p store.Partition, rows []*staged) delta {
	var newest crdt.Birth
	for _, r := range rows {
		if birth, ok := r.row.Last(); ok && birth.Time >= newest.Time {
			newest = birth
		}
	}
	return delta{partition: p, dot: newest.Dot}
}

// change adds the effects of mutations on their rows to the delta. It returns the affected rows,
// reusing the memory of rows.
func (d *delta) change(rows []*staged, ms []store.Mutation) (changed []*staged) {
	d.rows, changed = make([]store.Entry, 0, len(ms)), rows[:0]
	var bare crdt.Row // all new rows without a value are identical
	for i, r := range rows {
		m, change := &ms[i], bare
		isBare := m.Op == store.Put && len(m.Value)+len(m.Fields) == 0 && !r.row.Exists()
		if !isBare || bare.IsZero() {
			change = changeOf(r.row, m, d.dot, d.time)
		}
		if isBare {
			bare = change
		}
		if m.Ends != nil {
			change = change.RemovingOnly(m.Ends)
		}
		if !change.IsZero() {
			d.rows, changed = append(d.rows, store.Entry{Key: m.Key, Row: change}), append(changed, r)
		}
	}
	return changed
}

func changeOf(row crdt.Row, m *store.Mutation, dot causal.Dot, now hlc.Timestamp) crdt.Row {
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

// nextDot returns the dot of this node's next write to a partition. If it is not proven that the
// disk has every dot of its incarnation, the node starts a new incarnation first, since it may
// already have used the next dots.
func (t *txn) nextDot(p store.Partition) causal.Dot {
	exhausted := t.context(p).next(t.identity.replica) == math.MaxUint64 // possible only if a peer invented a dot
	if (!t.identity.proven || exhausted) && !fault.TrustOldDisk.IsOn() {
		t.renew()
	}
	d := causal.Dot{Replica: t.identity.replica, Seq: t.context(p).next(t.identity.replica)}
	if last := t.peek(p).last; last.Replica == d.Replica {
		d.Seq = max(d.Seq, last.Seq+1)
	}
	if fault.ReuseDot.IsOn() && d.Seq > 1 {
		d.Seq--
	}
	return d
}

// apply merges a delta, unless its dot is already applied.
func (t *txn) apply(d *delta) error {
	if t.context(d.partition).Contains(d.dot) {
		return nil
	}
	t.named = t.named[:0]
	for i := range d.rows {
		t.named = append(t.named, t.stage(d.rows[i].Key))
	}
	err := t.load(d.partition, t.named...)
	if err == nil {
		t.applyTo(t.named, d)
	}
	return err
}

// applyTo merges a new delta into its rows.
func (t *txn) applyTo(rows []*staged, d *delta) {
	ctx := t.context(d.partition)
	for i, r := range rows {
		t.mergeInto(r, ctx, d.rows[i].Row, causal.Nothing{})
	}
	t.touched = d.touched(t.touched[:0])
	t.enter(d.partition, d.dot, t.touched)
}

// applyPage merges the rows that an owner sent for the dots that this node missed. It
// first marks the births that those dots ended: a birth that arrives later must be known
// to have ended, and its absence from the owner's row cannot show that.
func (t *txn) applyPage(pg *page) error {
	ctx := t.context(pg.partition)
	for _, d := range pg.dots {
		if ctx.Contains(d.dot) || fault.DropMarksEarly.IsOn() {
			continue
		}
		for _, r := range d.inPage() {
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
		if d.rest == 0 && !ctx.Contains(d.dot) {
			t.enter(pg.partition, d.dot, d.touched)
		}
	}
	return nil
}

// enter adds a dot to the context, the log of dots and the change log.
func (t *txn) enter(p store.Partition, d causal.Dot, rows []touched) {
	of, keys := t.part(p), make([]store.Key, len(rows))
	for i, r := range rows {
		keys[i], of.ends = r.key, of.ends || len(r.ended) > 0
	}
	of.adding.Add(d)
	of.statsDelta.logged++
	t.batch.Put(t.keep(appendDotKey(t.bytes, p, d)), t.keep(appendTouched(t.bytes, wire.Packed(), rows)))
	t.logWrite(p, d, keys)
}

// finish adds the operations for all staged rows to the batch. Changes are numbered from
// after+1.
func (t *txn) finish(after uint64) {
	for _, r := range t.dirty { // a separate loop, for the same reason as in load
		if !r.row.IsZero() {
			t.s.keyFilter.add(t.s.partitionOf(r.key.Slot), r.summary)
		}
	}
	for _, r := range t.dirty {
		if r.dirty {
			r.dirty = false // one that was dropped and written again is listed twice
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
	for _, p := range t.used {
		if rec := t.parts[p].record; rec != nil {
			t.batch.Put(recordKey(p), rec.encode())
		}
	}
	if t.clock > 0 {
		t.batch.Put(metaKey(metaClock), binary.BigEndian.AppendUint64(nil, uint64(t.clock)))
	}
}

func (t *txn) put(k store.Key, r *staged) {
	of := t.part(t.s.partitionOf(k.Slot))
	change := &of.statsDelta
	r.row = r.row.Settle(&of.seenBy)
	size := 0
	switch key := t.keep(append(dataPrefix(t.bytes, k.Slot, k.Family), k.Sort...)); {
	case !r.row.IsZero():
		value := t.keep(r.row.Append(t.bytes))
		size = len(key) + len(value)
		t.batch.Put(key, value)
	case r.size > 0:
		t.batch.Delete(key)
	}
	change.bytes += int64(size - r.size)
	change.rows += one(size > 0) - one(r.size > 0)
	change.marks += one(len(r.row.Removed) > 0) - one(r.marked)
	switch {
	case !t.s.cfg.Indexed(k.Family):
	case r.row.Exists():
		t.index(k, r)
	case r.existed:
		t.unindex(k)
	}
}

// index adds a row of an indexed family to the indexes. Any change may have made it public.
func (t *txn) index(k store.Key, r *staged) {
	slot := t.keep(binary.BigEndian.AppendUint16(t.bytes, uint16(k.Slot)))
	if !r.existed {
		t.batch.Put(t.keep(appendIndexKey(t.bytes, spaceIndex, k.Family, k.Sort)), slot)
	}
	if t.s.cfg.Public != nil && t.s.cfg.Public(k.Family, r.row) {
		t.batch.Put(t.keep(appendIndexKey(t.bytes, spacePublic, k.Family, k.Sort)), slot)
	}
}

func (t *txn) unindex(k store.Key) {
	t.batch.Delete(indexKey(k.Family, k.Sort))
	t.batch.Delete(publicKey(k.Family, k.Sort))
}

func one(b bool) int {
	if b {
		return 1
	}
	return 0
}
