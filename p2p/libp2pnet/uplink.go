package libp2pnet

import (
	"sync"
	"sync/atomic"
	"time"
)

// LimitUplink limits what this node sends to all peers together, in bytes per second, for fault injection.
// 0 removes the limit.
func (h *Host) LimitUplink(rate int) { h.private.uplink.rate.Store(int64(rate)) }

// maxUplinkWait is the longest that one write waits, so that a low limit does not hold up Close.
const maxUplinkWait = 5 * time.Second

// uplink makes the writes of all connections wait in one queue. The zero value has no limit.
type uplink struct {
	rate atomic.Int64

	mu   sync.Mutex
	free time.Time // when all earlier writes have passed
}

// wait waits until a write of the given size has passed.
func (u *uplink) wait(size int) {
	rate := u.rate.Load()
	if rate <= 0 {
		return
	}
	u.mu.Lock()
	now := time.Now()
	wait := min(max(u.free.Sub(now), 0)+time.Duration(size)*time.Second/time.Duration(rate), maxUplinkWait)
	u.free = now.Add(wait)
	u.mu.Unlock()
	time.Sleep(wait)
}
