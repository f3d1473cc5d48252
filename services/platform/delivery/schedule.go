package delivery

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/services/platform/logtail"
	"grapevine/store"
)

// schedule is the in-memory index of a kind's pending deliveries in the partitions that this node
// leads. It can be rebuilt from their rows at any time.
type schedule struct {
	Kind
	partitionOf func(store.Slot) store.Partition
	now         func() time.Time

	mu     sync.Mutex
	parts  map[store.Partition]bool // loaded partitions; true if deliveries were evicted
	items  map[store.Key]*item      // waiting or in flight
	queues map[string]*queue        // by destination
	hosts  map[string]int           // attempts in flight, by host
	active int                      // attempts in flight
	next   time.Time                // no attempt can start before this time
}

// queue holds the deliveries to one destination.
type queue struct {
	waiting []*item // sorted by compare
	active  int
	paused  time.Time // end of the pause
}

// item is a pending delivery.
type item struct {
	Route
	key     store.Key
	active  bool
	counted bool   // in Kind.Backlog
	changed *Route // its new route, if its row changed during the attempt

	// Only the attempt in flight uses these.
	errors int // consecutive local failures
	resume func(context.Context) (Result, error)
}

func compare(a, b *item) int {
	return cmp.Or(a.Due.Compare(b.Due), cmp.Compare(a.key.Sort, b.key.Sort))
}

func newSchedule(kind Kind, cfg Config) *schedule {
	l := kind.Limits
	kind.Limits = Limits{cmp.Or(l.Total, 256), cmp.Or(l.PerHost, 8), cmp.Or(l.PerDestination, 2), cmp.Or(l.Held, 100_000)}
	s := &schedule{
		Kind: kind, partitionOf: cfg.PartitionOf, now: cfg.Now,
		parts: map[store.Partition]bool{}, items: map[store.Key]*item{}, queues: map[string]*queue{}, hosts: map[string]int{},
	}
	gauge := func(name, help string, value func() float64) {
		promauto.With(cfg.Metrics).NewGaugeFunc(prometheus.GaugeOpts{Namespace: "grapevine", Subsystem: s.Name, Name: name, Help: help}, func() float64 {
			s.mu.Lock()
			defer s.mu.Unlock()
			return value()
		})
	}
	gauge("pending_deliveries", "Pending deliveries in the partitions that this node leads.", func() float64 { return float64(s.waiting()) })
	gauge("active_attempts", "Attempts in progress.", func() float64 { return float64(s.active) })
	gauge("oldest_pending_seconds", "Age of the oldest pending delivery, or 0.", func() (age float64) {
		now := cfg.Now()
		for _, it := range s.items {
			age = max(age, now.Sub(it.Created).Seconds())
		}
		return age
	})
	return s
}

func (s *schedule) holds(p store.Partition) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, held := s.parts[p]
	return held
}

// lead drops the partitions that this node no longer leads. It returns those that must be loaded:
// new ones and, once there is room, those with evicted deliveries.
func (s *schedule) lead(leads []bool) (wanted []store.Partition) {
	var lost []store.Partition
	s.mu.Lock()
	for i, led := range leads {
		p := store.Partition(i)
		switch evicted, held := s.parts[p]; {
		case held && !led:
			lost = append(lost, p)
		case led && (!held || evicted && s.waiting() < s.Limits.Held/2):
			s.parts[p] = false
			wanted = append(wanted, p)
		}
	}
	s.mu.Unlock()
	s.drop(lost)
	return wanted
}

// drop forgets partitions and their waiting deliveries.
func (s *schedule) drop(parts []store.Partition) {
	if len(parts) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range parts {
		delete(s.parts, p)
	}
	for _, it := range s.items {
		if _, held := s.parts[s.partitionOf(it.key.Slot)]; !held && !it.active {
			s.remove(it)
		}
	}
}

