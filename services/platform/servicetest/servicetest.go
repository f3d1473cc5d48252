// Package servicetest provides an in-memory store of one replica for tests of services.
// It has the rows, merge rules and change log of the replicated store, and injects faults
// on demand.
package servicetest

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/index"
	"grapevine/store/memo"
	"grapevine/store/transact"
)

// Partitions is the number of partitions of a Store.
const Partitions = 16

// PartitionOf returns the partition of a slot.
func PartitionOf(s store.Slot) store.Partition {
	return store.Partition(s / (store.Slots / Partitions))
}

// Store implements store.Rows and store.ChangeLog.
type Store struct {
	clock   *hlc.Clock
	indexes *index.Set

	mu         sync.Mutex
	rows       map[store.Key]crdt.Row
	order      []store.Key // of rows, ascending
	seen       *causal.Vector
	seq        uint64
	changes    []store.Change
	cursors    map[string]uint64
	subs       []chan struct{}
	invalidate []store.Invalidator
	listeners  []store.Listener
	fail       func(keys []store.Key, write bool) error
	reads      int
	writes     int
}

// New returns an empty store that takes its timestamps from now; nil means time.Now.
func New(now func() time.Time) *Store {
	if now == nil {
		now = time.Now
	}
	return &Store{
		clock: hlc.NewClock(now, 0), indexes: schema.Indexes(), rows: map[store.Key]crdt.Row{},
		seen: causal.NewVector(), cursors: map[string]uint64{},
	}
}

// Current returns true: the store is local and complete.
func (s *Store) Current(context.Context, store.Slot) bool { return true }

// UsesIndexes implements store.Rows.
func (s *Store) UsesIndexes() bool { return true }

// Versions implements memo.Versions: the store is local and complete.
func (s *Store) Versions(_ context.Context, slots []store.Slot) []uint64 {
	return slices.Repeat([]uint64{1}, len(slots))
}

// NewCache returns a cache for values that are computed from the store's rows.
func (s *Store) NewCache() *memo.Cache {
	c, err := schema.NewCache(s, 32<<20)
	if err != nil {
		panic(err) // the size is in range
	}
	s.OnChange(c.Invalidate)
	return c
}

// OnChange registers a function that is called with the keys of each change.
func (s *Store) OnChange(f store.Invalidator) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.invalidate = append(s.invalidate, f)
}

// Listen registers a listener, which gets what the change stream would tell another node.
func (s *Store) Listen(l store.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listeners = append(s.listeners, l)
}

// Fail makes each call return the error that f returns for it, if any. A nil f ends this.
func (s *Store) Fail(f func(keys []store.Key, write bool) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail = f
}

// Counts returns the number of read calls, and of writes that changed something.
func (s *Store) Counts() (reads, writes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reads, s.writes
}

// Keys returns the keys of the existing rows of a family, ascending.
func (s *Store) Keys(f store.Family) []store.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	var keys []store.Key
	for _, k := range s.order {
		if k.Family == f && s.rows[k].Exists() {
			keys = append(keys, k)
		}
	}
	return keys
}

// Concurrently puts a row like a replica that has not seen the row's current births, so
// that the put does not end them.
func (s *Store) Concurrently(k store.Key, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	dot := s.nextDot()
	s.apply(dot, map[store.Key]crdt.Row{k: crdt.Row{}.Put(dot, s.clock.Now(), value)})
}

// Restore writes rows of another store as a restore of a backup does: with their times, under new
// dots. Of several births it takes the first.
func (s *Store) Restore(rows ...store.Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range rows {
		if s.rows[e.Key].Exists() {
			continue
		}
		dot := s.nextDot()
		old, _ := e.Row.First()
		row := crdt.Row{Births: []crdt.Birth{{Dot: dot, Time: old.Time, Value: old.Value}}}
		for _, f := range e.Row.Fields {
			row.Fields = append(row.Fields, crdt.Field{ID: f.ID, Birth: dot, Dot: dot, Time: f.Time, Value: f.Value})
		}
		s.apply(dot, map[store.Key]crdt.Row{e.Key: row})
	}
}

// reading counts a read call and returns the error that Fail injects for it, if any. The
// caller holds s.mu.
func (s *Store) reading(keys ...store.Key) error {
	s.reads++
	if s.fail != nil {
		return s.fail(keys, false)
	}
	return nil
}

// record adds a read to the context's transaction. The caller holds s.mu.
func (s *Store) record(ctx context.Context, r store.Read) {
	if t := transact.Of(ctx); t.Covers(r.Slot) {
		t.Record(s.checkOf(r))
	}
}

