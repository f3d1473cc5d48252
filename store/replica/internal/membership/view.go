package membership

import (
	"cmp"
	"context"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

const (
	// Protocol exchanges views. The request is the caller's view or empty; the reply is the merged
	// view.
	Protocol = "replica/ring"

	topic           = "ring"
	exchangeTimeout = 2 * time.Second

	// Installing a view costs a sync, a new placement, an announcement and a round with every peer.
	// It takes up to installTokens from a bucket. While that is empty, views are merged and then
	// installed together: in a large cluster, five times a second after a burst of four.
	installTokens = 48
	installBurst  = 4 * installTokens
	installRate   = 5 * installTokens // per second
)

// View returns a copy of the ring view, or nil before this node has one.
func (mg *Manager) View() *ring.View {
	if r := mg.node.Ring(); r != nil {
		return r.View()
	}
	return nil
}

// adopt merges a view into this node's, along with all others that are waiting. It makes the result
// durable before it acts on it and announces it.
func (mg *Manager) adopt(v *ring.View) error {
	mg.waiting.add(mg.View(), v)
	select {
	case mg.adopting <- struct{}{}:
		defer func() { <-mg.adopting }()
	case <-mg.ctx.Done():
		return store.ErrEngineClosed
	}
	merged := v.Clone()
	if mine := mg.View(); mine != nil {
		changed, err := mine.Merge(v)
		if err != nil || !changed {
			return err
		}
		merged = mine
	}
	if mg.installs.WaitN(mg.ctx, tokensFor(merged)) != nil {
		return store.ErrEngineClosed
	}
	mg.waiting.moveTo(merged)
	return mg.node.Install(merged)
}

// tokensFor grows with the square of the members, like the cost of a placement, so that a small cluster
// does not wait.
func tokensFor(v *ring.View) int {
	n := len(v.Members())
	return min(n*n/4, installTokens)
}

// waitingViews is the union of the views that have arrived since the last install.
type waitingViews struct {
	mu    sync.Mutex
	union *ring.View
}

// add ignores a view of a cluster other than that of mine, which may be nil and is modified.
func (w *waitingViews) add(mine, v *ring.View) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.union = cmp.Or(w.union, mine); w.union != nil {
		_, _ = w.union.Merge(v) // adopt reports another cluster
	}
}

func (w *waitingViews) moveTo(v *ring.View) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.union != nil {
		_, _ = v.Merge(w.union) // both began as this node's view
		w.union = nil
	}
}

// announce publishes a changed view to all members. If a message is lost, the digests
// in later exchanges reveal the difference.
func (mg *Manager) announce() {
	if v := mg.View(); v != nil {
		if err := mg.topic.Publish(mg.ctx, v.Append(nil)); err != nil && mg.ctx.Err() == nil {
			mg.cfg.Log.Debug("ring view not published", "error", err)
		}
	}
}

func (mg *Manager) receive(from p2p.NodeID, message []byte) {
	v, _, err := ring.ConsumeView(message)
	if err != nil {
		_ = mg.cfg.Malformed(from, err) // a published message has no reply
		return
	}
	if mg.node.Ring() == nil {
		return // not joined: the view is requested explicitly
	}
	if mg.installs.Tokens() < float64(tokensFor(v)) {
		// Waiting would hold up the next messages. The next round of anti-entropy exchanges views.
		mg.waiting.add(mg.View(), v)
		return
	}
	if err := mg.adopt(v); err != nil {
		mg.cfg.Log.Warn("rejected a peer's ring view", "error", err)
	}
}

// Handle merges the caller's view, if it has one, and returns this node's.
func (mg *Manager) Handle(_ context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
	mine := mg.View()
	if mine == nil {
		return nil, wire.ToRemote(store.ErrUnavailable)
	}
	if len(request) == 0 {
		return mine.Append(nil), nil
	}
	v, _, err := ring.ConsumeView(request)
	if err != nil {
		return nil, mg.cfg.Malformed(from, err)
	}
	if err := mg.adopt(v); err != nil {
		return nil, &p2p.RemoteError{Code: "other-cluster", Message: err.Error()}
	}
	return mg.View().Append(nil), nil
}

// Exchange merges this node's view with a peer's on both sides.
func (mg *Manager) Exchange(ctx context.Context, peer p2p.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	var request []byte
	if v := mg.View(); v != nil {
		request = v.Append(nil)
	}
	reply, err := mg.cfg.Transport.Call(ctx, peer, Protocol, request)
	if err != nil {
		return err
	}
	v, _, err := ring.ConsumeView(reply)
	if err != nil {
		return err
	}
	if err := mg.adopt(v); err != nil {
		return err
	}
	mg.diverged.remove(peer)
	return nil
}

// Notice compares the digest of a peer's view with this node's. It reports whether the peer is
// reachable and has a different view, in which case the caller should arrange an Exchange.
func (mg *Manager) Notice(peer p2p.NodeID, digest uint64) bool {
	differs := mg.node.Ring().Digest() != digest && mg.node.Alive(peer)
	if differs {
		mg.diverged.add(peer)
	} else {
		mg.diverged.remove(peer)
	}
	return differs
}

// Diverged reports whether a reachable member is known to have a different view.
func (mg *Manager) Diverged() bool { return mg.diverged.anyAlive(mg.node.Alive) }

// peerSet has the members that are known to have had a different ring view, until views
// are exchanged with them or found equal.
type peerSet struct {
	mu    sync.Mutex
	peers map[p2p.NodeID]bool
}

func (d *peerSet) add(peer p2p.NodeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.peers == nil {
		d.peers = map[p2p.NodeID]bool{}
	}
	d.peers[peer] = true
}

func (d *peerSet) remove(peer p2p.NodeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.peers, peer)
}

// anyAlive reports whether one of them can be reached. It removes those that cannot.
func (d *peerSet) anyAlive(alive func(p2p.NodeID) bool) bool {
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
