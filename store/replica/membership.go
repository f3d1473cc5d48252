package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

const (
	ringTopic   = "ring"
	joinRetry   = 200 * time.Millisecond
	ringTimeout = 2 * time.Second
)

// viewNow returns a copy of the ring view, or nil before this node has joined.
func (s *Store) viewNow() *ring.View {
	v := s.view.Load()
	if v == nil {
		return nil
	}
	return v.Clone()
}

// adopt merges a view into this node's. It makes the result durable before it acts on it
// and announces it.
func (s *Store) adopt(v *ring.View) error {
	select {
	case s.adopting <- struct{}{}:
		defer func() { <-s.adopting }()
	case <-s.ctx.Done():
		return store.ErrEngineClosed
	}
	merged := v.Clone()
	if mine := s.viewNow(); mine != nil {
		changed, err := mine.Merge(v)
		if err != nil || !changed {
			return err
		}
		merged = mine
	}
	var b store.Batch
	b.Put(metaKey(metaView), merged.Append(nil))
	if err := s.engine.Commit(s.ctx, &b); err != nil {
		return fmt.Errorf("ring view: %w", err)
	}
	return s.install(merged)
}

// install makes a durable view the current one. The caller holds adopting.
func (s *Store) install(v *ring.View) error {
	next := newPlacement(ring.New(v), s.cfg.Self)
	previous := s.placement.Load()
	if previous == nil {
		if err := s.loadPartitions(next); err != nil {
			return err
		}
	} else {
		s.forgetDisks(previous.ring.View(), v)
		s.loseTrust(previous, next)
	}
	s.view.Store(v)
	s.placement.Store(next)
	if err := s.topics.follow(next); err != nil {
		return fmt.Errorf("topics: %w", err)
	}
	s.shake()
	s.outbox.recheck()
	s.ringChanged.raise()
	if previous == nil {
		close(s.known)
	}
	s.kickSync("")
	return nil
}

// loseTrust stops reads from partitions that this node did not store until now.
func (s *Store) loseTrust(previous, next *placement) {
	for i, p := range s.partitions {
		if next.hold[i] && !previous.hold[i] {
			p.fallBehind()
		}
	}
}

// forgetDisks discards what was known of the disks of members that have left or have a
// new disk.
func (s *Store) forgetDisks(previous, next *ring.View) {
	for _, m := range next.Members() {
		old, known := previous.Member(m.Node)
		if m.State != ring.Gone && (!known || old.Replica == m.Replica && old.State != ring.Gone) {
			continue
		}
		for _, p := range s.partitions {
			p.forget(m.Node)
		}
	}
}

// announceRing publishes a changed view to all members. If a message is lost, the digests
// in later exchanges reveal the difference.
func (s *Store) announceRing() {
	if v := s.viewNow(); v != nil {
		if err := s.ringGossip.Publish(s.ctx, v.Append(nil)); err != nil && s.ctx.Err() == nil {
			s.log.Debug("ring view not published", "error", err)
		}
	}
}

func (s *Store) receiveRing(from p2p.NodeID, message []byte) {
	v, _, err := ring.ConsumeView(message)
	if err != nil {
		_ = s.malformed(from, err) // a published message has no reply
		return
	}
	if s.viewNow() == nil {
		return // not joined: the view is requested explicitly
	}
	if err := s.adopt(v); err != nil {
		s.log.Warn("rejected a peer's ring view", "error", err)
	}
}

// handleRing merges the caller's view, if it has one, and returns this node's.
func (s *Store) handleRing(_ context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
	mine := s.viewNow()
	if mine == nil {
		return nil, wireError(store.ErrUnavailable)
	}
	if len(request) == 0 {
		return mine.Append(nil), nil
	}
	v, _, err := ring.ConsumeView(request)
	if err != nil {
		return nil, s.malformed(from, err)
	}
	if err := s.adopt(v); err != nil {
		return nil, &p2p.RemoteError{Code: "other-cluster", Message: err.Error()}
	}
	return s.viewNow().Append(nil), nil
}

