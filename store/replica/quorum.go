package replica

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// fetchQuorum fetches everything that a majority of the owners, including this node, has seen. A
// quorum read then reads locally, with the missing writes repaired. If everyone is set, it fetches
// from all reachable owners, however few, and records in the request whether any were unreachable.
func (rp *readPath) fetchQuorum(ctx context.Context, p store.Partition, everyone bool) error {
	owners := rp.placement.Load().sets[p].owners
	ctx, cancel := context.WithTimeout(ctx, readAttempt)
	var fetching sync.WaitGroup
	defer fetching.Wait()
	defer cancel()
	results := make(chan vectorResult, len(owners)) // at most one pending result per owner
	for _, peer := range owners {                   // all at once, so that one that hangs delays no other
		if rp.net.isLost(peer) {
			results <- vectorResult{err: p2p.ErrUnreachable}
		} else {
			rp.queryVector(peer, vectorQuery{p, results})
		}
	}
	needed, heard := (len(owners)+1)/2, 0
	for open := len(owners); everyone && open > 0 || !everyone && needed > 0 && needed <= open; {
		select {
		case r := <-results:
			if r.has != nil && !rp.partitions[p].missing(r.has).Empty() {
				fetching.Go(func() { results <- vectorResult{err: rp.antiEntropy.catchUpWith(ctx, r.peer, p, r.has)} })
			} else if open--; r.err == nil {
				needed, heard = needed-1, heard+1
			}
		case <-ctx.Done():
			open = 0
		case <-rp.ctx.Done():
			return store.ErrEngineClosed
		}
	}
	if needed > 0 && !everyone {
		return store.ErrUnavailable
	}
	if everyone && (heard < len(owners) || rp.net.mayMissConfirmed()) {
		store.RequestOf(ctx).Miss()
	}
	return nil
}

// vectorQuery is a quorum read's request for a peer's vector of one partition.
type vectorQuery struct {
	partition store.Partition
	results   chan<- vectorResult // buffered for the result
}

// vectorResult is the answer to a query, or the result of the fetch that followed it.
type vectorResult struct {
	peer   p2p.NodeID
	has    *causal.Vector
	err    error
	answer *answer // even if the peer has not caught up
}

// vectorQueries holds the queries that wait for the next exchange of vectors. A peer is listed
// while runVectorQueries runs for it.
type vectorQueries struct {
	mu      sync.Mutex
	waiting map[p2p.NodeID][]vectorQuery
}

// queryVector queues a query. It never joins an exchange that has begun, whose answer could
// lack a write that was acknowledged before the read.
func (rp *readPath) queryVector(peer p2p.NodeID, q vectorQuery) {
	if !rp.net.alive(peer) {
		q.results <- vectorResult{err: p2p.ErrUnreachable}
	} else if rp.vectorQueries.add(peer, q) {
		rp.spawn(func() { rp.runVectorQueries(peer) })
	}
}

func (is *vectorQueries) add(peer p2p.NodeID, q vectorQuery) (first bool) {
	is.mu.Lock()
	defer is.mu.Unlock()
	waiting, listed := is.waiting[peer]
	is.waiting[peer] = append(waiting, q)
	return !listed
}

// take removes and returns the queries for one exchange with a peer. If there are none, it removes
// the peer.
func (is *vectorQueries) take(peer p2p.NodeID) (qs []vectorQuery) {
	is.mu.Lock()
	defer is.mu.Unlock()
	waiting := is.waiting[peer]
	n := min(len(waiting), wire.MaxVectors)
	if is.waiting[peer] = waiting[n:]; n == 0 {
		delete(is.waiting, peer)
	}
	return waiting[:n]
}

// vectorQueryWait is the maximum time that a query waits for the previous exchange.
const vectorQueryWait = 5 * time.Millisecond

// runVectorQueries exchanges vectors with a peer until no query is waiting. Queries that arrive
// during an exchange share the next one. If the peer is far away or the exchange is lost, another
// goroutine takes over.
func (rp *readPath) runVectorQueries(peer p2p.NodeID) {
	for qs := rp.vectorQueries.take(peer); len(qs) > 0; qs = rp.vectorQueries.take(peer) {
		patience := vectorQueryWait
		if len(qs) == wire.MaxVectors {
			patience = 0 // more queries may already be waiting
		}
		takeover := time.AfterFunc(patience, func() { rp.spawn(func() { rp.runVectorQueries(peer) }) })
		if rp.exchangeFor(peer, qs); !takeover.Stop() {
			return
		}
		runtime.Gosched() // runnable goroutines may queue more
	}
}

// exchangeFor answers queries. A peer that has not caught up with a partition does not count as
// its owner.
func (rp *readPath) exchangeFor(peer p2p.NodeID, qs []vectorQuery) {
	ps := make([]store.Partition, len(qs))
	for i, q := range qs {
		ps[i] = q.partition
	}
	slices.Sort(ps)
	ps = slices.Compact(ps)
	ctx, cancel := context.WithTimeout(rp.ctx, readAttempt)
	defer cancel()
	answer, err := rp.antiEntropy.exchangeVectors(ctx, peer, ps)
	for _, q := range qs {
		if err != nil || !answer.ready(q.partition) {
			q.results <- vectorResult{err: cmp.Or(err, wire.ErrNotServing), answer: answer}
			continue
		}
		q.results <- vectorResult{peer: peer, has: answer.vectors[slices.Index(ps, q.partition)], answer: answer}
	}
}
