package replica

import (
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/ring"
)

// Leads reports whether this node is the first reachable owner of a partition.
func (nw *network) Leads(p store.Partition) bool { return nw.isLeader(nw.cfg.Self, p) }

func (nw *network) isLeader(node p2p.NodeID, p store.Partition) bool {
	place := nw.placement.Load()
	if place == nil {
		return false
	}
	owners := place.ring.Owners(p)
	i := slices.IndexFunc(owners, nw.alive)
	return i >= 0 && owners[i] == node
}

// steadyAfter is how long catching up may take to begin once a peer becomes reachable.
const steadyAfter = 10 * time.Second

// Steady reports whether all members are reachable, none is handing over its last writes, and within steadyAfter
// neither reachability nor the ring has changed, and no request has met a ban.
func (nw *network) Steady() bool {
	disturbed := time.Duration(max(nw.topologyChanged.Load(), nw.lastBan.Load()))
	unchanged := time.Since(nw.started)-disturbed >= steadyAfter
	return unchanged && nw.noMember(func(m ring.Member) bool { return nw.isMissing(m) || nw.handsOver(m) })
}

// handsOver reports whether a member is gone from the ring but still runs, which it does until the owners have
// all its writes. Reads no longer ask it. It may also have returned as an edge node, which has no data.
func (nw *network) handsOver(m ring.Member) bool {
	isEdge := func(known p2p.Member) bool { return known.ID == m.Node && known.Edge }
	return m.State == ring.Gone && nw.cfg.Members.Alive(m.Node) && !slices.ContainsFunc(nw.cfg.Members.Members(), isEdge)
}

// reachesAll reports whether all members are reachable.
func (nw *network) reachesAll() bool { return nw.noMember(nw.isMissing) }

func (nw *network) isMissing(m ring.Member) bool { return m.State != ring.Gone && !nw.alive(m.Node) }

// noMember reports whether the ring is known, and none of its members matches.
func (nw *network) noMember(matches func(ring.Member) bool) bool {
	place := nw.placement.Load()
	return place != nil && !slices.ContainsFunc(place.ring.View().Members(), matches)
}

// StableFor returns the time since the ring or the reachability of a member last changed.
func (nw *network) StableFor() time.Duration {
	return time.Since(nw.started) - time.Duration(max(nw.topologyChanged.Load(), nw.peerLost.Load()))
}

// FailureIsFresh reports whether the failure that a read has met was just noticed, or is not noticed yet.
func (nw *network) FailureIsFresh() bool { return nw.StableFor() < retryTime || nw.reachesAll() }

// outages remembers when peers that have returned were unreachable, by the monotonic clock.
type outages struct {
	mu   sync.Mutex
	lost map[p2p.NodeID]time.Time // since when; zero for those that are reachable, and absent for those that never were
	past []outage                 // oldest first
	last time.Time                // when a peer was last lost, or returned
	loss time.Time                // when one was last lost
}

type outage struct{ began, ended time.Time }

const maxOutages = 256

func (o *outages) note(peer p2p.NodeID, isReachable bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.lost == nil {
		o.lost = map[p2p.NodeID]time.Time{}
	}
	switch began, isKnown := o.lost[peer]; {
	case !isReachable && isKnown && began.IsZero():
		o.lost[peer], o.last, o.loss = time.Now(), time.Now(), time.Now()
	case isReachable && !began.IsZero():
		o.lost[peer], o.last = time.Time{}, time.Now()
		o.past = append(o.past[max(len(o.past)-maxOutages+1, 0):], outage{began, time.Now()})
	case isReachable:
		o.lost[peer] = time.Time{}
	}
}

func (o *outages) lastLoss() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.loss
}

// noteOutages records which members have been lost, or have returned.
func (nw *network) noteOutages() {
	if place := nw.placement.Load(); place != nil {
		for _, m := range place.ring.View().Members() {
			nw.outages.note(m.Node, nw.alive(m.Node))
		}
	}
}

// settleTime is usually enough for the owners to compare their partitions, which they do every second during a
// failure, and for fan-out to follow.
const settleTime = 2 * time.Second

