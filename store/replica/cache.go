package replica

import (
	"context"
	"slices"

	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/rowcache"
)

// eachUsable calls fn for each of n slots, in any order, with the reason why the request may use cached
// rows of it, if there is one. slot returns false for rows that are never cached. It waits for all
// expired leases at once.
func (rp *readPath) eachUsable(
	ctx context.Context, n int, slot func(int) (store.Slot, bool), fn func(i int, local, subscribed bool),
) {
	var waiting []int
	isConfirmed := store.ConfirmedSlots(ctx)
	for i := range n {
		if at, cached := slot(i); !cached || isConfirmed(at) {
			fn(i, false, false)
		} else if rp.Current(ctx, at) {
			fn(i, true, false)
		} else if ok, pending := rp.stream.subscriber.Poll(ctx, at); !pending {
			fn(i, false, ok)
		} else {
			waiting = append(waiting, i)
		}
	}
	for _, i := range waiting {
		at, _ := slot(i)
		fn(i, false, rp.stream.subscriber.Subscribed(ctx, at))
	}
}

// fromCache calls hit for each of n reads that the cache answers, and returns the indexes of the others.
func (rp *readPath) fromCache(
	ctx context.Context, n int, read func(int) store.Read, hit func(int, rowcache.Answer),
) (missed []int) {
	slot := func(i int) (store.Slot, bool) {
		r := read(i)
		return r.Slot, rp.cfg.Cached(r.Family)
	}
	rp.eachUsable(ctx, n, slot, func(i int, local, subscribed bool) {
		if local || subscribed {
			if a, ok := rp.stream.subscriber.Answer(read(i)); ok {
				hit(i, a)
				return
			}
		}
		missed = append(missed, i)
	})
	return missed
}

// Versions implements memo.Versions.
func (rp *readPath) Versions(ctx context.Context, slots []store.Slot) []uint64 {
	versions := make([]uint64, len(slots))
	slot := func(i int) (store.Slot, bool) { return slots[i], true }
	rp.eachUsable(ctx, len(slots), slot, func(i int, local, subscribed bool) {
		if local {
			versions[i] = rp.stream.localTerm(rp.partitionOf(slots[i]))
		} else if subscribed {
			versions[i] = rp.stream.subscriber.SlotVersion(slots[i])
		}
	})
	return versions
}

// Missing implements store.Prefetcher.
func (rp *readPath) Missing(ctx context.Context, reads ...store.Read) []int {
	if !store.RequestOf(ctx).AllowsSubscriptions() || rp.placement.Load() == nil {
		return nil
	}
	var remote []int
	for i := range reads {
		if !rp.stores(rp.partitionOf(reads[i].Slot)) {
			remote = append(remote, i)
		}
	}
	read := func(n int) store.Read { return probe(reads[remote[n]]) }
	missed := rp.fromCache(ctx, len(remote), read, func(int, rowcache.Answer) {})
	for i, n := range missed {
		missed[i] = remote[n]
	}
	slices.Sort(missed)
	return missed
}

// Prefetch implements store.Prefetcher.
func (rp *readPath) Prefetch(ctx context.Context, reads ...store.Read) {
	var missed []store.Read
	asked := map[store.Read]bool{}
	for _, i := range rp.Missing(ctx, reads...) {
		r := reads[i]
		if !asked[r] && rp.stream.isCacheable(r) && rp.stream.subscriber.SourceFor(ctx, rp.partitionOf(r.Slot)) != "" {
			missed, asked[r] = append(missed, r), true
		}
	}
	if len(missed) == 0 {
		return
	}
	// Reads that the source does not answer are not prefetched; the later read fetches them.
	_, _ = batchRead[store.Read, struct{}]{
		rp: rp, op: OpScan, asRead: func(r store.Read) store.Read { return r },
		answer: func(rowcache.Answer) (none struct{}) { return },
		local:  func(*localCopies, []store.Read) ([]struct{}, error) { return nil, nil },
		at: func(*readPath, context.Context, store.Partition, wire.Demand, []store.Read) ([]struct{}, error) {
			return nil, nil
		},
	}.gather(ctx, missed, nil)
}

// probe returns a read that the cache can answer whenever it can answer r, without copying rows.
func probe(r store.Read) store.Read {
	if r.Kind == store.ReadRange {
		r.Kind = store.ReadCount
	}
	return r
}

// isCacheable reports whether a fill of a read would serve later ones. Indexes may have to be computed instead.
func (cs *changeStream) isCacheable(r store.Read) bool {
	return cs.cfg.Cached(r.Family) && (!r.Family.IsIndex() || cs.copies.UsesIndexes())
}

// Related returns those of Config.Related that a subscriber can cache.
func (h streamHost) Related(e store.Entry) []store.Read {
	if h.cfg.Related == nil {
		return nil
	}
	return slices.DeleteFunc(h.cfg.Related(e), func(r store.Read) bool { return !h.isCacheable(r) })
}
