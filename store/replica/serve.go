package replica

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memo"
	"grapevine/store/replica/internal/wire"
)

// readRequest is a read on behalf of another node. At most one of Keys, Range, Index and
// Counted is set. Key 8 must not be reused.
type readRequest struct {
	Partition store.Partition        `cbor:"1,keyasint"`
	Demand    wire.Demand            `cbor:"2,keyasint"`
	Keys      [][]byte               `cbor:"3,keyasint,omitempty"`
	Range     *store.Range           `cbor:"4,keyasint,omitempty"`
	Index     *store.IndexRange      `cbor:"5,keyasint,omitempty"`
	Wanted    []bool                 `cbor:"6,keyasint,omitempty"` // partitions of Index
	Needs     []wire.PartitionDemand `cbor:"7,keyasint,omitempty"`
	Seen      []byte                 `cbor:"9,keyasint,omitempty"` // a vector: return only the rows in Range that are not in it (see ScanUnseen)
	ID        string                 `cbor:"10,keyasint,omitempty"`
	Counted   []store.Range          `cbor:"11,keyasint,omitempty"` // return the number of rows in each
	Partial   bool                   `cbor:"12,keyasint,omitempty"` // the sender understands readReply.More
}

// basis returns the rows of a request that has been served.
func (r readRequest) basis() basis {
	b := basis{ranges: r.Counted}
	if r.Range != nil {
		b.ranges = []store.Range{*r.Range}
	}
	for _, key := range r.Keys {
		k, _, _ := wire.ConsumeKey(key) // the read has checked it
		b.keys = append(b.keys, k)
	}
	return b
}

// readReply has the result of a read. Rows has one row per element of Keys, in the same
// order; for other reads, each element is a key and a row. Key 2 must not be reused.
type readReply struct {
	Rows   [][]byte `cbor:"1,keyasint"`
	Now    []byte   `cbor:"3,keyasint,omitempty"` // the vector of the answering node when it compared Seen
	Counts []int    `cbor:"4,keyasint,omitempty"` // of Counted
	More   bool     `cbor:"5,keyasint,omitempty"` // Rows ends early, because the rest does not fit into the message
	// Unconfirmed means that a transaction has read a write that has no second copy yet.
	Unconfirmed bool `cbor:"6,keyasint,omitempty"`
}

// truncate drops the rows that do not fit into a message.
func (r *readReply) truncate() {
	const overhead = 5 // bytes of CBOR for each row
	size := 0
	for i, row := range r.Rows {
		if size += len(row) + overhead; size > wire.MaxFound && i > 0 {
			r.Rows, r.More = r.Rows[:i], true
			return
		}
	}
}

// fitting returns the longest prefix of the queries that fits into one request, given the sizes of
// their keys.
func fitting[Q any](qs []Q, keyBytes func(Q) int) []Q {
	const overhead = 64 // bytes of CBOR for each query, at most
	size := 0
	for i, q := range qs {
		if size += keyBytes(q) + overhead; i == wire.MaxRead || size > p2p.MaxMessage/2 && i > 0 {
			return qs[:i]
		}
	}
	return qs
}

func (rp *readPath) handleRead(ctx context.Context, from p2p.NodeID, request readRequest) (reply readReply, err error) {
	tooMany := len(request.Keys) > wire.MaxRead || len(request.Counted) > wire.MaxRead
	if int(request.Partition) >= len(rp.partitions) || tooMany || len(request.ID) > store.MaxRequestID {
		return readReply{}, wire.ErrMalformed
	}
	defer func(began time.Time) { rp.net.traceServed(ctx, "read", request.ID, from, began, err) }(time.Now())
	switch reply, err = rp.serveRead(ctx, request); {
	case err != nil:
	case request.Demand.Confirmed:
		err = rp.replicator.confirmRead(ctx, request.Partition, request.basis())
	case request.Demand.Coordinator:
		reply.Unconfirmed = rp.copies.isUnconfirmed(request)
	}
	if request.Partial {
		reply.truncate()
	}
	return reply, err
}