// isSettled reports whether no peer was lost or has returned within settleTime.
func (nw *network) isSettled() bool {
	nw.noteOutages() // runWatch may not have run since
	nw.outages.mu.Lock()
	defer nw.outages.mu.Unlock()
	return time.Since(nw.outages.last) >= settleTime
}

// HadOutage reports whether a peer that was already unreachable some time ago has returned within another time.
func (nw *network) HadOutage(ago, within time.Duration) bool {
	nw.outages.mu.Lock()
	defer nw.outages.mu.Unlock()
	return slices.ContainsFunc(nw.outages.past, func(o outage) bool {
		return time.Since(o.began) > ago && time.Since(o.ended) < within
	})
}

func (nw *network) noteTopologyChange() { nw.topologyChanged.Store(int64(time.Since(nw.started))) }

// alive reports whether a node can be reached, directly or through a relay.
func (nw *network) alive(id p2p.NodeID) bool {
	return id == nw.cfg.Self || nw.links.Reachable(id) && (!fault.SkipRelay.IsOn() || nw.links.Via(id) == "")
}

// isLost reports whether a node has been unreachable for long enough that a request should not wait for it.
func (nw *network) isLost(id p2p.NodeID) bool { return !nw.alive(id) && nw.StableFor() > retryTime }

// linked reports whether a node can be reached without a relay. Client reads prefer such owners:
// this node can relay between any two of them, so they all have the same writes within seconds.
func (nw *network) linked(id p2p.NodeID) bool { return nw.alive(id) && nw.links.Via(id) == "" }

// needsRoute reports whether a node is a member of the ring, which is worth reaching through a relay even
// while it is believed dead.
func (nw *network) needsRoute(id p2p.NodeID) bool {
	place := nw.placement.Load()
	return place != nil && place.members[id]
}

// anyOwner reports whether any owner of a partition is believed alive.
func (nw *network) anyOwner(p store.Partition) bool {
	place := nw.placement.Load()
	if place == nil {
		return false
	}
	return place.own[p] || slices.ContainsFunc(place.sets[p].owners, nw.alive)
}

// peers returns the reachable members of the ring except this node.
func (nw *network) peers() []p2p.NodeID {
	var out []p2p.NodeID
	for _, m := range nw.placement.Load().ring.View().Members() {
		if m.Node != nw.cfg.Self && nw.alive(m.Node) {
			out = append(out, m.Node)
		}
	}
	return out
}

// runWatch reacts when members become reachable or unreachable. It calls recount, so that waiting
// writes count their copies again, syncs immediately with a peer that has returned or has a new route,
// and looks for relays to members that are believed dead.
func (nw *network) runWatch(recount func()) {
	select {
	case <-nw.known:
	case <-nw.ctx.Done():
		return
	}
	updates, stop := nw.cfg.Members.Updates()
	defer stop()
	rerouted, unsubscribe := nw.rerouted.subscribe()
	defer unsubscribe()
	ringChanged, unsubscribe := nw.ringChanged.subscribe()
	defer unsubscribe()
	relayed := map[p2p.NodeID]bool{} // keyed by the reachable peers
	for {
		for _, m := range nw.placement.Load().ring.View().Members() {
			wasRelayed, was := relayed[m.Node]
			isRelayed, is := nw.links.Via(m.Node) != "", m.Node != nw.cfg.Self && nw.alive(m.Node)
			if is && (!was || isRelayed && !wasRelayed) {
				nw.noteTopologyChange()
				nw.kicks.peer(m.Node)
			}
			if was != is {
				nw.livenessChanges.Add(1)
			}
			if was && !is {
				nw.peerLost.Store(int64(time.Since(nw.started)))
			}
			if relayed[m.Node] = isRelayed; !is {
				delete(relayed, m.Node)
			}
			if !is && nw.needsRoute(m.Node) {
				nw.links.Watch(m.Node)
			}
		}
		nw.noteOutages()
		recount()
		select {
		case <-updates:
		case <-rerouted:
		case <-ringChanged:
		case <-nw.ctx.Done():
			return
		}
	}
}
