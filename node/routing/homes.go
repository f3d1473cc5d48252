package routing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

const (
	// SettleTime is how long after a change of an account's home node the new one may lack
	// writes that the account made elsewhere. It covers replication and the age of cached rows.
	SettleTime = 3 * time.Second
	// ringCheck is how often Run checks for a new ring.
	ringCheck = time.Second
	// minPingTimeout is the minimum time that a peer has to answer a ping.
	minPingTimeout = 300 * time.Millisecond
	// farPingTimeout replaces it for a peer in another zone, which may be on another continent.
	farPingTimeout = 750 * time.Millisecond

	protoPing = "node/ping"
)

// HomesConfig configures Homes. All fields but Zone are required.
type HomesConfig struct {
	Transport p2p.Transport
	Members   p2p.Members
	Router    replica.Router
	// Ring returns the current ring, or nil before there is one.
	Ring func() *ring.Ring
	// Zone is this node's zone.
	Zone string
}

// Homes chooses the home node of each account among the owners of its partition, and calls
// such nodes. All nodes of a zone that see the same members choose the same one. It is safe
// for concurrent use.
type Homes struct {
	cfg   HomesConfig
	tries *Router // how peers answer Try, which takes longer than a read of rows

	mu   sync.Mutex // serializes updates of view
	view atomic.Pointer[homeView]
}

// homeView is an immutable view of the ring and the members.
type homeView struct {
	ring   *ring.Ring
	moved  []time.Time // by partition: when its owners last changed
	peers  map[p2p.NodeID]homePeer
	stores bool // this node owns a partition
}

type homePeer struct {
	p2p.Member
	changed time.Time // when Alive last changed
	*contact
}

// contact is the outcome of the latest calls to a peer. The times may be nil.
type contact struct {
	answered, failed atomic.Pointer[time.Time]
}

func within(t *atomic.Pointer[time.Time], d time.Duration) bool {
	at := t.Load()
	return at != nil && time.Since(*at) < d
}

// NewHomes returns a Homes, which tracks the cluster while Run is running.
func NewHomes(cfg HomesConfig) *Homes {
	h := &Homes{cfg: cfg, tries: New(Config{Self: cfg.Transport.Self(), Alive: cfg.Members.Alive})}
	h.view.Store(&homeView{})
	h.update()
	cfg.Transport.Handle(protoPing, func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return nil, nil })
	return h
}

