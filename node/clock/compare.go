package clock

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/p2p"
)

const (
	// protocol asks for a reading. A request that is not empty says that the caller's clock has changed.
	protocol = "node/time"
	// maxVoters is the maximum number of nodes whose clocks count.
	maxVoters = 7
	// askTimeout allows for a new connection to a far node.
	askTimeout = 2 * time.Second
)

// reading is a node's clocks at one instant, in Unix microseconds.
type reading struct {
	Time   int64         `cbor:"1,keyasint"`
	Vote   int64         `cbor:"2,keyasint"` // its system clock, or Time while that is ignored
	Trust  trust         `cbor:"3,keyasint"`
	Uptime time.Duration `cbor:"4,keyasint"`
	IsOff  bool          `cbor:"5,keyasint"` // its system clock is wrong, or has jumped
	// WentBack means that it started at an earlier time than it had saved.
	WentBack bool `cbor:"6,keyasint,omitempty"`
}

func (s *state) vote(uptime time.Duration) time.Time {
	if uptime < s.ignoreUntil {
		return s.origin
	}
	return s.system
}

func (c *Clock) answer(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	if len(request) > 0 {
		select {
		case c.changed <- struct{}{}:
		default:
		}
	}
	s, up := c.state.Load(), c.uptime()
	return cbor.Marshal(reading{
		Time: s.origin.Add(up).UnixMicro(), Vote: s.vote(up).Add(up).UnixMicro(), Trust: s.trust, Uptime: up,
		IsOff: c.cfg.System().Sub(c.Now()).Abs() > MaxSkew, WentBack: c.precedesSaved(s.origin),
	})
}

// interval bounds what a clock showed when this node started. It is as wide as the round trip that measured it.
type interval struct{ earliest, latest time.Time }

// nearest returns the time in the interval that is closest to t.
func (i interval) nearest(t time.Time) time.Time {
	switch {
	case t.Before(i.earliest):
		return i.earliest
	case t.After(i.latest):
		return i.latest
	}
	return t
}

func (i interval) agrees(t time.Time) bool { return i.nearest(t).Sub(t).Abs() <= MaxSkew }

// sample is a reading as this node has measured it.
type sample struct {
	node       p2p.NodeID
	time, vote interval
	trust      trust
	older      time.Duration // by how much it started before this node
	isOff      bool
	wentBack   bool
}

// rank orders nodes by whose time the others follow: the most trusted, those that did not go back, and then the oldest.
func rank(a, b sample) int {
	if a.trust == b.trust && a.wentBack != b.wentBack {
		if a.wentBack {
			return 1
		}
		return -1
	}
	return cmp.Or(cmp.Compare(b.trust, a.trust), int((b.older-a.older)/askTimeout), cmp.Compare(a.node, b.node))
}

// voters returns the living nodes that are asked. Nodes that see the same members choose the same.
func (c *Clock) voters() (ids []p2p.NodeID) {
	for _, m := range c.cfg.Members.Members() {
		if m.Alive && !m.Edge {
			ids = append(ids, m.ID)
		}
	}
	slices.Sort(ids)
	return ids[:min(len(ids), maxVoters)]
}

// ask returns the samples of the peers that answer.
func (c *Clock) ask(ctx context.Context, nodes []p2p.NodeID, announce bool) []sample {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var request []byte
	if announce {
		request = []byte{1}
	}
	all := make([]sample, len(nodes))
	var calls sync.WaitGroup
	for i, node := range nodes {
		if node == c.cfg.Transport.Self() {
			continue
		}
		calls.Go(func() {
			sent := c.uptime()
			reply, err := c.cfg.Transport.Call(ctx, node, protocol, request)
			received := c.uptime()
			bounds := func(at int64) interval {
				return interval{time.UnixMicro(at).Add(-received), time.UnixMicro(at + 1).Add(-sent)}
			}
			if r := (reading{}); err == nil && cbor.Unmarshal(reply, &r) == nil {
				all[i] = sample{node, bounds(r.Time), bounds(r.Vote), r.Trust, r.Uptime - received, r.IsOff, r.WentBack}
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(all, func(s sample) bool { return s.node == "" })
}

// compare sets the time by the peers' clocks, and reports whether that has changed it noticeably. With announce,
// the peers compare their clocks too.
func (c *Clock) compare(ctx context.Context, nodes int, announce bool) (changed bool) {
	voters := c.voters()
	peers := c.ask(ctx, voters, announce)
	s, up := *c.state.Load(), c.uptime()
	if len(peers) > 0 && agreeing(peers, s.system) == len(peers) {
		s.ignoreUntil = 0 // a jump to the time of all others is a correction
	}
	all := peers
	if self := c.cfg.Transport.Self(); slices.Contains(voters, self) {
		all = append(all, sample{
			node: self, time: interval{s.origin, s.origin}, vote: interval{s.vote(up), s.vote(up)},
			trust: s.trust, wentBack: c.precedesSaved(s.origin),
		})
	}
	majority := min(max(nodes, len(voters)), maxVoters)/2 + 1
	isConfirmed := slices.ContainsFunc(all, func(of sample) bool { return of.trust == confirmed })
	quorum := majority
	if len(peers) > 0 && !isConfirmed { // a time that no majority has confirmed yields to most of those that answer
		quorum = min(majority, len(all)/2+1)
	}
	origin := s.corrected(all, quorum)
	back := s.origin.Sub(origin)
	if back.Abs() <= MaxSkew && (s.trust == confirmed || len(peers) == 0) {
		s.slewUntil = max(s.slewUntil, up) + 2*back
	} else {
		s.slewUntil = 0
	}
	sound := slices.DeleteFunc(slices.Clone(peers), func(p sample) bool { return p.isOff })
	s.origin, s.outvoted = origin, 2*agreeing(sound, origin) > len(peers)
	s.disputed = len(peers) == 1 && !isConfirmed && !c.precedesSaved(s.system)
	if s.tiedBy = 0; s.disputed && nodes > 2 && !peers[0].wentBack && !peers[0].vote.agrees(origin) {
		s.tiedBy = origin.Sub(peers[0].vote.earliest)
	}
	switch {
	case agreeing(all, origin) >= max(majority, 2):
		s.trust = confirmed
	case s.trust == doubted && (up > doubtTime || !c.isFarFromSaved(origin)):
		s.trust = assumed
	}
	c.state.Store(&s)
	return back.Abs() > minJump
}

// corrected returns the origin that follows from samples. It moves no further than they prove necessary.
func (s *state) corrected(all []sample, majority int) time.Time {
	origin := s.origin
	if len(all) == 0 {
		return origin
	}
	if first := slices.MinFunc(all, rank); first.trust >= s.trust && (s.trust != confirmed || first.time.agrees(origin)) {
		origin = first.time.nearest(origin)
	}
	if len(all) < majority {
		return origin
	}
	var earliest, latest []time.Time
	for _, of := range all {
		earliest, latest = append(earliest, of.vote.earliest), append(latest, of.vote.latest)
	}
	slices.SortFunc(earliest, time.Time.Compare)
	slices.SortFunc(latest, time.Time.Compare)
	// A majority has passed the start of this interval, and a majority has not passed its end.
	return interval{earliest[len(all)-majority], latest[majority-1]}.nearest(origin)
}

func agreeing(all []sample, origin time.Time) (n int) {
	for _, s := range all {
		if s.vote.agrees(origin) {
			n++
		}
	}
	return n
}
