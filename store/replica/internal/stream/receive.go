package stream

import (
	"context"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
)

// receive applies a published batch, which extends the lease. After a gap, a renewal fetches what is missing.
func (s *Subscriber) receive(from *source, message []byte) {
	b, work, err := decodeBatch(message)
	if err != nil {
		return // the next batch shows the gap
	}
	from.applying.Lock()
	defer from.applying.Unlock()
	if fault.IgnoreGaps.IsOn() && b.Part.Log == from.log.Load() {
		from.next.Store(max(from.next.Load(), b.Part.From))
	}
	if !s.applyLocked(from, b.Part) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(from.partitions) > 0 {
			s.renewalAfter(from, s.clock.Load())
		}
		return
	}
	if work != nil && b.Epoch == from.renewed.Epoch { // in another epoch, the batch may lack a cached partition
		s.cfg.Heard(from.node, *work)
	}
	// The source answered the renewal after it was asked for, and made the batch this much later. So
	// neither a delay nor a difference between the clocks can make the lease too long.
	if later := b.At - from.renewed.At; b.Epoch == from.renewed.Epoch && later <= maxExtension && s.cluster.Healthy(from.node) {
		from.lease.Store(max(from.lease.Load(), int64(from.asked+later+LeaseTime)))
	}
}

// HandleDeliver applies records that a write is waiting for. If there is a gap before them, the cache is not used
// until a renewal has closed it.
func (s *Subscriber) HandleDeliver(_ context.Context, node p2p.NodeID, part Part) (none struct{}, err error) {
	if from := s.source(node); from != nil && !s.apply(from, part) {
		from.after.Store(s.clock.Load())
	}
	return none, nil
}

// CatchUp applies the result of a source's Publisher.After. If the cache may still lack changes, it is not used until
// a renewal has shown which.
func (s *Subscriber) CatchUp(node p2p.NodeID, part Part, epoch uint64) {
	if !s.Follows(node) {
		return
	}
	from := s.source(node)
	from.applying.Lock()
	defer from.applying.Unlock()
	if !s.applyLocked(from, part) || epoch > from.renewed.Epoch {
		from.after.Store(s.clock.Load())
	}
}

// apply applies the new records in a part, and reports whether the part continues the log. Parts arrive
// by gossip and in replies, so they may overlap or arrive out of order.
func (s *Subscriber) apply(from *source, part Part) bool {
	from.applying.Lock()
	defer from.applying.Unlock()
	return s.applyLocked(from, part)
}

func (s *Subscriber) applyLocked(from *source, part Part) bool {
	next, end := from.next.Load(), part.end()
	if part.Log == 0 || part.Log != from.log.Load() || part.From > next {
		return false
	}
	if fault.ReplayBatches.IsOn() && end < next {
		defer from.next.Store(next)
		next = part.From
	}
	var r Record
	for rest := part.Records[min(next, end)-part.From:]; len(rest) > 0; {
		p, body, after, err := cutRecord(rest)
		switch {
		case err != nil || int(p) >= len(s.subscriptions) || s.subscriptions[p].from.Load() != from:
		case s.cluster.Stores(p): // the next renewal ends the subscription, unless the partition has moved away again
			s.subscriptions[p].term.Store(s.clock.Add(1))
		default:
			if err = r.decode(p, body); err == nil {
				s.applyRecord(&r, end-uint64(len(after)))
			}
		}
		if err != nil {
			return false
		}
		rest = after
		from.next.Store(end - uint64(len(rest)))
	}
	return true
}

// applyRecord passes the record that ends at a position to the row cache, the caches above it, and the listener.
func (s *Subscriber) applyRecord(r *Record, position uint64) {
	s.subscriptions[r.Partition].latest.Store(position)
	version, keys := s.subscriptions[r.Partition].version(), make([]store.Key, len(r.Rows))
	for i, e := range r.Rows {
		if keys[i] = e.Key; r.Announced[i] {
			s.cache.Drop(e.Key, version, position)
		} else {
			s.cache.Apply(e.Key, func() crdt.Row { return e.Row }, version, position)
		}
	}
	s.cfg.Invalidate(keys)
	s.cfg.Listener(r.Event)
}
