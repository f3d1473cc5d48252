package stream

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
)

// renewal is one renewal of a lease, shared by all requests that are waiting when it begins.
type renewal struct {
	number  uint64 // 0 until it begins
	began   time.Duration
	overdue time.Time
	done    chan struct{}
}

func (from *source) late() bool { return from.running != nil && time.Now().After(from.running.overdue) }

// renewSoon starts a renewal, unless one is pending. The caller may hold Subscriber.mu.
func (s *Subscriber) renewSoon(from *source) {
	if from.renewing.CompareAndSwap(false, true) {
		s.cfg.Spawn(func(ctx context.Context) { s.runRenewals(ctx, from) })
	}
}

// renewalAfter returns a renewal with a number higher than the given one. The caller holds
// Subscriber.mu.
func (s *Subscriber) renewalAfter(from *source, number uint64) *renewal {
	if from.running != nil && from.running.number > number {
		return from.running
	}
	if from.waiting == nil {
		from.waiting = &renewal{done: make(chan struct{})}
	}
	s.renewSoon(from)
	return from.waiting
}

// runRenewals renews the lease of a source until no further renewal is waiting. It is in the source's
// topic for as long as there are subscriptions.
func (s *Subscriber) runRenewals(ctx context.Context, from *source) {
	for more := true; more; more = s.continues(from) {
		request := s.beginRenewal(from)
		if from.topic == nil { // without it, the renewals bring all changes
			from.topic, _ = s.cfg.Gossip.Join(topicOf(from.node), func(_ p2p.NodeID, message []byte) { s.receive(from, message) })
		}
		reply, err := s.cluster.Renew(ctx, from.node, request)
		if err != nil || len(reply.Vectors) != len(request.Vectors) {
			reply = RenewReply{Refused: request.Partitions}
		}
		if unused := s.endRenewal(from, request, &reply); unused && from.topic != nil {
			_ = from.topic.Close() // its batches would be ignored
			from.topic = nil
		}
	}
}

// continues reports whether another renewal waits. If not, the next may start.
func (s *Subscriber) continues(from *source) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	from.renewing.Store(from.waiting != nil)
	return from.waiting != nil
}

func (s *Subscriber) beginRenewal(from *source) RenewRequest {
	overdue := time.Now().Add(s.cluster.Patience())
	from.applying.Lock()
	defer from.applying.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	request := RenewRequest{
		Log: from.log.Load(), From: from.next.Load(), Epoch: from.renewed.Epoch, Partitions: slices.Clone(from.partitions), Vectors: from.wanted,
	}
	if from.running, from.waiting, from.wanted = from.waiting, nil, nil; from.running == nil {
		from.running = &renewal{done: make(chan struct{})}
	}
	from.running.number, from.running.began, from.running.overdue = s.clock.Add(1), time.Since(s.started), overdue
	return request
}

// endRenewal applies a reply, and reports whether the source has no subscriptions left.
func (s *Subscriber) endRenewal(from *source, request RenewRequest, reply *RenewReply) (unused bool) {
	part := reply.Batch.Part
	from.applying.Lock()
	defer from.applying.Unlock()
	continued := s.applyLocked(from, part)
	if !continued {
		from.log.Store(part.Log)
		from.next.Store(part.end())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reviewSubscriptions(from, reply, continued)
	for i, encoded := range reply.Vectors {
		l := &s.subscriptions[request.Vectors[i]]
		if has, _, err := causal.ConsumeVector(encoded); err == nil && l.from.Load() == from && l.began == 0 {
			l.vector.Store(has)
		}
	}
	from.renewed, from.asked = Batch{Epoch: reply.Batch.Epoch, At: reply.Batch.At}, from.running.began
	if part.Log == 0 {
		from.lease.Store(0)
	} else {
		from.lease.Store(int64(from.asked + LeaseTime))
		from.answered.Store(from.running.number)
	}
	from.wasLate = from.late()
	close(from.running.done)
	from.running = nil
	return len(from.partitions) == 0
}

// reviewSubscriptions ends the subscriptions of a source that are due to end, and restarts those that
// may have missed changes. The caller holds Subscriber.mu.
func (s *Subscriber) reviewSubscriptions(from *source, reply *RenewReply, continued bool) {
	place, now := s.cluster.Ring(), time.Now()
	slow := !s.cluster.Healthy(from.node)
	from.partitions = slices.DeleteFunc(from.partitions, func(p store.Partition) bool {
		l, owners := &s.subscriptions[p], place.Owners(p)
		if l.began > from.running.number {
			return false // the request did not name it
		}
		if now.After(l.until) && s.cluster.Choose(p, "") == from.node {
			l.until = now.Add(subscriptionTime)
		}
		over := slices.Contains(reply.Refused, p) || !slices.Contains(owners, from.node) || s.cluster.Stores(p) ||
			now.After(l.until) || slow && slices.ContainsFunc(owners, s.cluster.Healthy)
		if over {
			if l.failed = from.node; now.After(l.until) {
				l.failed = ""
			}
			l.until = now.Add(subscriptionPause)
			s.restart(l, nil)
		} else if !continued || l.began != 0 || slices.Contains(reply.Interrupted, p) {
			s.restart(l, from)
		}
		l.began = 0
		return over
	})
}
