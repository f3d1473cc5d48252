package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/blocks"
	"grapevine/store/memdb"
	"grapevine/store/memo"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/internal/people"
)

// copies is the number of owners of a partition, if there are that many nodes.
const (
	copies = 3
	// partitionBits makes eight partitions.
	partitionBits = 3
)

// minDelay is the minimum one-way delay of a message.
const minDelay = 100 * time.Microsecond

// syncTime is the duration of a disk sync, unless the disk is slow.
const syncTime = 500 * time.Microsecond

// world is a cluster of complete nodes, its clients, and the record of what the clients were
// promised. One goroutine, the driver, performs the actions.
type world struct {
	schedule Schedule
	trace    *trace
	options  simnet.Options
	net      *simnet.Network
	peersMu  sync.Mutex // guards peers and peer.gone, which clients read
	peers    []*peer    // by number, from 1; changed by the driver alone
	values   int        // number of values written

	faulty     bool      // the network has faults
	disturbed  time.Time // when its last faults ended
	ledger     *ledger
	decisions  decisions
	sessions   []*session
	people     []*person
	apps       []*app
	faults     faultCount
	crowd      *people.Crowd
	objects    objectHistory
	revoked    revokedTokens
	clockError atomic.Int64      // the largest error of the time of a write so far, in nanoseconds
	contents   map[string]string // of all objects so far, by MD5
	web        *client.Client    // not bound to a node
	follower   *follower         // of the change feed
	federation *federation       // nil unless the schedule federates
	audience   *audience         // nil until somebody chats
	clients    sync.WaitGroup
	watchers   sync.WaitGroup // of nodes that leave, and of streams

	departures chan *peer // that have left
	forgotten  *peer      // the last since the last check
	// shrunkTo is the fewest owners that a departure has left since the last check, less the disks lost since.
	// It is 0 if every departure left enough for all copies.
	shrunkTo   int
	lostBlocks map[store.BlockID]bool // whose last disk was lost
	harmed     []store.Key            // rows with a write whose last disk was lost since the last check
}

// peer is a machine: a disk, a clock, and the node that runs on them, if any.
type peer struct {
	number     int
	id         p2p.NodeID
	disk       *memdb.DB
	blocks     *blocks.Memory // on the same disk
	skew       atomic.Int64   // of its clock, in nanoseconds
	paused     atomic.Bool
	weight     uint32
	zone       string
	bootstraps bool // it bootstraps the cluster at its first start
	member     bool // its disk belongs to a member of the cluster
	hasRun     bool // on any disk
	gone       bool // it has left, and its disk was discarded
	leaving    bool // it was told to leave
	seenBirths seenBirths
	vectors    []*causal.Vector // by partition, when they were last noted; nil if they are unknown

	mu   sync.Mutex
	node *node.Node // nil while down
	life *life      // nil while down
	// doomed means that it crashes as soon as it has synced a write that it coordinates.
	doomed bool
}

// life is one run of a node: its context ends with it.
type life struct {
	context.Context
	end   context.CancelFunc
	began time.Time
	rows  *memo.Memo[crdt.Row]
}

func newWorld(s Schedule, t *trace) *world {
	options := simnet.Options{
		Seed: s.Seed, MinDelay: minDelay, MaxDelay: s.MaxDelay,
		Loss: s.Loss, Duplicate: s.Duplicate, ReplayCalls: []string{"replica/push", "replica/hold"},
	}
	w := &world{schedule: s, trace: t, ledger: newLedger(), options: options, net: simnet.New(options),
		departures: make(chan *peer, queueLen), lostBlocks: map[store.BlockID]bool{}, contents: map[string]string{}}
	w.crowd = &people.Crowd{Journal: people.NewJournal(io.Discard), Tally: loadgen.NewTally(), Tries: 1}
	w.crowd.ClockError = func() time.Duration { return time.Duration(w.clockError.Load()) }
	w.web = client.New("", client.WithHTTPClient(&http.Client{Transport: w}))
	w.follower = newFollower(w)
	w.clients.Go(w.follower.work)
	for i := range sessions {
		w.sessions = append(w.sessions, newSession(w, i+1))
	}
	for i := range persons {
		w.people = append(w.people, newPerson(w, i+1))
	}
	for i := range apps {
		w.apps = append(w.apps, newApp(w, i+1))
	}
	if s.Federates {
		w.federation = newFederation(w)
	}
	for range min(max(s.Nodes, 1), maxNodes) {
		w.add()
	}
	return w
}

// add starts a new node.
func (w *world) add() {
	number := len(w.peers) + 1
	p := &peer{
		number: number, id: w.id(number),
		weight: 100, bootstraps: number == 1, seenBirths: seenBirths{},
	}
	p.disk, p.blocks = w.newDisk(p), new(blocks.Memory)
	w.peersMu.Lock()
	w.peers = append(w.peers, p)
	w.peersMu.Unlock()
	w.start(p)
}

func (w *world) newDisk(p *peer) *memdb.DB {
	return memdb.NewDisk(memdb.Options{Seed: w.schedule.Seed + uint64(p.number), SyncTime: syncTime})
}