// exchangeRing merges this node's view with a peer's on both sides.
func (s *Store) exchangeRing(ctx context.Context, peer p2p.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, ringTimeout)
	defer cancel()
	var request []byte
	if v := s.viewNow(); v != nil {
		request = v.Append(nil)
	}
	reply, err := s.links.Call(ctx, peer, protoRing, request)
	if err != nil {
		return err
	}
	v, _, err := ring.ConsumeView(reply)
	if err != nil {
		return err
	}
	if err := s.adopt(v); err != nil {
		return err
	}
	s.doubts.settle(peer)
	return nil
}

// noticeRing starts an exchange of views if a peer's digest differs from this node's.
func (s *Store) noticeRing(peer p2p.NodeID, digest uint64) {
	if s.placement.Load().ring.Digest() != digest && s.alive(peer) {
		s.doubts.note(peer)
		s.kickSync(peer)
	}
}

// doubts has the members that are known to have had a different ring view, until views
// are exchanged with them.
type doubts struct {
	mu    sync.Mutex
	peers map[p2p.NodeID]bool
}

func (d *doubts) note(peer p2p.NodeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.peers == nil {
		d.peers = map[p2p.NodeID]bool{}
	}
	d.peers[peer] = true
}

func (d *doubts) settle(peer p2p.NodeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.peers, peer)
}

// any reports whether one of them can be reached. It removes those that cannot.
func (d *doubts) any(alive func(p2p.NodeID) bool) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for peer := range d.peers {
		if alive(peer) {
			return true
		}
		delete(d.peers, peer)
	}
	return false
}

