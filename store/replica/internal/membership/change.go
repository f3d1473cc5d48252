package membership

import (
	"maps"
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// SetCopies announces a new number of copies.
func (mg *Manager) SetCopies(n int) error {
	v := mg.View()
	if v == nil {
		return store.ErrUnavailable
	}
	v.AnnounceCopies(n)
	return mg.adopt(v)
}

// IsPrepared reports whether this node has the rows and attachments of all partitions that it is to own.
// A leaving node collects no attachments, since it would hand them over again.
func (mg *Manager) IsPrepared() bool {
	return mg.node.CaughtUp() && (mg.leaving.begun() || mg.cfg.Attachments.Ready(mg.node.Ring()))
}

// completeChanges completes one of the pending changes for which the new owners are prepared, and
// returns when to check again.
func (mg *Manager) completeChanges(now *ring.Ring) (again time.Duration, err error) {
	v := now.View()
	self, _ := v.Member(mg.cfg.Self)
	if self.State == ring.Joining && !mg.node.CaughtUp() {
		return idleRetry, nil // without computing a placement for each partition that has caught up
	}
	for _, next := range mg.outcomes(v) {
		if mg.isReady(mg.planned.of(mg.cfg.Self, now, next)) {
			mg.logCompleted(v, next)
			return idleRetry, mg.adopt(next)
		}
	}
	isChanging := func(m ring.Member) bool { return m.Changing && m.Pending() }
	switch {
	case self.State == ring.Joining:
		return attachmentsRetry, nil
	case self.Pending() || v.NextCopies() != 0 || slices.ContainsFunc(v.Members(), isChanging):
		return changeRetry, nil // a change becomes this node's when another node dies
	}
	return idleRetry, nil
}

// outcomes returns the view that results from each change that this node is to complete. A member completes its own.
// The first reachable one completes the others. If two nodes do so, they make the same entries.
func (mg *Manager) outcomes(v *ring.View) (out []*ring.View) {
	with := func(change func(*ring.View)) {
		next := v.Clone()
		if change(next); next.Digest() != v.Digest() {
			out = append(out, next)
		}
	}
	members := v.Members()
	self, _ := v.Member(mg.cfg.Self)
	with(func(next *ring.View) { next.Set(self.Complete()) })
	precedes := func(m ring.Member) bool { return m.Node < self.Node && m.State == ring.Active && mg.node.Alive(m.Node) }
	if slices.ContainsFunc(members, precedes) {
		return out
	}
	with((*ring.View).CompleteCopies)
	with(func(next *ring.View) { // together, or each could wait for another as its successor
		for _, m := range members {
			if m.Changing && m.Next.Weight == 0 && !mg.node.Alive(m.Node) {
				next.Set(m.Complete())
			}
		}
	})
	return out
}

// plan says what a change waits for.
type plan struct {
	next *ring.Ring
	// awaited has the partitions with which each node must have caught up.
	awaited map[p2p.NodeID][]store.Partition
	departs bool // this node leaves the ring
	orphans bool // a partition would lose its last owner
}

// newPlan awaits the new owners of each partition. If the partition is to have fewer copies, or this node's disk is
// to go, it also awaits the peers that remain, or a write could be left on fewer disks than it was.
func newPlan(self p2p.NodeID, now, next *ring.Ring) *plan {
	m, _ := next.View().Member(self)
	pl := &plan{next: next, awaited: map[p2p.NodeID][]store.Partition{}, departs: m.State == ring.Gone}
	for i := range now.Partitions() {
		p := store.Partition(i)
		shrinks := len(next.Owners(p)) < len(now.Owners(p))
		pl.orphans = pl.orphans || shrinks && len(next.Owners(p)) == 0
		for _, o := range next.Owners(p) {
			remains := o != self && (shrinks || pl.departs && now.Owns(self, p))
			if !now.Owns(o, p) || remains {
				pl.awaited[o] = append(pl.awaited[o], p)
			}
		}
	}
	return pl
}

// isReady reports whether a change may be completed.
func (mg *Manager) isReady(pl *plan) bool {
	nodes := slices.Sorted(maps.Keys(pl.awaited))
	isUnprepared := func(node p2p.NodeID) bool {
		if node == mg.cfg.Self {
			return !mg.IsPrepared()
		}
		return !mg.node.Alive(node) || !mg.node.PeerIsPrepared(node, pl.awaited[node])
	}
	if pl.orphans || slices.ContainsFunc(nodes, isUnprepared) {
		return false
	}
	return !pl.departs || mg.cfg.Attachments.HandedOver(pl.next, false)
}

// plans keeps the plans for one view, since a placement is too costly to compute at every poll.
type plans struct {
	view      uint64
	byOutcome map[uint64]*plan
}

func (ps *plans) of(self p2p.NodeID, now *ring.Ring, next *ring.View) *plan {
	const limit = 8 // outcomes also depend on who is alive
	if ps.view != now.Digest() || ps.byOutcome == nil || len(ps.byOutcome) >= limit {
		*ps = plans{now.Digest(), map[uint64]*plan{}}
	}
	outcome := next.Digest()
	if ps.byOutcome[outcome] == nil {
		ps.byOutcome[outcome] = newPlan(self, now, ring.New(next))
	}
	return ps.byOutcome[outcome]
}

func (mg *Manager) logCompleted(v, next *ring.View) {
	if copies := next.Cluster().Copies; copies != v.Cluster().Copies {
		mg.cfg.Log.Info("the new number of copies is in effect", "copies", copies)
	}
	for _, m := range next.Members() {
		switch old, _ := v.Member(m.Node); {
		case m == old:
		case m.Node != mg.cfg.Self:
			mg.cfg.Log.Info("the copies of a node that is down have been made up", "node", m.Node.Short())
		case old.Changing:
			mg.cfg.Log.Info("this node's new weight and zone are in effect", "weight", m.Weight, "zone", m.Zone)
		case m.State == ring.Gone:
			mg.cfg.Log.Info("handoff complete: no longer in the ring")
		default:
			mg.cfg.Log.Info("caught up: active in the ring")
		}
	}
}
