package replica_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/index"
	"grapevine/store/memdb"
	"grapevine/store/replica"
	"grapevine/store/ring"
	"grapevine/testnet/testenv"
)

// cluster is a set of replicated stores on one simulated network, in the virtual time of
// a synctest bubble.
type cluster struct {
	t     *testing.T
	net   *simnet.Network
	nodes map[p2p.NodeID]*node
	bits  uint8 // there are 2^bits partitions
	// routes, if not nil, wraps the router of nodes that start.
	routes func(replica.Router) replica.Router
	// engines, if not nil, wraps the engine of nodes that start.
	engines func(store.Engine) store.Engine
	// lacking has, by node, part of the names of protocols that it starts without.
	lacking map[p2p.NodeID]string
	// edges has the nodes that start as edge nodes.
	edges map[p2p.NodeID]bool
	// calling, if set, is called before each call between nodes.
	calling atomic.Pointer[func(from, to p2p.NodeID, protocol string)]
	// sending, if set, is called before each one-way message.
	sending atomic.Pointer[func(from, to p2p.NodeID)]
	// coordinated, if set, is called for each write with its coordinator.
	coordinated atomic.Pointer[func(by p2p.NodeID, rows []store.Entry)]
	invalidated atomic.Pointer[func(p2p.NodeID)]
	listening   atomic.Pointer[func(p2p.NodeID, store.Event)]
	// indexes, if not nil, replaces the indexed families of nodes that start.
	indexes func(store.Family) bool
	// derives, if not nil, replaces the indexes of nodes that start. Until unused is cleared, none reads them.
	derives *index.Set
	unused  atomic.Bool
	// ahead is added to the time of all nodes.
	ahead atomic.Int64
	// public is Config.Public for nodes that start.
	public func(store.Family, crdt.Row) bool
	// takesOne, once set, lets all nodes confirm a write with one copy.
	takesOne atomic.Bool
}

type node struct {
	id    p2p.NodeID
	db    *memdb.DB
	store *replica.Store
	up    bool

	drained bool // it starts with a weight of 0
}

const (
	indexed   store.Family = 9
	recent    store.Family = 60
	unstamped store.Family = 61 // the key filter knows nothing of its rows
	announced store.Family = 62 // the change stream has no values of its rows
	contained store.Family = 64 // its rows are in the container of their slot
)

// simulate runs a test on a cluster of n nodes with few partitions.
func simulate(t *testing.T, n int, options simnet.Options, test func(*cluster)) {
	t.Helper()
	simulateBits(t, 3, n, options, test)
}

// simulateBits is simulate with 2^bits partitions.
func simulateBits(t *testing.T, bits uint8, n int, options simnet.Options, test func(*cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, net: simnet.New(options), nodes: map[p2p.NodeID]*node{}, bits: bits}
		defer c.close()
		for i := range n {
			c.start(id(i))
		}
		c.settle()
		test(c)
	})
}

// underFaults runs a test once per seed, on a network that delays, loses and repeats
// messages.
func underFaults(t *testing.T, seeds int, nodes func(seed int) int, test func(*testing.T, *cluster, uint64)) {
	for seed := range testenv.Seeds(seeds) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			faulty := simnet.Options{
				Seed: uint64(seed), MinDelay: 100 * time.Microsecond, MaxDelay: 30 * time.Millisecond,
				Loss: 0.2, Duplicate: 0.2,
			}
			simulate(t, nodes(seed), faulty, func(c *cluster) { test(t, c, uint64(seed)) })
		})
	}
}

func id(i int) p2p.NodeID { return p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i)) }

