package operator

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

const (
	// protoCaughtUp asks a node which partitions it owns and has caught up with. The request is
	// empty, and the reply has one bit per partition.
	protoCaughtUp = "node/standing"
	// caughtUpTimeout is the timeout for a peer's reply, which may be 400 ms away. A probe waits for at most
	// two rounds, so it is answered within a second.
	caughtUpTimeout = 480 * time.Millisecond
	// caughtUpInterval is the minimum time between the starts of two rounds.
	caughtUpInterval = 100 * time.Millisecond
	// caughtUpPeers is the maximum number of concurrent requests.
	caughtUpPeers = 16
)

// partitionSet has a bit for each partition.
type partitionSet []byte

func (s partitionSet) has(p store.Partition) bool {
	return int(p/8) < len(s) && s[p/8]&(1<<(p%8)) != 0
}

// peerProgress fetches, on demand, the partitions that peers have caught up with.
type peerProgress struct {
	call  func(context.Context, p2p.NodeID) ([]byte, error) // returns a partitionSet
	lock  chan struct{}                                     // a lock for the fields below
	asked time.Time                                         // when the last round began, by the monotonic clock
	known map[p2p.NodeID]partitionSet
}

func newPeerProgress(call func(context.Context, p2p.NodeID) ([]byte, error)) *peerProgress {
	return &peerProgress{call: call, lock: make(chan struct{}, 1)}
}

// of returns the partitions that each peer has caught up with, or nil for a peer that does not
// respond. A result is never older than the call, so that a peer that has just failed does not
// count as present. Concurrent callers share a round. The map must not be modified.
func (s *peerProgress) of(peers []p2p.NodeID) map[p2p.NodeID]partitionSet {
	came := time.Now()
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	isNew := func(id p2p.NodeID) bool {
		_, asked := s.known[id]
		return !asked
	}
	if s.asked.After(came) && !slices.ContainsFunc(peers, isNew) {
		return s.known
	}
	time.Sleep(caughtUpInterval - time.Since(s.asked))
	s.asked = time.Now()
	s.known = s.ask(peers)
	return s.known
}

// ask does not use a caller's context, since other callers share the answers.
func (s *peerProgress) ask(peers []p2p.NodeID) map[p2p.NodeID]partitionSet {
	ctx, cancel := context.WithTimeout(context.Background(), caughtUpTimeout)
	defer cancel()
	var mu sync.Mutex
	out := map[p2p.NodeID]partitionSet{}
	var all errgroup.Group
	all.SetLimit(caughtUpPeers)
	for _, id := range peers {
		all.Go(func() error {
			var answer partitionSet
			if reply, err := s.call(ctx, id); err == nil {
				answer = append(partitionSet{}, reply...)
			}
			mu.Lock()
			defer mu.Unlock()
			out[id] = answer
			return nil
		})
	}
	_ = all.Wait() // its functions return no errors
	return out
}

func (s *Service) askCaughtUp(ctx context.Context, peer p2p.NodeID) ([]byte, error) {
	return s.cfg.Transport.Call(ctx, peer, protoCaughtUp, nil)
}

// answerCaughtUp is the handler of protoCaughtUp.
func (s *Service) answerCaughtUp(context.Context, p2p.NodeID, []byte) ([]byte, error) {
	if s.cfg.Draining() {
		return nil, &p2p.RemoteError{Code: "unavailable", Message: draining}
	}
	if s.cfg.Edge { // only edge nodes do this: other nodes would query one another in a loop
		if ready, reason := s.storeReady(); !ready {
			return nil, &p2p.RemoteError{Code: "unavailable", Message: reason}
		}
	}
	whole := s.completePartitions()
	if s.cfg.Engine.Stats().ReadOnly {
		clear(whole) // a read-only node misses new writes
	}
	return whole, nil
}

// completePartitions returns the partitions that the node owns and has caught up with, regardless
// of draining and disk space.
func (s *Service) completePartitions() partitionSet {
	self := s.self()
	status := s.cfg.Store.Status()
	out := make(partitionSet, (len(status)+7)/8)
	for i, p := range status {
		if p.CaughtUp && slices.Contains(p.Owners, self) {
			out[i/8] |= 1 << (i % 8)
		}
	}
	return out
}

