package relay

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
)

const (
	// headStart is how long a probe gives the direct link before it tries relays, unless the link fails sooner.
	// A peer that is only busy usually answers within it. The direct ping goes on, so a far peer
	// is relayed only if a relay is faster by this much.
	headStart = 500 * time.Millisecond
	// probeTimeout is the timeout of a probe. It is also how long a live peer must be unreachable
	// to count as down; the failure detector reports a crash sooner.
	probeTimeout = 3 * time.Second
	// probePause is the time between two probes of a peer.
	probePause = time.Second
	// maxCandidates is the maximum number of relays that one probe tries.
	maxCandidates = 8
)

// Watch probes a peer until its direct link works and it is believed alive, or it is no longer wanted. Failed
// calls start this too, so it is needed only for peers that are not called because they are believed dead.
func (t *Transport) Watch(peer p2p.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if peer == t.Self() || t.watched[peer] || t.ctx.Err() != nil {
		return
	}
	t.watched[peer] = true
	t.done.Go(func() {
		t.watch(peer)
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.watched, peer)
	})
}

func (t *Transport) watch(peer p2p.NodeID) {
	defer t.setRoute(peer, route{})
	lastGood := time.Now() // when the peer last answered, or was believed dead
	for t.cfg.Members.Alive(peer) || t.cfg.Wanted(peer) {
		wasAlive := t.cfg.Members.Alive(peer)
		via, answered := t.probe(peer)
		alive := wasAlive && t.cfg.Members.Alive(peer)
		if t.ctx.Err() != nil || alive && answered && via == "" {
			return
		}
		if answered || !alive {
			lastGood = time.Now()
		}
		t.setRoute(peer, route{via: via, down: time.Since(lastGood) >= probeTimeout})
		select {
		case <-time.After(probePause):
		case <-t.ctx.Done():
			return
		}
	}
}

// probe pings a peer directly and then through relays. It returns the route of the first answer: a relay, or
// "" for the direct link.
func (t *Transport) probe(peer p2p.NodeID) (via p2p.NodeID, answered bool) {
	type result struct {
		via      p2p.NodeID
		answered bool
	}
	var pings sync.WaitGroup
	defer pings.Wait()
	ctx, cancel := context.WithTimeout(t.ctx, probeTimeout)
	defer cancel()
	results, pending := make(chan result, 1+maxCandidates), 1
	pings.Go(func() { results <- result{"", t.ping(ctx, peer)} })
	refused := false // the direct ping has failed
	tryRelays := sync.OnceFunc(func() {
		for _, relay := range t.candidates(peer) {
			pending++
			pings.Go(func() {
				_, err := t.cfg.Transport.Call(ctx, relay, protoCall, envelope{node: peer, protocol: protoPing}.encode())
				results <- result{relay, err == nil}
			})
		}
	})
	for late := time.After(headStart); pending > 0; tryRelays() {
		select {
		case r := <-results:
			pending--
			refused = refused || r.via == "" && !r.answered
			if r.answered && refused && t.Via(peer) == "" && t.ping(ctx, peer) {
				return "", true // the peer started between the two pings
			}
			if r.answered {
				return r.via, true
			}
		case <-late:
		}
	}
	return "", false
}

// ping reports whether a peer answers on the direct link.
func (t *Transport) ping(ctx context.Context, peer p2p.NodeID) bool {
	_, err := t.cfg.Transport.Call(ctx, peer, protoPing, nil)
	var remote *p2p.RemoteError // a starting peer has no handler yet; its error counts as an answer
	return err == nil || errors.As(err, &remote)
}

// candidates returns the relays to try for a peer: the current one, and others at random.
func (t *Transport) candidates(peer p2p.NodeID) (relays []p2p.NodeID) {
	for _, m := range t.cfg.Members.Members() {
		if m.Alive && m.ID != peer && m.ID != t.Self() && t.route(m.ID) == (route{}) {
			relays = append(relays, m.ID)
		}
	}
	rand.Shuffle(len(relays), func(i, j int) { relays[i], relays[j] = relays[j], relays[i] })
	if i := slices.Index(relays, t.Via(peer)); i > 0 {
		relays[0], relays[i] = relays[i], relays[0]
	}
	return relays[:min(len(relays), maxCandidates)]
}

func (t *Transport) setRoute(peer p2p.NodeID, r route) {
	t.mu.Lock()
	old, routes := t.route(peer), maps.Clone(*t.routes.Load())
	if routes[peer] = r; r == (route{}) {
		delete(routes, peer)
	}
	t.routes.Store(&routes)
	t.mu.Unlock()
	switch {
	case r == old || t.ctx.Err() != nil:
		return
	case r.down:
		t.cfg.Log.Warn("a member is alive, but neither this node nor a relay can reach its p2p address", "peer", peer.Short())
	case r.via != "" && old.via == "":
		t.cfg.Log.Warn("the link to a member has failed; using a relay", "peer", peer.Short(), "relay", r.via.Short())
	case r.via == "" && old.via != "":
		t.cfg.Log.Info("a member is no longer reached through a relay", "peer", peer.Short())
	}
	t.cfg.Changed()
}
