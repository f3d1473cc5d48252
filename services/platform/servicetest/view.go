package servicetest

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// Copy implements store.Copies.
func (s *Store) Copy(p store.Partition) (applied *causal.Vector, number int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	applied = causal.NewVector()
	for _, c := range s.changes {
		if c.Partition == p {
			applied.Add(c.Dot)
		}
	}
	return applied, 1, int(p) < Partitions
}

// View implements store.Copies.
func (s *Store) View(_ context.Context, fn func(store.View) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return fn(view{s})
}

// CatchUp implements store.Copies. There are no other owners.
func (s *Store) CatchUp(context.Context, []store.Partition) {}

// view implements store.View while s.mu is held.
type view struct{ s *Store }

func (l view) Get(k store.Key) (crdt.Row, error)         { return l.s.rows[k], nil }
func (l view) Scan(r store.Range) ([]store.Entry, error) { return l.s.scan(r), nil }

func (l view) Rows(p store.Partition, after store.Key, families func(store.Family) bool, visit func(store.Entry) bool) error {
	for _, k := range l.s.order {
		row := l.s.rows[k]
		if PartitionOf(k.Slot) != p || !families(k.Family) || !row.Exists() || after != (store.Key{}) && compare(k, after) <= 0 {
			continue
		}
		if !visit(store.Entry{Key: k, Row: row}) {
			break
		}
	}
	return nil
}

func (l view) Changes(after uint64, visit func(store.Change) bool) error {
	for _, c := range l.s.changes[min(after, l.s.seq):] {
		if !visit(c) {
			break
		}
	}
	return nil
}

func (l view) ChangesBack(visit func(store.Change) bool) error {
	for _, c := range slices.Backward(l.s.changes) {
		if !visit(c) {
			break
		}
	}
	return nil
}
