package replica

import (
	"context"
	"slices"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// ScanUnseen returns the first rows of a range, within its limit, that were created by a write
// not in seen. It also returns seen merged with everything that the answering owner has
// applied, to be passed to the next call, on this node or any other. In whatever order
// writes reach the owners, no row is returned twice or missed, except those beyond the
// limit. The rows have their births, but no values or fields, so that they fit into one message.
func (rp *readPath) ScanUnseen(
	ctx context.Context, r store.Range, seen *causal.Vector,
) (entries []store.Entry, now *causal.Vector, err error) {
	p := rp.partitionOf(r.Slot)
	d := wire.DemandOf(ctx, p)
	type unseen struct {
		rows []store.Entry
		now  *causal.Vector
	}
	order := rp.net.orderFor(OpScan, p)
	// Another owner may still lack a write that the listener has already been told of.
	at := slices.Index(order, rp.stream.subscriber.Source(p))
	if at > 0 && !rp.stores(p) && (streamHost{rp.stream}).Healthy(order[at]) {
		order[0], order[at] = order[at], order[0]
	}
	out, err := job[unseen]{
		net: rp.net, op: OpScan, partition: p, order: order,
		local: func(ctx context.Context) (u unseen, err error) {
			err = rp.readHere(ctx, p, d, func() (err error) {
				u.rows, u.now, err = rp.copies.unseenLocal(p, r, seen)
				return err
			})
			return u, err
		},
		remote: func(ctx context.Context, node p2p.NodeID) (u unseen, err error) {
			u.rows, u.now, err = rp.unseenRemote(ctx, node, p, d, r, seen)
			return u, err
		},
	}.run(ctx)
	if err != nil {
		return nil, nil, err
	}
	out.now.Merge(seen)
	return out.rows, out.now, nil
}

// unseenLocal reads the vector before the rows, so a write that arrives in between is
// returned again.
func (lc *localCopies) unseenLocal(
	p store.Partition, r store.Range, seen *causal.Vector,
) ([]store.Entry, *causal.Vector, error) {
	now := lc.partitions[p].snapshot()
	rows, err := lc.scanLocal(r)
	entries := slices.DeleteFunc(rows, func(e store.Entry) bool {
		for _, b := range e.Row.Births {
			if !seen.Contains(b.Dot) {
				return false
			}
		}
		return true
	})
	for i, e := range entries {
		entries[i].Row = withoutValues(e.Row)
	}
	return entries, now, err
}

func (rp *readPath) unseenRemote(
	ctx context.Context, node p2p.NodeID, p store.Partition, d wire.Demand, r store.Range, seen *causal.Vector,
) ([]store.Entry, *causal.Vector, error) {
	var reply readReply
	request := readRequest{Partition: p, Demand: d, Range: &r, Seen: seen.Append(nil)}
	if err := rp.ask(ctx, node, request, &reply); err != nil {
		return nil, nil, err
	}
	now, _, err := causal.ConsumeVector(reply.Now)
	if err != nil {
		return nil, nil, err
	}
	entries, err := reply.entries()
	return entries, now, err
}

// handleUnseen answers a call of ScanUnseen on another node.
func (rp *readPath) handleUnseen(r store.Range, request readRequest) (readReply, error) {
	seen, _, err := causal.ConsumeVector(request.Seen)
	if err != nil {
		return readReply{}, wire.ErrMalformed
	}
	entries, now, err := rp.copies.unseenLocal(request.Partition, r, seen)
	if err != nil {
		return readReply{}, err
	}
	reply, err := entriesReply(entries, nil)
	reply.Now = now.Append(nil)
	return reply, err
}
