package libp2pnet

import (
	"math"
	"sync"
	"time"

	"grapevine/p2p"
)

// A peer is banned when the total weight of its offences reaches bannedAt, and unbanned when it has
// decayed to half of that. The weight halves every offenceHalfLife. One burst therefore bans a peer
// for half a minute, continuous offences until two minutes after they stop, and an occasional fault
// not at all.
const (
	bannedAt        = 8
	maxWeight       = 64
	offenceHalfLife = 30 * time.Second
	// maxOffenders is the maximum number of peers tracked. A holder of the secret can use any
	// number of identities; when there are too many, the one with the least weight is dropped.
	maxOffenders = 1024
)

// Weights of offences.
const (
	weightMalformed = 1    // no honest peer sends this
	weightOverLimit = 0.25 // an honest peer may do this in bad conditions
)

// offences tracks the recent protocol violations of peers. It is safe for concurrent use.
type offences struct {
	now   func() time.Time
	mu    sync.Mutex
	peers map[p2p.NodeID]*offender
}

type offender struct {
	weight float64 // as of at
	at     time.Time
	banned bool
}

func newOffences(now func() time.Time) *offences {
	return &offences{now: now, peers: map[p2p.NodeID]*offender{}}
}

// note records an offence and reports whether it caused the peer to be banned.
func (o *offences) note(id p2p.NodeID, weight float64) (bannedNow bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.now()
	of := o.peers[id]
	if of == nil {
		o.makeRoom(now)
		of = &offender{at: now}
		o.peers[id] = of
	}
	of.decay(now)
	of.weight = min(of.weight+weight, maxWeight)
	bannedNow = !of.banned && of.weight >= bannedAt
	of.banned = of.banned || bannedNow
	return bannedNow
}

// banned reports whether a peer is currently banned.
func (o *offences) banned(id p2p.NodeID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	of := o.peers[id]
	if of == nil {
		return false
	}
	of.decay(o.now())
	return of.banned
}

func (of *offender) decay(now time.Time) {
	if passed := now.Sub(of.at); passed > 0 {
		of.weight *= math.Exp2(-passed.Seconds() / offenceHalfLife.Seconds())
		of.at = now
	}
	if of.weight <= bannedAt/2 {
		of.banned = false
	}
}

// makeRoom drops the offender with the least weight if there are too many.
func (o *offences) makeRoom(now time.Time) {
	if len(o.peers) < maxOffenders {
		return
	}
	var lightest p2p.NodeID
	least := math.Inf(1)
	for id, of := range o.peers {
		if of.decay(now); of.weight < least {
			lightest, least = id, of.weight
		}
	}
	delete(o.peers, lightest)
}

// recordOffence records a peer's protocol violation, and closes the peer's connections if it is now
// banned.
func (h *Host) recordOffence(id p2p.NodeID, protocol string, weight float64, cause error) {
	h.metrics.malformed.WithLabelValues(p2p.PlainName(protocol)).Inc()
	if h.offences.note(id, weight) {
		h.log.Warn("temporarily banned a peer for repeated protocol violations", "peer", id, "protocol", protocol, "error", cause)
		h.spawn(func() { h.disconnect(id) })
		return
	}
	h.logLimit.Do(func() {
		h.log.Warn("a peer violated the protocol", "peer", id, "protocol", protocol, "error", cause)
	})
}
