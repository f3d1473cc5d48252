package membership

import (
	"context"
	"errors"
	"slices"
	"sync"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// Errors of the methods that change the ring.
var (
	ErrLastMember    = errors.New("replica: the only active member of a cluster cannot leave it")
	ErrGone          = errors.New("replica: the node is no longer in the ring")
	ErrAlive         = errors.New("replica: the node is alive: it can leave by itself")
	ErrUnknownMember = errors.New("replica: no such member of the ring")
)

// leaving records whether this process is to leave the ring, and whether it has.
type leaving struct {
	mu     sync.Mutex
	wanted bool
	done   bool
	left   chan struct{} // closed when done
}

func (l *leaving) begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wanted = true
}

func (l *leaving) cancel() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wanted = false
}

func (l *leaving) begun() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wanted
}

func (l *leaving) finish() (first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if first = !l.done; first {
		l.done = true
		close(l.left)
	}
	return first
}

// Leave begins to hand this node's data over to others; the node leaves when they have
// it. Leave returns ErrLastMember if no other member can take the data, and does nothing
// if the node is already leaving.
func (mg *Manager) Leave() error {
	v := mg.View()
	if v == nil {
		return store.ErrUnavailable
	}
	m, ok := v.Member(mg.cfg.Self)
	if !ok || m.State >= ring.Leaving {
		return nil
	}
	isOther := func(o ring.Member) bool { return o.Node != mg.cfg.Self && o.State == ring.Active }
	if !slices.ContainsFunc(v.Members(), isOther) {
		return ErrLastMember
	}
	mg.leaving.begin()
	m = m.Announce(m.Role()) // cancels a new role
	m.State = ring.Leaving
	v.Set(m)
	return mg.adopt(v)
}

// Stay cancels Leave. A leaving member still owns its partitions, so it is active again at once.
// Stay does nothing if the node is not leaving, and returns ErrGone if it is too late.
func (mg *Manager) Stay(ctx context.Context) error {
	select {
	case mg.advancing <- struct{}{}:
		defer func() { <-mg.advancing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	v := mg.View()
	if v == nil {
		return store.ErrUnavailable
	}
	m, ok := v.Member(mg.cfg.Self)
	switch {
	case !ok || m.State < ring.Leaving:
		return nil
	case m.State == ring.Gone:
		return ErrGone
	}
	m.State, m.Epoch = ring.Active, m.Epoch+1
	v.Set(m)
	mg.leaving.cancel()
	mg.cfg.Attachments.Stay()
	return mg.adopt(v)
}

// Leaving reports whether this node has begun to leave the ring.
func (mg *Manager) Leaving() bool { return mg.leaving.begun() }

// Left returns a channel that is closed when this node has left the ring and the
// owners have confirmed that they have all its data. The process may then end.
func (mg *Manager) Left() <-chan struct{} { return mg.leaving.left }

// Forget removes a dead member from the ring. Others take over its partitions from the
// remaining copies. If the member returns, it joins again with its data. Forget returns
// ErrUnknownMember for an unknown node and ErrAlive for a reachable one.
//
// It takes no partition from a node that could serve it meanwhile, so it is complete at once.
func (mg *Manager) Forget(id p2p.NodeID) error {
	return mg.changeDead(id, func(m ring.Member) ring.Member {
		m.State = ring.Gone
		return m
	})
}

// Replace announces a weight of 0 for a dead member, so that others make up its copies. If the member
// returns, it announces its own weight again. Replace returns the errors of Forget.
func (mg *Manager) Replace(id p2p.NodeID) error {
	return mg.changeDead(id, func(m ring.Member) ring.Member { return m.Announce(ring.Role{Zone: m.Zone}) })
}

func (mg *Manager) changeDead(id p2p.NodeID, change func(ring.Member) ring.Member) error {
	v := mg.View()
	if v == nil {
		return store.ErrUnavailable
	}
	m, ok := v.Member(id)
	switch {
	case !ok:
		return ErrUnknownMember
	case mg.node.Alive(id):
		return ErrAlive
	case m.State == ring.Gone:
		return nil
	}
	v.Set(change(m))
	return mg.adopt(v)
}

// finishLeaving closes Left when the owners have everything that is stored here and at
// least one other member has the view in which this node is gone, since gossip may have
// lost it. This node no longer coordinates writes; it waits for those in
// progress.
func (mg *Manager) finishLeaving() error {
	if err := mg.node.FinishWrites(); err != nil {
		return err
	}
	heard := func(m ring.Member) bool {
		return m.Node != mg.cfg.Self && mg.node.Alive(m.Node) && mg.Exchange(mg.ctx, m.Node) == nil
	}
	if !slices.ContainsFunc(mg.View().Members(), heard) || !mg.node.HandedOver() || !mg.cfg.Attachments.HandedOver(mg.node.Ring(), true) {
		return nil
	}
	if mg.leaving.finish() {
		mg.cfg.Log.Info("left the cluster: the new owners have all of this node's data")
	}
	return nil
}
