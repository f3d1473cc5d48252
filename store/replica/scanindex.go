package replica

import (
	"context"
	"errors"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memo"
	"grapevine/store/replica/internal/wire"
)

// share is the part of a scan over all partitions that one node answers.
type share struct {
	node    p2p.NodeID
	wanted  []bool // by partition
	needs   []wire.PartitionDemand
	entries []store.Entry
	err     error
}

// ScanIndex implements store.Rows. If an owner fails, another one is asked for its
// partitions.
func (rp *readPath) ScanIndex(ctx context.Context, r store.IndexRange) ([]store.Entry, store.Coverage, error) {
	memo.Untracked(ctx)
	place := rp.placement.Load()
	if place == nil {
		return nil, store.Coverage{}, store.ErrUnavailable
	}
	coverage := store.Coverage{Asked: len(rp.partitions)}
	missing := make([]bool, len(rp.partitions))
	for i := range missing {
		missing[i] = true
	}
	var out []store.Entry
	var failed error
	owners := scanOwners{failed: map[p2p.NodeID]bool{}}
	for coverage.Answered < coverage.Asked {
		shares := rp.cover(ctx, place, missing, owners.mayAnswer)
		if len(shares) == 0 && !owners.askRefusers(ctx, rp, missing) {
			break
		}
		for _, sh := range rp.scanShares(ctx, place, shares, r) {
			if sh.err != nil {
				owners.noteFailure(sh)
				failed = worse(failed, sh.err)
				continue
			}
			out = append(out, sh.entries...)
			for p, wanted := range sh.wanted {
				if wanted {
					missing[p] = false
					coverage.Answered++
				}
			}
		}
	}
	if coverage.Answered < coverage.Asked {
		store.RequestOf(ctx).NoteGap()
	}
	if coverage.Answered == 0 && failed == nil {
		failed = store.ErrUnavailable
	}
	// If an owner lacks the session's writes, a partial result must not be mistaken for a complete
	// one.
	if coverage.Answered == 0 || coverage.Answered < coverage.Asked && errors.Is(failed, store.ErrBehind) {
		return nil, coverage, failed
	}
	slices.SortFunc(out, func(a, b store.Entry) int {
		if r.Reverse {
			a, b = b, a
		}
		return strings.Compare(a.Key.Sort, b.Key.Sort)
	})
	return out[:min(len(out), r.Limit)], coverage, nil
}

// scanOwners is what one scan over all partitions has learnt about the owners.
type scanOwners struct {
	failed map[p2p.NodeID]bool
	// A node refuses a whole share if it does not serve one of its partitions, such as a lost one.
	refusers []p2p.NodeID
	served   map[p2p.NodeID][]store.Partition // by the refusers, once they were asked
}

func (o *scanOwners) mayAnswer(node p2p.NodeID, p store.Partition) bool {
	served, asked := o.served[node]
	return !o.failed[node] && (!asked || slices.Contains(served, p))
}

func (o *scanOwners) noteFailure(sh *share) {
	if o.failed[sh.node] = true; errors.Is(sh.err, wire.ErrNotServing) {
		o.refusers = append(o.refusers, sh.node)
	}
}

// askRefusers is the last resort: it asks the peers that have refused which of the missing partitions they do serve.
// It does so once, and reports whether any has answered.
func (o *scanOwners) askRefusers(ctx context.Context, rp *readPath, missing []bool) bool {
	if o.served != nil {
		return false
	}
	o.served = map[p2p.NodeID][]store.Partition{}
	var ps []store.Partition
	for p, isMissing := range missing {
		if isMissing {
			ps = append(ps, store.Partition(p))
		}
	}
	for _, node := range o.refusers {
		if node == rp.cfg.Self {
			continue
		}
		for some := range slices.Chunk(ps, wire.MaxVectors) {
			answer, err := rp.antiEntropy.exchangeVectors(ctx, node, some)
			if err != nil {
				break
			}
			o.served[node], o.failed[node] = append(o.served[node], answer.reply.Ready...), false
		}
	}
	return len(o.served) > 0
}

