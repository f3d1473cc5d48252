package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
)

// GetMany implements store.Rows.
func (s *Store) GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error) {
	return many[store.Key, crdt.Row]{
		s: s, op: OpRead, rowGroup: groupOfKey, local: s.getLocal, at: s.getAt, there: s.getThere,
	}.run(ctx, ks)
}

// CountMany implements store.Rows.
func (s *Store) CountMany(ctx context.Context, rs []store.Range) ([]int, error) {
	return many[store.Range, int]{
		s: s, op: OpScan, rowGroup: groupOfRange, local: s.countLocal, at: s.countAt, there: s.countThere,
	}.run(ctx, rs)
}

// many is a batch of reads from any partitions. Q is the type of a query, A that of its
// answer.
type many[Q, A any] struct {
	s        *Store
	op       Op
	rowGroup func(Q) rowGroup
	local    func([]Q) ([]A, error)                                      // from this node's rows
	at       func(context.Context, store.Partition, []Q) ([]A, error)    // of one partition, at one owner after another
	there    func(context.Context, p2p.NodeID, lookup, []Q) ([]A, error) // of any partitions, at a peer that serves them all
}

// bundle is queries that are read together: those that a node is asked or, if node is "", those
// of one partition.
type bundle[Q any] struct {
	node       p2p.NodeID
	partitions []store.Partition
	queries    []Q
	places     []int // of the queries in their batch
}

// gatherers bounds the concurrent requests of one call.
const gatherers = 16

// run reads a batch from as few nodes as it can.
func (m many[Q, A]) run(ctx context.Context, qs []Q) ([]A, error) {
	if as, ok, err := m.here(ctx, qs); ok {
		return as, err
	}
	return m.gather(ctx, qs, nil)
}

// here reads from this node's rows, and reports whether these were current before and after.
func (m many[Q, A]) here(ctx context.Context, qs []Q) (as []A, ok bool, err error) {
	stale := func(q Q) bool { return !m.s.Current(ctx, m.rowGroup(q).slot()) }
	if slices.ContainsFunc(qs, stale) {
		return nil, false, nil
	}
	as, err = m.local(qs)
	return as, err != nil || !slices.ContainsFunc(qs, stale), err
}

// gather reads all bundles at once. The failed nodes get none.
func (m many[Q, A]) gather(ctx context.Context, qs []Q, failed []p2p.NodeID) ([]A, error) {
	bundles := m.bundles(ctx, qs, failed)
	if len(bundles) == 1 {
		return m.read(ctx, bundles[0], failed)
	}
	out := make([]A, len(qs))
	group, ctx := groupWithLimit(ctx, gatherers)
	for _, b := range bundles {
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

// bundles divides a batch.
func (m many[Q, A]) bundles(ctx context.Context, qs []Q, failed []p2p.NodeID) (all []*bundle[Q]) {
	reader := m.s.readers(ctx, m.op, failed)
	byPartition := map[store.Partition]*bundle[Q]{}
	for i, q := range qs {
		p := m.s.partitionOf(m.rowGroup(q).slot())
		b := byPartition[p]
		if b == nil {
			node := reader(m.rowGroup(q).slot())
			at := slices.IndexFunc(all, func(b *bundle[Q]) bool { return node != "" && b.node == node })
			if at < 0 {
				at, all = len(all), append(all, &bundle[Q]{node: node})
			}
			b = all[at]
			b.partitions, byPartition[p] = append(b.partitions, p), b
		}
		b.queries, b.places = append(b.queries, q), append(b.places, i)
	}
	return all
}

// readers returns a function that names the node at which a slot is read along with others. It
// names none if the read has to wait for something, or no owner is likely to answer.
func (s *Store) readers(ctx context.Context, op Op, failed []p2p.NodeID) func(store.Slot) p2p.NodeID {
	place, r := s.placement.Load(), store.RequestOf(ctx)
	if place == nil || r != nil && r.Consistency != store.One {
		return func(store.Slot) p2p.NodeID { return "" }
	}
	order := slices.DeleteFunc(s.ordered(op, place.owners), func(node p2p.NodeID) bool {
		return !s.alive(node) || slices.Contains(failed, node)
	})
	now := time.Now()
	return func(slot store.Slot) p2p.NodeID {
		p := place.ring.PartitionOf(slot)
		switch {
		case !s.serves(p):
			fit := func(node p2p.NodeID) bool { return !s.refusals.recent(node, p, now) }
			if source := s.sourceFor(r, p); slices.Contains(order, source) && fit(source) {
				return source
			}
			return place.firstOwner(p, order, fit)
		case s.Current(ctx, slot) && !slices.Contains(failed, s.cfg.Self):
			return s.cfg.Self
		default:
			return ""
		}
	}
}

// read answers a bundle. If its node fails or is slow, the queries are bundled anew without it.
func (m many[Q, A]) read(ctx context.Context, b *bundle[Q], failed []p2p.NodeID) (as []A, err error) {
	fallback := func(ctx context.Context) ([]A, error) {
		return m.gather(ctx, b.queries, append(slices.Clip(failed), b.node))
	}
	var done bool
	switch b.node {
	case "":
		return m.at(ctx, b.partitions[0], b.queries)
	case m.s.cfg.Self:
		as, done, err = m.here(ctx, b.queries)
	default:
		as, done, err = hedge(ctx, m.s, m.op, func(ctx context.Context) ([]A, error) { return m.ask(ctx, b) }, fallback)
		done = done || !passOver(err)
	}
	if done {
		return as, err
	}
	return fallback(ctx)
}

// ask sends a bundle to its peer.
func (m many[Q, A]) ask(ctx context.Context, b *bundle[Q]) (as []A, err error) {
	done := m.s.cfg.Router.Begin(m.op, b.node)
	defer func() { done(outcomeOf(err)) }()
	request := lookup{ID: store.RequestOf(ctx).Name()}
	for _, p := range b.partitions {
		if d := demandOf(ctx, p); !d.none() {
			request.Needs = append(request.Needs, partitionDemand{Partition: p, Demand: d})
		}
	}
	as, err = m.there(ctx, b.node, request, b.queries)
	if err == nil {
		readAt(ctx, m.s, b.node, m.rowGroup, b.queries...)
	}
	if errors.Is(err, errNotServing) {
		for _, p := range b.partitions {
			m.s.refusals.note(b.node, p, time.Now())
		}
	}
	return as, err
}
