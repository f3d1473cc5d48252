package routing

import (
	"cmp"
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/store/replica"
)

// The ranks of nodes, best first. Order lists all nodes, since the last may be the only
// one that works.
const (
	fine     = iota
	doubtful // refused or failed a moment ago, or is on trial
	ejected
	dead
)

// The preference levels within a rank. A near node loses its preference if it is too slow.
const (
	here = iota
	near
	far
	slow
)

// A nearer node is preferred while it costs at most three times as much as the best, plus a margin
// for noise on a busy machine.
const (
	nearnessFactor = 3
	nearnessSlack  = 5 * time.Millisecond
)

// busyWrite is how long this node may go without finishing a write before it counts as unhealthy
// rather than busy. A busy node gains nothing by handing its writes to another owner, however long
// they take, since it has to apply them anyway.
const busyWrite = 200 * time.Millisecond

func (r *Router) busy(op replica.Op, node p2p.NodeID, now time.Time) bool {
	return op == replica.OpWrite && node == r.cfg.Self && r.of(op, node).longestStall(now) < busyWrite
}

// WritesHere implements replica.Router.
func (r *Router) WritesHere() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.cfg.Now()
	return r.of(replica.OpWrite, r.cfg.Self).rank(now) == fine && r.busy(replica.OpWrite, r.cfg.Self, now)
}

// equalCostFactor is the factor within which costs count as equal, since call durations vary by
// that much anyway.
const equalCostFactor = 5 / 4.0

// ranked is a candidate with its position.
type ranked struct {
	node        p2p.NodeID
	rank, place int
	cost        time.Duration
	proved      bool // not on trial
}

// Order implements replica.Router.
func (r *Router) Order(op replica.Op, candidates []replica.Candidate) []p2p.NodeID {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := r.sorted(op, candidates)
	r.choose(best(list))
	return nodesOf(list)
}

func (r *Router) sorted(op replica.Op, candidates []replica.Candidate) []ranked {
	now := r.cfg.Now()
	list := make([]ranked, len(candidates))
	for i, c := range candidates {
		list[i] = r.rank(op, c, now)
	}
	r.demote(op, list, now)
	slices.SortStableFunc(list, func(a, b ranked) int { return cmp.Or(a.rank-b.rank, a.place-b.place, cmp.Compare(a.cost, b.cost)) })
	return list
}

// best returns the nodes of a sorted list that have the same rank and place as the first.
func best(list []ranked) []ranked {
	n := 0
	for n < len(list) && list[n].rank == list[0].rank && list[n].place == list[0].place {
		n++
	}
	return list[:n]
}

func nodesOf(list []ranked) []p2p.NodeID {
	nodes := make([]p2p.NodeID, len(list))
	for i, c := range list {
		nodes[i] = c.node
	}
	return nodes
}

func (r *Router) rank(op replica.Op, c replica.Candidate, now time.Time) ranked {
	h := r.of(op, c.Node)
	out := ranked{node: c.Node, rank: h.rank(now), place: far, cost: h.cost(now), proved: !h.trial}
	switch {
	case c.Node == r.cfg.Self:
		// Its load shows in its latency. Spreading its calls would cost more than it
		// saves.
		out.place, out.cost = here, h.delay(now)
	case !r.cfg.Alive(c.Node):
		out.rank = dead
	case op == replica.OpWrite && r.sluggish(c.Node, now):
		out.place = slow // whatever slows its reads slows writes too, and those cannot be hedged
	case c.Near:
		out.place = near
	}
	return out
}

// demote removes the preference for near nodes from those that cost too much. It compares
// only with proved nodes: an unproved one may be what makes the near node wait.
func (r *Router) demote(op replica.Op, list []ranked, now time.Time) {
	best := time.Duration(-1)
	for _, c := range list {
		if c.rank == fine && c.proved && (best < 0 || c.cost < best) {
			best = c.cost
		}
	}
	for i := range list {
		if best >= 0 && list[i].cost > nearnessFactor*best+nearnessSlack && !r.busy(op, list[i].node, now) {
			list[i].place = slow
		}
	}
}

// choose moves the better of two random nodes to the front. If it always chose the best, all callers
// would overload that node at once. If the two have similar costs, either may be chosen.
func (r *Router) choose(list []ranked) {
	n := len(list)
	if n < 2 {
		return
	}
	a, b := r.rng.IntN(n), r.rng.IntN(n-1)
	if b >= a {
		b++
	}
	better, worse := min(a, b), max(a, b) // they are in order
	if float64(list[worse].cost) <= equalCostFactor*float64(list[better].cost) && r.rng.IntN(2) == 0 {
		better = worse
	}
	chosen := list[better]
	copy(list[1:better+1], list[:better])
	list[0] = chosen
}
