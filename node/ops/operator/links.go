package operator

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/store/ring"
)

const (
	// protoClock reads a node's clock. The request is empty, and the reply holds eight bytes of
	// Unix nanoseconds followed by the version of its build.
	protoClock = "node/clock"
	// clockTimeout is the timeout for all three round trips to one peer.
	clockTimeout = 2 * time.Second
	// clockSamples is the number of requests to each peer. The sample with the shortest
	// round trip gives the best clock offset, since it was queued least (the clock filter
	// of NTP, RFC 5905).
	clockSamples = 3
	// linksTTL is how long a measurement is cached.
	linksTTL = time.Second
	// linksAtOnce is the maximum number of peers that are measured concurrently.
	linksAtOnce = 16
	// maxVersion is the length in bytes to which a peer's version is truncated.
	maxVersion = 128
)

// links measures the connections to other nodes on demand.
type links struct {
	transport p2p.Transport
	now       func() time.Time
	version   string        // of this build
	lock      chan struct{} // a lock for the fields below
	began     time.Time     // start of the last round, by the monotonic clock
	last      apitypes.Links
}

func newLinks(t p2p.Transport, now func() time.Time, version string) *links {
	return &links{transport: t, now: now, version: version, lock: make(chan struct{}, 1)}
}

// answerClock is the handler of protoClock.
func (s *Service) answerClock(context.Context, p2p.NodeID, []byte) ([]byte, error) {
	b := binary.BigEndian.AppendUint64(nil, uint64(s.cfg.SystemClock().UnixNano()))
	return append(b, s.cfg.Version...), nil
}

// Links implements httpapi.Inspector.
func (s *Service) Links(ctx context.Context) apitypes.Links {
	var peers []apitypes.Member
	for _, m := range s.Members(ctx) {
		if !m.Self && m.RingState != ring.Gone.String() {
			peers = append(peers, m)
		}
	}
	return s.links.to(peers)
}

// to measures the connections to peers. Concurrent callers share a round, so it does not use any
// caller's context.
func (l *links) to(peers []apitypes.Member) apitypes.Links {
	l.lock <- struct{}{}
	defer func() { <-l.lock }()
	if !l.began.IsZero() && time.Since(l.began) < linksTTL && l.covers(peers) {
		return l.last
	}
	l.began = time.Now()
	out := apitypes.Links{
		Node: string(l.transport.Self()), Version: l.version, MeasuredAt: l.now().UTC(),
		Links: make([]apitypes.Link, len(peers)),
	}
	var all errgroup.Group
	all.SetLimit(linksAtOnce)
	for i, m := range peers {
		all.Go(func() error {
			out.Links[i] = l.measure(m)
			return nil
		})
	}
	_ = all.Wait() // its functions return no errors
	l.last = out
	return out
}

// covers reports whether the last round measured the same peers in the same state.
func (l *links) covers(peers []apitypes.Member) bool {
	return slices.EqualFunc(l.last.Links, peers, func(link apitypes.Link, m apitypes.Member) bool {
		return link.To == m.ID && link.Alive == m.Alive
	})
}

func (l *links) measure(m apitypes.Member) apitypes.Link {
	link := apitypes.Link{To: m.ID, Alive: m.Alive}
	ctx, cancel := context.WithTimeout(context.Background(), clockTimeout)
	defer cancel()
	best := clockTimeout
	for range clockSamples {
		c, err := ReadClock(ctx, l.transport, l.now, p2p.NodeID(m.ID))
		if err != nil {
			link.Error = err.Error()
			return link
		}
		if c.RTT > best && link.Answers {
			continue
		}
		best, link.Answers = c.RTT, true
		link.RTTMillis, link.OffsetMillis, link.Version = millis(c.RTT), millis(c.Ahead), c.Version
	}
	return link
}

// Clock is one reading of another node's clock.
type Clock struct {
	Ahead   time.Duration // relative to this node's clock; accurate to half of RTT
	RTT     time.Duration
	Version string // of the other node's build
}

// ReadClock asks a node for its clock. now is the clock of this node.
func ReadClock(ctx context.Context, t p2p.Transport, now func() time.Time, id p2p.NodeID) (Clock, error) {
	sent, began := now(), time.Now()
	reply, err := t.Call(ctx, id, protoClock, nil)
	if err != nil {
		return Clock{}, err
	}
	if len(reply) < 8 {
		return Clock{}, errors.New("its answer cannot be read: it runs another version")
	}
	took := time.Since(began)
	theirs := time.Unix(0, int64(binary.BigEndian.Uint64(reply)))
	return Clock{theirs.Sub(sent) - took/2, took, string(reply[8:min(len(reply), 8+maxVersion)])}, nil
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
