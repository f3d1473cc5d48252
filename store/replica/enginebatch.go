package replica

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/index"
	"grapevine/store/replica/internal/wire"
)

// engineBatch combines the effects of many pieces of work into one commit of the engine. Only the applier
// uses it: work is added within one engine snapshot, the batch is committed, and only
// then are vectors and caches updated and waiting callers notified.
type engineBatch struct {
	ap       *applier
	snapshot store.Snapshot
	rows     map[uint64]*staged // by the hash of their keys
	slab     []staged           // backing memory for most of rows
	dirty    []*staged
	parts    []part            // by partition
	used     []store.Partition // partitions whose parts are not empty
	out      store.Batch
	bytes    []byte // backing memory for most keys and values of out
	changes  []store.Change
	defeated []store.Change // follow changes: see noteDefeated
	stale    []store.Key    // keys of the rows that are changed or deleted
	touched  []touched      // by the last delta
	named    []*staged      // rows of the last write or delta
	staged   int            // estimated bytes of staged rows
	growth   int            // the bytes by which it enlarges the rows, as far as those may not use the engine's reserve
	clock    hlc.Timestamp
	identity identity
	then     []func() // called once the batch is durable

	indexProgress *indexProgress
	derived       index.Changes
	indexRows     []store.Key // changed by updateIndexes, ascending
}

// staged is a row that the engine batch has read and possibly changed.
type staged struct {
	key     store.Key
	summary keySummary
	next    *staged // an earlier one with the same hash
	unread  bool
	row     crdt.Row
	stored  crdt.Row // before the engine batch
	size    int      // of the entry in the engine, 0 if there is none
	existed bool     // it was visible to readers before
	shown   bool     // it has existed at some point of the engine batch
	marked  bool     // its Removed was not empty before
	dirty   bool
	emitted bool // it is in the change stream
}

// part holds the engine batch's changes to one partition.
type part struct {
	seenBy
	record     *record // a modified copy, or nil
	statsDelta stats
	ends       bool // a dot that it adds has ended a birth
}

// maxCommit is the maximum size of an engine batch without its rows of indexes, which can be several times as large.
const maxCommit = 768 << 10

// fewRows is the size up to which a map of rows is cheap to clear.
const fewRows = 256

// newEngineBatch begins an engine batch, reusing the memory of the previous one.
func (ap *applier) newEngineBatch(snapshot store.Snapshot) *engineBatch {
	eb := ap.spare
	if eb == nil || fault.AckBeforeFsync.IsOn() {
		eb = &engineBatch{rows: map[uint64]*staged{}}
		ap.spare = eb
	}
	if cap(eb.slab) > max(fewRows, 16*len(eb.rows)) { // clear takes time proportional to the map's peak size
		for i := range eb.slab {
			delete(eb.rows, eb.slab[i].summary.hash)
		}
	}
	clear(eb.rows)
	for _, p := range eb.used {
		eb.parts[p] = part{seenBy: seenBy{adding: eb.parts[p].adding}}
		eb.parts[p].adding.Clear()
	}
	clear(eb.named)
	clear(eb.slab)
	*eb = engineBatch{
		ap: ap, snapshot: snapshot, identity: ap.identity.now(),
		rows: eb.rows, parts: eb.parts, used: eb.used[:0], slab: eb.slab[:0], dirty: eb.dirty[:0],
		out: store.Batch{Ops: eb.out.Ops[:0]}, bytes: eb.bytes[:0], changes: eb.changes[:0], stale: eb.stale[:0], touched: eb.touched, named: eb.named[:0],
		indexProgress: ap.copies.indexProgress.Load(), indexRows: eb.indexRows[:0],
	}
	return eb
}

// keep returns the bytes that were appended to t.bytes.
func (eb *engineBatch) keep(appended []byte) []byte {
	from := len(eb.bytes)
	eb.bytes = appended
	return slices.Clip(appended[from:])
}

// size estimates the bytes that the engine will have to commit.
func (eb *engineBatch) size() int { return eb.out.Size() + eb.staged }

func (eb *engineBatch) part(p store.Partition) *part {
	if eb.parts == nil {
		eb.parts = make([]part, len(eb.ap.partitions))
	}
	of := &eb.parts[p]
	if of.applied == nil {
		of.applied, eb.used = eb.ap.partitions[p].vector, append(eb.used, p)
	}
	return of
}

func (eb *engineBatch) context(p store.Partition) *seenBy { return &eb.part(p).seenBy }

// record returns a copy of the partition's record for modification.
func (eb *engineBatch) record(p store.Partition) *record {
	of := eb.part(p)
	if of.record == nil {
		of.record = eb.ap.partitions[p].rec.clone()
	}
	return of.record
}

