package replica

import (
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// The ring can change without a majority of a partition's owners, which may go on confirming writes among themselves.
// So after a change, no copy has a vote until it has ruled that out. See "Strong consistency" in DESIGN.md.

const (
	// The pause between two checks doubles from minVotePause to maxVotePause.
	minVotePause, maxVotePause = 50 * time.Millisecond, time.Second
	// maxVoteChecks limits the checks that run at once, each for up to wire.MaxVectors partitions.
	maxVoteChecks = 4
)

// lacksVote reports whether this node owns a partition, but counts for no majority yet.
func (b *base) lacksVote(place *placement, p store.Partition) bool {
	return place.own[p] && !b.histories.of(p).allowsVote()
}

// runVoteChecks gives each copy its vote as soon as that is safe.
func (rp *readPath) runVoteChecks() {
	caughtUp, stop := rp.antiEntropy.progress.subscribe()
	defer stop()
	changed, stopRing := rp.ringChanged.subscribe()
	defer stopRing()
	for pause := minVotePause; ; {
		var retry <-chan time.Time
		if rp.checkAllVotes() {
			retry = time.After(pause)
		}
		select {
		case <-retry:
			pause = min(2*pause, maxVotePause)
		case <-changed:
			pause = minVotePause
		case <-caughtUp:
		case <-rp.ctx.Done():
			return
		}
	}
}

// AwaitedOwners returns the past owners without whose answers some copies on this node get no vote.
func (rp *readPath) AwaitedOwners() []p2p.NodeID {
	if nodes := rp.awaitedOwners.Load(); nodes != nil {
		return *nodes
	}
	return nil
}

// checkAllVotes reports whether any partitions are left to check.
func (rp *readPath) checkAllVotes() (areLeft bool) {
	place := rp.placement.Load()
	if place == nil {
		return false
	}
	chunks := slices.Collect(slices.Chunk(rp.votesToCheck(place), wire.MaxVectors))
	awaited := make([][]p2p.NodeID, len(chunks))
	var checking errgroup.Group
	checking.SetLimit(maxVoteChecks)
	for i, ps := range chunks {
		checking.Go(func() (err error) {
			awaited[i], err = rp.checkVotes(place, ps)
			return err
		})
	}
	if err := checking.Wait(); err != nil {
		rp.log.Debug("could not store the votes of copies", "error", err)
	}
	rp.awaitedOwners.Store(new(slices.Compact(slices.Sorted(slices.Values(slices.Concat(awaited...))))))
	return len(rp.votesToCheck(place)) > 0
}

// votesToCheck returns the partitions in which this node has caught up and lacks its vote, or may be a past owner.
func (rp *readPath) votesToCheck(place *placement) (ps []store.Partition) {
	for i, owns := range place.own {
		p, h := store.Partition(i), rp.histories.of(store.Partition(i))
		if owns && !h.allowsVote() && rp.partitions[p].ready() || !owns && (h.IsWiped || h.names(rp.cfg.Self)) {
			ps = append(ps, p)
		}
	}
	return ps
}

// checkVotes ends the histories of those partitions whose past owners are out of the way. It returns the others.
func (rp *readPath) checkVotes(place *placement, ps []store.Partition) (awaited []p2p.NodeID, _ error) {
	heard, changed := rp.askPastOwners(place, ps), map[store.Partition]history{}
	for i, p := range ps {
		if !place.own[p] {
			if majorityVotes(place, heard, p) {
				changed[p] = history{Since: rp.histories.of(p).Since, Past: []pastOwners{place.ownersOf(p)}}
			}
			continue
		}
		missing := rp.missingOwners(place, heard, i, p)
		if awaited = append(awaited, missing...); len(missing) == 0 && rp.inherit(heard, i, p) {
			changed[p] = history{Since: place.height}
		}
	}
	defer rp.histories.lock()()
	if len(changed) == 0 || rp.placement.Load() != place {
		return awaited, nil
	}
	return awaited, rp.histories.commit(rp.ctx, rp.engine, changed, store.Batch{})
}

// askPastOwners asks the owners of some partitions, the past owners that any answer names, and so on. It returns the
// answers under the view of a placement, including this node's.
func (rp *readPath) askPastOwners(place *placement, ps []store.Partition) answers {
	request := vecsRequest{Partitions: ps, Histories: true}
	heard, asked := answers{rp.cfg.Self: rp.ownAnswer(request)}, map[p2p.NodeID]bool{rp.cfg.Self: true}
	for {
		var next []p2p.NodeID
		for i, p := range ps {
			for _, node := range slices.Concat(possibleOwners(place, heard, i, p)...) {
				if !asked[node] && rp.net.alive(node) {
					asked[node], next = true, append(next, node)
				}
			}
		}
		if len(next) == 0 {
			return heard
		}
		ctx, cancel := context.WithTimeout(rp.ctx, readAttempt)
		answered, _ := rp.askEach(ctx, next, request) // the others count as missing
		for node, a := range answered {
			if rp.sharesView(ctx, place, node, a) {
				heard[node] = a
			}
		}
		cancel()
	}
}

// possibleOwners returns the sets of owners that may have confirmed writes of the ith partition of some answers since a
// copy has last got its vote. If most of one set have lost their histories, any member may have succeeded them.
func possibleOwners(place *placement, heard answers, i int, p store.Partition) [][]p2p.NodeID {
	var since ring.Height
	for _, a := range heard {
		if h := a.history(i); h.Since.Compare(since) > 0 {
			since = h.Since
		}
	}
	sets := [][]p2p.NodeID{place.ownersOf(p).Nodes}
	for _, a := range heard {
		for _, past := range a.history(i).Past {
			if past.Until.Compare(since) >= 0 {
				sets = append(sets, past.Nodes)
			}
		}
	}
	isLost := func(node p2p.NodeID) bool {
		a := heard[node]
		return a == nil && !place.members[node] || a != nil && a.history(i).IsWiped
	}
	if slices.ContainsFunc(sets, func(owners []p2p.NodeID) bool { return most(owners, isLost) }) {
		sets = append(sets, slices.Sorted(maps.Keys(place.members)))
	}
	slices.SortFunc(sets, slices.Compare)
	return slices.CompactFunc(sets, slices.Equal)
}

// missingOwners returns the possible owners of the ith partition that may have confirmed writes without the nodes that
// have answered, or may go on doing so. It leaves out the sets of which a majority has answered.
func (rp *readPath) missingOwners(place *placement, heard answers, i int, p store.Partition) (missing []p2p.NodeID) {
	if majorityVotes(place, heard, p) {
		return nil
	}
	isOutOfTheWay := func(node p2p.NodeID) bool {
		return heard[node] != nil || !place.members[node] && !rp.net.handsOver(place.ring.Member(node))
	}
	for _, owners := range possibleOwners(place, heard, i, p) {
		remembers := func(node p2p.NodeID) bool { return heard[node] != nil && heard[node].remembers(place, i, owners) }
		if !most(owners, remembers) {
			missing = append(missing, slices.DeleteFunc(slices.Clone(owners), isOutOfTheWay)...)
		}
	}
	return missing
}

// inherit fetches the writes and the last votes of the ith partition in some answers, and reports whether it has.
func (rp *readPath) inherit(heard answers, i int, p store.Partition) bool {
	ctx, cancel := context.WithTimeout(rp.ctx, syncTimeout)
	defer cancel()
	for _, node := range slices.Sorted(maps.Keys(heard)) {
		a := heard[node]
		if rp.fetchMissing(ctx, node, p, a.vectors[i]) != nil || !rp.partitions[p].missing(a.vectors[i]).Empty() {
			return false
		}
		if i < len(a.reply.LastVotes) {
			rp.partitions[p].ballot.inherit(a.reply.LastVotes[i], a.received.Sub(rp.started))
		}
	}
	return true
}

// remembers reports whether one of some owners of the ith partition has all that it has done as one of them.
func (a *answer) remembers(place *placement, i int, owners []p2p.NodeID) bool {
	h := a.history(i)
	isSame := func(past pastOwners) bool { return slices.Equal(past.Nodes, owners) }
	isOlderBuild := a.reply.Histories == nil
	return isOlderBuild || !h.IsWiped && (isSame(place.ownersOf(a.partitions[i])) || slices.ContainsFunc(h.Past, isSame))
}

// majorityVotes reports whether most owners of a partition have their votes.
func majorityVotes(place *placement, heard answers, p store.Partition) bool {
	votes := func(node p2p.NodeID) bool { return heard[node] != nil && heard[node].votes(p) }
	return most(place.ring.Owners(p), votes)
}

// most reports whether more than half of some nodes satisfy a condition.
func most(nodes []p2p.NodeID, satisfies func(p2p.NodeID) bool) bool {
	n := 0
	for _, node := range nodes {
		n += one(satisfies(node))
	}
	return 2*n > len(nodes)
}

// sharesView reports whether a peer has answered under the view of a placement. If not, the two merge their views.
func (rp *readPath) sharesView(ctx context.Context, place *placement, peer p2p.NodeID, a *answer) bool {
	if a.reply.Ring == 0 || a.reply.Ring == place.ring.Digest() {
		return true
	}
	_ = rp.net.membership.Exchange(ctx, peer) // the caller asks again
	return false
}
