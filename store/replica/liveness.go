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
func (s *Store) Leads(p store.Partition) bool {
	place := s.placement.Load()
	if place == nil {
		return false
	}
	owners := place.ring.Owners(p)
	i := slices.IndexFunc(owners, s.alive)
	return i >= 0 && owners[i] == s.cfg.Self
}

// steadyAfter is how long catching up may take to begin once a peer becomes reachable.
const steadyAfter = 10 * time.Second

// Steady reports whether all members are reachable, and neither reachability nor the ring has
// changed within steadyAfter.
func (s *Store) Steady() bool {
	return time.Since(s.started)-time.Duration(s.topologyChanged.Load()) >= steadyAfter && s.reachesAll()
}

// reachesAll reports whether all members are reachable.
func (s *Store) reachesAll() bool {
	place := s.placement.Load()
	return place != nil && !slices.ContainsFunc(place.ring.View().Members(), func(m ring.Member) bool { return m.State != ring.Gone && !s.alive(m.Node) })
}

// StableFor returns the time since the ring or the reachability of a member last changed.
func (s *Store) StableFor() time.Duration {
	return time.Since(s.started) - time.Duration(max(s.topologyChanged.Load(), s.peerLost.Load()))
}

// FailureIsFresh reports whether the failure that a read has met was just noticed, or is not noticed yet.
func (s *Store) FailureIsFresh() bool { return s.StableFor() < retryTime || s.reachesAll() }

// outages remembers when peers that have returned were unreachable, by the monotonic clock.
type outages struct {
	mu   sync.Mutex
	lost map[p2p.NodeID]time.Time // since when, for those that have not returned
	past []outage                 // oldest first
}

type outage struct{ began, ended time.Time }

const maxOutages = 256

func (o *outages) note(peer p2p.NodeID, isReachable bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.lost == nil {
		o.lost = map[p2p.NodeID]time.Time{}
	}
	if began, wasLost := o.lost[peer]; !isReachable {
		o.lost[peer] = time.Now()
	} else if wasLost {
		delete(o.lost, peer)
		o.past = append(o.past[max(len(o.past)-maxOutages+1, 0):], outage{began, time.Now()})
	}
}

// HadOutage reports whether a peer that was already unreachable some time ago has returned within another time.
func (s *Store) HadOutage(ago, within time.Duration) bool {
	s.outages.mu.Lock()
	defer s.outages.mu.Unlock()
	return slices.ContainsFunc(s.outages.past, func(o outage) bool { return time.Since(o.began) > ago && time.Since(o.ended) < within })
}

func (s *Store) noteTopologyChange() { s.topologyChanged.Store(int64(time.Since(s.started))) }

// alive reports whether a node can be reached, directly or through a relay.
func (s *Store) alive(id p2p.NodeID) bool {
	return id == s.cfg.Self || s.links.Reachable(id) && (!fault.SkipRelay.IsOn() || s.links.Via(id) == "")
}

// isLost reports whether a node has been unreachable for long enough that a request should not wait for it.
func (s *Store) isLost(id p2p.NodeID) bool { return !s.alive(id) && s.StableFor() > retryTime }

// linked reports whether a node can be reached without a relay. Client reads prefer such owners:
// this node can relay between any two of them, so they all have the same writes within seconds.
func (s *Store) linked(id p2p.NodeID) bool { return s.alive(id) && s.links.Via(id) == "" }

// needsRoute reports whether a node is a member of the ring, which is worth reaching through a relay even
// while it is believed dead.
func (s *Store) needsRoute(id p2p.NodeID) bool {
	place := s.placement.Load()
	return place != nil && place.members[id]
}
