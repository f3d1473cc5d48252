// Package blocks stores file content as blocks of bytes. A block is identified by its hash and
// stored on the disks of the nodes that own the hash's slot. DESIGN.md explains the guarantees and
// the design.
package blocks

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/ring"
)

// Config configures a Store. All fields without a stated default are required.
type Config struct {
	Disk      Disk
	Cache     Cache // default: none
	Transport p2p.Transport
	// Ring returns the placement of partitions, or nil before this node has joined.
	Ring func() *ring.Ring
	// Serves reports whether this node owns a partition and has caught up with its rows.
	Serves func(store.Partition) bool
	Alive  func(p2p.NodeID) bool
	// Order sorts nodes in the order in which to try them, healthiest first.
	Order func([]p2p.NodeID) []p2p.NodeID
	// Confirms reports whether a number of copies confirms a write of a context's request, as for rows. isOpen says
	// that a reachable node may still store another.
	Confirms func(ctx context.Context, copies int, isOpen bool) bool
	// Used returns the blocks that rows on this node reference, in ID order starting at from, and
	// whether more follow.
	Used func(from store.BlockID, limit int) (used []store.BlockID, more bool, err error)
	// Reserve returns the free space that this node's rows need, in bytes. Blocks leave twice as
	// much free. Default: none.
	Reserve func() uint64
	Log     *slog.Logger          // default: none
	Metrics prometheus.Registerer // default: not registered
}

// Store is one node's part of the block store. It implements store.Blocks and is safe for
// concurrent use.
type Store struct {
	cfg     Config
	self    p2p.NodeID
	metrics *metrics
	reserve atomic.Uint64 // free space that must be left
	kicks   chan struct{} // wake Run

	missing   atomic.Int64 // see Missing
	needsPass atomic.Bool  // a block must be fetched or repaired, so Run should start a pass soon

	// unfetched is a block that the last pass could not copy. Passes back off, so this one shows when space or a node is back.
	unfetched atomic.Pointer[store.BlockID]

	unreadable blockSet // their last read failed
	lost       blockSet // see Lost
	purged     atomic.Pointer[map[store.BlockID]bool]

	mu         sync.Mutex
	leave      *ring.Ring // the placement after this node has left; nil unless it is leaving
	wanted     passRequest
	generation int      // counts the changes of wanted
	reached    progress // of the passes that started after wanted was set
}

var _ store.Blocks = (*Store)(nil)

// New returns a Store and registers its handlers with the transport. The package's guarantees hold
// only while Run is running.
func New(cfg Config) *Store {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Cache == nil {
		cfg.Cache = noCache{}
	}
	if cfg.Reserve == nil {
		cfg.Reserve = func() uint64 { return 0 }
	}
	s := &Store{cfg: cfg, self: cfg.Transport.Self(), kicks: make(chan struct{}, 1)}
	s.metrics = newMetrics(cfg.Metrics, s.Missing)
	s.updateReserve()
	s.register()
	return s
}

// updateReserve recomputes how much space to leave free.
func (s *Store) updateReserve() { s.reserve.Store(2 * s.cfg.Reserve()) }

// nodes returns the nodes to try for a partition: its owners, followed by the other members, which
// may hold its blocks while owners are unreachable. This node comes first if it is an owner, then
// the healthiest.
func (s *Store) nodes(r *ring.Ring, p store.Partition) []p2p.NodeID {
	owners := slices.Clone(s.cfg.Order(r.Owners(p)))
	slices.SortStableFunc(owners, func(a, b p2p.NodeID) int { return s.rank(a) - s.rank(b) })
	for _, n := range r.Ranked(p) {
		if !slices.Contains(owners, n) && s.alive(n) {
			owners = append(owners, n)
		}
	}
	for _, m := range r.View().Members() { // Ranked lacks those of weight 0
		if m.State != ring.Gone && !slices.Contains(owners, m.Node) && s.alive(m.Node) {
			owners = append(owners, m.Node)
		}
	}
	return owners
}

func (s *Store) rank(n p2p.NodeID) int {
	switch {
	case n == s.self:
		return 0
	case s.cfg.Alive(n):
		return 1
	}
	return 2
}

func (s *Store) alive(n p2p.NodeID) bool { return n == s.self || s.cfg.Alive(n) }

// putLocal stores a block on this node's disk.
func (s *Store) putLocal(id store.BlockID, data []byte) error {
	if fault.AckWithoutBlock.IsOn() {
		return nil
	}
	had := s.cfg.Disk.Has(id)
	err := s.cfg.Disk.Put(id, data, s.reserve.Load())
	if err != nil {
		return err
	}
	if s.isPurged(id) { // checked last, so that a concurrent Purge cannot miss it
		return s.cfg.Disk.Remove(id)
	}
	s.unreadable.remove(id)
	s.forgetLoss(id)
	if !had {
		s.metrics.count(id, 1, int64(len(data)))
	}
	return nil
}

// drop removes a block from this node's disk.
func (s *Store) drop(h Held) error {
	err := s.cfg.Disk.Remove(h.ID)
	if err == nil {
		s.unreadable.remove(h.ID)
		s.metrics.count(h.ID, -1, -h.Bytes)
	}
	return err
}

// callTimeout is how long a call may make no progress. Then it fails with errSilent.
const callTimeout = 10 * time.Second

var errSilent = fmt.Errorf("%w: it does not answer", p2p.ErrUnreachable)

// callHedged calls nodes until wanted calls have succeeded, and returns the number of successes and
// the errors of the other calls. It runs as many calls at once as are still needed, and starts one
// more at each tick of hedge. All calls have finished when it returns.
func callHedged(
	ctx context.Context, nodes []p2p.NodeID, wanted int, hedge *time.Ticker, call func(context.Context, p2p.NodeID) error,
) (good int, errs []error) {
	ctx, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer cancel()
	results := make(chan error, len(nodes))
	waiting := 0
	next := func() {
		if len(nodes) == 0 {
			return
		}
		node := nodes[0]
		nodes = nodes[1:]
		waiting++
		calls.Go(func() {
			within, cancel := bulk.WithTimeout(ctx, callTimeout)
			defer cancel()
			err := call(within, node)
			if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
				err = errSilent
			}
			results <- err
		})
	}
	for range wanted {
		next()
	}
	for good < wanted && waiting > 0 {
		select {
		case err := <-results:
			waiting--
			if err == nil {
				good++
				continue
			}
			errs = append(errs, err)
			next()
		case <-hedge.C:
			next()
		}
	}
	return good, errs
}
