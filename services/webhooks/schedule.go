package webhooks

import (
	"cmp"
	"slices"
	"time"

	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// schedule holds the pending deliveries of the partitions that this node leads. It is an
// index of rows, and can be rebuilt from them at any time. It is guarded by Worker.mu.
//
// A webhook has a queue only while deliveries wait or are in flight. To find what is due,
// next scans all queues, which costs microseconds per thousand.
type schedule struct {
	limits Limits
	parts  map[store.Partition]bool // partitions held here; true if deliveries were left out for lack of room
	queues map[store.Key]*queue     // by the key of the webhook
	hosts  map[string]int           // attempts in flight, by host
	active int                      // attempts in flight
	size   int                      // deliveries in queues
}

// queue holds the pending deliveries to one webhook.
type queue struct {
	hook      store.Key
	partition store.Partition
	host      string
	waiting   []delivery      // sorted by due time
	active    map[string]bool // ids of deliveries in flight
}

// delivery is a pending delivery.
type delivery struct {
	id  string
	due time.Time
	// missed counts the attempts that failed on this side.
	missed int
	// outcome is the result of the last attempt, if it could not be written yet.
	outcome *schema.Progress
}

func newSchedule(limits Limits) schedule {
	return schedule{
		limits: limits, parts: map[store.Partition]bool{}, queues: map[store.Key]*queue{}, hosts: map[string]int{},
	}
}

// put adds a delivery to its queue, or replaces it there.
func (s *schedule) put(hook store.Key, p store.Partition, host string, d delivery) {
	q := s.queues[hook]
	if q == nil {
		q = &queue{hook: hook, partition: p, active: map[string]bool{}}
		s.queues[hook] = q
	}
	q.host = host
	if q.active[d.id] {
		return // the result of the attempt in flight counts
	}
	s.take(q, d.id)
	at, _ := slices.BinarySearchFunc(q.waiting, d, func(a, b delivery) int {
		return cmp.Or(a.due.Compare(b.due), cmp.Compare(a.id, b.id))
	})
	q.waiting = slices.Insert(q.waiting, at, d)
	if s.size++; s.size > s.limits.Held {
		s.leaveOut()
	}
}

// hurry makes all waiting deliveries due.
func (q *queue) hurry() {
	for i := range q.waiting {
		q.waiting[i].due = time.Time{}
	}
	slices.SortFunc(q.waiting, func(a, b delivery) int { return cmp.Compare(a.id, b.id) })
}

// leaveOut drops the delivery that is due last from the longest queue, until there is room
// to read it again. Thus a webhook with a long queue does not delay others.
func (s *schedule) leaveOut() {
	var longest *queue
	for _, q := range s.queues {
		if longest == nil || len(q.waiting) > len(longest.waiting) {
			longest = q
		}
	}
	longest.waiting = longest.waiting[:len(longest.waiting)-1]
	s.size--
	s.parts[longest.partition] = true
	s.prune(longest)
}

// take removes a delivery from the waiting ones.
func (s *schedule) take(q *queue, id string) {
	at := slices.IndexFunc(q.waiting, func(d delivery) bool { return d.id == id })
	if at >= 0 {
		q.waiting = slices.Delete(q.waiting, at, at+1)
		s.size--
	}
}

// remove drops a delivery that is finished or gone.
func (s *schedule) remove(hook store.Key, id string) {
	if q := s.queues[hook]; q != nil {
		s.take(q, id)
		s.prune(q)
	}
}

func (s *schedule) prune(q *queue) {
	if len(q.waiting) == 0 && len(q.active) == 0 && s.queues[q.hook] == q {
		delete(s.queues, q.hook)
	}
}

// drop drops a partition that this node no longer leads.
func (s *schedule) drop(p store.Partition) {
	delete(s.parts, p)
	for _, q := range s.queues {
		if q.partition == p {
			s.size -= len(q.waiting)
			q.waiting = nil
			s.prune(q)
		}
	}
}

// next starts the attempt of a due delivery, if there is one and the limits allow it.
// Otherwise it returns how long to wait before the next call.
func (s *schedule) next(now time.Time) (q *queue, d delivery, wait time.Duration) {
	wait = logtail.Beat
	if s.active >= s.limits.Sends {
		return nil, d, wait
	}
	for _, q := range s.queues { // in random order, so that no queue is always first
		if len(q.waiting) == 0 || len(q.active) >= s.limits.PerWebhook || s.hosts[q.host] >= s.limits.PerHost {
			continue
		}
		if until := q.waiting[0].due.Sub(now); until > 0 {
			wait = min(wait, until)
			continue
		}
		d = q.waiting[0]
		q.waiting = slices.Delete(q.waiting, 0, 1)
		q.active[d.id] = true
		s.size--
		s.active++
		s.hosts[q.host]++
		return q, d, 0
	}
	return nil, d, wait
}

// end records the end of an attempt to a host.
func (s *schedule) end(q *queue, host, id string) {
	delete(q.active, id)
	s.active--
	if s.hosts[host]--; s.hosts[host] <= 0 {
		delete(s.hosts, host)
	}
	s.prune(q)
}

// oldest returns the time of the oldest event that waits.
func (s *schedule) oldest() (at time.Time, found bool) {
	for _, q := range s.queues {
		for _, d := range q.waiting {
			if told := timeOf(d.id); !found || told.Before(at) {
				at, found = told, true
			}
		}
	}
	return at, found
}
