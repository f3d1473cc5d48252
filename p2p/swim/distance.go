package swim

import (
	"time"

	"github.com/hashicorp/memberlist"

	"grapevine/p2p"
)

// memberlist has one timing for all members, which is fixed when it starts and suits a LAN. A far
// member gets an allowance on top of it, derived from the last round trip to that member:
//
//   - Streams to it last longer. If a ping is not acknowledged in time, memberlist repeats it over
//     a stream, and waits for that stream however long it takes. So the probe succeeds.
//   - It stays alive for longer after memberlist has declared it dead, because its refutation takes
//     longer to arrive; see accusation.go.
const (
	// nearRoundTrip is the round trip below which memberlist's timing needs no allowance.
	nearRoundTrip = probeTimeout / 2
	// assumedRoundTrip applies to a member that has not answered since it came alive.
	assumedRoundTrip = 400 * time.Millisecond
	// maxRoundTrip limits how much one slow answer can delay the detection of a crash.
	maxRoundTrip = time.Second
	// allowedRoundTrips is the allowance: two for a ping over a new stream, and a margin.
	allowedRoundTrips = 3
)

// allowance returns how much longer than on a LAN this node waits for the member.
func (m *member) allowance() time.Duration {
	if m.roundTrip < nearRoundTrip {
		return 0
	}
	return allowedRoundTrips * min(m.roundTrip, maxRoundTrip)
}

// allowance returns the allowance of a member, or 0 if it is unknown.
func (s *Swim) allowance(id p2p.NodeID) time.Duration {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if m := s.members[id]; m != nil {
		return m.allowance()
	}
	return 0
}

// recordRoundTrip records how long a member took to answer.
func (s *Swim) recordRoundTrip(id p2p.NodeID, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m := s.members[id]; m != nil {
		m.roundTrip = took
	}
}

// NotifyPingComplete implements memberlist.PingDelegate. It is called only for answers within
// probeTimeout. The transport measures slower members on their streams.
func (s *Swim) NotifyPingComplete(n *memberlist.Node, took time.Duration, _ []byte) {
	s.recordRoundTrip(p2p.NodeID(n.Name), took)
}

// AckPayload implements memberlist.PingDelegate.
func (s *Swim) AckPayload() []byte { return nil }