// worse returns the error that is more informative for the client.
func worse(a, b error) error {
	if errors.Is(a, store.ErrBehind) {
		return a
	}
	if retryable(b) && !errors.Is(b, store.ErrBehind) {
		return store.ErrUnavailable
	}
	return b
}

// cover assigns the missing partitions to owners that fit: to this node if it
// serves them, and the others to the healthiest peers.
func (rp *readPath) cover(
	ctx context.Context, place *placement, missing []bool, fits func(p2p.NodeID, store.Partition) bool,
) []*share {
	var shares []*share
	at, order := map[p2p.NodeID]*share{}, rp.net.ordered(OpIndex, place.owners)
	for i := range rp.partitions {
		p := store.Partition(i)
		if !missing[p] {
			continue
		}
		node := rp.cfg.Self
		if !fits(node, p) || !rp.copies.serves(p) {
			node = place.firstOwner(p, order, func(owner p2p.NodeID) bool { return fits(owner, p) && !rp.net.isLost(owner) })
		}
		if node == "" {
			continue
		}
		sh := at[node]
		if sh == nil {
			sh = &share{node: node, wanted: make([]bool, len(rp.partitions))}
			at[node] = sh
			shares = append(shares, sh)
		}
		sh.wanted[p] = true
		if d := wire.DemandOf(ctx, p); len(d.Needs) > 0 {
			sh.needs = append(sh.needs, wire.PartitionDemand{Partition: p, Demand: d})
		}
	}
	return shares
}

// scanShares scans all shares concurrently and fills in their results.
func (rp *readPath) scanShares(ctx context.Context, place *placement, shares []*share, r store.IndexRange) []*share {
	var group errgroup.Group
	for _, sh := range shares {
		group.Go(func() error {
			sh.entries, sh.err = rp.scanShare(ctx, place, sh, r)
			return nil
		})
	}
	_ = group.Wait() // the functions return nil
	return shares
}

// scanShare scans a share on its node. If that is a peer and slow, the other owners of
// the same partitions are asked as well.
func (rp *readPath) scanShare(
	ctx context.Context, place *placement, sh *share, r store.IndexRange,
) ([]store.Entry, error) {
	if sh.node == rp.cfg.Self {
		return rp.scanIndexAt(ctx, sh, r)
	}
	entries, _, err := hedge(ctx, rp.net, OpIndex,
		func(ctx context.Context) ([]store.Entry, error) { return rp.scanIndexAt(ctx, sh, r) },
		func(ctx context.Context) ([]store.Entry, error) { return rp.scanIndexOnOthers(ctx, place, sh, r) })
	return entries, err
}

// scanIndexOnOthers scans the partitions of a share on nodes other than the share's own. It fails
// unless it covers all of them.
func (rp *readPath) scanIndexOnOthers(
	ctx context.Context, place *placement, sh *share, r store.IndexRange,
) ([]store.Entry, error) {
	others := rp.cover(ctx, place, sh.wanted, func(node p2p.NodeID, _ store.Partition) bool { return node != sh.node })
	covered := make([]bool, len(sh.wanted))
	group, ctx := errgroup.WithContext(ctx)
	for _, other := range others {
		for p, wanted := range other.wanted {
			covered[p] = covered[p] || wanted
		}
		group.Go(func() (err error) {
			other.entries, err = rp.scanIndexAt(ctx, other, r)
			return err
		})
	}
	err := group.Wait()
	if err == nil && !slices.Equal(covered, sh.wanted) {
		err = store.ErrUnavailable
	}
	var out []store.Entry
	for _, other := range others {
		out = append(out, other.entries...)
	}
	return out, err
}

func (rp *readPath) scanIndexAt(ctx context.Context, sh *share, r store.IndexRange) (entries []store.Entry, err error) {
	done := rp.cfg.Router.Begin(OpIndex, sh.node)
	defer func() { done(outcomeOf(err)) }()
	if sh.node != rp.cfg.Self {
		return rp.scanIndexRemote(ctx, sh, r)
	}
	if err := rp.awaitDemands(ctx, sh.needs); err != nil {
		return nil, err
	}
	return rp.copies.scanIndexLocal(r, sh.wanted)
}