// Readiness implements httpapi.Cluster.
func (s *Service) Readiness(context.Context) apitypes.Readiness {
	ready, reason := s.ready()
	if !ready {
		return apitypes.Readiness{Reason: reason, WhyNot: []string{reason}}
	}
	why := s.restartBlockers(s.cfg.Store.Status())
	return apitypes.Readiness{Ready: true, SafeToRestartNext: len(why) == 0, WhyNot: why}
}

// Reasons for which a node is not ready. One that is leaving or stopping still serves
// requests, but other nodes should be preferred.
const (
	leaving = "the node is leaving the ring; try another node"
	left    = "the node has left the ring; try another node"

	aboutToFound = "the node is about to start a new cluster; try again in a few seconds"

	cutOff = "this edge node cannot reach any storage node; check that the --join nodes are running"

	joining = "the node is joining: it is copying its share of the data from the other nodes"

	catchingUp = "the node is catching up with the other owners of its data"

	indexing = "the node is waiting for the search index and trends to be built"

	draining = "the node is draining before it stops; try another node"
)

// ready reports whether every route works on this node, and the reason if not.
func (s *Service) ready() (bool, string) {
	ready, reason := s.storeReady()
	if ready && !s.cfg.Upgrade.IsKnown() {
		return false, "the node is asking the others for the cluster version"
	}
	if ready && !s.Indexed() {
		return false, indexing
	}
	return ready, reason
}

// storeReady reports whether the node serves reads and writes, and the reason if not.
func (s *Service) storeReady() (bool, string) {
	switch doubt, clock := s.cfg.Founding.Doubt(), s.cfg.ClockProblem(); {
	case s.cfg.Draining():
		return false, draining
	case s.cfg.Revoked():
		return false, "the node was revoked, and is barred from its cluster for good"
	case s.cfg.Stopping():
		return false, "the node is stopping"
	case s.cfg.Store.RingView() == nil && s.cfg.Bootstraps && !s.cfg.Joins():
		return false, aboutToFound
	case s.cfg.Store.RingView() == nil:
		return false, "the node has not reached its cluster yet; check that one of the --join nodes is running and has the same secret, and that the first " +
			"node was started without --join. Several nodes with the same --join list form a cluster once more than half of them are running"
	case s.unjoined():
		return false, "this node has its own cluster, although --join lists other nodes"
	case doubt != nil && doubt.Unready:
		return false, doubt.What
	case clock != nil && clock.Severity == apitypes.HealthFailing:
		return false, clock.What
	case s.isEdge() && !s.reachesOwner():
		return false, cutOff
	case s.isEdge():
		return true, ""
	case s.ringState() == ring.Leaving.String():
		return false, leaving
	case s.ringState() == ring.Gone.String():
		return false, left
	case s.ringState() != ring.Active.String():
		return false, joining
	case !s.cfg.Store.Active() && !s.coveredByPeers():
		return false, catchingUp
	case !s.reachesOwner() && !s.completePartitions().any():
		return false, "this node stores no data and cannot reach any node that does; check that the other nodes are running"
	}
	return true, ""
}

// isEdge reports whether this node is configured as an edge node and stores no data.
func (s *Service) isEdge() bool { return s.cfg.Edge && s.ringState() == "" }

// reachesOwner reports whether any other member of the ring is alive.
func (s *Service) reachesOwner() bool {
	return slices.ContainsFunc(s.cfg.Store.RingView().Members(), func(m ring.Member) bool {
		return m.Node != s.self() && m.State != ring.Gone && !s.isDown(m.Node)
	})
}

// coveredByPeers reports whether another owner serves every partition that this node still has to
// catch up with, for example while taking over from a node that is leaving or was forgotten.
func (s *Service) coveredByPeers() bool {
	status := s.cfg.Store.Status()
	lacking := slices.DeleteFunc(slices.Clone(status), func(p replica.PartitionStatus) bool {
		return p.CaughtUp || p.Lost || !slices.Contains(p.Owners, s.self())
	})
	answers := s.peerProgress.of(s.otherOwners(lacking))
	return len(status) > 0 && !slices.ContainsFunc(lacking, func(p replica.PartitionStatus) bool {
		return !slices.ContainsFunc(p.Owners, func(o p2p.NodeID) bool { return o != s.self() && answers[o].has(p.ID) })
	})
}

