// Package ratelimit limits how often something happens per key, in constant memory. Each node
// counts separately.
package ratelimit

import (
	"fmt"
	"hash/maphash"
	"sync"
	"time"
)

// Error reports that a limit was reached. An HTTP front end responds with 429 and Retry-After.
type Error struct {
	Reason     string
	RetryAfter time.Duration
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s; try again in %d s", e.Reason, Seconds(e.RetryAfter))
}

// Seconds rounds up to whole seconds, as HTTP headers need them.
func Seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// Limiter keeps a token bucket per key. It is safe for concurrent use. A nil Limiter allows
// everything.
//
// A bucket is stored as the time at which it will be full again (the generic cell rate
// algorithm). Each key has a cell in each of two tables, chosen by seeded hashes that clients
// cannot predict, and is refused only if both are empty. So buckets are never evicted, and two
// keys that share one cell seldom share the other.
type Limiter struct {
	reason   string
	interval time.Duration // to regain one token
	window   time.Duration // to fill an empty bucket
	seeds    [2]maphash.Seed
	epoch    time.Time // far in the past, with a monotonic reading so that setting the clock back locks nobody out

	mu    sync.Mutex
	cells [2][1 << 13]int64 // nanoseconds since epoch
}

// New returns a limiter whose buckets hold burst tokens and regain one per interval. Its errors
// give the reason.
func New(burst int, interval time.Duration, reason string) *Limiter {
	return &Limiter{
		reason: reason, interval: interval, window: time.Duration(burst) * interval,
		seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, epoch: time.Now().Add(-20 * 365 * 24 * time.Hour),
	}
}

// PerMinute returns a limiter of n tokens a minute, which can all be used at once, or nil if n is 0.
func PerMinute(n int, reason string) *Limiter {
	if n == 0 {
		return nil
	}
	return New(n, time.Minute/time.Duration(n), reason)
}

func (l *Limiter) cellsOf(key string) (a, b *int64) {
	size := uint64(len(l.cells[0]))
	return &l.cells[0][maphash.String(l.seeds[0], key)%size], &l.cells[1][maphash.String(l.seeds[1], key)%size]
}

// Take removes a token from a key's bucket. If there is none, it returns an *Error and changes
// nothing.
func (l *Limiter) Take(now time.Time, key string) error {
	if l == nil {
		return nil
	}
	a, b := l.cellsOf(key)
	at := int64(now.Sub(l.epoch))
	l.mu.Lock()
	defer l.mu.Unlock()
	if wait := time.Duration(min(*a, *b)-at) + l.interval - l.window; wait > 0 {
		return &Error{Reason: l.reason, RetryAfter: wait}
	}
	*a, *b = max(*a, at)+int64(l.interval), max(*b, at)+int64(l.interval)
	return nil
}

// Refund returns a token that Take removed.
func (l *Limiter) Refund(key string) {
	if l == nil {
		return
	}
	a, b := l.cellsOf(key)
	l.mu.Lock()
	defer l.mu.Unlock()
	*a, *b = *a-int64(l.interval), *b-int64(l.interval)
}

// Quota is a limit and how much of it a key has left.
type Quota struct {
	Limit     int           // tokens in a full bucket; 0 if there is no limit
	Window    time.Duration // to fill an empty bucket
	Remaining int
	Next      time.Duration // until the bucket gains a token
}

// Quota returns a key's remaining quota.
func (l *Limiter) Quota(now time.Time, key string) Quota {
	if l == nil {
		return Quota{}
	}
	a, b := l.cellsOf(key)
	l.mu.Lock()
	defer l.mu.Unlock()
	left := l.window - min(max(time.Duration(min(*a, *b))-now.Sub(l.epoch), 0), l.window)
	return Quota{Limit: int(l.window / l.interval), Window: l.window, Remaining: int(left / l.interval), Next: l.interval - left%l.interval}
}