// start starts a node, on its old disk if it had one. The first node founds the cluster.
func (c *cluster) start(id p2p.NodeID) *node {
	c.t.Helper()
	n, isRestarted := c.nodes[id]
	if !isRestarted {
		n = &node{id: id, db: memdb.New()}
	} else {
		n.db = n.db.Reopen()
	}
	weight := uint32(100)
	if n.drained {
		weight = 0
	}
	var found *ring.Cluster
	if len(c.nodes) == 0 {
		found = &ring.Cluster{ID: "test", PartitionBits: c.bits, Copies: 3}
	}
	net := c.net.Join(id, p2p.Addrs{})
	var engine store.Engine = n.db
	if c.engines != nil {
		engine = c.engines(engine)
	}
	var err error
	n.store, err = replica.Open(replica.Config{
		Publication: func(k store.Key) (store.Key, store.Publication) {
			if k.Family == announced {
				return k, store.Announced
			}
			return k, store.Published
		},
		Listener: func(e store.Event) {
			if listen := c.listening.Load(); listen != nil {
				(*listen)(id, e)
			}
		},
		Self: id, Engine: engine, Stages: stages, Found: found, Weight: weight, Edge: c.edges[id],
		Transport: c.transport(net.Transport()), Broadcaster: net.Broadcaster(), Members: net.Members(),
		Router:  c.router(routing.New(routing.Config{Self: id, Alive: net.Members().Alive})),
		Indexed: c.indexed, Defaults: defaults,
		Indexes: cmp.Or(c.derives, byValue(1)), AllHaveIndexes: func() bool { return !c.unused.Load() },
		Public: c.public, IsRestarted: isRestarted,
		MinCopies: func() int {
			if c.takesOne.Load() {
				return 1
			}
			return 2
		},
		Container: func(k store.Key) (store.Key, bool) {
			return key(int(k.Slot), "container"), k.Family == contained
		},
		Stamp: func(k store.Key) uint64 {
			if k.Family == unstamped {
				return 0
			}
			return uint64(len(k.Sort)) + uint64(k.Slot%4)
		},
		Invalidate: func([]store.Key) {
			if told := c.invalidated.Load(); told != nil {
				(*told)(id)
			}
		},
		Coordinated: func(_ store.Partition, _ causal.Dot, rows []store.Entry) {
			if told := c.coordinated.Load(); told != nil {
				(*told)(id, rows)
			}
		},
		Now: func() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) },
		Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		c.t.Fatalf("open %s: %v", id, err)
	}
	n.up = true
	c.nodes[id] = n
	return n
}

func (c *cluster) indexed(f store.Family) bool {
	if c.indexes != nil {
		return c.indexes(f)
	}
	return f == indexed
}

// transport wraps the transport of a node as its build requires.
func (c *cluster) transport(t p2p.Transport) p2p.Transport {
	t = recordingTransport{t, c}
	if part := c.lacking[t.Self()]; part != "" {
		return lackingTransport{t, part}
	}
	return t
}

type recordingTransport struct {
	p2p.Transport
	cluster *cluster
}

func (t recordingTransport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	if told := t.cluster.calling.Load(); told != nil {
		(*told)(t.Self(), to, protocol)
	}
	return t.Transport.Call(ctx, to, protocol, request)
}

func (t recordingTransport) Send(ctx context.Context, to p2p.NodeID, protocol string, message []byte) error {
	if told := t.cluster.sending.Load(); told != nil {
		(*told)(t.Self(), to)
	}
	return t.Transport.Send(ctx, to, protocol, message)
}

type lackingTransport struct {
	p2p.Transport
	part string
}

func (t lackingTransport) Handle(protocol string, h p2p.Handler) {
	if !strings.Contains(protocol, t.part) {
		t.Transport.Handle(protocol, h)
	}
}

func (c *cluster) router(r replica.Router) replica.Router {
	if c.routes != nil {
		return c.routes(r)
	}
	return r
}

// crash takes a node off the network first, so that no other node sees what it does while
// it stops.
func (c *cluster) crash(id p2p.NodeID) {
	c.net.Crash(id)
	n := c.nodes[id]
	n.up = false
	_ = n.store.Close() // its topics are closed already
}

func (c *cluster) close() {
	for _, n := range c.nodes {
		if n.up {
			if err := n.store.Close(); err != nil {
				c.t.Errorf("close %s: %v", n.id, err)
			}
		}
	}
	c.net.Close()
}

func (c *cluster) running() []*node {
	var out []*node
	for _, n := range c.nodes {
		if n.up {
			out = append(out, n)
		}
	}
	slices.SortFunc(out, func(a, b *node) int { return len(a.id) - len(b.id) + int(a.id[len(a.id)-1]) - int(b.id[len(b.id)-1]) })
	return out
}

