package gateway

import (
	"context"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/p2p"
	"grapevine/store"
)

// A forwarded write may be delayed for any time, in a socket or a stopped process. So it has a store.Lease, which its
// receiver asks to extend if it takes long. The sender gives up only after the lease has ended.

const (
	protoLease = "gateway/lease"
	// maxLease limits an extension, and the wait for it.
	maxLease = 4 * time.Second
)

type leaseRequest struct {
	Attempt []byte        `cbor:"1,keyasint"`
	Length  time.Duration `cbor:"2,keyasint"`
}

// leases holds the ends of the leases that this node has granted, by attempt.
type leases struct {
	mu   sync.Mutex
	ends map[string]time.Time
}

// grant begins a lease. The function that it returns prevents further extensions, and returns the time that is left.
func (l *leases) grant(attempt []byte) (revoke func() time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := string(attempt)
	l.ends[key] = time.Now().Add(store.LeaseTime)
	return func() time.Duration {
		l.mu.Lock()
		defer l.mu.Unlock()
		defer delete(l.ends, key)
		return time.Until(l.ends[key])
	}
}

func (f *forwarder) answerLease(ctx context.Context, _ p2p.NodeID, message []byte) ([]byte, error) {
	var in leaseRequest
	if f.decoder.Unmarshal(message, &in) != nil || in.Length > maxLease {
		return nil, declined("the request is malformed")
	}
	f.AwaitResumed(ctx)
	f.leases.mu.Lock()
	defer f.leases.mu.Unlock()
	end, isGranted := f.leases.ends[string(in.Attempt)]
	if !isGranted {
		return nil, declined("the request was abandoned")
	}
	f.leases.ends[string(in.Attempt)] = time.Now().Add(max(in.Length, time.Until(end)))
	return nil, nil
}

// lease is the store.Lease of a request.
func (x *Exchange) lease(ctx context.Context, d time.Duration) (time.Time, error) {
	f, a := x.gateway.forwarder, x.inbound
	until := time.Now().Add(d) // before the checks, since the process may be stopped after them
	if f.AwaitResumed(ctx); ctx.Err() != nil {
		return time.Time{}, store.ErrAbandoned
	}
	if a == nil {
		return until, nil
	}
	if granted := *a.until.Load(); granted.IsZero() || time.Until(granted) > d/2 {
		return granted, nil
	}
	message, _ := cbor.Marshal(leaseRequest{a.request.Attempt, d}) // it can be encoded
	ctx, cancel := context.WithTimeout(ctx, maxLease)
	defer cancel()
	if _, err := f.Transport.Call(ctx, a.from, protoLease, message); err != nil {
		return time.Time{}, store.ErrAbandoned
	}
	a.until.Store(&until)
	return until, nil
}
