package replica

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// lookup requests rows or row counts from a peer, for any number of partitions. The peer answers
// either all of the queries or none.
type lookup struct {
	ID      string                 `cbor:"1,keyasint,omitempty"`
	Needs   []wire.PartitionDemand `cbor:"2,keyasint,omitempty"`
	Keys    []byte                 `cbor:"3,keyasint,omitempty"` // a packed wire.KeyList
	Counted []wire.Span            `cbor:"4,keyasint,omitempty"`
}

// lookupReply answers a lookup.
type lookupReply struct {
	Rows   []byte `cbor:"1,keyasint,omitempty"` // one after another
	Counts []int  `cbor:"2,keyasint,omitempty"`
}

func (rp *readPath) lookupRows(
	ctx context.Context, node p2p.NodeID, request lookup, ks []store.Key,
) ([]crdt.Row, error) {
	if len(ks) > wire.MaxRead {
		return nil, wire.ErrTooMuch
	}
	request.Keys = wire.Packed().AppendAll(make([]byte, 0, 32*len(ks)), ks)
	var reply lookupReply
	err := rp.net.attempt(ctx, node, protoLookup, request, &reply)
	rows := make([]crdt.Row, len(ks))
	for i := 0; i < len(rows) && err == nil; i++ {
		rows[i], reply.Rows, err = crdt.ConsumeRow(reply.Rows)
	}
	return rows, err
}

func (rp *readPath) lookupCounts(
	ctx context.Context, node p2p.NodeID, request lookup, rs []store.Range,
) ([]int, error) {
	if len(rs) > wire.MaxRead {
		return nil, wire.ErrTooMuch
	}
	request.Counted = make([]wire.Span, len(rs))
	for i, r := range rs {
		request.Counted[i] = wire.SpanOf(r)
	}
	var reply lookupReply
	err := rp.net.attempt(ctx, node, protoLookup, request, &reply)
	if err == nil && len(reply.Counts) != len(rs) {
		return nil, wire.ErrMalformed
	}
	return reply.Counts, err
}

func (rp *readPath) handleLookup(ctx context.Context, from p2p.NodeID, request lookup) (reply lookupReply, err error) {
	ks, rs, err := request.queries()
	if err != nil {
		return lookupReply{}, err
	}
	defer func(began time.Time) { rp.net.traceServed(ctx, "read", request.ID, from, began, err) }(time.Now())
	refusesKey := func(k store.Key) bool {
		return !rp.copies.serves(rp.partitionOf(k.Slot)) || rp.copies.lacks(k.Family)
	}
	refusesRange := func(r store.Range) bool { return !rp.copies.serves(rp.partitionOf(r.Slot)) }
	served := func() bool { return !slices.ContainsFunc(ks, refusesKey) && !slices.ContainsFunc(rs, refusesRange) }
	if !served() {
		return lookupReply{}, wire.ErrNotServing
	}
	if err := rp.awaitDemands(ctx, request.Needs); err != nil {
		return lookupReply{}, err
	}
	if len(rs) > 0 {
		reply.Counts, err = rp.copies.countLocal(rs)
	} else {
		reply.Rows, err = rp.copies.encodedRows(ks)
	}
	if err == nil && !served() { // as in readHere
		err = wire.ErrNotServing
	}
	return reply, err
}

// queries decodes and validates the keys and ranges of a lookup.
func (l lookup) queries() (ks []store.Key, rs []store.Range, err error) {
	if len(l.Keys) > 0 {
		ks, _, err = wire.Packed().ConsumeAll(l.Keys)
	}
	if err != nil || len(ks)+len(l.Counted) > wire.MaxRead || len(l.ID) > store.MaxRequestID {
		return nil, nil, wire.ErrMalformed
	}
	rs = make([]store.Range, len(l.Counted))
	for i, r := range l.Counted {
		if r.Limit < 1 {
			return nil, nil, wire.ErrMalformed
		}
		rs[i] = r.Range()
	}
	return ks, rs, nil
}