// runMembership brings this node into the ring: it learns the view, adds itself as a
// joining member, and becomes active as soon as it has caught up.
func (s *Store) runMembership() {
	for s.viewNow() == nil {
		if err := s.learnView(); err != nil {
			s.log.Debug("no ring view yet", "error", err)
		}
		if !sleep(s.ctx, joinRetry) {
			return
		}
	}
	caughtUp, stop := s.progress.subscribe()
	defer stop()
	changed, stopRing := s.ringChanged.subscribe()
	defer stopRing()
	for {
		again, err := s.advance()
		if err != nil && s.ctx.Err() == nil {
			s.log.Error("cannot update this node's ring entry", "error", err)
		}
		timer := time.NewTimer(again)
		select {
		case <-caughtUp:
		case <-changed:
			s.announceRing()
		case <-timer.C:
		case <-s.ctx.Done():
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// learnView asks the reachable members for their view until one returns it.
func (s *Store) learnView() error {
	err := errors.New("no member reached")
	for _, m := range s.cfg.Members.Members() {
		if m.ID == s.cfg.Self || !m.Alive {
			continue
		}
		if err = s.exchangeRing(s.ctx, m.ID); err == nil {
			return nil
		}
	}
	return err
}

const (
	leaveRetry  = 250 * time.Millisecond // between checks whether others have taken over
	besideRetry = 50 * time.Millisecond  // between checks whether Config.Beside is ready
	advanceNow  = time.Minute            // between checks while nothing is awaited
)

// advance takes this node's next step in the ring if it is due, and returns when to check
// again.
func (s *Store) advance() (again time.Duration, err error) {
	v := s.viewNow()
	m, ok := v.Member(s.cfg.Self)
	id := s.identity.now()
	switch {
	case s.cfg.Edge && (!ok || m.State == ring.Gone):
		return advanceNow, nil
	case !ok:
		m = ring.Member{Node: s.cfg.Self, State: ring.Joining, Epoch: 1}
		s.describe(&m)
	case s.leaving.begun() && m.State == ring.Gone:
		return leaveRetry, s.concludeLeaving()
	case m.State == ring.Gone:
		s.log.Info("this node was forgotten; rejoining")
		m.State, m.Epoch = ring.Joining, m.Epoch+1
		s.describe(&m)
	case m.State == ring.Leaving:
		s.leaving.begin()
		if !s.succeeded(v) {
			return leaveRetry, nil
		}
		m.State = ring.Gone
		s.log.Info("handoff complete: no longer in the ring")
	case m.Replica != id.replica || m.Weight != s.cfg.Weight || m.Zone != s.cfg.Zone:
		s.log.Info("updating this node's ring entry", "replica", id.replica, "weight", s.cfg.Weight, "zone", s.cfg.Zone,
			"old weight", m.Weight, "old zone", m.Zone)
		m.Epoch++
		s.describe(&m)
	case m.State == ring.Joining && s.allCaughtUp():
		if !s.cfg.Beside.Ready(s.Ring()) {
			return besideRetry, nil
		}
		m.State = ring.Active
		s.log.Info("caught up: active in the ring")
	default:
		return advanceNow, nil
	}
	v.Set(m)
	return advanceNow, s.adopt(v)
}

// describe sets the fields that this node determines.
func (s *Store) describe(m *ring.Member) {
	m.Replica, m.Weight, m.Zone = s.identity.now().replica, s.cfg.Weight, s.cfg.Zone
}

// allCaughtUp reports whether this node has caught up with every partition that it
// stores.
func (s *Store) allCaughtUp() bool {
	place := s.placement.Load()
	for i, p := range s.partitions {
		if place.hold[i] && !p.ready() {
			return false
		}
	}
	return true
}

// Active reports whether this node is an active member that has caught up, or an edge node
// that knows the ring.
func (s *Store) Active() bool {
	v := s.viewNow()
	if v == nil {
		return false
	}
	m, ok := v.Member(s.cfg.Self)
	if s.cfg.Edge && (!ok || m.State == ring.Gone) {
		return true
	}
	return ok && m.State == ring.Active && s.allCaughtUp()
}

// Lags reports whether this node owns a partition but has not caught up with it.
func (s *Store) Lags(p store.Partition) bool {
	place := s.placement.Load()
	return place != nil && place.own[p] && !s.partitions[p].ready()
}

// Leads reports whether this node is the first reachable owner of a partition.
func (s *Store) Leads(p store.Partition) bool {
	place := s.placement.Load()
	if place == nil {
		return false
	}
	owners := place.ring.Owners(p)
	i := slices.IndexFunc(owners, s.alive)
	return i >= 0 && owners[i] == s.cfg.Self
}

// steadyAfter is how long catching up may take to begin, once a peer is in reach.
const steadyAfter = 10 * time.Second

// Steady reports whether all members are in reach, and neither that nor the ring is new.
func (s *Store) Steady() bool {
	place := s.placement.Load()
	if place == nil || time.Since(s.started)-time.Duration(s.shaken.Load()) < steadyAfter {
		return false
	}
	return !slices.ContainsFunc(place.ring.View().Members(), func(m ring.Member) bool { return m.State != ring.Gone && !s.alive(m.Node) })
}

func (s *Store) shake() { s.shaken.Store(int64(time.Since(s.started))) }

// alive reports whether a node can be reached, directly or through a relay.
func (s *Store) alive(id p2p.NodeID) bool { return id == s.cfg.Self || s.links.Reachable(id) }

// linked reports whether a node can be reached without a relay. Clients' reads prefer such owners: this node
// can relay between any two of them, so they all have the same writes within seconds.
func (s *Store) linked(id p2p.NodeID) bool { return s.alive(id) && s.links.Via(id) == "" }

// needsRoute reports whether a node is a member of the ring, which is worth reaching through a relay even
// while it is believed dead.
func (s *Store) needsRoute(id p2p.NodeID) bool {
	view := s.view.Load()
	if view == nil {
		return false
	}
	m, listed := view.Member(id)
	return listed && m.State != ring.Gone && !faulty(skipRelay)
}

// View returns a copy of this node's ring view, or nil before it has joined.
func (s *Store) View() *ring.View { return s.viewNow() }
