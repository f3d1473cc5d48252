package live

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// avoidTime is how long a node that failed as a host is used only if there is no other.
const avoidTime = 5 * time.Second

// placeNew assigns hosts to the feeds that have none.
func (h *hub) placeNew(ctx context.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	found := map[store.Partition][]string{}
	h.unplaced = slices.DeleteFunc(h.unplaced, func(f *feed) bool {
		return h.feeds[f.list] != f || h.placeOne(ctx, f, found)
	})
}

// placeAll moves feeds away from hosts that are gone or failing, and to this node if it
// can host them.
func (h *hub) placeAll(ctx context.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unplaced = nil
	maps.DeleteFunc(h.avoid, func(node string, _ time.Time) bool { return !h.failing(node) })
	found := map[store.Partition][]string{}
	for _, f := range h.feeds {
		if !f.list.spans() && !h.placeOne(ctx, f, found) {
			h.unplaced = append(h.unplaced, f)
		}
	}
	for node, p := range h.peers {
		if len(p.feeds) == 0 {
			p.stop()
			delete(h.peers, node)
		}
	}
}

// placeOne assigns a host to a feed and reports whether it has one. found caches the
// hosts of partitions.
func (h *hub) placeOne(ctx context.Context, f *feed, found map[store.Partition][]string) bool {
	p := store.Partition(f.list.Slot)
	if !f.list.isPosts() {
		p = h.cfg.Nodes.PartitionOf(f.list.Slot)
	}
	hosts, ok := found[p]
	if !ok {
		hosts = h.healthyFirst(h.cfg.Nodes.Hosts(p))
		found[p] = hosts
	}
	switch {
	case len(hosts) == 0:
		return f.placed
	case !f.placed:
		h.move(ctx, f, hosts[0])
	case f.host != hosts[0] && (hosts[0] == "" || !slices.Contains(hosts, f.host) || h.failing(f.host)):
		h.move(ctx, f, hosts[0])
	}
	return true
}

// healthyFirst moves nodes that recently failed to the end.
func (h *hub) healthyFirst(hosts []string) []string {
	hosts = slices.Clone(hosts)
	slices.SortStableFunc(hosts, func(a, b string) int {
		switch x, y := h.failing(a), h.failing(b); {
		case x == y:
			return 0
		case x:
			return 1
		}
		return -1
	})
	return hosts
}

func (h *hub) failing(node string) bool {
	at, ok := h.avoid[node]
	return ok && h.cfg.Now().Sub(at) < avoidTime
}

// move assigns a feed to a host, which sends everything newer than what the feed has
// seen.
func (h *hub) move(ctx context.Context, f *feed, to string) {
	if p := h.peers[f.host]; f.placed && p != nil {
		p.drop(f)
	}
	moved := f.placed
	f.host, f.placed = to, true
	switch {
	case to != "":
		h.peer(ctx, to).add(f)
	case !f.list.isPosts():
		h.markDirty(f, causal.Dot{})
	}
	if f.list.isPosts() && moved {
		h.takePosts(f, nil, true)
	}
}

// peer returns the peer of a node, and creates it if necessary.
func (h *hub) peer(ctx context.Context, node string) *peer {
	p := h.peers[node]
	if p == nil {
		ctx, cancel := context.WithCancel(ctx)
		p = &peer{node: node, feeds: map[uint64]*feed{}, changed: make(chan struct{}, 1), stop: cancel}
		h.peers[node] = p
		h.running.Go(func() { h.runPeer(ctx, p) })
	}
	return p
}

// peer is another node that hosts feeds of this one. The hub's mutex guards it.
type peer struct {
	node    string
	session uint64
	feeds   map[uint64]*feed
	last    uint64 // the last feed id issued
	pending []*feed
	dropped []uint64
	changed chan struct{}
	stop    func()
}

func (p *peer) add(f *feed) {
	p.last++
	f.id = p.last
	p.feeds[f.id] = f
	p.pending = append(p.pending, f)
	signal(p.changed)
}

func (p *peer) drop(f *feed) {
	if p.feeds[f.id] != f {
		return
	}
	delete(p.feeds, f.id)
	p.dropped = append(p.dropped, f.id)
	signal(p.changed)
}

// begin starts a new session, in which all feeds must be joined again.
func (h *hub) begin(p *peer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p.session, p.pending, p.dropped = rand.Uint64(), nil, nil
	for _, f := range p.feeds {
		p.pending = append(p.pending, f)
	}
}
