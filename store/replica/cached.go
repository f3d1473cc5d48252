package replica

import (
	"context"

	"grapevine/crdt"
	"grapevine/store"
	"grapevine/store/rowcache"
)

// cacheBytes bounds the cache of rows.
const cacheBytes = 32 << 20

// localVersion is the version in the cache of rows that this node stores. It sees all their changes.
const localVersion = 0

// rowGroup is the rows of one family in one slot.
type rowGroup uint32

func groupOf(slot store.Slot, family store.Family) rowGroup {
	return rowGroup(family)<<16 | rowGroup(slot)
}

func (g rowGroup) slot() store.Slot     { return store.Slot(g) }
func (g rowGroup) family() store.Family { return store.Family(g >> 16) }

func groupOfKey(k store.Key) rowGroup     { return groupOf(k.Slot, k.Family) }
func groupOfRange(r store.Range) rowGroup { return groupOf(r.Slot, r.Family) }

// fromCache calls hit for each of n reads that the cache answers, and returns the indexes of the others.
// It waits for all expired leases at once.
func (s *Store) fromCache(ctx context.Context, n int, read func(int) store.Read, hit func(int, rowcache.Answer)) (missed []int) {
	try := func(i int, r store.Read, usable bool) {
		if usable {
			if a, ok := s.cache.Answer(r, s.Version(r.Slot, r.Family)); ok {
				hit(i, a)
				return
			}
		}
		missed = append(missed, i)
	}
	var waiting []int
	for i := range n {
		r := read(i)
		if !s.cfg.Cached(r.Family) {
			try(i, r, false)
		} else if s.Current(ctx, r.Slot) {
			try(i, r, true)
		} else if ok, round := s.subscribed(ctx, r.Slot); round == nil {
			try(i, r, ok)
		} else {
			waiting = append(waiting, i)
		}
	}
	for _, i := range waiting {
		try(i, read(i), s.Subscribed(ctx, read(i).Slot))
	}
	return missed
}

// Prefetch implements store.Subscriptions.
func (s *Store) Prefetch(ctx context.Context, lists ...[]store.Read) {
	if !store.RequestOf(ctx).AllowsSubscriptions() {
		return
	}
	var reads, missed []store.Read
	ignore := func(int, rowcache.Answer) {}
	for _, i := range s.fromCache(ctx, len(lists), func(i int) store.Read { return lists[i][0] }, ignore) {
		if s.sourceFor(ctx, s.partitionOf(lists[i][0].Slot)) != "" {
			reads = append(reads, lists[i]...)
		}
	}
	for _, i := range s.fromCache(ctx, len(reads), func(i int) store.Read { return reads[i] }, ignore) {
		missed = append(missed, reads[i])
	}
	if len(missed) == 0 {
		return
	}
	// What its source does not answer is left to the reads that follow.
	_, _ = many[store.Read, struct{}]{
		s: s, op: OpScan, asRead: func(r store.Read) store.Read { return r }, answer: func(rowcache.Answer) (none struct{}) { return },
		local: func(*Store, []store.Read) ([]struct{}, error) { return nil, nil },
		at:    func(*Store, context.Context, store.Partition, []store.Read) ([]struct{}, error) { return nil, nil },
	}.gather(ctx, missed, nil)
}

// updateCaches passes the changes of a commit on: to the cache of rows, then to the caches that are
// made from it, and to the feeds of other nodes.
func (s *Store) updateCaches(t *txn) {
	position := s.commits.Add(1)
	for _, k := range t.stale {
		s.cache.Apply(k, func() crdt.Row {
			row, _, _ := crdt.ConsumeRow(t.stage(k).row.Append(nil)) // a copy: t's memory is used again
			return row
		}, localVersion, position)
	}
	s.cfg.Invalidate(t.stale)
	s.feedChanges(t)
}

// afterWrite follows a write that this node has asked for. Its own next reads of the partition renew their
// lease first. A write to all owners also waits until no node serves the old rows from its cache.
func (s *Store) afterWrite(ctx context.Context, p store.Partition, w store.Write) {
	r := store.RequestOf(ctx)
	if r == nil {
		return
	}
	if r.Brief && !s.stores(p) {
		s.partitions[p].subscription.after.Store(s.subscriber.clock.Load())
	}
	if r.Durability != store.All {
		return
	}
	var groups []rowGroup
	for _, m := range w.Mutations {
		if s.cfg.Cached(m.Key.Family) {
			groups = append(groups, groupOfKey(m.Key))
		}
	}
	if len(groups) > 0 {
		s.flushOwners(ctx, p, groups)
	}
}
