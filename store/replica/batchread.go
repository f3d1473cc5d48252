package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memo"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/rowcache"
	"grapevine/store/transact"
)

// GetMany implements store.Rows.
func (rp *readPath) GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error) {
	if !slices.ContainsFunc(ks, tooLong) {
		return rp.gets().run(ctx, ks)
	}
	rows, err := rp.gets().run(ctx, slices.DeleteFunc(slices.Clone(ks), tooLong))
	for i, k := range ks {
		if tooLong(k) && err == nil {
			rows = slices.Insert(rows, i, crdt.Row{})
		}
	}
	return rows, err
}

// ScanMany implements store.Rows.
func (rp *readPath) ScanMany(ctx context.Context, rs ...store.Range) ([][]store.Entry, error) {
	return rp.scans().run(ctx, rs)
}

// CountMany implements store.Rows.
func (rp *readPath) CountMany(ctx context.Context, rs []store.Range) ([]int, error) {
	return rp.counts().run(ctx, rs)
}

// batchRead is a batch of reads from any partitions. Q is the type of a query, A that of its
// answer.
type batchRead[Q, A any] struct {
	rp     *readPath
	op     Op
	asRead func(Q) store.Read
	answer func(rowcache.Answer) A
	check  func(Q, A) transact.Check
	// local reads this node's rows.
	local func(*localCopies, []Q) ([]A, error)
	// at reads one partition, trying each owner in turn.
	at func(*readPath, context.Context, store.Partition, wire.Demand, []Q) ([]A, error)
	// lookup reads any number of partitions from a peer that serves them all. It may be nil.
	lookup func(*readPath, context.Context, p2p.NodeID, lookup, []Q) ([]A, error)
}

func (rp *readPath) gets() batchRead[store.Key, crdt.Row] {
	return batchRead[store.Key, crdt.Row]{
		rp: rp, op: OpRead, asRead: store.RowRead, answer: func(a rowcache.Answer) crdt.Row { return a.Row },
		check: transact.RowCheck, local: (*localCopies).getLocal, at: (*readPath).getAt, lookup: (*readPath).lookupRows,
	}
}

func (rp *readPath) counts() batchRead[store.Range, int] {
	return batchRead[store.Range, int]{
		rp: rp, op: OpScan, asRead: store.CountRead, answer: func(a rowcache.Answer) int { return a.Count },
		check: transact.CountCheck, local: (*localCopies).countLocal,
		at: (*readPath).countAt, lookup: (*readPath).lookupCounts,
	}
}

func (rp *readPath) scans() batchRead[store.Range, []store.Entry] {
	return batchRead[store.Range, []store.Entry]{
		rp: rp, op: OpScan, asRead: store.RangeRead, answer: func(a rowcache.Answer) []store.Entry { return a.Entries },
		check: transact.RangeCheck, local: (*localCopies).scanManyLocal, at: (*readPath).scanManyAt,
	}
}

// scanManyAt scans ranges of one partition concurrently, since each may take several round trips.
func (rp *readPath) scanManyAt(
	ctx context.Context, p store.Partition, d wire.Demand, rs []store.Range,
) (found [][]store.Entry, err error) {
	found = make([][]store.Entry, len(rs))
	if len(rs) == 1 {
		found[0], err = rp.scanAt(ctx, p, d, rs[0])
		return found, err
	}
	group, ctx := groupWithLimit(ctx, maxConcurrentReads)
	for i, r := range rs {
		group.Go(func() (err error) {
			found[i], err = rp.scanAt(ctx, p, d, r)
			return err
		})
	}
	return found, group.Wait()
}

func (m batchRead[Q, A]) slot(q Q) store.Slot { return m.asRead(q).Slot }

// readGroup is a set of queries that are read together: those sent to one node or, if node is "",
// those of one partition.
type readGroup[Q any] struct {
	node       p2p.NodeID
	partitions []store.Partition
	queries    []Q
	places     []int // indexes of the queries in their batch
}

// maxConcurrentReads is the maximum number of concurrent requests per call.
const maxConcurrentReads = 16

// one is like run, for a single query.
func (m batchRead[Q, A]) one(ctx context.Context, q Q) ([]A, error) {
	if qs := []Q{q}; !m.caches(ctx, qs) && !transact.Of(ctx).Covers(m.slot(q)) && !m.prefersMajority(ctx, qs) && !m.computes(qs) {
		memo.Observe(ctx, qs, m.asRead)
		p := m.rp.partitionOf(m.slot(q))
		as, err := m.at(m.rp, ctx, p, wire.DemandOf(ctx, p), qs)
		return as, noteGap(ctx, err)
	}
	return m.run(ctx, []Q{q})
}

// caches reports whether any of the queries uses the row cache, at least for this node's own rows.
func (m batchRead[Q, A]) caches(ctx context.Context, qs []Q) bool {
	r := store.RequestOf(ctx)
	isCached := func(q Q) bool { return m.rp.cfg.Cached(m.asRead(q).Family) }
	return r != nil && r.Consistency == store.One && slices.ContainsFunc(qs, isCached)
}

