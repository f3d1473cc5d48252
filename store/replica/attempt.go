package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// retryTime is the maximum time spent trying a read or write on successive owners.
const retryTime = 2 * time.Second

// job is a request that any owner of a partition can serve. The local function runs it on this
// node, and remote runs it on a peer.
type job[T any] struct {
	net       *network
	op        Op
	partition store.Partition
	order     []p2p.NodeID // nil means the order from orderFor
	local     func(context.Context) (T, error)
	remote    func(context.Context, p2p.NodeID) (T, error)
	// untimed excludes the duration from the Router's statistics, since it depends on
	// the client's request and not on the owner.
	untimed bool
	// agreed means that other nodes have the same order, so it should be kept.
	agreed bool
	// preferLocal marks a read without consistency requirements, or a write that no client waits
	// for or that would not go to another owner anyway. If this node serves the partition, it runs
	// the job without ranking the owners.
	preferLocal bool
}

// run sends the job to the first owner in order that accepts it. It skips owners that
// cannot be reached, do not serve the partition, or lack the session's writes, and
// repeats the round until retryTime as the retry budget allows. If no owner is believed
// alive, one round is enough, and a request makes it only while that belief is new.
func (j job[T]) run(ctx context.Context) (T, error) {
	if j.preferLocal && j.net.copies.serves(j.partition) {
		if out, err := j.askOne(ctx, j.net.cfg.Self); err == nil || !retryable(err) {
			return out, err
		}
	}
	r := store.RequestOf(ctx)
	if r != nil && !j.net.anyOwner(j.partition) && (r.Gaps() > 0 || j.net.StableFor() > retryTime) {
		var none T
		return none, errNoOwnerReachable // a page must not wait for each of its dead owners
	}
	if j.order == nil {
		j.order = j.net.orderFor(j.op, j.partition)
	}
	deadline := time.Now().Add(retryTime)
	if j.op != OpWrite && store.RequestOf(ctx).Gaps() > 0 && j.net.StableFor() > retryTime {
		deadline = time.Now() // a page must not wait for each lost partition either, whose owners are alive
	}
	out, err := j.round(ctx)
	for pause := 5 * time.Millisecond; ; pause *= 2 {
		over := ctx.Err() != nil || j.net.ctx.Err() != nil || time.Now().Add(pause).After(deadline)
		if err == nil || !retryable(err) || over || !j.net.anyOwner(j.partition) {
			return out, err
		}
		if !sleep(ctx, pause) {
			return out, err
		}
		if j.net.cfg.Router.Again() {
			out, err = j.round(ctx)
		}
	}
}

// round tries each owner once.
func (j job[T]) round(ctx context.Context) (T, error) {
	var none T
	result := errNoOwnerReachable
	for rest := j.order; len(rest) > 0; {
		out, asked, err := j.ask(ctx, rest)
		if err == nil || !retryable(err) {
			return out, err
		}
		switch {
		case j.agreed && (ctx.Err() != nil || isOneOf(err, store.ErrOverloaded, p2p.ErrOverloaded)):
			return none, store.ErrOverloaded // the coordinator still decides for others, so a second one must not
		case errors.Is(err, store.ErrBehind), errors.Is(err, store.ErrOverloaded), errors.Is(err, store.ErrNoSpace):
			result = err // more specific than "no owner is reachable"
		case result == errNoOwnerReachable && !errors.Is(err, p2p.ErrUnreachable): //nolint:errorlint // this very error
			result = store.ErrUnavailable
		}
		rest = rest[asked:]
	}
	return none, result
}

// ask sends the job to the first node, and a slow read also to the second. It returns how
// many nodes it has asked.
func (j job[T]) ask(ctx context.Context, nodes []p2p.NodeID) (out T, asked int, err error) {
	mayPassOver := nodes[0] != j.net.cfg.Self && len(nodes) > 1 && j.net.alive(nodes[1])
	if !mayPassOver || j.op != OpWrite && !j.net.linked(nodes[1]) {
		out, err = j.askOne(ctx, nodes[0])
		return out, 1, err
	}
	if j.op == OpWrite {
		patience := probeFactor * j.net.cfg.Router.HedgeAfter(OpRead)
		if j.agreed {
			patience = max(patience, coordinatorPatience)
		}
		if j.net.placement.Load().ring.Zone(nodes[0]) != j.net.cfg.Zone {
			patience = max(patience, farPatience)
		}
		if err = j.net.probe(ctx, nodes[0], j.partition, patience); err == nil {
			out, err = j.askOne(ctx, nodes[0])
		}
		return out, 1, err
	}
	out, both, err := hedge(ctx, j.net, j.op,
		func(ctx context.Context) (T, error) { return j.askOne(ctx, nodes[0]) },
		func(ctx context.Context) (T, error) { return j.askOne(ctx, nodes[1]) })
	if both {
		return out, 2, err
	}
	return out, 1, err
}