// update schedules a delivery according to its row, or forgets it if it is finished or deleted.
func (s *schedule) update(ctx context.Context, row store.Entry) (err error) {
	var route *Route
	if row.Row.Exists() {
		if route, err = s.Route(ctx, row); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	it := s.items[row.Key]
	switch {
	case it == nil:
		it = &item{key: row.Key}
	case it.active:
		it.changed = route
		return nil
	default:
		s.remove(it)
	}
	if route != nil {
		s.add(it, *route)
	}
	return nil
}

// start calls attempt for each due delivery that the limits allow, and returns when to look again.
func (s *schedule) start(now time.Time, attempt func(it *item, waiting int)) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Before(s.next) {
		return s.next
	}
	s.next = now.Add(logtail.Interval)
	for destination, q := range s.queues { // in random order, so that none is always first
		for len(q.waiting) > 0 && !q.paused.After(now) && q.active < s.Limits.PerDestination && s.active < s.Limits.Total {
			it := q.waiting[0]
			if it.Due.After(now) || s.hosts[it.Host] >= s.Limits.PerHost {
				if it.Due.After(now) && it.Due.Before(s.next) {
					s.next = it.Due
				}
				break
			}
			q.waiting, it.active = slices.Delete(q.waiting, 0, 1), true
			s.Backlog.count(it, false)
			q.active++
			s.active++
			s.hosts[it.Host]++
			attempt(it, len(q.waiting))
		}
		// An empty queue stays to remember its pause, while there is room.
		if len(q.waiting) == 0 && q.active == 0 && (!q.paused.After(now) || len(s.queues) > s.Limits.Held) {
			delete(s.queues, destination)
		}
	}
	return s.next
}

// end records the end of an attempt, and schedules the next if there is to be one.
func (s *schedule) end(it *item, result Result, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.queues[it.Destination]
	if until := now.Add(result.Pause); result.Pause > 0 && until.After(q.paused) {
		q.paused = until
	}
	q.active--
	s.active--
	if s.hosts[it.Host]--; s.hosts[it.Host] == 0 {
		delete(s.hosts, it.Host)
	}
	delete(s.items, it.key)
	changed := it.changed
	it.active, it.changed, it.Due, s.next = false, nil, result.Again, time.Time{}
	// The attempt may have missed a change. Another one is harmless, since it reads the row first.
	if changed != nil && (result.Again.IsZero() || !changed.Due.After(result.Again)) {
		s.add(it, *changed)
	} else if !result.Again.IsZero() {
		s.add(it, it.Route)
	}
}

// The callers of the following methods hold s.mu.

func (s *schedule) waiting() int { return len(s.items) - s.active }

// add queues a delivery, unless its partition was dropped.
func (s *schedule) add(it *item, route Route) {
	if _, held := s.parts[s.partitionOf(it.key.Slot)]; !held {
		return
	}
	q := s.queues[route.Destination]
	if q == nil {
		q = &queue{}
		s.queues[route.Destination] = q
	}
	route.Due = route.Due.Round(0) // monotonic and stored times are not comparable after a clock adjustment
	it.Route, s.items[it.key], s.next = route, it, time.Time{}
	at, _ := slices.BinarySearchFunc(q.waiting, it, compare)
	q.waiting = slices.Insert(q.waiting, at, it)
	s.Backlog.count(it, !it.Due.After(s.now()))
	if s.waiting() <= s.Limits.Held {
		return
	}
	// Evict the last of the longest queue, so that a backlog delays no other destination.
	for _, other := range s.queues {
		if len(other.waiting) > len(q.waiting) {
			q = other
		}
	}
	last := q.waiting[len(q.waiting)-1]
	s.remove(last)
	s.parts[s.partitionOf(last.key.Slot)] = true
}

// remove forgets a waiting delivery.
func (s *schedule) remove(it *item) {
	q := s.queues[it.Destination]
	at, _ := slices.BinarySearchFunc(q.waiting, it, compare)
	q.waiting = slices.Delete(q.waiting, at, at+1)
	s.Backlog.count(it, false)
	delete(s.items, it.key)
}
