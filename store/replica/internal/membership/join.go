package membership

import (
	"errors"
	"time"

	"grapevine/store/ring"
)

// Polling intervals.
const (
	joinRetry        = 200 * time.Millisecond // for a member that has a view
	changeRetry      = 250 * time.Millisecond // for others to take over
	attachmentsRetry = 50 * time.Millisecond  // for Config.Attachments to be ready
	idleRetry        = time.Minute            // while nothing is pending
)

// Found founds a cluster with this node as its only member. It fails if the node is in
// one.
func (mg *Manager) Found(cluster ring.Cluster) error {
	v := ring.NewView(cluster)
	v.Set(mg.entry(ring.Member{Node: mg.cfg.Self}, ring.Active))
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

// Run keeps this node's entry up to date, and completes the changes that are its own to
// complete. It returns when the Manager's context ends. The store signals caughtUp when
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

// advance takes the next step that is due, and returns when to check again.
func (mg *Manager) advance() (again time.Duration, err error) {
	mg.advancing <- struct{}{}
	defer func() { <-mg.advancing }()
	now := mg.node.Ring()
	v := now.View()
	m, ok := v.Member(mg.cfg.Self)
	switch {
	case mg.cfg.Edge && (!ok || m.State == ring.Gone):
		return idleRetry, nil
	case !ok:
		m = mg.entry(ring.Member{Node: mg.cfg.Self}, ring.Joining)
	case mg.leaving.begun() && m.State == ring.Gone:
		return changeRetry, mg.finishLeaving()
	case m.State == ring.Gone:
		mg.cfg.Log.Info("this node was forgotten; rejoining")
		m = mg.entry(m, ring.Joining)
	case m.State == ring.Leaving:
		mg.leaving.begin()
		return mg.completeChanges(now)
	case m.Replica != mg.node.Replica():
		mg.cfg.Log.Info("updating this node's ring entry", "replica", mg.node.Replica())
		m.Replica, m.Epoch = mg.node.Replica(), m.Epoch+1
	case m.Target() != mg.role(m):
		m = mg.withNewRole(m)
	default:
		return mg.completeChanges(now)
	}
	v.Set(m)
	return idleRetry, mg.adopt(v)
}

// entry returns this node's entry in a new epoch, with its role in effect.
func (mg *Manager) entry(old ring.Member, state ring.State) ring.Member {
	role := mg.role(old)
	return ring.Member{
		Node: old.Node, Replica: mg.node.Replica(), State: state,
		Weight: role.Weight, Zone: role.Zone, Epoch: old.Epoch + 1,
	}
}

// withNewRole announces the role that this node should have. A joining node owns nothing yet, so it need not.
func (mg *Manager) withNewRole(m ring.Member) ring.Member {
	role := mg.role(m)
	mg.cfg.Log.Info("updating this node's ring entry", "weight", role.Weight, "zone", role.Zone,
		"old weight", m.Weight, "old zone", m.Zone)
	if m.State == ring.Joining {
		return mg.entry(m, m.State)
	}
	return m.Announce(role)
}

// role returns the role that this node should have.
func (mg *Manager) role(m ring.Member) ring.Role {
	return ring.Role{Weight: mg.weight(m.Target().Weight), Zone: mg.cfg.Zone}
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
