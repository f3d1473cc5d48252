package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/transact"
)

// The reads and writes of a request with store.Strong. See "Strong consistency" in DESIGN.md.

const (
	// voteMargin is how long before the end of its votes a coordinator stops writing. The next one's clock may be
	// behind by that much.
	voteMargin = 100 * time.Millisecond
	// majorityWait limits the wait for votes, and that for a majority to have what this node has.
	majorityWait = voteTime + voteTime/2
	// everyOwnerWait is how long a removal waits for the owners that it can do without.
	everyOwnerWait = voteTime / 5
	// maxMajorityPause is the longest pause before the owners are asked again.
	maxMajorityPause = 50 * time.Millisecond
)

var (
	errNotYet = errors.New("replica: the owner still lacks a write, its vote, or this node's view")
	errRival  = errors.New("replica: the owner has voted for another coordinator")
)

// readStrong calls read once this node has all that a majority has, and returns once a majority has all that was read.
func (rp *readPath) readStrong(ctx context.Context, p store.Partition, read func() error) error {
	if !rp.copies.serves(p) {
		return wire.ErrNotServing
	}
	var mu sync.Mutex
	heard := map[voter]*causal.Vector{}
	err := rp.askMajority(ctx, p, func(ctx context.Context, v voter) error {
		theirs, err := rp.fetchAll(ctx, v)
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			heard[v] = theirs
		}
		return err
	})
	if err == nil {
		err = read()
	}
	if err != nil {
		return err
	}
	mine, place := rp.partitions[p].snapshot(), rp.placement.Load()
	maps.DeleteFunc(heard, func(v voter, theirs *causal.Vector) bool { return v.place != place || !theirs.Covers(mine) })
	if _, needed := place.majority(p); len(heard) >= needed {
		return nil
	}
	return rp.askMajority(ctx, p, func(ctx context.Context, v voter) error {
		theirs, err := rp.vectorOf(ctx, v) // which makes the peer fetch what it lacks
		if err == nil && !theirs.Covers(mine) {
			return errNotYet
		}
		return err
	})
}

// writeStrong is writeHere with the votes of a majority of the owners. It confirms the write once a majority has it,
// and has voted for no other coordinator meanwhile.
func (wp *writePath) writeStrong(
	ctx context.Context, p store.Partition, w store.Write, checks []transact.Check, size int, d wire.Demand,
	g goal, until time.Time,
) (store.Receipt, error) {
	elected, err := wp.elect(ctx, p)
	if err != nil {
		return store.Receipt{}, err
	}
	if end := elected.Add(voteTime - voteMargin); until.IsZero() || end.Before(until) {
		until = end
	}
	w.Mutations = wp.withoutNeedlessTimes(ctx, p, w.Mutations)
	receipt, err := wp.writeHere(ctx, p, w, checks, size, wire.Demand{Needs: d.Needs}, g, until)
	if err != nil && !isOneOf(err, store.ErrDurability, store.ErrExists, store.ErrNotFound) {
		return receipt, err
	}
	mine := wp.partitions[p].snapshot()
	failed := wp.reads.askMajority(ctx, p, func(ctx context.Context, v voter) error {
		theirs, err := wp.askVote(ctx, v, elected)
		if err == nil && !theirs.Covers(mine) {
			return errNotYet
		}
		return err
	})
	if failed != nil || !wp.votesForItself(p, elected) {
		return store.Receipt{}, store.ErrUncertain
	}
	return receipt, err
}

// withoutNeedlessTimes sets OnlySeen in removals if this node has every earlier write. A bucket would otherwise keep
// a row for each object that was deleted within store.RemovalsLast, and its listings would scan them.
func (wp *writePath) withoutNeedlessTimes(
	ctx context.Context, p store.Partition, ms []store.Mutation,
) []store.Mutation {
	isTimed := func(m store.Mutation) bool { return m.Op == store.Remove && wp.cfg.Defaults(m.Key.Family).Switched }
	if !slices.ContainsFunc(ms, isTimed) || !wp.net.Steady() {
		return ms
	}
	ctx, cancel := context.WithTimeout(ctx, everyOwnerWait)
	defer cancel()
	var group errgroup.Group
	place := wp.placement.Load()
	for _, peer := range place.sets[p].peers {
		group.Go(func() error {
			_, err := wp.reads.fetchAll(ctx, voter{peer, p, place})
			return err
		})
	}
	if group.Wait() != nil {
		return ms
	}
	ms = slices.Clone(ms)
	for i := range ms {
		ms[i].OnlySeen = ms[i].OnlySeen || isTimed(ms[i])
	}
	return ms
}

// elect gets the votes of a majority, and all their writes. It returns a time before those votes.
func (wp *writePath) elect(ctx context.Context, p store.Partition) (time.Time, error) {
	if !wp.copies.serves(p) {
		return time.Time{}, wire.ErrNotServing
	}
	for began := time.Now(); ; {
		asked, isRefused := time.Now(), new(atomic.Bool)
		hasOwnVote := func() bool {
			hasVote := wp.votesForItself(p, asked)
			isRefused.CompareAndSwap(false, !hasVote)
			return hasVote
		}
		ask := func(ctx context.Context, v voter) error {
			theirs, err := wp.askVote(ctx, v, asked)
			if errors.Is(err, errRival) {
				isRefused.Store(true)
			}
			if err != nil {
				return err
			}
			return wp.reads.fetchMissing(ctx, v.node, p, theirs)
		}
		if hasOwnVote() && wp.reads.askMajority(ctx, p, ask) == nil && hasOwnVote() { // a new copy inherits votes meanwhile
			return asked, nil
		}
		if !isRefused.Load() || time.Since(began) > majorityWait || !sleep(ctx, maxMajorityPause) {
			return time.Time{}, store.ErrUnavailable
		}
	}
}

