package replica

import (
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
)

// Op is a kind of operation. A node may be fast at one and slow at another.
type Op int

// The kinds of operations.
const (
	OpRead  Op = iota // rows by key
	OpScan            // rows of a range
	OpIndex           // rows of an index, of many partitions
	OpWrite           // coordinating a write
	Ops               // the number of kinds
)

// String returns the name for metrics and logs.
func (o Op) String() string { return [...]string{"read", "scan", "index", "write"}[o] }

// Outcome classifies the result of a call, as evidence of the called node's health.
type Outcome int

// The outcomes of calls.
const (
	Answered     Outcome = iota // it served the request, possibly with "not found"
	Abandoned                   // the caller stopped waiting, so the duration is a lower bound
	Refused                     // it is reachable but overloaded, out of space, stopping or failing
	Unreachable                 // no connection or no answer
	Inconclusive                // it does not serve this partition now, but may serve others
)

// Candidate is a node that can be asked.
type Candidate struct {
	Node p2p.NodeID
	Near bool // in the same zone as this node
}

// Router orders nodes, including this one, by how well they have been answering, and
// limits retries and hedged requests. It is notified of every call. Implementations are
// safe for concurrent use and never block.
type Router interface {
	// Order returns all candidates, best first. Those believed dead come last, since they
	// may still answer.
	Order(op Op, candidates []Candidate) []p2p.NodeID
	// WritesHere reports whether Order would put this node first for a write, among any candidates.
	WritesHere() bool
	// Begin records the start of a call to a node. done is called once, when the call
	// ends.
	Begin(op Op, node p2p.NodeID) (done func(Outcome))
	// Heard reports whether a node has answered anything recently.
	Heard(node p2p.NodeID) bool
	// Ejected reports whether a node is avoided for being far slower than the others.
	Ejected(op Op, node p2p.NodeID) bool
	// Stalled reports whether a read in flight to a node has already taken far longer than those to the others.
	Stalled(node p2p.NodeID) bool
	// HedgeAfter returns how long to wait for a peer before a second one is asked too.
	HedgeAfter(op Op) time.Duration
	// Again takes one retry or hedged request from the budget. It returns false if the
	// budget is exhausted.
	Again() bool
}

func (nw *network) candidates(nodes []p2p.NodeID) []Candidate {
	place := nw.placement.Load()
	candidates := make([]Candidate, len(nodes))
	for i, node := range nodes {
		candidates[i] = Candidate{Node: node, Near: nw.cfg.Zone != "" && place.ring.Zone(node) == nw.cfg.Zone}
	}
	return candidates
}

// ordered returns the nodes in the order in which to ask them. Those whose link has failed come last.
func (nw *network) ordered(op Op, nodes []p2p.NodeID) []p2p.NodeID {
	order := nw.cfg.Router.Order(op, nw.candidates(nodes))
	if nw.links.Failing() > 0 {
		slices.SortStableFunc(order, func(a, b p2p.NodeID) int { return one(!nw.linked(a)) - one(!nw.linked(b)) })
	}
	return order
}

// Healthiest returns nodes in the order in which to ask them for data.
func (nw *network) Healthiest(nodes []p2p.NodeID) []p2p.NodeID { return nw.ordered(OpRead, nodes) }

// orderFor returns the owners of a partition in the order in which to ask them: by health and
// distance, and last those that do not serve it now. If this node serves the partition, it comes
// first for reads, however slow it is: fan-out, streams and caches depend on the writes applied
// here, and would treat rows that another owner lacks as deleted.
func (nw *network) orderFor(op Op, p store.Partition) []p2p.NodeID {
	place := nw.placement.Load()
	if place == nil {
		return nil
	}
	owners := place.sets[p].owners
	if place.own[p] {
		owners = append([]p2p.NodeID{nw.cfg.Self}, owners...)
	}
	order := nw.ordered(op, owners)
	now := time.Now()
	away := func(node p2p.NodeID) int {
		if node == nw.cfg.Self && !nw.copies.serves(p) || nw.refusals.recent(node, p, now) {
			return 1
		}
		return 0
	}
	first := func(node p2p.NodeID) int {
		if op != OpWrite && node == nw.cfg.Self && nw.copies.serves(p) {
			return -1
		}
		return away(node)
	}
	slices.SortStableFunc(order, func(a, b p2p.NodeID) int { return first(a) - first(b) })
	return order
}

const (
	// refusalTime is how long an owner that did not serve a partition is asked last.
	refusalTime = 250 * time.Millisecond
	maxRefusals = 4096
)

// refusals has the owners that recently refused to serve a partition because they were
// catching up with it.
type refusals struct {
	mu    sync.Mutex
	until map[refusal]time.Time // at most maxRefusals
}

type refusal struct {
	node      p2p.NodeID
	partition store.Partition
}

func (r *refusals) note(node p2p.NodeID, p store.Partition, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.until == nil || len(r.until) >= maxRefusals {
		r.until = map[refusal]time.Time{}
	}
	r.until[refusal{node, p}] = now.Add(refusalTime)
}

func (r *refusals) recent(node p2p.NodeID, p store.Partition, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	until, noted := r.until[refusal{node, p}]
	if noted && !now.Before(until) {
		delete(r.until, refusal{node, p})
	}
	return noted && now.Before(until)
}

// coordinatorOrder returns the owners in the order in which they coordinate a partition, reachable ones
// first. All nodes of a zone that see the same members agree on it; for serial writes, all nodes do.
func (nw *network) coordinatorOrder(p store.Partition, serial bool) []p2p.NodeID {
	zone := nw.cfg.Zone
	if serial {
		zone = ""
	}
	order := nw.placement.Load().ring.Coordinators(p, zone)
	slices.SortStableFunc(order, func(a, b p2p.NodeID) int { return one(!nw.alive(a)) - one(!nw.alive(b)) })
	return order
}
