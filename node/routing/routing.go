// Package routing orders the nodes that could answer a request by how well they respond.
//
// DESIGN.md describes the rules and their reasons.
package routing

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/p2p"
	"grapevine/store/replica"
)

// Config configures a Router. Self and Alive are required.
type Config struct {
	Self p2p.NodeID
	// Alive reports whether a node is believed to be reachable. It must not block.
	Alive func(p2p.NodeID) bool
	// Now is a clock; default time.Now.
	Now func() time.Time
}

// Router implements replica.Router by peak EWMA and power of two choices, with
// ejection of outliers. It keeps a few hundred bytes for each node that it has
// seen. It is safe for concurrent use.
type Router struct {
	cfg Config

	mu        sync.Mutex
	rng       *rand.Rand
	health    map[key]*health
	lastReply map[p2p.NodeID]time.Time // time of the last reply of any kind
	recent    [replica.Ops]quantile
	retries   budget
	again     uint64 // retries and hedges granted
	refused   uint64 // retries and hedges refused for lack of budget
}

// key is a node and a kind of operation: a node with a slow disk may still read quickly.
type key struct {
	node p2p.NodeID
	op   replica.Op
}

var _ replica.Router = (*Router)(nil)

// New returns a Router without any records. Its random choices depend only on Self and
// the calls.
func New(cfg Config) *Router {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	seed := xxh3.HashString128(string(cfg.Self))
	return &Router{
		cfg: cfg, rng: rand.New(rand.NewPCG(seed.Hi, seed.Lo)), health: map[key]*health{}, lastReply: map[p2p.NodeID]time.Time{},
		retries: budget{tokens: maxTokens, at: cfg.Now()},
	}
}

// of returns the record of a node, which it creates if needed. The caller holds the
// mutex.
func (r *Router) of(op replica.Op, node p2p.NodeID) *health {
	k := key{node, op}
	h := r.health[k]
	if h == nil {
		h = &health{trial: node != r.cfg.Self}
		r.health[k] = h
	}
	return h
}

// Begin implements replica.Router.
func (r *Router) Begin(op replica.Op, node p2p.NodeID) (done func(replica.Outcome)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	began := r.cfg.Now()
	r.retries.earn(began)
	call := r.of(op, node).begin(began)
	return func(outcome replica.Outcome) {
		r.mu.Lock()
		defer r.mu.Unlock()
		now := r.cfg.Now()
		h, took := r.of(op, node), now.Sub(began)
		h.end(call, now)
		r.heard(node, outcome, now)
		if node != r.cfg.Self && (outcome == replica.Answered || outcome == replica.Abandoned) && !r.sluggish(node, now) {
			r.recent[op].add(took, outcome == replica.Abandoned)
		}
		if h.record(outcome, took, now, r.outlier(op, node, took, now)) && r.mayEject(op, node, now) {
			h.eject(now)
		}
	}
}

// Stalled implements replica.Router.
func (r *Router) Stalled(node p2p.NodeID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest, now := r.of(replica.OpRead, node).calls.Front(), r.cfg.Now()
	return oldest != nil && r.outlier(replica.OpRead, node, now.Sub(oldest.Value.(time.Time)), now)
}

// sluggish reports whether a node's reads currently take far longer than those of the others. Its
// calls must not raise the hedge delay: with warm caches they can be a large share of all calls.
// The caller holds the mutex.
func (r *Router) sluggish(node p2p.NodeID, now time.Time) bool {
	h := r.health[key{node, replica.OpRead}]
	return h != nil && r.outlier(replica.OpRead, node, h.delay(now), now)
}

// heard records whether a node responds. After a node leaves a request of any kind unanswered,
// writes prefer other nodes for penaltyTime or until it answers something, because writes cannot be
// hedged as reads can. The caller holds the mutex.
func (r *Router) heard(node p2p.NodeID, outcome replica.Outcome, now time.Time) {
	switch write := r.of(replica.OpWrite, node); outcome {
	case replica.Abandoned, replica.Unreachable:
		write.silent = now.Add(penaltyTime)
	case replica.Answered, replica.Refused, replica.Inconclusive:
		write.silent, r.lastReply[node] = time.Time{}, now
	}
}

// livenessTTL is how long a reply counts as proof that a node is running.
const livenessTTL = 25 * time.Millisecond

// Heard implements replica.Router.
func (r *Router) Heard(node p2p.NodeID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	last, ever := r.lastReply[node]
	return ever && r.cfg.Now().Sub(last) < livenessTTL
}

// Ejected implements replica.Router.
func (r *Router) Ejected(op replica.Op, node p2p.NodeID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.of(op, node).rank(r.cfg.Now()) == ejected
}

// HedgeAfter implements replica.Router: the 95th percentile of recent calls to other
// nodes.
func (r *Router) HedgeAfter(op replica.Op) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.recent[op].n < step { // too few calls of this kind
		op = replica.OpRead
	}
	return r.recent[op].p95()
}

// Again implements replica.Router.
func (r *Router) Again() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.retries.spend(r.cfg.Now()) {
		r.refused++
		return false
	}
	r.again++
	return true
}
