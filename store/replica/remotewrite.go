package replica

import (
	"cmp"
	"context"
	"errors"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/transact"
)

// writeRequest is a client's write for the receiver to coordinate.
type writeRequest struct {
	Write      store.Write  `cbor:"1,keyasint"`
	Demand     wire.Demand  `cbor:"2,keyasint"`
	Durability int          `cbor:"3,keyasint"`
	ID         string       `cbor:"4,keyasint,omitempty"`
	Checks     []wire.Check `cbor:"5,keyasint,omitempty"`
	Until      int64        `cbor:"6,keyasint,omitempty"` // the end of its lease, in Unix microseconds
	TakesOne   bool         `cbor:"7,keyasint,omitempty"` // see goal
}

type writeReply struct {
	Partition store.Partition `cbor:"1,keyasint"`
	Dot       []byte          `cbor:"2,keyasint"`
	Copies    int             `cbor:"3,keyasint"`
	TooFew    bool            `cbor:"4,keyasint"` // store.ErrDurability
	Exists    bool            `cbor:"5,keyasint"` // store.ErrExists
	Flushed   bool            `cbor:"6,keyasint,omitempty"`
	ExpiredAt int64           `cbor:"7,keyasint,omitempty"` // the coordinator's time, if the lease had ended
	OneCopy   bool            `cbor:"8,keyasint,omitempty"` // store.ErrOneCopy
	Uncertain bool            `cbor:"9,keyasint,omitempty"` // store.ErrUncertain
}

func (wp *writePath) handleWrite(
	ctx context.Context, from p2p.NodeID, request writeRequest,
) (reply writeReply, err error) {
	if len(request.ID) > store.MaxRequestID {
		return writeReply{}, wire.ErrMalformed
	}
	defer func(began time.Time) { wp.net.traceServed(ctx, "write", request.ID, from, began, err) }(time.Now())
	p, size, err := wp.checkWrite(request.Write)
	if err != nil {
		return writeReply{}, err
	}
	checks, err := wp.decodeChecks(p, request.Checks)
	if err != nil {
		return writeReply{}, err
	}
	var until time.Time
	if request.Until != 0 {
		until = time.Now().Add(time.UnixMicro(request.Until).Sub(wp.cfg.Now()))
	}
	g := wp.replicator.goalFor(request.Durability)
	g.takesOne = g.takesOne || request.TakesOne
	receipt, err := wp.writeHere(ctx, p, request.Write, checks, size, request.Demand, g, until)
	if errors.Is(err, errExpired) {
		return writeReply{ExpiredAt: wp.cfg.Now().UnixMicro()}, nil
	}
	if errors.Is(err, store.ErrUncertain) {
		return writeReply{Uncertain: true}, nil
	}
	reply = writeReply{
		Partition: p, Dot: causal.AppendDot(nil, receipt.Dot), Copies: receipt.Copies, Flushed: receipt.Flushed,
		TooFew: errors.Is(err, store.ErrDurability), Exists: errors.Is(err, store.ErrExists),
		OneCopy: errors.Is(err, store.ErrOneCopy),
	}
	if reply.TooFew || reply.Exists {
		err = nil
	}
	return reply, err
}

func (wp *writePath) writeRemote(
	ctx context.Context, node p2p.NodeID, w store.Write, checks []transact.Check, d wire.Demand, g goal,
) (store.Receipt, error) {
	request := writeRequest{
		Write: w, Demand: d, Durability: g.durability, TakesOne: g.takesOne, ID: store.RequestOf(ctx).Name(),
	}
	request.Checks = encodeChecks(checks)
	var ahead time.Duration // at least, of the coordinator's clock
	return wp.withLease(ctx, w, func(until time.Time, length time.Duration) (store.Receipt, error) {
		if length > 0 {
			until = cmp.Or(until, time.Now().Add(length))
			request.Until = wp.cfg.Now().Add(time.Until(until) + ahead).UnixMicro()
		}
		var reply writeReply
		receipt, err := wp.sendWrite(ctx, node, request, &reply)
		if errors.Is(err, errExpired) {
			ahead = max(time.UnixMicro(reply.ExpiredAt).Sub(wp.cfg.Now()), 0)
		} else if errors.Is(err, store.ErrUncertain) && length > 0 {
			sleep(wp.ctx, time.Until(until)) // the client must not learn of the failure while the write can still happen
		}
		return receipt, err
	})
}

func (wp *writePath) sendWrite(
	ctx context.Context, node p2p.NodeID, request writeRequest, reply *writeReply,
) (store.Receipt, error) {
	ctx, cancel := context.WithTimeout(ctx, writeAttempt)
	defer cancel()
	if err := wp.net.call(ctx, node, protoWrite, request, reply); err != nil {
		unsent := errors.Is(err, p2p.ErrUnreachable) && !errors.Is(err, p2p.ErrLost) // also if connecting took too long
		if !unsent && (interrupted(err) || errors.Is(err, context.DeadlineExceeded)) {
			// No other owner may be tried: the row could get two births, and a removal
			// that saw only one would leave the other.
			err = store.ErrUncertain
		}
		return store.Receipt{}, err
	}
	if reply.ExpiredAt != 0 {
		return store.Receipt{}, errExpired
	}
	if reply.Uncertain {
		return store.Receipt{}, store.ErrUncertain
	}
	dot, _, err := causal.ConsumeDot(reply.Dot)
	if err != nil {
		return store.Receipt{}, err
	}
	receipt := store.Receipt{Partition: reply.Partition, Dot: dot, Copies: reply.Copies, Flushed: reply.Flushed}
	switch {
	case reply.OneCopy:
		return receipt, store.ErrOneCopy
	case reply.TooFew:
		return receipt, store.ErrDurability
	case reply.Exists:
		return receipt, store.ErrExists
	}
	return receipt, nil
}

func encodeChecks(checks []transact.Check) (encoded []wire.Check) {
	for _, c := range checks {
		encoded = append(encoded, wire.Check{Kind: c.Kind, Span: wire.SpanOf(c.Range), Digest: c.Digest})
	}
	return encoded
}

func (b *base) decodeChecks(p store.Partition, encoded []wire.Check) ([]transact.Check, error) {
	checks := make([]transact.Check, len(encoded))
	for i, c := range encoded {
		checks[i] = transact.Check{Read: store.Read{Kind: c.Kind, Range: c.Span.Range()}, Digest: c.Digest}
		if c.Kind > store.ReadCount || b.partitionOf(c.Span.Slot) != p || c.Span.Limit < 1 {
			return nil, wire.ErrMalformed
		}
	}
	return checks, nil
}
