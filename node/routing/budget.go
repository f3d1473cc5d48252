package routing

import (
	"slices"
	"time"
)

// The budget grows by one retry for every ten requests, and by one every tenth of a second, so that
// a lightly loaded node can retry too.
const (
	perRequest = 0.1
	perSecond  = 10.0
	maxTokens  = 100.0
)

// budget limits retries and hedges, so that they do not make a slow cluster slower.
type budget struct {
	tokens float64
	at     time.Time
}

func (b *budget) refill(now time.Time) {
	b.tokens = min(b.tokens+perSecond*max(now.Sub(b.at).Seconds(), 0), maxTokens)
	b.at = now
}

// earn credits a request.
func (b *budget) earn(now time.Time) {
	b.refill(now)
	b.tokens = min(b.tokens+perRequest, maxTokens)
}

// spend takes a token for a retry or hedge, if one is available.
func (b *budget) spend(now time.Time) bool {
	b.refill(now)
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}

const (
	window = 128 // calls from which the percentile is computed
	step   = 16  // calls between two computations

	unknownP95 = 50 * time.Millisecond // used until there are enough calls
	minP95     = time.Millisecond
	maxP95     = 500 * time.Millisecond
)

// quantile tracks the 95th percentile of the latest calls.
type quantile struct {
	last [window]time.Duration
	n    int // calls recorded
	high time.Duration
}

// add records a call. A call that lost to its hedge does not raise the percentile: it took the
// hedge delay plus another call, so the delay would keep increasing itself.
func (q *quantile) add(took time.Duration, abandoned bool) {
	if abandoned {
		took = min(took, q.p95())
	}
	q.last[q.n%window] = took
	q.n++
	if q.n%step == 0 {
		sorted := slices.Clone(q.last[:min(q.n, window)])
		slices.Sort(sorted)
		q.high = sorted[len(sorted)*95/100]
	}
}

func (q *quantile) p95() time.Duration {
	if q.n < step {
		return unknownP95
	}
	return min(max(q.high, minP95), maxP95)
}