// settle waits until all running nodes are active and hold no hints or moved copies, and all owners
// have the same data.
func (c *cluster) settle() {
	c.t.Helper()
	c.eventually("the cluster is at rest", c.atRest)
}

// atRest returns an error if the cluster has not settled. It checks the rings first: a node that
// does not yet know that it was forgotten is active in its own view, and the other checks would
// then pass without the data that only this node has.
func (c *cluster) atRest() error {
	if err := c.sameRing(); err != nil {
		return err
	}
	for _, n := range c.running() {
		if !n.store.Active() {
			return fmt.Errorf("%s is not active", n.id)
		}
		if t := n.store.Totals(); t.Hints+t.Moved > 0 {
			return fmt.Errorf("%s keeps %+v for others", n.id, t)
		}
	}
	return c.equal()
}

// sameRing returns an error if a running node's ring differs from the first node's.
func (c *cluster) sameRing() error {
	var first *ring.Ring
	for _, n := range c.running() {
		mine := n.store.Ring()
		if first == nil {
			first = mine
		}
		if mine == nil || mine.Digest() != first.Digest() {
			return fmt.Errorf("%s sees another ring, or none", n.id)
		}
	}
	return nil
}

// equal returns an error if owners of a partition differ in vectors or bytes.
func (c *cluster) equal() error {
	type state struct {
		writes uint64
		vector uint64
		digest uint64
	}
	seen := map[store.Partition]state{}
	if err := c.sameRing(); err != nil {
		return err
	}
	for _, n := range c.running() {
		if err := n.store.CheckIndexes(); err != nil {
			c.t.Fatalf("%s: %v", n.id, err)
		}
		for _, p := range n.store.Status() {
			if !slices.Contains(p.Owners, n.id) {
				continue
			}
			digest, _, err := n.store.Digest(p.ID)
			if err != nil {
				return err
			}
			mine := state{p.Writes, p.VectorSum, digest}
			if other, ok := seen[p.ID]; ok && other != mine {
				return fmt.Errorf("partition %d: %s has %v, another %v", p.ID, n.id, mine, other)
			}
			seen[p.ID] = mine
		}
	}
	return nil
}

// eventually polls a condition in virtual time.
func (c *cluster) eventually(what string, check func() error) {
	c.t.Helper()
	var err error
	for range 600 {
		if err = check(); err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	c.t.Fatalf("never came about: %s: %v", what, err)
}

func (c *cluster) on(id p2p.NodeID) *replica.Store { return c.nodes[id].store }

func key(slot int, sort string) store.Key {
	return store.Key{Slot: store.Slot(slot), Family: indexed, Sort: sort}
}

// put returns a write that any owner may coordinate, as does remove, so that tests choose the owner.
func put(k store.Key, value string) store.Write {
	return store.Write{Independent: true, Mutations: []store.Mutation{{Key: k, Op: store.Put, Value: []byte(value)}}}
}

func edit(k store.Key, field uint8, value string) store.Write {
	fields := []store.FieldValue{{ID: field, Value: []byte(value)}}
	return store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Update, If: store.IfExists, Fields: fields}}}
}

func remove(k store.Key) store.Write {
	return store.Write{Independent: true, Mutations: []store.Mutation{{Key: k, Op: store.Remove}}}
}

// write writes and fails the test on an error.
func (c *cluster) write(ctx context.Context, id p2p.NodeID, w store.Write) store.Receipt {
	c.t.Helper()
	receipt, err := c.on(id).Write(ctx, w)
	if err != nil {
		c.t.Fatalf("write on %s: %v", id, err)
	}
	return receipt
}

// value returns a key's latest value, or "" if there is none.
func (c *cluster) value(ctx context.Context, id p2p.NodeID, k store.Key) string {
	c.t.Helper()
	rows, err := c.on(id).GetMany(ctx, []store.Key{k})
	if err != nil {
		c.t.Fatalf("read on %s: %v", id, err)
	}
	birth, _ := rows[0].Last()
	return string(birth.Value)
}