// Get implements store.Rows.
func (s *Store) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	memo.Observe(ctx, []store.Key{k}, store.RowRead)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.reading(k); err != nil {
		return crdt.Row{}, err
	}
	s.record(ctx, store.RowRead(k))
	if row := s.rows[k]; row.Exists() {
		return row, nil
	}
	return crdt.Row{}, store.ErrNotFound
}

// GetMany implements store.Rows.
func (s *Store) GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error) {
	memo.Observe(ctx, ks, store.RowRead)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.reading(ks...); err != nil {
		return nil, err
	}
	rows := make([]crdt.Row, len(ks))
	for i, k := range ks {
		rows[i] = s.rows[k]
		s.record(ctx, store.RowRead(k))
	}
	return rows, nil
}

// Scan implements store.Rows.
func (s *Store) Scan(ctx context.Context, r store.Range) ([]store.Entry, error) {
	memo.Observe(ctx, []store.Range{r}, store.RangeRead)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.reading(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix}); err != nil {
		return nil, err
	}
	s.record(ctx, store.RangeRead(r))
	return s.scan(r), nil
}

// scan returns the entries of a range. The caller holds s.mu.
func (s *Store) scan(r store.Range) []store.Entry {
	from, _ := slices.BinarySearchFunc(s.order, store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix}, compare)
	to := from
	for to < len(s.order) && s.order[to].Slot == r.Slot && s.order[to].Family == r.Family && strings.HasPrefix(s.order[to].Sort, r.Prefix) {
		to++
	}
	return s.cut(s.order[from:to], r.After, r.Reverse, r.Limit)
}

// Count implements store.Rows.
func (s *Store) Count(ctx context.Context, r store.Range) (int, error) {
	entries, err := s.Scan(ctx, r)
	return len(entries), err
}

// ScanMany implements store.Rows. It counts as one read call.
func (s *Store) ScanMany(ctx context.Context, rs ...store.Range) ([][]store.Entry, error) {
	memo.Observe(ctx, rs, store.RangeRead)
	s.mu.Lock()
	defer s.mu.Unlock()
	keys, found := make([]store.Key, len(rs)), make([][]store.Entry, len(rs))
	for i, r := range rs {
		keys[i], found[i] = store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix}, s.scan(r)
		s.record(ctx, store.RangeRead(r))
	}
	if err := s.reading(keys...); err != nil {
		return nil, err
	}
	return found, nil
}

// CountMany implements store.Rows. It counts as one read call.
func (s *Store) CountMany(ctx context.Context, rs []store.Range) ([]int, error) {
	found, err := s.ScanMany(ctx, rs...)
	if err != nil {
		return nil, err
	}
	counts := make([]int, len(rs))
	for i, entries := range found {
		counts[i] = len(entries)
	}
	return counts, nil
}

// ScanIndex implements store.Rows.
func (s *Store) ScanIndex(ctx context.Context, r store.IndexRange) ([]store.Entry, store.Coverage, error) {
	memo.Untracked(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.reading(store.Key{Family: r.Family}); err != nil {
		return nil, store.Coverage{}, err
	}
	if !schema.Indexed(r.Family) {
		panic("servicetest: the family is not indexed")
	}
	var keys []store.Key
	for _, k := range s.order {
		if k.Family == r.Family {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, func(a, b store.Key) int { return strings.Compare(a.Sort, b.Sort) })
	return s.cut(keys, r.After, r.Reverse, r.Limit), store.Coverage{Asked: Partitions, Answered: Partitions}, nil
}

// cut applies after, reverse and limit to ascending keys, and returns the rows that
// exist.
func (s *Store) cut(keys []store.Key, after string, reverse bool, limit int) []store.Entry {
	var entries []store.Entry
	for i := range keys {
		k := keys[i]
		if reverse {
			k = keys[len(keys)-1-i]
		}
		seen := after != "" && (k.Sort == after || (k.Sort < after) != reverse)
		if row := s.rows[k]; !seen && row.Exists() && len(entries) < limit {
			entries = append(entries, store.Entry{Key: k, Row: row})
		}
	}
	return entries
}

func compare(a, b store.Key) int {
	if a.Slot != b.Slot {
		return int(a.Slot) - int(b.Slot)
	}
	if a.Family != b.Family {
		return int(a.Family) - int(b.Family)
	}
	return strings.Compare(a.Sort, b.Sort)
}
