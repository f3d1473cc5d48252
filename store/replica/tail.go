package replica

import (
	"slices"
	"sync"

	"grapevine/store"
)

// tailKeys is the maximum number of changes plus keys in the tail.
const tailKeys = 32 << 10

// tail caches the newest changes of the log. All consumers that keep up share them, and need not
// read and decode them from the engine.
type tail struct {
	mu      sync.Mutex
	changes []store.Change // consecutive; an element never changes
	keys    int
}

func (t *tail) add(changes []store.Change) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range changes {
		t.keys += 1 + len(c.Keys)
	}
	if cap(t.changes)-len(t.changes) < len(changes) {
		t.changes = slices.Grow(t.changes, len(t.changes)) // append would copy it four times as often
	}
	for t.changes = append(t.changes, changes...); t.keys > tailKeys; t.changes = t.changes[1:] {
		t.keys -= 1 + len(t.changes[0].Keys)
	}
}

// after returns the changes after seq, or false if the tail does not reach back that far.
func (t *tail) after(seq uint64, limit int) ([]store.Change, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.changes) == 0 || seq+1 < t.changes[0].Seq {
		return nil, false
	}
	rest := t.changes[min(seq+1-t.changes[0].Seq, uint64(len(t.changes))):]
	n := min(limit, len(rest))
	return rest[:n:n], true
}

// readers wakes the consumers that wait for the change log.
type readers struct {
	mu  sync.Mutex
	all []*reader
}

type reader struct {
	wake     chan struct{}
	families []store.Family // none means all
	missed   int            // changes and keys since it was woken
}

func (rs *readers) subscribe(families []store.Family) (<-chan struct{}, func()) {
	r := &reader{wake: make(chan struct{}, 1), families: families}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.all = append(rs.all, r)
	return r.wake, func() {
		rs.mu.Lock()
		defer rs.mu.Unlock()
		rs.all = slices.DeleteFunc(rs.all, func(other *reader) bool { return other == r })
	}
}

// notify wakes the readers of the changed families. It wakes other readers before they fall behind
// the tail.
func (rs *readers) notify(changes []store.Change) {
	var changed [256]bool
	size := 0
	for _, c := range changes {
		size += 1 + len(c.Keys)
		for _, k := range c.Keys {
			changed[k.Family] = true
		}
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, r := range rs.all {
		concerned := len(r.families) == 0 || slices.ContainsFunc(r.families, func(f store.Family) bool { return changed[f] })
		if r.missed += size; concerned || r.missed >= tailKeys/4 {
			r.missed = 0
			select {
			case r.wake <- struct{}{}:
			default:
			}
		}
	}
}
