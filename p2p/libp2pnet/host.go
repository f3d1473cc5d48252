package libp2pnet

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"golang.org/x/time/rate"

	"grapevine/p2p"
)

// warnInterval is the minimum time between two warnings that peers can cause.
const warnInterval = 10 * time.Second

// Host is a node's network endpoint. It calls peers, serves their calls, and broadcasts
// messages by gossip. It is safe for concurrent use.
type Host struct {
	cfg     Config
	log     *slog.Logger
	metrics metrics
	self    p2p.NodeID
	host    host.Host
	swarm   *swarm.Swarm
	private *privateNetwork
	gossip  *pubsub.PubSub
	addr    string
	nonce   atomic.Uint64 // of the last message published
	blocked atomic.Pointer[func(p2p.NodeID) bool]

	workers  workers
	offences *offences
	logLimit rate.Sometimes // rate-limits log entries that peers can trigger

	ctx    context.Context // ends when Close is called
	cancel context.CancelFunc
	wg     sync.WaitGroup // all goroutines and running handlers; see enter

	mu       sync.RWMutex
	closed   bool
	handlers map[string]p2p.Handler
	remotes  map[p2p.NodeID]*remote
	inbound  map[inboundKey]*inbound

	loopbackMu sync.Mutex
	loopbacks  map[string]chan<- []byte

	maintainerWake chan struct{} // capacity 1
	wantedMu       sync.Mutex
	wanted         map[p2p.NodeID]time.Time // when a message to each peer last failed
	leaving        map[p2p.NodeID]time.Time // when each peer stopped being wanted
	forgotten      map[peer.ID]time.Time    // see markForgotten
}

// New starts listening. ctx limits only the start; the host runs until Close.
func New(ctx context.Context, cfg Config) (*Host, error) {
	if err := cfg.verify(); err != nil {
		return nil, err
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	h := &Host{
		cfg:            cfg,
		log:            cfg.Log,
		metrics:        newMetrics(cfg.Metrics),
		handlers:       map[string]p2p.Handler{},
		remotes:        map[p2p.NodeID]*remote{},
		inbound:        map[inboundKey]*inbound{},
		loopbacks:      map[string]chan<- []byte{},
		maintainerWake: make(chan struct{}, 1),
		leaving:        map[p2p.NodeID]time.Time{},
		forgotten:      map[peer.ID]time.Time{},
		offences:       newOffences(time.Now),
		logLimit:       rate.Sometimes{Interval: warnInterval},
	}
	h.ctx, h.cancel = context.WithCancel(context.WithoutCancel(ctx))
	h.nonce.Store(rand.Uint64())
	if err := h.listen(ctx); err != nil {
		h.cancel()
		return nil, err
	}
	registerConnections(cfg.Metrics, func() int { return len(h.swarm.Conns()) })
	h.swarm.Notify(h.notifiee())
	h.spawn(h.maintainConnections)
	return h, nil
}

// Self implements p2p.Transport.
func (h *Host) Self() p2p.NodeID { return h.self }

// Addr returns the HOST:PORT that peers should dial.
func (h *Host) Addr() string { return h.addr }

// Close implements p2p.Transport. It also ends topics. Closing again does nothing.
func (h *Host) Close() error {
	h.mu.Lock()
	closed := h.closed
	h.closed = true
	h.mu.Unlock()
	if closed {
		return nil
	}
	h.cancel()
	err := h.host.Close()
	h.wg.Wait()
	return err
}

// enter registers work that Close must wait for; the caller ends it with h.wg.Done. It
// returns false if the host is closed.
func (h *Host) enter() bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	if h.closed {
		return false
	}
	h.wg.Add(1)
	return true
}

// spawn runs f on a goroutine that Close waits for, unless the host is closed.
func (h *Host) spawn(f func()) bool {
	if !h.enter() {
		return false
	}
	defer h.wg.Done()
	h.wg.Go(f)
	return true
}