// otherOwners returns the live owners of the partitions, except this node.
func (s *Service) otherOwners(status []replica.PartitionStatus) []p2p.NodeID {
	peers := map[p2p.NodeID]bool{}
	for _, p := range status {
		for _, o := range p.Owners {
			if o != s.self() && !s.isDown(o) {
				peers[o] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(peers))
}

// restartBlockers returns the reasons why no owner of this node's partitions may be restarted now.
func (s *Service) restartBlockers(status []replica.PartitionStatus) []string {
	self := s.self()
	status = slices.DeleteFunc(slices.Clone(status), func(p replica.PartitionStatus) bool {
		return p.Lost || !slices.Contains(p.Owners, self) // a restart cannot make a lost partition worse
	})
	answers := s.peerProgress.of(s.otherOwners(status))
	lone := 0
	faults := map[string]bool{}
	for _, p := range status {
		if len(p.Owners) == 1 {
			lone++
		}
		if p.CaughtUp && !s.cfg.Indexed(p.ID) {
			faults[fmt.Sprintf("node %s is building its search index", self.Short())] = true
		}
		for _, o := range p.Owners {
			if fault := s.faultOf(p, o, answers); fault != "" {
				faults[fault] = true
			}
		}
	}
	if s.cfg.Engine.Stats().ReadOnly {
		faults[fmt.Sprintf("node %s is rejecting writes: its disk is nearly full", self.Short())] = true
	}
	out := []string{}
	if lone > 0 {
		out = append(out, fmt.Sprintf("node %s has the only copy of %d partitions", self.Short(), lone))
	}
	return append(out, slices.Sorted(maps.Keys(faults))...)
}

// faultOf returns why an owner of p cannot stand in for another, or "" if it can.
func (s *Service) faultOf(p replica.PartitionStatus, owner p2p.NodeID, answers map[p2p.NodeID]partitionSet) string {
	self := owner == s.self()
	answer := answers[owner]
	switch {
	case self && p.CaughtUp:
		return ""
	case s.isDown(owner):
		return fmt.Sprintf("node %s is down", owner.Short())
	case !self && answer == nil:
		return fmt.Sprintf("node %s does not answer", owner.Short())
	case self || !answer.has(p.ID):
		return fmt.Sprintf("node %s is catching up", owner.Short())
	}
	return ""
}

// Serving returns the members that can serve requests: this node first, then those in its
// zone, then the others, each group by round-trip time.
func (s *Service) Serving(ctx context.Context) []apitypes.Member {
	members := slices.DeleteFunc(s.Members(ctx), func(m apitypes.Member) bool {
		return !m.Alive || m.RingState != ring.Active.String() && !m.Edge
	})
	s.nearestFirst(ctx, members)
	serves := s.serves(members)
	return slices.DeleteFunc(members, func(m apitypes.Member) bool { return !serves[p2p.NodeID(m.ID)] })
}

// nearestFirst sorts members by zone, then by round-trip time.
func (s *Service) nearestFirst(ctx context.Context, members []apitypes.Member) {
	zone, rtt := "", map[string]float64{}
	for _, m := range members {
		if m.Self {
			zone = m.Zone
		}
	}
	for _, link := range s.Links(ctx).Links {
		rtt[link.To] = link.RTTMillis
	}
	distance := func(m apitypes.Member) int {
		switch {
		case m.Self:
			return 0
		case m.Zone == zone:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(members, func(a, b apitypes.Member) int {
		return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(rtt[a.ID], rtt[b.ID]))
	})
}

// serves queries all members, and returns those that own at least one caught-up partition. An edge
// node or a node of weight 0 owns nothing, but counts if it responds.
func (s *Service) serves(members []apitypes.Member) map[p2p.NodeID]bool {
	var peers []p2p.NodeID
	out := map[p2p.NodeID]bool{}
	for _, m := range members {
		if m.Self {
			out[p2p.NodeID(m.ID)], _ = s.ready()
			continue
		}
		peers = append(peers, p2p.NodeID(m.ID))
	}
	answers := s.peerProgress.of(peers)
	for _, m := range members {
		if answer := answers[p2p.NodeID(m.ID)]; answer != nil && (m.Weight == 0 || answer.any()) {
			out[p2p.NodeID(m.ID)] = true
		}
	}
	return out
}

func (s partitionSet) any() bool {
	return slices.ContainsFunc(s, func(b byte) bool { return b != 0 })
}