// run answers a batch.
func (m batchRead[Q, A]) run(ctx context.Context, qs []Q) ([]A, error) {
	if m.computes(qs) {
		return split(ctx, qs, func(q Q) bool { return m.asRead(q).Family.IsIndex() }, m.compute, m.run)
	}
	if m.prefersMajority(ctx, qs) {
		if as, err := m.run(withQuorum(ctx), qs); !errors.Is(err, store.ErrUnavailable) {
			return as, err
		}
	}
	if t := transact.Of(ctx); t != nil {
		return m.inTransaction(ctx, t, qs)
	}
	return m.anywhere(ctx, qs)
}

// split answers the selected queries of a batch in one way, and then the others in another.
func split[Q, A any](ctx context.Context, qs []Q, selects func(Q) bool, selected, others func(context.Context, []Q) ([]A, error)) ([]A, error) {
	var groups [2]readGroup[Q]
	for i, q := range qs {
		b := &groups[one(!selects(q))]
		b.queries, b.places = append(b.queries, q), append(b.places, i)
	}
	out := make([]A, len(qs))
	for n, read := range [...]func(context.Context, []Q) ([]A, error){selected, others} {
		if len(groups[n].queries) == 0 {
			continue
		}
		as, err := read(ctx, groups[n].queries)
		if err != nil {
			return nil, err
		}
		for i, a := range as {
			out[groups[n].places[i]] = a
		}
	}
	return out, nil
}

// anywhere answers a batch from the cache, and reads the rest from the best owners.
func (m batchRead[Q, A]) anywhere(ctx context.Context, qs []Q) ([]A, error) {
	memo.Observe(ctx, qs, m.asRead)
	if !m.caches(ctx, qs) {
		return m.uncached(ctx, qs)
	}
	out := make([]A, len(qs))
	places := m.rp.fromCache(ctx, len(qs),
		func(i int) store.Read { return m.asRead(qs[i]) },
		func(i int, a rowcache.Answer) { out[i] = m.answer(a) })
	if len(places) == 0 {
		return out, nil
	}
	missed := make([]Q, len(places))
	for n, i := range places {
		missed[n] = qs[i]
	}
	as, err := m.uncached(ctx, missed)
	for n, a := range as {
		out[places[n]] = a
	}
	return out, err
}

// uncached reads a batch from as few nodes as it can.
func (m batchRead[Q, A]) uncached(ctx context.Context, qs []Q) ([]A, error) {
	if as, ok, err := m.here(ctx, qs); ok {
		return as, err
	}
	as, err := m.gather(ctx, qs, nil)
	return as, noteGap(ctx, err)
}

// noteGap returns the error of a read, and records a gap in the request if no owner answered.
func noteGap(ctx context.Context, err error) error {
	if errors.Is(err, store.ErrUnavailable) {
		store.NoteGap(ctx)
	}
	return err
}

// here reads this node's rows, and reports whether they were current both before and after the
// read.
func (m batchRead[Q, A]) here(ctx context.Context, qs []Q) (as []A, ok bool, err error) {
	stale := func(q Q) bool { return !m.rp.Current(ctx, m.slot(q)) }
	isConfirmed := store.ConfirmedSlots(ctx)
	if slices.ContainsFunc(qs, func(q Q) bool { return stale(q) || isConfirmed(m.slot(q)) }) {
		return nil, false, nil
	}
	if m.caches(ctx, qs) {
		as, err = m.fill(qs, func(reads []store.Read) ([]rowcache.Result, error) {
			return m.rp.stream.subscriber.FillLocal(streamHost{m.rp.stream}, reads)
		})
	} else {
		as, err = m.local(m.rp.copies, qs)
	}
	return as, err != nil || !slices.ContainsFunc(qs, stale), err
}

// fill answers queries with a function that also caches the results.
func (m batchRead[Q, A]) fill(qs []Q, fill func([]store.Read) ([]rowcache.Result, error)) ([]A, error) {
	reads := make([]store.Read, len(qs))
	for i, q := range qs {
		reads[i] = m.asRead(q)
	}
	results, err := fill(reads)
	if err != nil {
		return nil, err
	}
	as := make([]A, len(results))
	for i, r := range results {
		as[i] = m.answer(r.Answer())
	}
	return as, nil
}

// gather reads all groups concurrently, avoiding the failed nodes.
func (m batchRead[Q, A]) gather(ctx context.Context, qs []Q, failed []p2p.NodeID) ([]A, error) {
	groups := m.groups(ctx, qs, failed)
	if len(groups) == 1 {
		return m.read(ctx, groups[0], failed)
	}
	out := make([]A, len(qs))
	group, ctx := groupWithLimit(ctx, maxConcurrentReads)
	for _, b := range groups {
		group.Go(func() error {
			as, err := m.read(ctx, b, failed)
			for i, a := range as {
				out[b.places[i]] = a
			}
			return err
		})
	}
	return out, group.Wait()
}

