package gateway

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/platform/ratelimit"
	"grapevine/store"
)

// The concurrency limit adapts to request durations: it is about the number of requests that the
// node finishes within targetLatency. It uses medians, because some kinds of requests take a
// thousand times as long as others and the mix changes.
const (
	minLimit = 16 // lower bound of the limit, unless MaxInFlight is less
	// targetLatency is the median duration above which the limit falls. A short wait is better for
	// users than a rejection.
	targetLatency = time.Second
	smoothing     = 0.2 // weight of a new limit, per window
	windowTime    = time.Second / 10
	windowMin     = 16 // minimum requests in a window
	windowMax     = 256
	// busyShare is the share of the limit above which no client gets more than its fair
	// share. The rest is reserved for clients with few requests.
	busyShare = 0.75
	// readShare is the share of the limit that is reserved for reads. Writes wait for disks and
	// other nodes, and would otherwise use up the whole limit.
	readShare = 0.125
)

// decision says whether a request is admitted.
type decision int

const (
	admitted decision = iota
	full              // the limit is reached
	unfair            // the client has reached its fair share
)

// admit applies the concurrency limit. The caller must call leave when the request is over.
func (x *Exchange) admit() (leave func(), err error) {
	if x.policy.Exempt || x.policy.Stream || x.IsOperator() {
		return func() {}, nil
	}
	x.noteUse()
	who := x.bearer()
	if who == "" {
		who = x.ClientAddress()
	}
	pool, writes := x.gateway.admission, !x.reads()
	if x.policy.LongPoll > 0 {
		pool, writes = x.gateway.longPolls, false // there are no reads to reserve capacity for
	}
	switch pool.enter(who, writes) {
	case full:
		return nil, tooBusy()
	case unfair:
		return nil, &ratelimit.Error{Reason: "the node is busy and you have too many concurrent requests; wait for some to finish", RetryAfter: time.Second}
	case admitted:
	}
	began := time.Now()
	return func() {
		slow := x.policy.Slow || x.relayed || x.policy.LongPoll > 0 || x.store.Durability != store.Default || x.store.Consistency != store.One
		now := time.Now()
		pool.leave(who, now.Sub(began), !slow, now)
	}, nil
}

// noteUse applies Config.NoteUse. Slow requests include imports and the activities of other servers.
func (x *Exchange) noteUse() {
	if note := x.gateway.cfg.NoteUse; note != nil && !x.policy.Slow && !x.policy.Progress && x.policy.LongPoll == 0 {
		note()
	}
}

func tooBusy() error {
	return NewError(Overloaded, "", "the node is overloaded; try again later or try another node")
}

// admission limits the requests in flight: in total to the node's capacity and, when it is nearly
// full, to a fair share for each client. It rejects requests before any work is spent on them,
// instead of letting queues grow.
type admission struct {
	most float64

	mu       sync.Mutex
	limit    float64
	inFlight int
	clients  map[string]int // requests in flight by client, without zeros
	opened   time.Time      // start of the window
	peak     int            // most requests in flight within the window
	took     []time.Duration
	shed     [unfair + 1]uint64
}

// newAdmission starts with the maximum as the limit.
func newAdmission(most int) *admission {
	return &admission{most: float64(most), limit: float64(most), clients: map[string]int{}}
}

// enter decides whether to admit a client's request, and counts it if so.
func (a *admission) enter(client string, writes bool) decision {
	a.mu.Lock()
	defer a.mu.Unlock()
	v := a.decide(client, writes)
	if v != admitted {
		a.shed[v]++
		return v
	}
	a.inFlight++
	a.clients[client]++
	a.peak = max(a.peak, a.inFlight)
	return admitted
}

// decide admits a client without requests in flight if there is any capacity. A client
// that has some gets at most an equal share while the node is busy.
func (a *admission) decide(client string, writes bool) decision {
	capacity := math.Floor(a.limit)
	if writes {
		capacity -= math.Floor(readShare * a.limit)
	}
	if float64(a.inFlight) >= capacity {
		return full
	}
	mine, others := a.clients[client], len(a.clients)
	share := a.limit / float64(others+1) // reserves the share of one more client
	if mine > 0 && float64(a.inFlight) >= busyShare*a.limit && float64(mine) >= share {
		return unfair
	}
	return admitted
}

// leave records the end of a request. Its duration influences the limit only if counts is
// set.
func (a *admission) leave(client string, took time.Duration, counts bool, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.inFlight--
	if a.clients[client]--; a.clients[client] == 0 {
		delete(a.clients, client)
	}
	if !counts {
		return
	}
	if len(a.took) == 0 {
		a.opened = now
	}
	if len(a.took) < windowMax {
		a.took = append(a.took, took)
	}
	if len(a.took) >= windowMin && now.Sub(a.opened) >= windowTime {
		slices.Sort(a.took)
		a.adjust(a.took[len(a.took)/2])
		a.took, a.peak = a.took[:0], a.inFlight
	}
}

// adjust updates the limit from a median duration.
func (a *admission) adjust(median time.Duration) {
	gradient := min(max(targetLatency.Seconds()/median.Seconds(), 0.5), 1)
	next := a.limit*gradient + math.Sqrt(a.limit)
	if next > a.limit && float64(a.peak) < a.limit/2 {
		return // the load was too low to show that more is possible
	}
	a.limit += smoothing * (next - a.limit)
	a.limit = max(min(a.limit, a.most), min(minLimit, a.most))
}

func (a *admission) state() (inFlight int, limit float64, shed [unfair + 1]uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.inFlight, math.Floor(a.limit), a.shed
}

var (
	descLimit = prometheus.NewDesc("grapevine_http_concurrency_limit",
		"The current concurrency limit, which adapts to response times.", nil, nil)
	descInFlight = prometheus.NewDesc("grapevine_http_requests_in_flight",
		"Requests in progress, excluding probes and operator requests.", nil, nil)
	descShed = prometheus.NewDesc("grapevine_http_requests_shed_total",
		"Requests rejected by load shedding.", []string{"reason"}, nil)
)

// Describe implements prometheus.Collector.
func (a *admission) Describe(out chan<- *prometheus.Desc) { prometheus.DescribeByCollect(a, out) }

// Collect implements prometheus.Collector.
func (a *admission) Collect(out chan<- prometheus.Metric) {
	inFlight, limit, shed := a.state()
	out <- prometheus.MustNewConstMetric(descInFlight, prometheus.GaugeValue, float64(inFlight))
	out <- prometheus.MustNewConstMetric(descLimit, prometheus.GaugeValue, limit)
	out <- prometheus.MustNewConstMetric(descShed, prometheus.CounterValue, float64(shed[full]), "overloaded")
	out <- prometheus.MustNewConstMetric(descShed, prometheus.CounterValue, float64(shed[unfair]), "share")
}
