package membership

import (
	"errors"
	"time"

	"grapevine/store/ring"
)

// Polling intervals.
const (
	joinRetry        = 200 * time.Millisecond // for a member that has a view
	leaveRetry       = 250 * time.Millisecond // for others to take over
	attachmentsRetry = 50 * time.Millisecond  // for Config.Attachments to be ready
	idleRetry        = time.Minute            // while nothing is pending
)

// Found founds a cluster with this node as its only member. It fails if the node is in
// one.
func (mg *Manager) Found(cluster ring.Cluster) error {
	v := ring.NewView(cluster)
	v.Set(ring.Member{
		Node: mg.cfg.Self, Replica: mg.node.Replica(), State: ring.Active,
		Weight: mg.weight(0), Zone: mg.cfg.Zone, Epoch: 1,
	})
	mg.adopting <- struct{}{}
	defer func() { <-mg.adopting }()
	if mg.node.Ring() != nil {
		return ring.ErrOtherCluster
	}
	return mg.node.InstallFirst(v)
}

// LearnView waits until this node has a view. It returns false if the Manager's context ends first.
func (mg *Manager) LearnView() bool {
	for mg.node.Ring() == nil {
		if err := mg.askForView(); err != nil {
			mg.cfg.Log.Debug("no ring view yet", "error", err)
		}
		select {
		case <-time.After(joinRetry):
		case <-mg.ctx.Done():
			return false
		}
	}
	return true
}

// Run adds this node to the ring as a joining member, makes it active once it has caught up, and
// carries out Leave. It returns when the Manager's context ends. The store signals caughtUp when
// partitions have caught up, and changed when the view or its incarnation has changed.
func (mg *Manager) Run(caughtUp, changed <-chan struct{}) {
	for {
		again, err := mg.advance()
		if err != nil && mg.ctx.Err() == nil {
			mg.cfg.Log.Error("cannot update this node's ring entry", "error", err)
		}
		select {
		case <-caughtUp:
		case <-changed:
			mg.announce()
		case <-time.After(again):
		case <-mg.ctx.Done():
			return
		}
	}
}

// askForView asks the reachable members for their view until one returns it.
func (mg *Manager) askForView() error {
	if err := mg.cfg.Cluster.Find(mg.ctx); err != nil {
		return err
	}
	err := errors.New("no member reached")
	for _, m := range mg.cfg.Members.Members() {
		if m.ID == mg.cfg.Self || !m.Alive {
			continue
		}
		if err = mg.Exchange(mg.ctx, m.ID); err == nil {
			return nil
		}
	}
	return err
}

// advance makes this node's next state transition in the ring if it is due, and returns when to
// check again.
func (mg *Manager) advance() (again time.Duration, err error) {
	mg.advancing <- struct{}{}
	defer func() { <-mg.advancing }()
	v := mg.View()
	m, ok := v.Member(mg.cfg.Self)
	replica := mg.node.Replica()
	switch {
	case mg.cfg.Edge && (!ok || m.State == ring.Gone):
		return idleRetry, nil
	case !ok:
		m = ring.Member{Node: mg.cfg.Self, State: ring.Joining, Epoch: 1}
		mg.describe(&m)
	case mg.leaving.begun() && m.State == ring.Gone:
		return leaveRetry, mg.finishLeaving()
	case m.State == ring.Gone:
		mg.cfg.Log.Info("this node was forgotten; rejoining")
		m.State, m.Epoch = ring.Joining, m.Epoch+1
		mg.describe(&m)
	case m.State == ring.Leaving:
		mg.leaving.begin()
		if !mg.successorsReady(v) {
			return leaveRetry, nil
		}
		m.State = ring.Gone
		mg.cfg.Log.Info("handoff complete: no longer in the ring")
	case m.Replica != replica || m.Weight != mg.weight(m.Weight) || m.Zone != mg.cfg.Zone:
		mg.cfg.Log.Info("updating this node's ring entry", "replica", replica, "weight", mg.weight(m.Weight), "zone", mg.cfg.Zone,
			"old weight", m.Weight, "old zone", m.Zone)
		m.Epoch++
		mg.describe(&m)
	case m.State == ring.Joining && mg.node.CaughtUp():
		if !mg.cfg.Attachments.Ready(mg.node.Ring()) {
			return attachmentsRetry, nil
		}
		m.State = ring.Active
		mg.cfg.Log.Info("caught up: active in the ring")
	default:
		return idleRetry, nil
	}
	v.Set(m)
	return idleRetry, mg.adopt(v)
}

// describe sets the fields of a ring entry that come from this node.
func (mg *Manager) describe(m *ring.Member) {
	m.Replica, m.Weight, m.Zone = mg.node.Replica(), mg.weight(m.Weight), mg.cfg.Zone
}

// weight returns the weight that this node should have.
func (mg *Manager) weight(current uint32) uint32 {
	if mg.cfg.AutoWeight != nil {
		return mg.cfg.AutoWeight(current)
	}
	return mg.cfg.Weight
}

// Active reports whether this node is an active member that has caught up, or an edge node
// that knows the ring.
func (mg *Manager) Active() bool {
	v := mg.View()
	if v == nil {
		return false
	}
	m, ok := v.Member(mg.cfg.Self)
	if mg.cfg.Edge && (!ok || m.State == ring.Gone) {
		return true
	}
	return ok && m.State == ring.Active && mg.node.CaughtUp()
}