// probe checks with an empty read that a peer responds, unless it has responded recently. A write
// that was sent to a stopped peer can be neither cancelled nor retried on another.
func (nw *network) probe(ctx context.Context, node p2p.NodeID, p store.Partition, patience time.Duration) (err error) {
	if nw.cfg.Router.Heard(node) {
		return nil
	}
	done := nw.cfg.Router.Begin(OpRead, node)
	defer func() { done(outcomeOf(err)) }()
	within, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var reply readReply
	err = nw.call(within, node, protoRead, readRequest{Partition: p}, &reply)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		err = fmt.Errorf("%w: it does not answer", p2p.ErrUnreachable)
	}
	return err
}

const (
	// probeFactor is the timeout of a probe, as a multiple of the typical read latency.
	probeFactor = 4
	// coordinatorPatience is the minimum probe timeout before a write that should go to the
	// same owner from every node. The failure detector may consider a node alive because
	// others reach it, although this node cannot.
	coordinatorPatience = 300 * time.Millisecond
	// farPatience is the minimum probe timeout for a peer in another zone, which may be on another
	// continent. The typical read stays within the zone, and says nothing about it.
	farPatience = 750 * time.Millisecond
)

// askOne runs the job on one node.
func (j job[T]) askOne(ctx context.Context, node p2p.NodeID) (out T, err error) {
	if !j.untimed {
		done := j.net.cfg.Router.Begin(j.op, node)
		defer func() { done(outcomeOf(err)) }()
	}
	if node == j.net.cfg.Self {
		out, err = j.local(ctx)
	} else {
		out, err = j.remote(ctx, node)
	}
	if errors.Is(err, wire.ErrNotServing) {
		j.net.refusals.note(node, j.partition, time.Now())
	}
	return out, err
}

// attempt is the result of one attempt.
type attempt[T any] struct {
	out      T
	err      error
	isSecond bool
}

// hedge runs first and, if it takes longer than most calls, also second, as the retry
// budget allows. It returns the first good answer and cancels the other call. The result
// both reports whether both were run. If they both fail, the error is that of second, which may stand for more owners.
func hedge[T any](
	ctx context.Context, nw *network, op Op, first, second func(context.Context) (T, error),
) (out T, both bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan attempt[T], 2) // buffered, so that no sender blocks
	start := func(try func(context.Context) (T, error), isSecond bool) {
		nw.spawn(func() {
			out, err := try(ctx)
			answers <- attempt[T]{out, err, isSecond}
		})
	}
	start(first, false)
	patience := time.NewTimer(nw.cfg.Router.HedgeAfter(op))
	defer patience.Stop()
	for waiting := 1; ; {
		select {
		case a := <-answers:
			if !retryable(a.err) {
				return a.out, both, a.err
			}
			if a.isSecond || !both {
				err = a.err
			}
			if waiting--; waiting == 0 {
				return out, both, err
			}
		case <-patience.C:
			if nw.cfg.Router.Again() {
				start(second, true)
				both = true
				waiting++
			}
		case <-nw.ctx.Done():
			return out, both, store.ErrEngineClosed
		}
	}
}

// errNoOwnerReachable means that no owner could be reached, so that a hint holder may take the write.
// It does not apply if an owner answers that it does not serve the partition yet.
var errNoOwnerReachable = fmt.Errorf("%w: none could be reached", store.ErrUnavailable)

// retryable reports whether another owner may succeed after this error.
func retryable(err error) bool {
	return isOneOf(err,
		wire.ErrNotServing, store.ErrBehind, store.ErrUnavailable, store.ErrOverloaded, store.ErrNoSpace,
		store.ErrEngineClosed, // nothing was applied: the owner is shutting down
		p2p.ErrUnreachable, p2p.ErrOverloaded, p2p.ErrClosed)
}

// interrupted reports whether a call failed because either end went away, so that the request may have arrived.
func interrupted(err error) bool { return isOneOf(err, p2p.ErrLost, p2p.ErrClosed) }

// outcomeOf classifies the error of a call for the Router.
func outcomeOf(err error) Outcome {
	if err == nil {
		return Answered
	}
	var remote *p2p.RemoteError
	switch {
	case isOneOf(err, context.Canceled, store.ErrAbandoned):
		return Abandoned
	case isOneOf(err, p2p.ErrUnreachable, store.ErrUncertain):
		return Unreachable
	case errors.Is(err, context.DeadlineExceeded):
		return Abandoned
	case isOneOf(err, store.ErrNoSpace, store.ErrOverloaded, store.ErrEngineClosed, p2p.ErrOverloaded, p2p.ErrClosed),
		errors.As(err, &remote):
		return Refused
	case isOneOf(err, wire.ErrNotServing, store.ErrBehind, store.ErrUnavailable):
		return Inconclusive
	default:
		return Answered
	}
}

func isOneOf(err error, targets ...error) bool {
	for _, target := range targets {
		if errors.Is(err, target) {
			return true
		}
	}
	return false
}