// peek returns the partition's record for reading. Only the applier replaces it.
func (eb *engineBatch) peek(p store.Partition) *record {
	if eb.parts != nil && eb.parts[p].record != nil {
		return eb.parts[p].record
	}
	return eb.ap.partitions[p].rec
}

// stores reports whether writes of the partition are kept here.
func (eb *engineBatch) stores(p store.Partition) bool { return eb.ap.stores(p) && !eb.peek(p).dropping }

// statsDelta returns the change of the partition's stats, for modification.
func (eb *engineBatch) statsDelta(p store.Partition) *stats { return &eb.part(p).statsDelta }

// stage returns the staged row of a key, which may not have been read yet.
func (eb *engineBatch) stage(k store.Key) *staged {
	summary := eb.ap.summarize(k)
	first := eb.rows[summary.hash]
	for r := first; r != nil; r = r.next {
		if r.key == k {
			return r
		}
	}
	eb.slab = append(eb.slab, staged{key: k, summary: summary, next: first, unread: true})
	r := &eb.slab[len(eb.slab)-1]
	eb.rows[summary.hash] = r
	return r
}

// load reads the rows that have not been read yet. Checking them in one loop lets the CPU overlap
// the filter lookups.
func (eb *engineBatch) load(p store.Partition, rows ...*staged) error {
	for _, r := range rows {
		r.unread = r.unread && !eb.ap.keyFilter.absent(p, r.summary)
	}
	if err := eb.loadAdjacent(rows); err != nil {
		return err
	}
	for _, r := range rows {
		if r.unread {
			row, size, err := readRow(eb.snapshot, r.key)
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
	r.row, r.stored, r.size, r.unread = row, row, size, false
	r.existed, r.marked = row.Exists(), len(row.Removed) > 0
}

func (eb *engineBatch) read(k store.Key) (*staged, error) {
	r := eb.stage(k)
	return r, eb.load(eb.ap.partitionOf(k.Slot), r)
}

// drop deletes a row without reading it. Later work in the engine batch does not find it.
func (eb *engineBatch) drop(k store.Key) {
	r := eb.stage(k)
	*r = staged{key: k, summary: r.summary, next: r.next}
	eb.stale = append(eb.stale, k)
	eb.out.Delete(dataKey(k))
	if eb.ap.cfg.Indexed(k.Family) {
		eb.unindex(k)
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
func (eb *engineBatch) merge(k store.Key, mine causal.Context, remote crdt.Row, theirs causal.Context) error {
	r, err := eb.read(k)
	if err == nil {
		eb.mergeInto(r, mine, remote, theirs)
	}
	return err
}

func (eb *engineBatch) mergeInto(r *staged, mine causal.Context, remote crdt.Row, theirs causal.Context) {
	if !r.dirty {
		eb.staged += valueBytes(r.row) // the whole row is written, however small the change
		eb.dirty, eb.stale = append(eb.dirty, r), append(eb.stale, r.key)
	}
	ended := eb.peek(eb.ap.partitionOf(r.key.Slot)).snapshot.withEnded(r.key, r.row, remote)
	r.row = crdt.Merge(ended, mine, remote, theirs)
	r.dirty, r.shown = true, r.shown || r.existed || r.row.Exists()
	eb.staged += valueBytes(remote) + 3*len(r.key.Sort) + 192
}

func valueBytes(r crdt.Row) int {
	n := 0
	for _, b := range r.Births {
		n += len(b.Value)
	}
	for _, f := range r.Fields {
		n += len(f.Value)
	}
	return n
}

// coordinate checks a client's write, assigns it a dot, and applies it. If the write
// changes nothing, the delta has no rows.
func (eb *engineBatch) coordinate(l *localWrite) (delta, error) {
	p, w := l.partition, l.write
	eb.named = eb.named[:0]
	for i := range w.Mutations {
		eb.named = append(eb.named, eb.stage(w.Mutations[i].Key))
	}
	if err := eb.load(p, eb.named...); err != nil {
		return delta{}, err
	}
	for i, r := range eb.named {
		m := &w.Mutations[i]
		if unseen := l.lacksSession || !r.row.Exists(); l.asHint && unseen && (m.Op != store.Put || m.If == store.IfExists) {
			return delta{}, store.ErrUnavailable // the owners may have the row, or a newer one
		}
		if m.If == store.IfAbsent && r.row.Exists() {
			return emptyDelta(p, eb.named), store.ErrExists
		}
		if m.If == store.IfExists && !r.row.Exists() {
			return delta{}, store.ErrNotFound
		}
	}
	d := delta{partition: p, dot: eb.nextDot(p), time: eb.ap.clock.Now()}
	if !l.until.IsZero() && time.Now().After(l.until) { // after the timestamp, which thus precedes those of later requests
		return delta{}, errExpired
	}
	changed := eb.change(&d, eb.named, w.Mutations)
	if len(changed) == 0 {
		return emptyDelta(p, eb.named), nil
	}
	var err error
	if d.containers, err = eb.containersOf(&d); err != nil {
		return delta{}, err
	}
	eb.clock = d.time
	if !eb.context(p).Contains(d.dot) {
		eb.applyTo(changed, &d)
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

// change adds the effects of mutations on their rows to a delta. It returns the affected rows,
// reusing the memory of rows.
func (eb *engineBatch) change(d *delta, rows []*staged, ms []store.Mutation) (changed []*staged) {
	d.rows, changed = make([]store.Entry, 0, len(ms)), rows[:0]
	var bare crdt.Row // all new rows without a value are identical
	for i, r := range rows {
		m, change := &ms[i], bare
		isBare := m.Op == store.Put && len(m.Value)+len(m.Fields) == 0 && r.row.IsZero()
		if !isBare || bare.IsZero() {
			change = m.Change(r.row, eb.ap.cfg.Defaults(m.Key.Family), d.dot, d.time)
		}
		if isBare {
			bare = change
		}
		if !change.IsZero() {
			d.rows, changed = append(d.rows, store.Entry{Key: m.Key, Row: change}), append(changed, r)
		}
	}
	return changed
}

// nextDot returns the dot of this node's next write to a partition. If it is not proven that the
// disk has every dot of its incarnation, the node starts a new incarnation first, since it may
// already have used the next dots.
func (eb *engineBatch) nextDot(p store.Partition) causal.Dot {
	exhausted := eb.context(p).next(eb.identity.replica) == math.MaxUint64 // possible only if a peer invented a dot
	if (!eb.identity.proven || exhausted) && !fault.TrustOldDisk.IsOn() {
		eb.renew()
	}
	d := causal.Dot{Replica: eb.identity.replica, Seq: eb.context(p).next(eb.identity.replica)}
	if last := eb.peek(p).last; last.Replica == d.Replica {
		d.Seq = max(d.Seq, last.Seq+1)
	}
	if fault.ReuseDot.IsOn() && d.Seq > 1 {
		d.Seq--
	}
	return d
}

// apply merges a delta, unless its dot is already applied.
func (eb *engineBatch) apply(d *delta) error {
	if eb.context(d.partition).Contains(d.dot) {
		return nil
	}
	eb.named = eb.named[:0]
	for i := range d.rows {
		eb.named = append(eb.named, eb.stage(d.rows[i].Key))
	}
	err := eb.load(d.partition, eb.named...)
	if err == nil {
		err = eb.mergeContainers(d)
	}
	if err == nil {
		eb.applyTo(eb.named, d)
	}
	return err
}

// applyTo merges a new delta into its rows.
func (eb *engineBatch) applyTo(rows []*staged, d *delta) {
	ctx := eb.context(d.partition)
	for i, r := range rows {
		eb.mergeInto(r, ctx, d.rows[i].Row, causal.Nothing{})
	}
	eb.touched = d.touched(eb.touched[:0])
	eb.enter(d.partition, loggedDot{d.dot, eb.touched, eb.switchedOnAt(d)}, len(d.rows))
}

// applyPage merges the rows that an owner sent for the dots that this node missed. It
// first marks the births that those dots ended: a birth that arrives later must be known
// to have ended, and its absence from the owner's row cannot show that.
func (eb *engineBatch) applyPage(pg *page) error {
	ctx := eb.context(pg.partition)
	for _, d := range pg.dots {
		if ctx.Contains(d.dot) || fault.DropMarksEarly.IsOn() {
			continue
		}
		for _, r := range d.inPage() {
			if err := eb.merge(r.key, ctx, crdt.Row{Removed: r.ended}, causal.Nothing{}); err != nil {
				return err
			}
		}
	}
	for _, e := range pg.rows {
		if err := eb.merge(e.Key, ctx, e.Row, pg.theirs); err != nil {
			return err
		}
	}
	for _, d := range pg.dots {
		if d.rest > 0 || ctx.Contains(d.dot) {
			continue
		}
		eb.enter(pg.partition, d.loggedDot, len(d.touched))
		if err := eb.undoIfTooLate(pg.partition, d.loggedDot); err != nil {
			return err
		}
	}
	return nil
}

// enter adds a dot to the context, the log of dots and the change log. The change log gets only the first changed
// rows, since the rest are containers.
func (eb *engineBatch) enter(p store.Partition, d loggedDot, changed int) {
	of, keys := eb.part(p), make([]store.Key, 0, changed)
	for _, r := range d.touched[:changed] {
		if of.ends = of.ends || len(r.ended) > 0; !eb.removesNothing(d, r) {
			keys = append(keys, r.key)
		}
	}
	of.adding.Add(d.dot)
	of.statsDelta.logged++
	eb.out.Put(eb.keep(appendDotKey(eb.bytes, p, d.dot)), eb.keep(d.append(eb.bytes, wire.Packed())))
	eb.logWrite(p, d.dot, keys)
	eb.noteDefeated(p, d)
}

// finish adds the operations for all staged rows to the batch. Changes are numbered from
// after+1.
func (eb *engineBatch) finish(after uint64) error {
	for _, r := range eb.dirty { // a separate loop, for the same reason as in load
		if !r.row.IsZero() {
			eb.ap.keyFilter.add(eb.ap.partitionOf(r.key.Slot), r.summary)
		}
	}
	for _, r := range eb.dirty {
		if r.dirty {
			r.dirty = false // one that was dropped and written again is listed twice
			eb.put(r.key, r)
		}
	}
	if eb.changes = append(eb.changes, eb.defeated...); len(eb.changes) > 0 {
		for i := range eb.changes {
			after++
			eb.changes[i].Seq = after
		}
		eb.out.Put(changeKey(after), eb.keep(appendChanges(eb.bytes, eb.changes)))
	}
	for _, p := range eb.used {
		if rec := eb.parts[p].record; rec != nil {
			eb.out.Put(recordKey(p), rec.encode())
		}
	}
	eb.putSplit()
	if eb.clock > 0 {
		eb.out.Put(metaKey(metaClock), binary.BigEndian.AppendUint64(nil, uint64(eb.clock)))
	}
	eb.out.Essential = eb.growth <= 0 && eb.indexProgress == eb.ap.copies.indexProgress.Load()
	if eb.out.Size() > maxCommit {
		return store.ErrBatchTooLarge
	}
	if eb.putIndexRows(); len(eb.changes) > 0 || eb.indexProgress != eb.ap.copies.indexProgress.Load() {
		eb.putIndexProgress(after)
	}
	return nil
}

func (eb *engineBatch) put(k store.Key, r *staged) {
	of := eb.part(eb.ap.partitionOf(k.Slot))
	change := &of.statsDelta
	r.row = r.row.Settle(&of.seenBy)
	eb.ap.partitions[eb.ap.partitionOf(k.Slot)].noteRemoval(r.row.RemovedAt)
	size := 0
	switch key := eb.keep(append(dataPrefix(eb.bytes, k.Slot, k.Family), k.Sort...)); {
	case !r.row.IsZero():
		value := eb.keep(r.row.Append(eb.bytes))
		size = len(key) + len(value)
		eb.out.Put(key, value)
	case r.size > 0:
		eb.out.Delete(key)
	}
	change.bytes += int64(size - r.size)
	// A copy that has fallen behind serves nobody, and would use up the reserve while the other owners take writes.
	if size < r.size || !eb.ap.cfg.Defaults(k.Family).Essential || !eb.ap.partitions[eb.ap.partitionOf(k.Slot)].ready() {
		eb.growth += size - r.size
	}
	change.rows += one(size > 0) - one(r.size > 0)
	change.marks += one(len(r.row.Removed) > 0) - one(r.marked)
	switch {
	case !eb.ap.cfg.Indexed(k.Family):
	case r.row.Exists():
		eb.index(k, r)
	case r.existed:
		eb.unindex(k)
	}
}

// index adds a row of an indexed family to the indexes. Any change may have made it public.
func (eb *engineBatch) index(k store.Key, r *staged) {
	slot := eb.keep(binary.BigEndian.AppendUint16(eb.bytes, uint16(k.Slot)))
	if !r.existed {
		eb.out.Put(eb.keep(appendIndexKey(eb.bytes, spaceIndex, k.Family, k.Sort)), slot)
	}
	if eb.ap.cfg.Public != nil && eb.ap.cfg.Public(k.Family, r.row) {
		eb.out.Put(eb.keep(appendIndexKey(eb.bytes, spacePublic, k.Family, k.Sort)), slot)
	}
}

func (eb *engineBatch) unindex(k store.Key) {
	eb.out.Delete(indexKey(k.Family, k.Sort))
	eb.out.Delete(publicKey(k.Family, k.Sort))
}

func one(b bool) int {
	if b {
		return 1
	}
	return 0
}
