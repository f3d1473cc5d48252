package certs

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	// orderTimeout limits an order. Other nodes wait for it for orderLease, which allows for clock skew.
	orderTimeout = 2 * time.Minute
	orderLease   = 2 * orderTimeout
	// takeoverDelay is how long the ordering node must be down before another takes over.
	takeoverDelay = 5 * time.Second

	// The wait after a failure grows fourfold from firstBackoff to maxBackoff.
	firstBackoff, maxBackoff = 15 * time.Second, time.Hour
	// restartBackoff is the longest wait of a node that was restarted after the failure. Let's
	// Encrypt allows one more failed validation every 12 minutes.
	restartBackoff = 15 * time.Minute
)

// absence records since when the node of an order has been down.
type absence struct {
	order uint64
	since time.Time
}

// skew records how far an order's latest time was ahead of this node's clock when it was first read.
type skew struct {
	stamp time.Time
	ahead time.Duration
}

// onOwnClock moves the times of an order back if they are in the future, so that a node with a fast
// clock cannot delay the others.
func (n *member) onOwnClock(o order, now time.Time) order {
	if stamp := latest(o.Started, o.Ended); !stamp.Equal(n.skew.stamp) {
		n.skew = skew{stamp, max(stamp.Sub(now), 0)}
	}
	for _, t := range []*time.Time{&o.Started, &o.Ended, &o.RetryAfter} {
		if !t.IsZero() {
			*t = t.Add(-n.skew.ahead)
		}
	}
	return o
}

func backoff(failures int) time.Duration {
	if failures == 0 {
		return 0
	}
	return min(firstBackoff<<(2*min(failures-1, 8)), maxBackoff)
}

// schedule returns when this node may start the order after last.
func (n *member) schedule(last order, now time.Time) time.Time {
	last = n.onOwnClock(last, now)
	wait := backoff(last.Failures)
	if last.running() {
		return latest(n.renewAt(), last.Started.Add(wait), n.abandonedAt(last, now))
	}
	if n.started.After(last.Ended) {
		wait = min(wait, restartBackoff)
	}
	return latest(n.renewAt(), last.Ended.Add(wait), last.RetryAfter)
}

// abandonedAt returns when an order that has not ended counts as interrupted.
func (n *member) abandonedAt(o order, now time.Time) time.Time {
	switch {
	case o.Node == n.Self: // step knows whether it is still running
		return o.Started
	case n.Alive(o.Node):
		n.missing = absence{}
		return o.Started.Add(orderLease)
	case n.missing.order != o.Number:
		n.missing = absence{o.Number, now}
	}
	return n.missing.since.Add(takeoverDelay)
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// attempt places the order after last, unless another node does, and records its outcome. It
// returns only errors of the store.
func (n *member) attempt(ctx context.Context, last order) error {
	ctx = store.WithRequest(ctx, &store.Request{}) // a session, so that each write replaces the one before
	o, err := n.orderAfter(last)
	if err != nil {
		return err
	}
	s, won, err := n.claim(ctx, o)
	if !won {
		return err
	}
	n.orders.Inc()
	n.cfg.Log.Info("ordering a certificate", "host", n.cfg.Host, "directory", n.cfg.Directory)
	c, err := n.obtain(ctx, &o)
	if err != nil && ctx.Err() != nil {
		return nil // the node is stopping, and another takes over
	}
	o.Ended, o.Token = n.cfg.Now(), ""
	var ms []store.Mutation
	if err == nil {
		n.adopt(c)
		o.Failures, o.Error, o.Advice = 0, "", ""
		ms = append(ms, n.put(schema.Certificate(n.scope()), c))
	} else {
		o.fail(err)
		n.failures.Inc()
		n.cfg.Log.Error("could not get a certificate", "host", n.cfg.Host, "error", o.Error, "do", o.Advice,
			"retry", latest(o.Ended.Add(backoff(o.Failures)), o.RetryAfter))
	}
	for _, earlier := range s.orders[1:] {
		ms = append(ms, store.Mutation{Key: schema.CertificateOrder(n.scope(), earlier.Number), Op: store.Remove})
	}
	_, err = n.write(context.WithoutCancel(ctx), append(ms, n.putOrder(o))...) // even if the node is stopping
	return err
}

// orderAfter returns this node's order after last. It keeps the challenge of an interrupted order
// open, since the authority may still be validating it.
func (n *member) orderAfter(last order) (o order, err error) {
	o = last
	o.Number, o.Host, o.Node, o.Started, o.Ended = last.Number+1, n.cfg.Host, n.Self, n.cfg.Now(), time.Time{}
	o.RetryAfter = time.Time{} // it has passed, and may be on another node's clock
	if c := n.unwanted.Load(); c != nil {
		o.Replaces = c.serial()
	}
	if last.running() {
		o.Failures++
	}
	if len(o.AccountKey) == 0 || last.Started.Before(n.replacedAt()) {
		_, o.AccountKey, err = newKey()
	}
	return o, err
}

// claim reports whether this node is the one to place o. If so, o is the first order of the state.
func (n *member) claim(ctx context.Context, o order) (s state, won bool, err error) {
	put := n.putOrder(o)
	put.If = store.IfAbsent
	receipt, err := n.write(ctx, put)
	if errors.Is(err, store.ErrExists) {
		return state{}, false, nil
	} else if err != nil {
		return state{}, false, err
	}
	// The condition holds only on one coordinator, and what this node read before may be out of date.
	if s, err = n.read(consistency.Everyone(ctx)); err == nil {
		n.adopt(s.certificate)
		if last := s.last(); last.Number == o.Number && last.Node == n.Self && s.claims == 1 && !n.cfg.Now().Before(n.renewAt()) {
			return s, true, nil
		}
	}
	_, withdrawal := n.write(ctx, store.Mutation{Key: put.Key, Op: store.Remove, Ends: []causal.Dot{receipt.Dot}})
	return state{}, false, errors.Join(err, withdrawal)
}
