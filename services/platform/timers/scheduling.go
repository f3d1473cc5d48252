package timers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// stored is a timer with its row.
type stored struct {
	schema.Timer
	row store.Entry
}

// backlog has, of each kind and slot, the timer that was added first.
type backlog map[schema.TimerKind]map[store.Slot]stored

func (b backlog) add(t stored) {
	if b[t.Kind] == nil {
		b[t.Kind] = map[store.Slot]stored{}
	}
	if _, has := b[t.Kind][t.row.Key.Slot]; !has {
		b[t.Kind][t.row.Key.Slot] = t
	}
}

// from returns the timers of a kind by slot. It begins at one, and wraps around.
func (b backlog) from(kind schema.TimerKind, first store.Slot) []stored {
	return slices.SortedFunc(maps.Values(b[kind]), func(x, y stored) int { return cmp.Compare(x.row.Key.Slot-first, y.row.Key.Slot-first) })
}

// activity has the timers that must not start now.
type activity struct {
	mu     sync.Mutex
	began  map[store.Key]schema.TimerKind
	failed map[store.Key]failure
}

type failure struct {
	at  time.Time
	err error
}

func (a *activity) mayStart(timer store.Key) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	last, hasFailed := a.failed[timer]
	return a.began[timer] == "" && (!hasFailed || time.Since(last.at) > retryAfter)
}

func (a *activity) lastError(timer store.Key) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failed[timer].err
}

// keepFailures forgets the other failures that are old enough to retry: their timers are gone, or another
// node leads them.
func (a *activity) keepFailures(of map[store.Key]bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.failed, func(timer store.Key, f failure) bool { return !of[timer] && time.Since(f.at) > retryAfter })
}

// begin adds a timer, unless so many of its kind are running.
func (a *activity) begin(t stored, most int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, kind := range a.began {
		if kind == t.Kind {
			most--
		}
	}
	if most > 0 {
		a.began[t.row.Key] = t.Kind
	}
	return most > 0
}

func (a *activity) end(t stored, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.began, t.row.Key)
	delete(a.failed, t.row.Key)
	if err != nil {
		a.failed[t.row.Key] = failure{time.Now(), fmt.Errorf("timer %q: %w", t.Kind, err)}
	}
}
