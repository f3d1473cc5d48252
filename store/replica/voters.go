package replica

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// The ring can change without a majority of a partition's owners, which may go on confirming writes among themselves.
// So a new copy counts for no majority until it has ruled that out. See "Strong consistency" in DESIGN.md.

// nonVoting lists the partitions whose copy on this node has no vote yet.
type nonVoting struct {
	changing chan struct{}                     // full until a new list is durable, and its placement installed
	list     atomic.Pointer[[]store.Partition] // ascending
}

func (n *nonVoting) lock() (unlock func()) {
	n.changing <- struct{}{}
	return func() { <-n.changing }
}

func (n *nonVoting) all() []store.Partition {
	if list := n.list.Load(); list != nil {
		return *list
	}
	return nil
}

func (n *nonVoting) has(p store.Partition) bool {
	_, found := slices.BinarySearch(n.all(), p)
	return found
}

func (n *nonVoting) load(snapshot store.Snapshot) error {
	encoded, found, err := snapshot.Get(metaKey(metaNonVoting))
	if err != nil || !found {
		return err
	}
	var list []store.Partition
	if err := decoding.Unmarshal(encoded, &list); err != nil {
		return fmt.Errorf("copies without a vote: %w", err)
	}
	n.list.Store(&list)
	return nil
}

// commit stores a new list together with a batch. The caller holds the lock.
func (n *nonVoting) commit(ctx context.Context, engine store.Engine, list []store.Partition, b store.Batch) error {
	b.Essential = true
	b.Put(metaKey(metaNonVoting), must(cbor.Marshal(list)))
	err := engine.Commit(ctx, &b)
	if err == nil {
		n.list.Store(&list)
	}
	return err
}

// after returns the list for a new placement. previous is nil on a new disk.
func (n *nonVoting) after(previous, next *placement) (list []store.Partition) {
	skips := previous != nil && !next.ring.View().Follows(previous.ring.View())
	for i, holds := range next.hold {
		p := store.Partition(i)
		if holds && (n.has(p) || previous == nil || !previous.hold[p] || skips && !previous.sets[p].equals(next.sets[p])) {
			list = append(list, p)
		}
	}
	return list
}

// runVoteChecks gives each copy its vote as soon as that is safe.
func (rp *readPath) runVoteChecks() {
	caughtUp, stop := rp.antiEntropy.progress.subscribe()
	defer stop()
	changed, stopRing := rp.ringChanged.subscribe()
	defer stopRing()
	for pause := minHealingPause; ; {
		var retry <-chan time.Time
		if rp.checkVotes() {
			retry = time.After(pause)
		}
		select {
		case <-retry:
			pause = min(2*pause, maxHealingPause)
		case <-changed:
			pause = minHealingPause
		case <-caughtUp:
		case <-rp.ctx.Done():
			return
		}
	}
}

// checkVotes checks the copies that have caught up, and reports whether any of them still has no vote.
func (rp *readPath) checkVotes() (areLeft bool) {
	place := rp.placement.Load()
	if place == nil {
		return false
	}
	isBehind := func(p store.Partition) bool { return !rp.partitions[p].ready() }
	due := slices.DeleteFunc(slices.Clone(rp.nonVoting.all()), isBehind)
	for ps := range slices.Chunk(due, wire.MaxVectors) {
		rest := rp.lackingVotersWrites(place, ps)
		if len(rest) > 0 && !rp.net.mayMissConfirmed() && rp.fetchFromAllButOne(place, rest) {
			rest = nil
		}
		safe := slices.DeleteFunc(slices.Clone(ps), func(p store.Partition) bool { return slices.Contains(rest, p) })
		if len(safe) > 0 {
			rp.grantVotes(place, safe)
		}
	}
	return slices.ContainsFunc(due, rp.nonVoting.has)
}

// lackingVotersWrites fetches from so many owners with a vote that the others are no majority. It returns the
// partitions for which that has failed.
func (rp *readPath) lackingVotersWrites(place *placement, ps []store.Partition) (rest []store.Partition) {
	var owners []p2p.NodeID
	for _, p := range ps {
		owners = append(owners, place.sets[p].owners...)
	}
	slices.Sort(owners)
	answers := rp.askInView(place, slices.Compact(owners), ps)
	for i, p := range ps {
		voters := 0
		for _, owner := range place.sets[p].owners {
			if a := answers[owner]; a != nil && a.ready(p) && a.votes(p) && rp.fetchAnswered(owner, a, i) {
				voters++
			}
		}
		if 2*voters < len(place.ring.Owners(p)) {
			rest = append(rest, p)
		}
	}
	return rest
}

// fetchFromAllButOne reports whether it has fetched what all members but one have. That one is no majority.
func (rp *readPath) fetchFromAllButOne(place *placement, ps []store.Partition) bool {
	for range 2 { // since a hint or a moved copy can pass from a node that answers late to one that has answered
		heard := 1
		for node, a := range rp.askInView(place, slices.Sorted(maps.Keys(place.members)), ps) {
			for i := range ps {
				if !rp.fetchAnswered(node, a, i) {
					return false
				}
			}
			heard++
		}
		if heard < len(place.members)-1 {
			return false
		}
	}
	return true
}

// askInView returns the answers of the other nodes that have the view of a placement.
func (rp *readPath) askInView(place *placement, nodes []p2p.NodeID, ps []store.Partition) map[p2p.NodeID]*answer {
	var (
		asking sync.WaitGroup
		mu     sync.Mutex
	)
	answers := map[p2p.NodeID]*answer{}
	for _, node := range nodes {
		if node == rp.cfg.Self || !rp.net.alive(node) {
			continue
		}
		asking.Go(func() {
			ctx, cancel := context.WithTimeout(rp.ctx, readAttempt)
			defer cancel()
			if a, err := rp.antiEntropy.exchangeVectors(ctx, node, ps); err == nil && rp.sharesView(ctx, place, node, a) {
				mu.Lock()
				defer mu.Unlock()
				answers[node] = a
			}
		})
	}
	asking.Wait()
	return answers
}

// sharesView reports whether a peer has answered under the view of a placement. If not, the two merge their views.
func (rp *readPath) sharesView(ctx context.Context, place *placement, peer p2p.NodeID, a *answer) bool {
	if a.reply.Ring == 0 || a.reply.Ring == place.ring.Digest() {
		return true
	}
	_ = rp.net.membership.Exchange(ctx, peer) // the caller asks again
	return false
}

// fetchAnswered reports whether this node has fetched a peer's writes of the ith partition in its answer.
func (rp *readPath) fetchAnswered(peer p2p.NodeID, a *answer, i int) bool {
	ctx, cancel := context.WithTimeout(rp.ctx, syncTimeout)
	defer cancel()
	p, theirs := a.partitions[i], a.vectors[i]
	return rp.fetchMissing(ctx, peer, p, theirs) == nil && rp.partitions[p].missing(theirs).Empty()
}

// grantVotes does nothing if the placement has changed.
func (rp *readPath) grantVotes(place *placement, ps []store.Partition) {
	defer rp.nonVoting.lock()()
	if rp.placement.Load() != place {
		return
	}
	isGranted := func(p store.Partition) bool { return slices.Contains(ps, p) }
	list := slices.DeleteFunc(slices.Clone(rp.nonVoting.all()), isGranted)
	if err := rp.nonVoting.commit(rp.ctx, rp.engine, list, store.Batch{}); err != nil {
		rp.log.Debug("could not store the votes of new copies", "error", err)
	}
}