// Run records when members and owners change, until ctx ends.
func (h *Homes) Run(ctx context.Context) {
	updates, stop := h.cfg.Members.Updates()
	defer stop()
	tick := time.NewTicker(ringCheck)
	defer tick.Stop()
	for {
		h.update()
		select {
		case <-updates:
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (h *Homes) update() *homeView {
	h.mu.Lock()
	defer h.mu.Unlock()
	old, now := h.view.Load(), time.Now()
	v := &homeView{ring: h.cfg.Ring(), moved: old.moved, stores: old.stores, peers: make(map[p2p.NodeID]homePeer, len(old.peers))}
	for _, m := range h.cfg.Members.Members() {
		p, known := old.peers[m.ID]
		if !known {
			p.contact = new(contact)
		}
		if m.Alive != p.Alive {
			p.changed = now
		}
		p.Member = m
		v.peers[m.ID] = p
	}
	if v.ring != old.ring && v.ring != nil {
		v.moved, v.stores = make([]time.Time, v.ring.Partitions()), false
		for p := range v.moved {
			v.stores = v.stores || v.ring.Owns(h.cfg.Transport.Self(), store.Partition(p))
			v.moved[p] = now
			if p < len(old.moved) && sameOwners(old.ring, v.ring, store.Partition(p)) {
				v.moved[p] = old.moved[p]
			}
		}
	}
	h.view.Store(v)
	return v
}

func sameOwners(a, b *ring.Ring, p store.Partition) bool {
	return a != nil && slices.EqualFunc(a.Owners(p), b.Owners(p), func(x, y p2p.NodeID) bool { return x == y && a.Zone(x) == b.Zone(y) })
}

// Of returns the owners that may serve an account, in the order in which they coordinate its
// writes, so that the first has its rows and decides on them. homes has the first
// owner of each zone, so it starts with the same node as order. settled reports whether that node
// has been first for SettleTime.
func (h *Homes) Of(account string) (order, homes []p2p.NodeID, settled bool) {
	v := h.view.Load()
	if v.ring != h.cfg.Ring() {
		v = h.update()
	}
	slot, ok := social.SlotOf(account)
	if !ok || v.ring == nil {
		return nil, nil, false
	}
	p := v.ring.PartitionOf(store.Slot(slot))
	owners := v.ring.Coordinators(p, h.cfg.Zone)
	settled, order = time.Since(v.moved[p]) >= SettleTime, owners[:0]
	for _, node := range owners {
		peer := v.peers[node]
		if len(order) == 0 && time.Since(peer.changed) < SettleTime {
			settled = false
		}
		if !peer.Alive {
			continue
		}
		order = append(order, node)
		if !slices.ContainsFunc(homes, func(other p2p.NodeID) bool { return v.ring.Zone(other) == v.ring.Zone(node) }) {
			homes = append(homes, node)
		}
	}
	return order, homes, settled && len(order) > 0
}

var errSilent = fmt.Errorf("%w: it does not answer", p2p.ErrUnreachable)

// Call sends a request to a peer, and does not wait for one that has stopped responding. A request
// that is not repeatable is abandoned only when the peer is declared dead. The error is p2p.ErrLost
// if the peer may have received the request but did not reply.
func (h *Homes) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte, repeatable bool) ([]byte, error) {
	c := h.view.Load().peers[to].contact
	if c == nil || within(&c.failed, penaltyTime) {
		return nil, errSilent
	}
	// A request sent to a stopped process can neither be withdrawn nor sent to another node.
	if !repeatable && !within(&c.answered, livenessTTL) && !h.cfg.Router.Heard(to) && !h.ping(ctx, to, c) {
		return nil, errSilent
	}
	call, giveUp := context.WithCancel(ctx)
	defer giveUp()
	watchdog := time.AfterFunc(minPingTimeout, func() {
		defer giveUp()
		h.watch(call, to, c, repeatable)
	})
	defer watchdog.Stop()
	reply, err := h.cfg.Transport.Call(call, to, protocol, request)
	c.record(ctx, err)
	if err != nil && (call.Err() != nil || errors.Is(err, p2p.ErrClosed)) {
		err = fmt.Errorf("%w: %w", p2p.ErrLost, err)
	}
	return reply, err
}

// watch returns when a slow call has ended, or should be abandoned.
func (h *Homes) watch(call context.Context, to p2p.NodeID, c *contact, repeatable bool) {
	tick := time.NewTicker(minPingTimeout)
	defer tick.Stop()
	for h.cfg.Members.Alive(to) && (within(&c.answered, minPingTimeout) || h.ping(call, to, c) || !repeatable) {
		select {
		case <-tick.C:
		case <-call.Done():
			return
		}
	}
}

// ping reports whether a peer answers within a few times the usual duration of a read.
func (h *Homes) ping(ctx context.Context, to p2p.NodeID, c *contact) bool {
	least := minPingTimeout
	if r := h.view.Load().ring; r != nil && r.Zone(to) != h.cfg.Zone {
		least = farPingTimeout
	}
	soon, cancel := context.WithTimeout(ctx, max(least, 4*h.cfg.Router.HedgeAfter(replica.OpRead)))
	defer cancel()
	_, err := h.cfg.Transport.Call(soon, to, protoPing, nil)
	c.record(ctx, err)
	return err == nil
}

// record records the end of a call. A call that its client canceled says nothing about the peer.
func (c *contact) record(client context.Context, err error) {
	now := time.Now()
	if _, refused := errors.AsType[*p2p.RemoteError](err); err == nil || refused {
		c.answered.Store(&now)
	} else if client.Err() == nil && !errors.Is(err, p2p.ErrTooLarge) {
		c.failed.Store(&now)
	}
}
