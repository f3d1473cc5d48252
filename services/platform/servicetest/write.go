package servicetest

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/index"
	"grapevine/store/transact"
)

// replica is the replica in all dots of a Store.
const replica causal.Replica = 1

// WriteMany implements store.Rows.
func (s *Store) WriteMany(ctx context.Context, ws []store.Write, _ bool, done func(int, error)) {
	for i, w := range ws {
		_, err := s.Write(ctx, w)
		done(i, err)
	}
}

// Write implements store.Rows. Like the real store, it refuses a write that spans
// partitions or names a row twice.
func (s *Store) Write(ctx context.Context, w store.Write) (store.Receipt, error) {
	if err := ctx.Err(); err != nil {
		return store.Receipt{}, err
	}
	return transact.Of(ctx).Commit(w.Mutations[0].Key.Slot, func(checks []transact.Check) (store.Receipt, error) {
		return s.write(ctx, w, checks)
	})
}

func (s *Store) write(ctx context.Context, w store.Write, checks []transact.Check) (store.Receipt, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys := make([]store.Key, len(w.Mutations))
	for i, m := range w.Mutations {
		keys[i] = m.Key
	}
	if s.fail != nil {
		if err := s.fail(keys, true); err != nil {
			return store.Receipt{}, err
		}
	}
	if slices.ContainsFunc(checks, func(c transact.Check) bool { return s.checkOf(c.Read) != c }) {
		return store.Receipt{}, store.ErrConflict
	}
	p, err := s.check(w)
	if err != nil {
		return store.Receipt{}, err
	}
	receipt := store.Receipt{Partition: p}
	dot := s.nextDot()
	if changes := s.changesOf(w, dot); len(changes) > 0 {
		receipt.Dot, receipt.Copies = dot, 1
		s.writes++
		s.apply(dot, changes)
	}
	store.RequestOf(ctx).Record(receipt)
	return receipt, nil
}

// checkOf returns the Check that a read would get now. The caller holds s.mu.
func (s *Store) checkOf(r store.Read) transact.Check {
	if k := (store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix}); r.Kind == store.ReadRow {
		return transact.RowCheck(k, s.rows[k])
	}
	return transact.RangeCheck(r.Range, s.scan(r.Range)) // a count is a scan here
}

// check returns the partition of a write, or an error if the write cannot be applied. It
// sorts the write's fields.
func (s *Store) check(w store.Write) (store.Partition, error) {
	p := PartitionOf(w.Mutations[0].Key.Slot)
	named := map[store.Key]bool{}
	for _, m := range w.Mutations {
		if PartitionOf(m.Key.Slot) != p || named[m.Key] {
			return p, fmt.Errorf("servicetest: write spans partitions or names %v twice", m.Key)
		}
		named[m.Key] = true
		if err := declared(m); err != nil {
			return p, err
		}
		slices.SortFunc(m.Fields, func(a, b store.FieldValue) int { return int(a.ID) - int(b.ID) })
		switch exists := s.rows[m.Key].Exists(); {
		case m.If == store.IfAbsent && exists:
			return p, store.ErrExists
		case m.If == store.IfExists && !exists:
			return p, store.ErrNotFound
		}
	}
	return p, nil
}

// declared returns an error if services/platform/schema does not declare the mutation's kind of row
// and its fields.
func declared(m store.Mutation) error {
	kind := schema.KindOf(m.Key.Family)
	if kind.Name == "" {
		return fmt.Errorf("servicetest: declare family %d in services/platform/schema", m.Key.Family)
	}
	for _, f := range m.Fields {
		if kind.Field(f.ID).Name == "" {
			return fmt.Errorf("servicetest: declare field %d of %s in services/platform/schema", f.ID, kind.Name)
		}
	}
	return nil
}

// changesOf returns the deltas that a write makes to its rows.
func (s *Store) changesOf(w store.Write, dot causal.Dot) map[store.Key]crdt.Row {
	now := s.clock.Now()
	changes := map[store.Key]crdt.Row{}
	for _, m := range w.Mutations {
		if change := m.Change(s.rows[m.Key], schema.Defaults(m.Key.Family), dot, now); !change.IsZero() {
			changes[m.Key] = change
		}
	}
	return changes
}

func (s *Store) nextDot() causal.Dot {
	return causal.Dot{Replica: replica, Seq: s.seen.Max(replica) + 1}
}

func (s *Store) set(k store.Key, row crdt.Row) {
	if at, stored := slices.BinarySearchFunc(s.order, k, compare); !stored {
		s.order = slices.Insert(s.order, at, k)
	}
	s.rows[k] = row
}

// apply merges changes, appends them to the change log, and notifies invalidators and
// subscribers. The caller holds s.mu.
func (s *Store) apply(dot causal.Dot, changes map[store.Key]crdt.Row) {
	keys := slices.SortedFunc(maps.Keys(changes), compare)
	var derived index.Changes
	derive := func(times int) {
		for _, k := range s.indexes.Affected(keys) {
			s.indexes.Derive(store.Entry{Key: k, Row: s.rows[k]}, times, func(k store.Key) crdt.Row { return s.rows[k] }, &derived)
		}
	}
	derive(-1)
	stale, p := slices.Clone(keys), PartitionOf(keys[0].Slot)
	removesNothing := func(k store.Key) bool { return changes[k].RemovedAt != 0 && !s.rows[k].Exists() }
	logged := slices.DeleteFunc(slices.Clone(keys), removesNothing)
	for k, change := range changes {
		s.set(k, crdt.Merge(s.rows[k], s.seen, change, causal.Nothing{}))
	}
	derive(1)
	for _, change := range derived.Net() {
		s.set(change.Key, change.Apply(s.rows[change.Key]))
		stale = append(stale, change.Key)
	}
	s.seen.Add(dot)
	s.seq++
	s.changes = append(s.changes, store.Change{Seq: s.seq, Partition: p, Dot: dot, Keys: logged})
	for _, invalidate := range s.invalidate {
		invalidate(stale)
	}
	e := store.Event{Partition: p, Dot: dot}
	for _, k := range logged {
		if prefix, how := schema.Publication(k); how == store.Published {
			e.Rows = append(e.Rows, store.Entry{Key: k, Row: s.rows[k]})
		} else if how == store.Announced {
			e.Rows = append(e.Rows, store.Entry{Key: prefix})
		}
	}
	for _, listen := range s.listeners {
		listen(e)
	}
	for _, sub := range s.subs {
		select {
		case sub <- struct{}{}:
		default:
		}
	}
}

// Changes implements store.ChangeLog.
func (s *Store) Changes(_ context.Context, after uint64, limit int) ([]store.Change, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	rest := s.changes[min(after, s.seq):]
	return slices.Clone(rest[:min(limit, len(rest))]), nil
}

// Last implements store.ChangeLog.
func (s *Store) Last() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seq
}

// Appended implements store.ChangeLog.
func (s *Store) Appended(...store.Family) (<-chan struct{}, func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sub := make(chan struct{}, 1)
	s.subs = append(s.subs, sub)
	return sub, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.subs = slices.DeleteFunc(s.subs, func(c chan struct{}) bool { return c == sub })
	}
}

// Cursor implements store.ChangeLog.
func (s *Store) Cursor(_ context.Context, consumer string) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cursors[consumer], nil
}

// SaveCursor implements store.ChangeLog.
func (s *Store) SaveCursor(_ context.Context, consumer string, seq uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cursors[consumer] = seq
	return nil
}
