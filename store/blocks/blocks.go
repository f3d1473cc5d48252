// Package blocks keeps the content of files: blocks of bytes, named by their hash, on the disks
// of the nodes that own the slot of that name. DESIGN.md has its promises and its reasons.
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
	"grapevine/store"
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
	// Order returns nodes in the order in which to ask them, the healthiest first.
	Order func([]p2p.NodeID) []p2p.NodeID
	// Used returns blocks that rows on this node use, in the order of their names and from one
	// on, and whether there are more after them.
	Used func(from store.BlockID, limit int) (used []store.BlockID, more bool, err error)
	// Reserve returns the free space that this node's rows need, in bytes. Blocks leave twice as
	// much. Default: none.
	Reserve func() uint64
	Log     *slog.Logger          // default: none
	Metrics prometheus.Registerer // default: not registered
}

// Store is a node's part of the blocks. It implements store.Blocks and is safe for concurrent
// use.
type Store struct {
	cfg     Config
	self    p2p.NodeID
	metrics *metrics
	reserve atomic.Uint64 // free space that must be left
	kicks   chan struct{} // wake Run

	missing atomic.Int64 // see Missing
	behind  atomic.Bool  // a block could not be fetched when its use became known

	unreadable unreadable

	mu     sync.Mutex
	leave  *ring.Ring // the placement after this node has left, if it is to
	wanted look
	calls  int  // for other looks than the one before
	done   bool // a pass that began after the first call for it has done everything
}

var _ store.Blocks = (*Store)(nil)

// New returns a Store and registers its handlers with the transport. Run keeps its promises.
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
	s.measure()
	s.register()
	return s
}

// measure finds out how much free space to leave.
func (s *Store) measure() { s.reserve.Store(2 * s.cfg.Reserve()) }

// nodes returns the nodes to ask about a partition: its owners, and then the others, which may
// keep its blocks as long as owners are out of reach. The best comes first: this node if it is
// an owner, then the healthiest.
func (s *Store) nodes(r *ring.Ring, p store.Partition) []p2p.NodeID {
	owners := slices.Clone(s.cfg.Order(r.Owners(p)))
	slices.SortStableFunc(owners, func(a, b p2p.NodeID) int { return s.rank(a) - s.rank(b) })
	for _, n := range r.Ranked(p) {
		if !slices.Contains(owners, n) && s.alive(n) {
			owners = append(owners, n)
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

// keep stores a block on this node's disk.
func (s *Store) keep(id store.BlockID, data []byte) error {
	if faulty(ackWithoutBlock) {
		return nil
	}
	had := s.cfg.Disk.Has(id)
	err := s.cfg.Disk.Put(id, data, s.reserve.Load())
	if err != nil {
		return err
	}
	s.unreadable.remove(id)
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

// callTime bounds one call. A node that takes longer counts as out of reach.
const callTime = 10 * time.Second

// ask calls nodes until as many as wanted have succeeded, and returns their number and the
// errors of others. It asks as many at once as are still wanted, and one more when they take
// longer than patience. All calls have ended when it returns.
func (s *Store) ask(ctx context.Context, nodes []p2p.NodeID, wanted int, patience time.Duration, call func(context.Context, p2p.NodeID) error) (good int, errs []error) {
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
			within, cancel := context.WithTimeout(ctx, callTime)
			defer cancel()
			err := call(within, node)
			if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
				err = fmt.Errorf("%w: it does not answer", p2p.ErrUnreachable)
			}
			results <- err
		})
	}
	for range wanted {
		next()
	}
	slow := time.NewTicker(patience)
	defer slow.Stop()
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
		case <-slow.C:
			next()
		}
	}
	return good, errs
}
