package swim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"golang.org/x/time/rate"

	"grapevine/crdt/hlc"
	"grapevine/p2p"
)

// leaveTimeout is the timeout of Leave, unless its context ends sooner.
const leaveTimeout = 5 * time.Second

// Swim tracks which nodes are alive. It is safe for concurrent use.
type Swim struct {
	cfg       Config
	log       *slog.Logger
	logLimit  rate.Sometimes // rate-limits log entries that other nodes can trigger
	keys      atomic.Pointer[keys]
	boot      uint64 // of this process
	started   time.Time
	transport *transport
	metrics   metrics
	blocked   atomic.Pointer[func(p2p.NodeID) bool]

	ctx         context.Context // cancelled by Close
	cancel      context.CancelFunc
	joining     context.Context // also ends with Leave
	stopJoining context.CancelFunc
	wg          sync.WaitGroup
	wake        chan struct{} // capacity 1: members changed
	accusations chan struct{} // capacity 1: a member was spared

	following sync.WaitGroup // of followAddress
	events    *events        // of list; only followAddress uses it after the start
	problem   atomic.Pointer[addressProblem]

	own     sync.RWMutex // guards the following, which change when the node moves; see advertise.go
	address netip.AddrPort
	meta    []byte
	list    *memberlist.Memberlist

	metOnce           sync.Once
	met               chan struct{} // closed when another node has first answered a call
	called            chan struct{} // closed after the first round of calls
	tasks             chan func()
	conflictJoinLimit rate.Sometimes
	displaced         chan struct{}
	displacedBy       error // valid once displaced is closed

	prompted    chan struct{} // capacity 1: a member hints that this node is revoked
	promptLimit *rate.Limiter
	checked     chan struct{} // closed when the node has first asked whether it is
	revoked     chan struct{}

	mu          sync.RWMutex
	members     map[p2p.NodeID]*member
	names       map[string]p2p.NodeID // members by gossip address
	remembered  map[string]bool       // gossip addresses of earlier runs
	subscribers map[chan struct{}]struct{}
	finalized   bool // see RefusePrevious
}

// New starts listening and joining. ctx limits only the start; the node takes part until
// Close. New succeeds even if no other node answers yet.
func New(ctx context.Context, cfg Config) (*Swim, error) { return newOn(ctx, cfg, sockets{}) }

func newOn(ctx context.Context, cfg Config, n network) (*Swim, error) {
	if err := cfg.verify(); err != nil {
		return nil, err
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	s := &Swim{
		cfg:               cfg,
		log:               cfg.Log,
		logLimit:          rate.Sometimes{Interval: warnInterval},
		boot:              rand.Uint64(),
		started:           time.Now(),
		wake:              make(chan struct{}, 1),
		accusations:       make(chan struct{}, 1),
		met:               make(chan struct{}),
		called:            make(chan struct{}),
		tasks:             make(chan func(), maxTasks),
		conflictJoinLimit: rate.Sometimes{Interval: joinMin},
		displaced:         make(chan struct{}),
		prompted:          make(chan struct{}, 1),
		promptLimit:       rate.NewLimiter(rate.Every(askInterval), joinWidth),
		checked:           make(chan struct{}),
		revoked:           make(chan struct{}),
		members:           map[p2p.NodeID]*member{},
		names:             map[string]p2p.NodeID{},
		subscribers:       map[chan struct{}]struct{}{},
	}
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	s.joining, s.stopJoining = context.WithCancel(s.ctx)
	s.metrics = newMetrics(cfg.Metrics, s.count)
	if err := s.start(ctx, n); err != nil {
		s.cancel()
		return nil, err
	}
	s.following.Go(s.followAddress)
	s.wg.Go(s.rejoin)
	s.wg.Go(s.runTasks)
	s.wg.Go(s.watchRevocation)
	s.wg.Go(s.runAccusations)
	return s, nil
}

func (s *Swim) start(ctx context.Context, n network) error {
	// Probes are timed from this moment. If all members are in phase, an idle node wakes only once
	// to probe and to answer.
	time.Sleep(hlc.UntilNext(time.Now(), probeInterval))
	s.keys.Store(newKeys(s.cfg.Secrets, s.cfg.Retired, nil))
	listen, err := resolve(ctx, n, s.cfg.Listen)
	if err != nil {
		return fmt.Errorf("listen address %q: %w", s.cfg.Listen, err)
	}
	s.transport, err = newTransport(listen[0], transportConfig{
		network: n, port: s.cfg.Port, ctx: s.ctx, log: s.log, sealer: s.sealer, metrics: s.metrics, blocked: s.isBlocked, answerIdentity: s.answer,
		answerAddress: s.answerAddress, answerRevoked: s.answerRevoked, allowance: s.allowance, recordRoundTrip: s.recordRoundTrip,
	})
	if err != nil {
		return err
	}
	at, err := s.firstAddress(ctx, s.transport.advertise)
	if err == nil {
		s.remembered = rememberedSet(s.cfg.Remembered, p2p.Addrs{Gossip: at.String()})
		err = s.create(at)
	}
	if err != nil {
		_ = s.transport.Shutdown()
		return err
	}
	return nil
}

func (s *Swim) count(alive bool) (n float64) {
	for _, m := range s.Members() {
		if m.Alive == alive {
			n++
		}
	}
	return n
}

// Block cuts this node off from the peers for which blocked returns true, in both
// directions, for fault injection, until Block is called again; nil removes the block.
// Both sides must block each other. blocked must be safe for concurrent use and must not
// block.
func (s *Swim) Block(blocked func(p2p.NodeID) bool) {
	if blocked == nil {
		s.blocked.Store(nil)
	} else {
		s.blocked.Store(&blocked)
	}
	signal(s.wake)
}

func (s *Swim) isBlocked(a memberlist.Address) bool {
	blocked := s.blocked.Load()
	if blocked == nil {
		return false
	}
	id := p2p.NodeID(a.Name)
	if id == "" {
		s.mu.RLock()
		id = s.names[a.Addr]
		s.mu.RUnlock()
	}
	return id != "" && (*blocked)(id)
}

// Leave announces that this node is leaving, so that the others need not detect it as a failure,
// and stops joining. It waits until one of them has been notified or ctx ends, for at most 5
// seconds. Call Close afterwards.
func (s *Swim) Leave(ctx context.Context) error {
	s.stopJoining()
	s.following.Wait()
	timeout := leaveTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, max(time.Until(deadline), time.Millisecond))
	}
	if err := s.memberlist().Leave(timeout); err != nil {
		return fmt.Errorf("leave: %w", err)
	}
	return nil
}

// Close implements p2p.Members.
func (s *Swim) Close() error {
	s.cancel()
	s.following.Wait()
	err := errors.Join(s.transport.Shutdown(), s.memberlist().Shutdown())
	s.wg.Wait()
	return err
}