// votesForItself reports whether this node has its own vote, and has given none to another since a time.
func (wp *writePath) votesForItself(p store.Partition, since time.Time) bool {
	ballot := &wp.partitions[p].ballot
	if len(wp.placement.Load().sets[p].owners) == 0 {
		ballot.ruleOutUnknown()
	}
	return isUnrivalled(ballot.vote(wp.cfg.Self, time.Since(wp.started)), since)
}

func isUnrivalled(lastRival time.Duration, since time.Time) bool {
	return lastRival >= max(voteTime, time.Since(since))
}

// askVote returns the vector of a peer that votes for this node, and has voted for no other since a time.
func (wp *writePath) askVote(ctx context.Context, v voter, since time.Time) (*causal.Vector, error) {
	if !wp.net.alive(v.node) {
		return nil, p2p.ErrUnreachable
	}
	request := vecsRequest{Partitions: []store.Partition{v.partition}, Vote: true}
	answer, err := wp.antiEntropy.askVectors(ctx, v.node, request)
	switch {
	case err != nil:
		return nil, err
	case answer.reply.LastRival != 0 && !isUnrivalled(answer.reply.LastRival, since):
		return nil, errRival
	}
	return answer.vectors[0], wp.reads.checkVoter(ctx, v, answer)
}

// voter is a current or future owner of a partition, under some placement.
type voter struct {
	node      p2p.NodeID
	partition store.Partition
	place     *placement
}

// checkVoter returns nil if a peer's answer counts for a majority.
func (rp *readPath) checkVoter(ctx context.Context, v voter, a *answer) error {
	switch {
	case !rp.sharesView(ctx, v.place, v.node, a), !a.votes(v.partition):
		return errNotYet
	case !a.ready(v.partition):
		return wire.ErrNotServing
	}
	return nil
}

// majority returns the other owners of a partition, and how many of them a majority needs.
func (pl *placement) majority(p store.Partition) (peers []p2p.NodeID, needed int) {
	if needed = len(pl.ring.Owners(p)) / 2; !pl.own[p] {
		needed++
	}
	return pl.sets[p].owners, needed
}

// question asks one voter.
type question func(context.Context, voter) error

// askMajority waits for this node's own vote, and until a question has succeeded for a majority under one placement.
// Otherwise it returns store.ErrUnavailable.
func (rp *readPath) askMajority(ctx context.Context, p store.Partition, ask question) error {
	ctx, cancel := context.WithTimeout(ctx, majorityWait)
	defer cancel()
	for pause := time.Millisecond; ; pause = min(2*pause, maxMajorityPause) {
		place := rp.placement.Load()
		hasVote := !rp.lacksVote(place, p)
		if hasVote && rp.hasMajority(ctx, place, p, ask) {
			return nil
		}
		if hasVote && rp.placement.Load() == place || !sleep(ctx, pause) {
			return store.ErrUnavailable
		}
	}
}

// hasMajority asks all peers at once, and again after errNotYet while the placement lasts.
func (rp *readPath) hasMajority(ctx context.Context, place *placement, p store.Partition, ask question) bool {
	peers, needed := place.majority(p)
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	agreed := make(chan bool, len(peers))
	for _, peer := range peers {
		asking.Go(func() {
			v := voter{peer, p, place}
			err := ask(ctx, v)
			for pause := time.Millisecond; errors.Is(err, errNotYet) && rp.placement.Load() == place && sleep(ctx, pause); {
				err, pause = ask(ctx, v), min(2*pause, maxMajorityPause)
			}
			agreed <- err == nil
		})
	}
	for open := len(peers); needed > 0 && needed <= open; open-- {
		if <-agreed {
			needed--
		}
	}
	return needed == 0
}

// vectorOf returns the vector of a peer that counts for a majority.
func (rp *readPath) vectorOf(ctx context.Context, v voter) (*causal.Vector, error) {
	results := make(chan vectorResult, 1)
	rp.queryVector(v.node, vectorQuery{v.partition, results})
	select {
	case r := <-results:
		if r.answer == nil {
			return nil, r.err
		}
		return r.has, rp.checkVoter(ctx, v, r.answer)
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-rp.ctx.Done():
		return nil, store.ErrEngineClosed
	}
}

// fetchAll fetches what a peer has now, and returns its vector.
func (rp *readPath) fetchAll(ctx context.Context, v voter) (*causal.Vector, error) {
	theirs, err := rp.vectorOf(ctx, v)
	if err != nil {
		return nil, err
	}
	return theirs, rp.fetchMissing(ctx, v.node, v.partition, theirs)
}

func (rp *readPath) fetchMissing(ctx context.Context, peer p2p.NodeID, p store.Partition, theirs *causal.Vector) error {
	if rp.partitions[p].missing(theirs).Empty() {
		return nil
	}
	return rp.antiEntropy.catchUpWith(ctx, peer, p, theirs)
}
