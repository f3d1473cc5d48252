package loadgen

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// Summary holds the percentiles of a set of durations, by nearest rank: each is
// a duration that was really measured.
type Summary struct {
	Count int           `json:"count"`
	P50   time.Duration `json:"p50_ns"`
	P90   time.Duration `json:"p90_ns"`
	P99   time.Duration `json:"p99_ns"`
	Max   time.Duration `json:"max_ns"`
}

// Summarise sorts ds in place and returns its percentiles. The Summary of an empty ds is
// zero.
func Summarise(ds []time.Duration) Summary {
	if len(ds) == 0 {
		return Summary{}
	}
	slices.Sort(ds)
	return Summary{
		Count: len(ds),
		P50:   rank(ds, 50),
		P90:   rank(ds, 90),
		P99:   rank(ds, 99),
		Max:   ds[len(ds)-1],
	}
}

// rank returns a percentile of ds by nearest rank. ds is sorted and not empty.
func rank(ds []time.Duration, percent int) time.Duration {
	return ds[(len(ds)*percent+99)/100-1]
}

func (s Summary) String() string {
	return fmt.Sprintf("p50 %s, p90 %s, p99 %s, max %s", Short(s.P50), Short(s.P90), Short(s.P99), Short(s.Max))
}

// Short renders d with three significant digits.
func Short(d time.Duration) string {
	for unit := time.Second; unit > 1; unit /= 1000 {
		if d < unit {
			continue
		}
		return d.Round(max(unit/1000, magnitude(d)/100)).String()
	}
	return d.String()
}

// magnitude returns the greatest power of ten not above d, which is positive.
func magnitude(d time.Duration) time.Duration {
	m := time.Duration(1)
	for m <= d/10 {
		m *= 10
	}
	return m
}

// Median returns the median of xs: for an even number of values the mean of the middle
// two, and 0 for none.
func Median(xs []float64) float64 {
	if len(xs) == 0 {
		return 0
	}
	s := slices.Sorted(slices.Values(xs))
	mid := len(s) / 2
	if len(s)%2 == 1 {
		return s[mid]
	}
	return (s[mid-1] + s[mid]) / 2
}

// Tally counts requests by kind. It is safe for concurrent use.
type Tally struct {
	mu     sync.Mutex
	took   map[string][]time.Duration
	failed map[string]map[string]int
}

// NewTally returns an empty Tally.
func NewTally() *Tally {
	return &Tally{took: map[string][]time.Duration{}, failed: map[string]map[string]int{}}
}

// Done records a request that was served.
func (t *Tally) Done(what string, took time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.took[what] = append(t.took[what], took)
}

// Failed records a request that failed, and why.
func (t *Tally) Failed(what, why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed[what] == nil {
		t.failed[what] = map[string]int{}
	}
	t.failed[what][why]++
}

// Latency summarises the requests that were served.
func (t *Tally) Latency(what string) Summary {
	t.mu.Lock()
	defer t.mu.Unlock()
	return Summarise(t.took[what])
}

// Failures returns the number of failed requests by their reason.
func (t *Tally) Failures(what string) map[string]int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.failed[what])
}
