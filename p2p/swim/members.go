package swim

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"grapevine/p2p"
)

var _ p2p.Members = (*Swim)(nil)

// member is the state of a node, based on the last description that it signed.
type member struct {
	p2p.Member
	description
	meta      string
	elsewhere string        // a second address claimed for it; see NotifyConflict
	roundTrip time.Duration // see distance.go

	accused  bool      // memberlist has declared it dead, but it is spared
	refuteBy time.Time // until when it is spared even if it answers no request
	toAsk    bool      // fetchRefutation is yet to start
}

// Members implements p2p.Members. The result is ordered by ID.
func (s *Swim) Members() []p2p.Member {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := make([]p2p.Member, 0, len(s.members))
	for _, m := range s.members {
		all = append(all, m.Member)
	}
	slices.SortFunc(all, func(a, b p2p.Member) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// Member returns a node, and false if it is unknown.
func (s *Swim) Member(id p2p.NodeID) (p2p.Member, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if m := s.members[id]; m != nil {
		return m.Member, true
	}
	return p2p.Member{}, false
}

// Alive implements p2p.Members.
func (s *Swim) Alive(id p2p.NodeID) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	m := s.members[id]
	return m != nil && m.Alive
}

// Updates implements p2p.Members.
func (s *Swim) Updates() (<-chan struct{}, func()) {
	c := make(chan struct{}, 1)
	s.mu.Lock()
	s.subscribers[c] = struct{}{}
	s.mu.Unlock()
	return c, func() {
		s.mu.Lock()
		delete(s.subscribers, c)
		s.mu.Unlock()
	}
}

// changed notifies subscribers and rejoin. The caller holds s.mu.
func (s *Swim) changed() {
	for c := range s.subscribers {
		signal(c)
	}
	signal(s.wake)
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// NotifyAlive implements memberlist.AliveDelegate. It refuses a claim that the named node
// did not sign, or whose address differs from the signed one. Merged states pass here
// too, entry by entry, so one bad entry does not keep two halves of a cluster apart, and
// no memberlist.MergeDelegate is needed.
func (s *Swim) NotifyAlive(n *memberlist.Node) error {
	if s.isRevoked(p2p.NodeID(n.Name)) {
		s.logLimit.Do(func() {
			s.log.Warn("ignoring a revoked node, which still has the cluster secret; run `grapevine secret rotate`", "peer", n.Name, "address", n.Address())
		})
		return errRevoked
	}
	err := s.checkClaim(n)
	if err != nil && !errors.Is(err, errDuplicate) {
		s.metrics.claims.Inc()
		s.logLimit.Do(func() {
			s.log.Warn("rejected a membership claim", "name", n.Name, "address", n.Address(), "error", err)
		})
	}
	return err
}

func (s *Swim) checkClaim(n *memberlist.Node) error {
	id := p2p.NodeID(n.Name)
	s.mu.RLock()
	known := s.members[id]
	s.mu.RUnlock()
	var d description
	if known != nil && known.meta == string(n.Meta) {
		d = known.description
	} else {
		var err error
		if d, err = s.verifyMeta(n.Meta, id); err != nil {
			return err
		}
	}
	ip, _ := netip.AddrFromSlice(n.Addr)
	if at := netip.AddrPortFrom(ip.Unmap(), n.Port).String(); at != d.addrs.Gossip {
		return fmt.Errorf("claimed at %s, signed for %s", at, d.addrs.Gossip)
	}
	if !isCompatible(n) {
		return fmt.Errorf("speaks versions %d to %d of memberlist's protocol", n.PMin, n.PMax)
	}
	// At the same address the claim is from this node's previous run, and memberlist
	// refutes it.
	if id == s.cfg.Self && d.addrs.Gossip != s.GossipAddr() {
		if d.boot != s.boot { // or else this process has moved from there
			s.suspectDuplicate(d)
		}
		return errDuplicate
	}
	return nil
}

// isCompatible reports whether a member supports the protocol version used here. Versions are not
// signed. If memberlist accepted a member with a version that no other node supports, it would
// refuse to exchange state with all nodes.
func isCompatible(n *memberlist.Node) bool {
	const spoken = memberlist.ProtocolVersion2Compatible
	return n.PMin <= spoken && spoken <= n.PMax && n.PCur == spoken && n.DMin == 0 && n.DCur == 0
}

// recordEnd records that memberlist has found a member crashed, or that it has left.
func (s *Swim) recordEnd(n *memberlist.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch m := s.members[p2p.NodeID(n.Name)]; {
	case m == nil || m.ID == s.cfg.Self:
	case m.Refused:
		m.Refused = false
		s.changed()
	case m.Alive:
		s.accuse(m)
	}
}

// recordAlive records a running member. NotifyAlive has accepted its description.
func (s *Swim) recordAlive(n *memberlist.Node) {
	id := p2p.NodeID(n.Name)
	d, err := s.verifyMeta(n.Meta, id)
	if err != nil {
		return
	}
	addrs := d.addrs
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isRevoked(id) { // since NotifyAlive
		return
	}
	if old := s.members[id]; old != nil && old.Addrs.Gossip != addrs.Gossip {
		delete(s.names, old.Addrs.Gossip)
		delete(s.remembered, old.Addrs.Gossip)
	}
	if old := s.members[id]; old != nil && old.accused && old.meta == string(n.Meta) {
		old.accused = false // the same process has refuted it
		return
	}
	known := p2p.Member{ID: id, Name: d.name, Addrs: addrs, Alive: !s.tooOld(d), Refused: s.tooOld(d), Edge: d.edge, Older: d.release == previousRelease}
	s.members[id] = &member{Member: known, description: d, meta: string(n.Meta), roundTrip: assumedRoundTrip}
	s.names[addrs.Gossip] = id
	if known.Refused {
		s.log.Warn("refusing a node that is too old for this version; "+p2p.RefusedAdvice, "peer", id, "addrs", addrs)
	} else {
		s.log.Info("member is alive", "peer", id, "addrs", addrs)
	}
	s.changed()
}

// NodeMeta implements memberlist.Delegate.
func (s *Swim) NodeMeta(int) []byte { return s.ownMeta() }

// NotifyMsg implements memberlist.Delegate. No user messages are sent.
func (s *Swim) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate.
func (s *Swim) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate.
func (s *Swim) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate.
func (s *Swim) MergeRemoteState([]byte, bool) {}
