package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store/ring"
)

const (
	maxMalformed    = 16               // a peer that sends this many malformed messages ...
	malformedWindow = 10 * time.Second // ... within this time ...
	banTime         = 30 * time.Second // ... is ignored for this long
	// maxOffenders is the maximum number of recorded peers. A peer that knows the cluster secret
	// can use any number of names. If there are too many, all records are cleared.
	maxOffenders = 1024
)

// guard counts the malformed messages of each peer. A member that keeps sending them is
// broken or hostile, and decoding them would only cost resources.
type guard struct {
	mu    sync.Mutex
	peers map[p2p.NodeID]*offender
}

type offender struct {
	count int
	since time.Time
	until time.Time // its messages are ignored until then
}

// isBanned reports whether a peer is being ignored.
func (g *guard) isBanned(peer p2p.NodeID, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	o := g.peers[peer]
	return o != nil && now.Before(o.until)
}

// recordMalformed records a malformed message and reports whether the peer is ignored from now on.
func (g *guard) recordMalformed(peer p2p.NodeID, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.peers == nil {
		g.peers = map[p2p.NodeID]*offender{}
	}
	o := g.peers[peer]
	if o == nil || now.Sub(o.since) > malformedWindow {
		if len(g.peers) >= maxOffenders {
			clear(g.peers)
		}
		o = &offender{since: now}
		g.peers[peer] = o
	}
	o.count++
	if o.count < maxMalformed {
		return false
	}
	o.until = now.Add(banTime)
	return o.count == maxMalformed
}

// errBanned is the answer to a peer that is being ignored.
var errBanned = &p2p.RemoteError{Code: "shunned", Message: "too many malformed messages; temporarily ignoring this peer"}

func isBan(err error) bool {
	remote, ok := errors.AsType[*p2p.RemoteError](err)
	return ok && remote.Code == errBanned.Code
}

// noteBan is called on both sides of a refused request. A ban cuts a link, unseen by the failure detector.
func (nw *network) noteBan() { nw.lastBan.Store(int64(time.Since(nw.started))) }

// guarded refuses the requests of ignored peers without decoding them.
func (nw *network) guarded(h p2p.Handler) p2p.Handler {
	return func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
		if nw.guard.isBanned(from, time.Now()) {
			nw.metrics.banned.Inc()
			nw.noteBan()
			return nil, errBanned
		}
		return h(ctx, from, request)
	}
}

// errNewerVersion is returned for a batch in a later version of its encoding.
var errNewerVersion = errors.New("replica: batch uses a newer encoding")

// newerWarningInterval is the minimum time between warnings about later versions.
const newerWarningInterval = time.Minute

// malformed counts an undecodable message against its sender and returns the error for
// the reply. A message of a later version does not count: anti-entropy fetches the writes
// of such a batch.
func (nw *network) malformed(from p2p.NodeID, err error) error {
	if errors.Is(err, errNewerVersion) || errors.Is(err, ring.ErrLater) {
		nw.newerWarning.Do(func() {
			nw.log.Warn("a peer runs a newer version and sent a message that this node cannot read; finish the upgrade",
				"peer", from.Short(), "error", err)
		})
		return &p2p.RemoteError{Code: "later", Message: err.Error()}
	}
	nw.metrics.malformed.Inc()
	if nw.guard.recordMalformed(from, time.Now()) {
		nw.log.Warn("a peer keeps sending malformed messages; ignoring it temporarily",
			"peer", from.Short(), "for", banTime, "error", err)
	}
	return &p2p.RemoteError{Code: "malformed", Message: err.Error()}
}