// groups splits a batch into readGroups.
func (m batchRead[Q, A]) groups(ctx context.Context, qs []Q, failed []p2p.NodeID) (all []*readGroup[Q]) {
	reader, isConfirmed := m.rp.readers(ctx, m.op, failed), store.ConfirmedSlots(ctx)
	byPartition := map[store.Partition]*readGroup[Q]{}
	for _, q := range qs { // a partition with a read to confirm is a group of its own
		if !isConfirmed(m.slot(q)) {
			continue
		}
		if p := m.rp.partitionOf(m.slot(q)); byPartition[p] == nil {
			byPartition[p] = &readGroup[Q]{partitions: []store.Partition{p}}
			all = append(all, byPartition[p])
		}
	}
	for i, q := range qs {
		p := m.rp.partitionOf(m.slot(q))
		b := byPartition[p]
		if b == nil {
			node := reader(m.slot(q))
			if m.lookup == nil && node != m.rp.cfg.Self && node != m.rp.stream.subscriber.SourceFor(ctx, p) {
				node = ""
			}
			at := slices.IndexFunc(all, func(b *readGroup[Q]) bool { return node != "" && b.node == node })
			if at < 0 {
				at, all = len(all), append(all, &readGroup[Q]{node: node})
			}
			b = all[at]
			b.partitions, byPartition[p] = append(b.partitions, p), b
		}
		b.queries, b.places = append(b.queries, q), append(b.places, i)
	}
	return all
}

// readers returns a function that chooses the node for a batched read of a slot. The function
// returns "" if the read has to wait for something, or if no owner is likely to answer.
func (rp *readPath) readers(ctx context.Context, op Op, failed []p2p.NodeID) func(store.Slot) p2p.NodeID {
	place, r := rp.placement.Load(), store.RequestOf(ctx)
	if place == nil || r != nil && r.Consistency != store.One {
		return func(store.Slot) p2p.NodeID { return "" }
	}
	order := slices.DeleteFunc(rp.net.ordered(op, place.owners), func(node p2p.NodeID) bool {
		return !rp.net.linked(node) || slices.Contains(failed, node)
	})
	now := time.Now()
	return func(slot store.Slot) p2p.NodeID {
		p := place.ring.PartitionOf(slot)
		switch {
		case !rp.copies.serves(p):
			fit := func(node p2p.NodeID) bool { return !rp.net.refusals.recent(node, p, now) }
			source := rp.stream.subscriber.SourceFor(ctx, p)
			if slices.Contains(order, source) && fit(source) && !rp.cfg.Router.Stalled(source) {
				return source
			}
			return place.firstOwner(p, order, fit)
		case rp.Current(ctx, slot) && !slices.Contains(failed, rp.cfg.Self):
			return rp.cfg.Self
		default:
			return ""
		}
	}
}

// read answers a group. If its node fails or is slow, the queries are grouped again without it.
func (m batchRead[Q, A]) read(ctx context.Context, b *readGroup[Q], failed []p2p.NodeID) (as []A, err error) {
	fallback := func(ctx context.Context) ([]A, error) {
		return m.gather(ctx, b.queries, append(slices.Clip(failed), b.node))
	}
	var done bool
	switch b.node {
	case "":
		return m.at(m.rp, ctx, b.partitions[0], wire.DemandOf(ctx, b.partitions[0]), b.queries)
	case m.rp.cfg.Self:
		as, done, err = m.here(ctx, b.queries)
	default:
		ask := func(ctx context.Context) ([]A, error) { return m.ask(ctx, b) }
		as, done, err = hedge(ctx, m.rp.net, m.op, ask, fallback)
		done = done || !retryable(err)
	}
	if done {
		return as, err
	}
	return fallback(ctx)
}

// fillsCache reports whether the peer's answers to a group can be cached, because its stream keeps them current.
func (m batchRead[Q, A]) fillsCache(ctx context.Context, b *readGroup[Q]) bool {
	isSource := m.rp.stream.subscriber.Follows(b.node)
	return isSource && store.RequestOf(ctx).AllowsSubscriptions() && m.caches(ctx, b.queries)
}

// ask sends a group to its peer.
func (m batchRead[Q, A]) ask(ctx context.Context, b *readGroup[Q]) (as []A, err error) {
	done := m.rp.cfg.Router.Begin(m.op, b.node)
	defer func() { done(outcomeOf(err)) }()
	request := lookup{ID: store.RequestOf(ctx).Name()}
	for _, p := range b.partitions {
		if d := wire.DemandOf(ctx, p); !d.None() {
			request.Needs = append(request.Needs, wire.PartitionDemand{Partition: p, Demand: d})
		}
	}
	if m.lookup == nil || m.fillsCache(ctx, b) {
		as, err = m.fill(b.queries, func(reads []store.Read) ([]rowcache.Result, error) {
			return m.rp.stream.subscriber.FillFrom(ctx, b.node, request.Needs, reads)
		})
	} else if as, err = m.lookup(m.rp, ctx, b.node, request, b.queries); err == nil {
		memo.Untracked(ctx)
	}
	if errors.Is(err, wire.ErrNotServing) {
		for _, p := range b.partitions {
			m.rp.net.refusals.note(b.node, p, time.Now())
		}
	}
	return as, err
}