// peer returns the peer with a number, or nil if there is none or it has left.
func (w *world) peer(number int) *peer {
	w.peersMu.Lock()
	defer w.peersMu.Unlock()
	if number < 1 || number > len(w.peers) || w.peers[number-1].gone {
		return nil
	}
	return w.peers[number-1]
}

// named returns the peer with an id, or nil.
func (w *world) named(id p2p.NodeID) *peer {
	w.peersMu.Lock()
	defer w.peersMu.Unlock()
	for _, p := range w.peers {
		if p.id == id && !p.gone {
			return p
		}
	}
	return nil
}

// running returns the node of a peer and its life, or nil if it is down.
func (p *peer) running() (*node.Node, *life) {
	if p == nil {
		return nil, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.life == nil || p.life.Err() != nil {
		return nil, nil
	}
	return p.node, p.life
}

func (p *peer) up() bool {
	n, _ := p.running()
	return n != nil
}

// start runs a node on the peer's disk.
func (w *world) start(p *peer) {
	w.stop(p) // it may have crashed in a write just now
	cfg := config.Default("simulated")
	cfg.PartitionBits, cfg.Copies, cfg.Weight = partitionBits, copies, p.weight
	cfg.Zone, cfg.ReplaceAfter = p.zone, w.schedule.ReplaceAfter
	cfg.MinCopies = cmp.Or(w.schedule.MinCopies, cfg.MinCopies)
	if !p.bootstraps {
		cfg.Join = []string{"node-1:7402"}
	}
	p.member, p.bootstraps = p.member || p.bootstraps, false // a cluster is bootstrapped only once
	servers := new(fediverse.Network)
	if w.federation != nil {
		cfg.PublicURL, servers = base, &w.federation.network
	}
	net := w.net.Join(p.id, p2p.Addrs{HTTP: string(p.id) + ":7400"})
	n, err := node.Assemble(cfg, node.Deps{
		Engine: p.disk, Blocks: p.blocks, Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		RowCacheBytes: w.schedule.RowCache, Servers: servers, IsRestarted: p.hasRun,
		Now:    func() time.Time { return time.Now().Add(time.Duration(p.skew.Load())) },
		Cached: func(f store.Family) bool { return f == family || schema.Cached(f) },
		Coordinated: func(at store.Partition, d causal.Dot, rows []store.Entry) {
			w.coordinated(p, at, d, rows)
		},
	}, w.trace.logger(p.id))
	if err != nil {
		w.net.Crash(p.id)
		p.disk = p.disk.Reopen()
		w.refused(p, err)
		return
	}
	p.hasRun = true
	p.live(n)
	w.watch(p)
}

// refused handles a node that did not start. That is a failure unless its disk is full.
func (w *world) refused(p *peer, err error) {
	w.trace.event("%s does not start: %v", p.id, err)
	if !errors.Is(err, store.ErrNoSpace) {
		w.trace.fail(Starts, "%s: %v", p.id, err)
	}
}

func (p *peer) live(n *node.Node) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := &life{began: time.Now(), rows: newRowMemo(n)}
	l.Context, l.end = context.WithCancel(context.Background())
	p.node, p.life = n, l
}

// stop takes a node down like a power failure: its later messages are dropped, and data
// that it was syncing is kept or lost.
func (w *world) stop(p *peer) {
	p.mu.Lock()
	n, l := p.node, p.life
	p.node, p.life, p.doomed = nil, nil, false
	p.mu.Unlock()
	if n == nil {
		return
	}
	p.noteVectors(n)
	l.end()
	w.net.Crash(p.id)
	p.disk = p.disk.Reopen()
	_ = n.Close() // its network and its disk are gone already
}

// close ends all nodes, clients and the network.
func (w *world) close() {
	for _, p := range w.peers {
		w.stop(p)
	}
	for _, queue := range w.queues() {
		close(queue)
	}
	if w.federation != nil {
		w.federation.stop()
	}
	w.clients.Wait()
	w.watchers.Wait()
	w.net.Close()
}

// queues returns the queues of all clients.
func (w *world) queues() []chan func() {
	out := []chan func(){w.follower.queue}
	if w.audience != nil {
		out = append(out, w.audience.queue)
	}
	for _, s := range w.sessions {
		out = append(out, s.queue)
	}
	for _, p := range w.people {
		out = append(out, p.queue)
	}
	for _, p := range w.apps {
		out = append(out, p.queue)
	}
	if w.federation != nil {
		for _, m := range w.federation.members {
			out = append(out, m.queue)
		}
	}
	return out
}

// others returns the number of other peers whose disks belong to the cluster.
func (w *world) others(than *peer) int {
	n := 0
	for _, p := range w.peers {
		if p != than && !p.gone && p.member {
			n++
		}
	}
	return n
}

// id returns the identity of a peer, also of one that does not exist yet.
func (w *world) id(number int) p2p.NodeID { return p2p.NodeID(fmt.Sprint("node-", number)) }
