package replica

import (
	"context"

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
	for i := range n {
		if at, cached := slot(i); !cached || rp.Current(ctx, at) {
			fn(i, cached, false)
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

// Prefetch implements store.Prefetcher.
func (rp *readPath) Prefetch(ctx context.Context, lists ...[]store.Read) {
	if !store.RequestOf(ctx).AllowsSubscriptions() || rp.placement.Load() == nil {
		return
	}
	var remote [][]store.Read
	for _, list := range lists {
		if !rp.stores(rp.partitionOf(list[0].Slot)) {
			remote = append(remote, list)
		}
	}
	var reads, missed []store.Read
	ignore := func(int, rowcache.Answer) {}
	for _, i := range rp.fromCache(ctx, len(remote), func(i int) store.Read { return probe(remote[i][0]) }, ignore) {
		if rp.stream.subscriber.SourceFor(ctx, rp.partitionOf(remote[i][0].Slot)) != "" {
			list := remote[i]
			if len(list) > 1 && includes(list[1], list[0]) {
				list = list[1:]
			}
			reads = append(reads, list...)
		}
	}
	for _, i := range rp.fromCache(ctx, len(reads), func(i int) store.Read { return probe(reads[i]) }, ignore) {
		if !reads[i].Family.IsIndex() || rp.copies.UsesIndexes() {
			missed = append(missed, reads[i])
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

// includes reports whether a read is another one with a higher limit.
func includes(r, other store.Read) bool {
	other.Limit = max(other.Limit, r.Limit)
	return r == other
}
