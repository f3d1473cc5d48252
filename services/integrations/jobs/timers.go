package jobs

import (
	"container/heap"
	"time"

	"grapevine/store"
)

// timers is a heap of rows by the time when they are due, such as leases and schedules.
// Broker.mu guards it.
type timers struct {
	entries entries
	known   map[store.Key]*entry
}

type entry struct {
	row store.Key
	at  time.Time
	i   int // in the heap
}

func newTimers() timers { return timers{known: map[store.Key]*entry{}} }

// set adds a row or updates its time. It reports whether the row is new.
func (t *timers) set(row store.Key, at time.Time) bool {
	if e := t.known[row]; e != nil {
		e.at = at
		heap.Fix(&t.entries, e.i)
		return false
	}
	e := &entry{row: row, at: at}
	t.known[row] = e
	heap.Push(&t.entries, e)
	return true
}

// remove removes a row, and reports whether it was there.
func (t *timers) remove(row store.Key) bool {
	e := t.known[row]
	if e == nil {
		return false
	}
	delete(t.known, row)
	heap.Remove(&t.entries, e.i)
	return true
}

// entries implements heap.Interface.
type entries []*entry

func (h entries) Len() int           { return len(h) }
func (h entries) Less(i, j int) bool { return h[i].at.Before(h[j].at) }
func (h entries) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].i, h[j].i = i, j
}
func (h *entries) Push(x any) {
	e := x.(*entry)
	e.i = len(*h)
	*h = append(*h, e)
}
func (h *entries) Pop() any {
	last := (*h)[len(*h)-1]
	(*h)[len(*h)-1] = nil
	*h = (*h)[:len(*h)-1]
	return last
}
