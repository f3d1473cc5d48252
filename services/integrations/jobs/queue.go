package jobs

import (
	"cmp"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// window is the number of waiting jobs per queue and priority that are kept in memory, at about 150
// bytes each; it can grow to twice that. More are read from their rows when it is half empty.
const window = 1024

// queue is a Broker's in-memory state of a queue: the next jobs and the waiting workers. Broker.mu
// guards it.
type queue struct {
	user, name string
	partition  store.Partition
	levels     []*level // by priority, the highest first
	workers    []chan struct{}
	asked      bool // a worker is waiting to learn whether there are jobs
	leased     int
	granting   int // jobs that were taken, and whose leases are being written
	paused     bool
}

// level holds the next waiting jobs of one priority, ordered by due time. Only the Broker's loop
// adds to it, so that a job written while rows are being read is not missed. Workers remove jobs.
type level struct {
	priority int
	next     []schema.JobPlace
	// last is the place up to which all jobs have been loaded. While more is set, there may be
	// others after it.
	last schema.JobPlace
	more bool
}

func compare(a, b schema.JobPlace) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Job, b.Job)) }

// level returns the level of a priority, creating it if needed.
func (q *queue) level(priority int) *level {
	at, found := slices.BinarySearchFunc(q.levels, priority, func(l *level, p int) int { return cmp.Compare(p, l.priority) })
	if !found {
		q.levels = slices.Insert(q.levels, at, &level{priority: priority})
	}
	return q.levels[at]
}

// put adds a waiting job, unless it is to be read later.
func (q *queue) put(p schema.JobPlace) {
	l := q.level(p.Priority)
	if l.more && compare(p, l.last) > 0 {
		return
	}
	at, found := slices.BinarySearchFunc(l.next, p, compare)
	if found {
		return
	}
	l.next = slices.Insert(l.next, at, p)
	if len(l.next) > 2*window {
		l.next = slices.Clone(l.next[:window])
		l.last, l.more = l.next[window-1], true
	}
}

// remove drops a job that no longer waits.
func (q *queue) remove(p schema.JobPlace) {
	l := q.level(p.Priority)
	if at, found := slices.BinarySearchFunc(l.next, p, compare); found {
		l.next = slices.Delete(l.next, at, at+1)
	}
	q.prune()
}

// prune drops the levels without jobs.
func (q *queue) prune() {
	q.levels = slices.DeleteFunc(q.levels, func(l *level) bool { return len(l.next) == 0 && !l.more })
}

// room returns how many more jobs of the queue may be leased, up to most.
func (q *queue) room(most int) int {
	if q.paused {
		return 0
	}
	return max(min(most, social.MaxLeasedJobs-q.leased-q.granting), 0)
}

// take takes up to most jobs that are due. It takes none of a lower priority while jobs of a
// higher one may still have to be read.
func (q *queue) take(most int, now time.Time) (taken []schema.JobPlace) {
	most = q.room(most)
	for _, l := range q.levels {
		n := 0
		for n < len(l.next) && len(taken)+n < most && !l.next[n].At.After(now) {
			n++
		}
		taken = append(taken, l.next[:n]...)
		l.next = l.next[n:]
		if len(taken) == most || l.unread() {
			break
		}
	}
	q.prune()
	return taken
}

// unread reports whether rows have to be read to know the next job.
func (l *level) unread() bool { return len(l.next) == 0 && l.more }

// low returns the levels that need refilling from rows.
func (q *queue) low() (levels []*level) {
	for _, l := range q.levels {
		if l.more && len(l.next) < window/2 {
			levels = append(levels, l)
		}
	}
	return levels
}

// due returns the number of due jobs, up to most, or if there are none, when the next one is due.
func (q *queue) due(most int, now time.Time) (n int, next time.Time) {
	for _, l := range q.levels {
		for i := 0; i < len(l.next) && n < most && !l.next[i].At.After(now); i++ {
			n++
		}
		if len(l.next) > 0 && (next.IsZero() || l.next[0].At.Before(next)) {
			next = l.next[0].At
		}
	}
	return n, next
}

// wake wakes one worker per due job. It returns when to call it again, or zero if only a change
// makes that necessary.
func (q *queue) wake(now time.Time) time.Time {
	n, next := q.due(q.room(len(q.workers)), now)
	for _, worker := range q.workers[:n] {
		close(worker)
	}
	q.workers = q.workers[n:]
	if len(q.workers) == 0 || !next.After(now) {
		return time.Time{}
	}
	return next
}

// wakeAll wakes all workers, so that they look again.
func (q *queue) wakeAll() {
	for _, worker := range q.workers {
		close(worker)
	}
	q.workers, q.asked = nil, false
}

// forget removes a worker from the list, and reports whether it was there. A worker that was woken
// is not.
func (q *queue) forget(worker chan struct{}) bool {
	at := slices.Index(q.workers, worker)
	if at >= 0 {
		q.workers = slices.Delete(q.workers, at, at+1)
	}
	return at >= 0
}