func (rp *readPath) serveRead(ctx context.Context, request readRequest) (readReply, error) {
	switch {
	case request.Range != nil && rp.copies.lacks(request.Range.Family),
		request.Index != nil && rp.copies.lacks(request.Index.Family):
		return readReply{}, wire.ErrNotServing
	case request.Range != nil:
		r := *request.Range
		if rp.partitionOf(r.Slot) != request.Partition || r.Limit < 1 || r.Limit > wire.MaxRead {
			return readReply{}, wire.ErrMalformed
		}
		return rp.handleRange(ctx, r, request)
	case request.Index != nil:
		return rp.handleIndex(ctx, request)
	case len(request.Counted) > 0:
		return rp.handleCounts(ctx, request)
	default:
		return rp.handleGet(ctx, request)
	}
}

func (rp *readPath) handleRange(ctx context.Context, r store.Range, request readRequest) (reply readReply, err error) {
	err = rp.readHere(ctx, request.Partition, request.Demand, func() error {
		if request.Seen != nil {
			reply, err = rp.handleUnseen(r, request)
		} else {
			reply, err = entriesReply(rp.copies.scanLocal(r))
		}
		return err
	})
	return reply, err
}

func (rp *readPath) handleGet(ctx context.Context, request readRequest) (readReply, error) {
	ks := make([]store.Key, len(request.Keys))
	for i, b := range request.Keys {
		k, _, err := wire.ConsumeKey(b)
		if err != nil || rp.partitionOf(k.Slot) != request.Partition {
			return readReply{}, wire.ErrMalformed
		}
		if ks[i] = k; rp.copies.lacks(k.Family) {
			return readReply{}, wire.ErrNotServing
		}
	}
	var rows []crdt.Row
	err := rp.readHere(ctx, request.Partition, request.Demand, func() (err error) {
		rows, err = rp.copies.getLocal(ks)
		return err
	})
	var reply readReply
	for _, row := range rows {
		reply.Rows = append(reply.Rows, row.Append(nil))
	}
	return reply, err
}

func (rp *readPath) handleCounts(ctx context.Context, request readRequest) (reply readReply, err error) {
	for _, r := range request.Counted {
		if rp.partitionOf(r.Slot) != request.Partition || r.Limit < 1 {
			return readReply{}, wire.ErrMalformed
		}
	}
	err = rp.readHere(ctx, request.Partition, request.Demand, func() error {
		reply.Counts, err = rp.copies.countLocal(request.Counted)
		return err
	})
	return reply, err
}

func (rp *readPath) handleIndex(ctx context.Context, request readRequest) (readReply, error) {
	r := *request.Index
	if len(request.Wanted) != len(rp.partitions) || r.Limit < 1 || r.Limit > wire.MaxRead {
		return readReply{}, wire.ErrMalformed
	}
	if !rp.copies.servesAll(request.Wanted) {
		return readReply{}, wire.ErrNotServing
	}
	if err := rp.awaitDemands(ctx, request.Needs); err != nil {
		return readReply{}, err
	}
	return entriesReply(rp.copies.scanIndexLocal(r, request.Wanted))
}

// awaitDemands is awaitDemand for several partitions.
func (rp *readPath) awaitDemands(ctx context.Context, needs []wire.PartitionDemand) error {
	for _, n := range needs {
		if int(n.Partition) >= len(rp.partitions) {
			return wire.ErrMalformed
		}
		if err := rp.awaitDemand(ctx, n.Partition, n.Demand); err != nil {
			return err
		}
	}
	return nil
}

func entriesReply(entries []store.Entry, err error) (readReply, error) {
	var reply readReply
	for _, e := range entries {
		reply.Rows = append(reply.Rows, e.Row.Append(wire.AppendKey(nil, e.Key)))
	}
	return reply, err
}

func (r readReply) entries() ([]store.Entry, error) {
	out := make([]store.Entry, len(r.Rows))
	for i, b := range r.Rows {
		k, rest, err := wire.ConsumeKey(b)
		if err != nil {
			return nil, err
		}
		row, _, err := crdt.ConsumeRow(rest)
		if err != nil {
			return nil, err
		}
		out[i] = store.Entry{Key: k, Row: row}
	}
	return out, nil
}

const (
	readAttempt = time.Second // after this another owner is asked
	// writeAttempt is long for any number of requested copies, since a caller that gives
	// up on a coordinator does not learn whether the write happened.
	writeAttempt = durableWait + time.Second
)

