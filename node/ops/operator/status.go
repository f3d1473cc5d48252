package operator

import (
	"context"
	"time"

	"grapevine/node/apitypes"
	"grapevine/store/ring"
)

// statusTTL is how long the public status is cached while the ring stays the same, since computing
// it takes a request to every node.
const statusTTL = time.Second

// statusCache holds the last public overview.
type statusCache struct {
	lock  chan struct{} // a lock for the fields below
	began time.Time     // by the monotonic clock
	ring  *ring.Ring    // at that time
	last  apitypes.Overview
}

// Status implements httpapi.Inspector. Concurrent callers share the requests to the other nodes, so
// these do not use any caller's context.
func (s *Service) Status(ctx context.Context) (apitypes.Overview, error) {
	select {
	case s.statusCache.lock <- struct{}{}:
	case <-ctx.Done():
		return apitypes.Overview{}, ctx.Err()
	}
	defer func() { <-s.statusCache.lock }()
	now, placed := time.Now(), s.cfg.Store.Ring()
	if began := s.statusCache.began; began.IsZero() || now.Sub(began) >= statusTTL || placed != s.statusCache.ring {
		s.statusCache.last = s.overview(context.WithoutCancel(ctx), wantPublic, reportTimeout)
		s.statusCache.began, s.statusCache.ring = now, placed
	}
	return s.statusCache.last, nil
}

// publicReport removes the details that are only for operators.
func publicReport(r report) report {
	r.Links, r.Settings, r.Held, r.Tasks = nil, nil, nil, nil
	if r.Certificate != nil {
		certificate := *r.Certificate
		certificate.Error, certificate.Do = "", ""
		r.Certificate = &certificate
	}
	if r.Load != nil {
		load := *r.Load
		load.Hot = apitypes.Hot{Seconds: load.Hot.Seconds, Partitions: []apitypes.HotPartition{}, Keys: []apitypes.HotKey{}}
		r.Load = &load
	}
	if r.Health != nil {
		health := *r.Health
		health.Transfers = make([]apitypes.Transfer, len(r.Health.Transfers))
		for i, t := range r.Health.Transfers {
			health.Transfers[i] = apitypes.Transfer{Partition: t.Partition, From: t.From, Snapshot: t.Snapshot, StartedAt: t.StartedAt}
		}
		r.Health = &health
	}
	return r
}
