package timers

import (
	"cmp"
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
	failed map[store.Key]time.Time
}

func (a *activity) has(timer store.Key) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.began[timer] != "" || !a.failed[timer].IsZero()
}

func (a *activity) allowRetries() {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.failed, func(_ store.Key, at time.Time) bool { return time.Since(at) > retryAfter })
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

func (a *activity) end(timer store.Key, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if delete(a.began, timer); err != nil {
		a.failed[timer] = time.Now()
	}
}
