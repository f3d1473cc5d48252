package delivery

import "sync"

// Backlog counts a kind's deliveries that wait only for their turn, and not for a retry, in the partitions that
// this node leads. The zero value is empty.
type Backlog struct {
	mu     sync.Mutex
	byHost map[string]int
	total  int
}

// Of returns the backlog of a host, that of all hosts, and how many hosts have any.
func (b *Backlog) Of(host string) (own, total, hosts int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.byHost[host], b.total, len(b.byHost)
}

// count records whether an item is in the backlog. b may be nil.
func (b *Backlog) count(it *item, waits bool) {
	if b == nil || it.counted == waits {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	change := -1
	if it.counted = waits; waits {
		change = 1
	}
	if b.byHost == nil {
		b.byHost = map[string]int{}
	}
	b.total += change
	if b.byHost[it.Host] += change; b.byHost[it.Host] == 0 {
		delete(b.byHost, it.Host)
	}
}