// ask sends a read to a node.
func (rp *readPath) ask(ctx context.Context, node p2p.NodeID, request readRequest, reply *readReply) error {
	request.ID = store.RequestOf(ctx).Name()
	err := rp.net.attempt(ctx, node, protoRead, request, reply)
	if err == nil && reply.Unconfirmed {
		rp.replicator.confirmReadsAt(ctx, node, request.Partition)
	}
	return err
}

// getRemote reads keys on another node, in as many requests as they and their rows need.
func (rp *readPath) getRemote(
	ctx context.Context, node p2p.NodeID, p store.Partition, d wire.Demand, ks []store.Key,
) ([]crdt.Row, error) {
	rows := make([]crdt.Row, 0, len(ks))
	for len(rows) < len(ks) {
		request := readRequest{Partition: p, Demand: d, Partial: true}
		for _, k := range fitting(ks[len(rows):], func(k store.Key) int { return len(k.Sort) }) {
			request.Keys = append(request.Keys, wire.AppendKey(nil, k))
		}
		var reply readReply
		if err := rp.ask(ctx, node, request, &reply); err != nil {
			return nil, err
		}
		if n := len(reply.Rows); n == 0 || n > len(request.Keys) || n < len(request.Keys) && !reply.More {
			return nil, wire.ErrMalformed
		}
		for _, b := range reply.Rows {
			row, _, err := crdt.ConsumeRow(b)
			if err != nil {
				return nil, err
			}
			rows = append(rows, row)
		}
	}
	memo.Untracked(ctx)
	return rows, nil
}

// countRemote counts ranges on another node, in as many requests as their keys need.
func (rp *readPath) countRemote(
	ctx context.Context, node p2p.NodeID, p store.Partition, d wire.Demand, rs []store.Range,
) ([]int, error) {
	memo.Untracked(ctx)
	counts := make([]int, 0, len(rs))
	for len(counts) < len(rs) {
		part := fitting(rs[len(counts):], func(r store.Range) int { return len(r.Prefix) + len(r.After) })
		var reply readReply
		if err := rp.ask(ctx, node, readRequest{Partition: p, Demand: d, Counted: part}, &reply); err != nil {
			return nil, err
		}
		if len(reply.Counts) != len(part) {
			return nil, wire.ErrMalformed
		}
		counts = append(counts, reply.Counts...)
	}
	return counts, nil
}

// scanRemote scans a range on another node.
func (rp *readPath) scanRemote(
	ctx context.Context, node p2p.NodeID, p store.Partition, d wire.Demand, r store.Range,
) ([]store.Entry, error) {
	memo.Untracked(ctx)
	return rp.scanPages(ctx, node, r.After, r.Limit, func(after string, limit int) readRequest {
		part := r
		part.After, part.Limit = after, limit
		return readRequest{Partition: p, Demand: d, Range: &part}
	})
}

// scanIndexRemote scans a share of an index on its node.
func (rp *readPath) scanIndexRemote(ctx context.Context, sh *share, r store.IndexRange) ([]store.Entry, error) {
	return rp.scanPages(ctx, sh.node, r.After, r.Limit, func(after string, limit int) readRequest {
		part := r
		part.After, part.Limit = after, limit
		return readRequest{Index: &part, Wanted: sh.wanted, Needs: sh.needs}
	})
}

// scanPages reads up to limit rows after a key from another node, in as many requests as they need.
func (rp *readPath) scanPages(
	ctx context.Context, node p2p.NodeID, after string, limit int, page func(after string, limit int) readRequest,
) (all []store.Entry, _ error) {
	for ; ; after = all[len(all)-1].Key.Sort {
		asked := min(limit-len(all), wire.MaxRead)
		request := page(after, asked)
		request.Partial = true
		var reply readReply
		if err := rp.ask(ctx, node, request, &reply); err != nil {
			return nil, err
		}
		found, err := reply.entries()
		if err != nil {
			return nil, err
		}
		if all = append(all, found...); len(found) == 0 || len(all) >= limit || len(found) < asked && !reply.More {
			return all, nil
		}
	}
}

func groupWithLimit(ctx context.Context, n int) (*errgroup.Group, context.Context) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(n)
	return group, ctx
}
