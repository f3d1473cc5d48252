package memo

import (
	"context"
	"slices"
	"strings"

	"grapevine/store"
	"grapevine/store/transact"
)

// Func describes a function of IDs whose results are to be cached.
type Func[V any] struct {
	// Name identifies it in metrics.
	Name string
	// Compute returns the value of each ID, from rows that it reads with ctx. A value must not depend
	// on anything else, nor on the other IDs or their rows. A read outside the IDs' slots makes all values untracked.
	Compute func(ctx context.Context, ids []string) ([]V, error)
	// Size estimates the memory of a value, in bytes.
	Size func(V) int
	// Tolerates, which may be nil, reports whether a request that does not track the rows accepts a value
	// to which no change has been seen.
	Tolerates func(ctx context.Context, v V) bool
}

// Each turns a function of one ID into a Func.Compute.
func Each[V any](compute func(ctx context.Context, id string) (V, error)) func(context.Context, []string) ([]V, error) {
	return func(ctx context.Context, ids []string) ([]V, error) {
		values := make([]V, len(ids))
		for i, id := range ids {
			var err error
			if values[i], err = compute(ctx, id); err != nil {
				return nil, err
			}
		}
		return values, nil
	}
}

// Memo caches the results of a Func. Its values are shared, and must not be modified without a
// lock of their own. It is safe for concurrent use.
type Memo[V any] struct {
	table *table
	f     Func[V]
}

// New adds a memo to a cache, which may be nil.
func New[V any](c *Cache, f Func[V]) *Memo[V] { return &Memo[V]{c.newTable(f.Name), f} }

// Get returns the value of an ID.
func (m *Memo[V]) Get(ctx context.Context, id string) (v V, err error) {
	values, err := m.GetMany(ctx, []string{id})
	if err != nil {
		return v, err
	}
	return values[0], nil
}

// GetMany returns the values of IDs, in order. Those that are not cached are computed in one call.
// An empty ID has the zero value.
func (m *Memo[V]) GetMany(ctx context.Context, ids []string) ([]V, error) {
	Untracked(ctx) // an enclosing computation would not learn what a cached value depends on
	t := m.table
	values := make([]V, len(ids))
	var missing []target
	var hits int
	tx := transact.Of(ctx) // it must see the reads
	for _, at := range t.cache.targets(ctx, t.number, ids) {
		if at.id == "" {
			continue
		}
		if v, ok := m.cached(ctx, at); ok && !tx.Covers(at.slot) {
			values[at.index] = v
			hits++
		} else {
			at.id = strings.Clone(at.id) // it may be part of a page of keys
			missing = append(missing, at)
		}
	}
	t.counts.RecordHits(hits)
	if len(missing) == 0 {
		return values, nil
	}
	t.counts.RecordMisses(len(missing))
	if err := m.compute(ctx, missing, values); err != nil {
		return nil, err
	}
	return values, nil
}

func (m *Memo[V]) cached(ctx context.Context, at target) (v V, ok bool) {
	e, ok := m.table.get(at.id)
	if !ok {
		return v, false
	}
	v, tracked := e.value.(V), at.version.slot != 0
	if tracked && e.version == at.version {
		return v, true
	}
	return v, m.f.Tolerates != nil && !tracked && e.version.changes == at.version.changes && m.f.Tolerates(ctx, v)
}

// compute sets and caches the values of targets.
func (m *Memo[V]) compute(ctx context.Context, targets []target, values []V) error {
	ids := make([]string, len(targets))
	for i, at := range targets {
		ids[i] = at.id
	}
	run := &computation{table: m.table, targets: slices.SortedFunc(slices.Values(targets), compareIDs)}
	computed, err := m.f.Compute(context.WithValue(ctx, computationKey{}, run), ids)
	if err != nil {
		return err
	}
	for i, at := range targets {
		values[at.index] = computed[i]
		if run.untracked.Load() {
			at.version.slot = 0
		}
		if at.version.slot != 0 || m.f.Tolerates != nil {
			m.table.put(at.id, computed[i], m.f.Size(computed[i]), at.version)
		}
	}
	return nil
}

// target is an ID whose value is wanted, with the version of its rows before they are read.
type target struct {
	index   int
	id      string
	slot    store.Slot
	version version
}

func compareIDs(a, b target) int { return strings.Compare(a.id, b.id) }

// targets returns the target of each ID. c may be nil.
func (c *Cache) targets(ctx context.Context, memo int, ids []string) []target {
	all := make([]target, len(ids))
	slots, valid := make([]store.Slot, 0, len(ids)), make([]*target, 0, len(ids))
	for i, id := range ids {
		if all[i] = (target{index: i, id: id}); c == nil {
			continue
		}
		if slot, ok := c.cfg.SlotOf(id); ok {
			all[i].slot = store.Slot(slot)
			slots, valid = append(slots, all[i].slot), append(valid, &all[i])
		}
	}
	if len(slots) == 0 {
		return all
	}
	for i, v := range c.cfg.Store.Versions(ctx, slots) { // first, since changes arrive while it waits
		valid[i].version = version{v, c.changes(memo, valid[i].id, slots[i])}
	}
	return all
}
