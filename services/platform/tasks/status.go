package tasks

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// State is what a task is doing on a node.
type State string

// The states of a task.
const (
	Scheduled State = "scheduled" // for its next run
	Running   State = "running"
	Standby   State = "standby"  // another node runs it
	Waiting   State = "waiting"  // for the clock to be confirmed, or for unreachable nodes
	Retrying  State = "retrying" // its last run has failed
	Failing   State = "failing"  // its runs keep failing
	Overdue   State = "overdue"  // its run takes too long
	Done      State = "done"
)

const (
	// A task is Failing once minFailures runs in a row have failed, the first of them minFailingTime ago.
	minFailures    = 3
	minFailingTime = 30 * time.Second
	usualTakes     = 15 * time.Minute
	// warnEvery is the minimum time between two warnings about one task.
	warnEvery = time.Minute
)

// Status is the record of a task on this node.
type Status struct {
	Task
	State       State
	LastSuccess time.Time
	// LastError is the text of the last failure, even if a later run has succeeded.
	LastError   string
	LastErrorAt time.Time
	// These are totals since the node started.
	Failures int
	Busy     time.Duration
}

// Status returns the records of all tasks, by name.
func (r *Runner) Status() []Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]Status, len(r.records))
	for i, rec := range r.records {
		all[i] = rec.status()
	}
	slices.SortFunc(all, func(a, b Status) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// record is the history of one task.
type record struct {
	task Task
	turn chan struct{} // a lock, held during each run
	now  func() time.Time
	log  *slog.Logger

	mu     sync.Mutex
	state  State
	totals Status // without Task and State
	began  time.Time
	// consecutive counts the failures since the last success, and unexplained those of them that no unreachable node
	// explains. The first of these was at failingSince.
	consecutive, unexplained int
	failingSince             time.Time
	warned                   time.Time
}

func (r *record) status() Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.totals
	s.Task, s.State = r.task, r.state
	switch {
	case r.state == Running && time.Since(r.began) > cmp.Or(r.task.Takes, usualTakes):
		s.State = Overdue
	case r.keepsFailing():
		s.State = Failing
	}
	return s
}

func (r *record) keepsFailing() bool {
	return r.unexplained >= minFailures && time.Since(r.failingSince) >= minFailingTime
}

// skip records a turn without a run. Earlier failures are no longer this node's concern.
func (r *record) skip(why State) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state, r.consecutive, r.unexplained = why, 0, 0
}

// upToDate records that a sweep has nothing to do. Its last success may be from before a restart.
func (r *record) upToDate(lastSuccess time.Time) {
	r.skip(Scheduled)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.totals.LastSuccess.IsZero() {
		r.totals.LastSuccess = lastSuccess
	}
}

func (r *record) begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state, r.began = Running, time.Now()
}

// progressed records that a sweep has reached another partition, and so is not stuck.
func (r *record) progressed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.totals.Busy += time.Since(r.began)
	r.began = time.Now()
}

func (r *record) succeed(next State) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.keepsFailing() {
		r.log.Info("a task works again")
	}
	r.totals.Busy += time.Since(r.began)
	r.state, r.totals.LastSuccess, r.consecutive, r.unexplained = next, r.now(), 0, 0
}

// fail records a failure, and returns the number of consecutive ones.
func (r *record) fail(err error, isExplained bool) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.totals.Busy += time.Since(r.began)
	r.totals.Failures++
	r.totals.LastError, r.totals.LastErrorAt = fmt.Sprintf("%.500s", err), r.now()
	r.consecutive++
	if isExplained {
		r.state, r.unexplained = Waiting, 0
		r.log.Debug("a task waits for unreachable nodes", "error", err)
		return r.consecutive
	}
	if r.unexplained == 0 {
		r.failingSince = time.Now()
	}
	r.state = Retrying
	r.unexplained++
	if r.warned.IsZero() || time.Since(r.warned) >= warnEvery {
		r.warned = time.Now()
		r.log.Warn("a task has failed; will retry", "failures", r.consecutive, "error", r.totals.LastError)
	}
	return r.consecutive
}
