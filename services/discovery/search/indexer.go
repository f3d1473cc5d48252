package search

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/logtail"
	"grapevine/services/social"
	"grapevine/store"
)

// consumer is the name of the indexer's cursor in the change log.
const consumer = "search"

// IndexerConfig holds the dependencies of an Indexer. All but Pace, Logger and Metrics are
// required.
type IndexerConfig struct {
	Engine text.Engine
	Log    store.ChangeLog
	Rows   store.Rows
	// Scan visits this node's rows of a partition.
	Scan func(ctx context.Context, p store.Partition, visit func(store.Entry) error) error
	// Partitions is the number of partitions.
	Partitions func() int
	// PartitionOf returns the partition of a slot.
	PartitionOf func(store.Slot) store.Partition
	// Owns reports whether this node owns a partition. Serves reports whether it has also
	// caught up, so that it answers reads itself.
	Owns, Serves func(store.Partition) bool
	// Pace pauses after each step of indexing a whole partition, given how long that took. Nil means no pauses.
	Pace    func(ctx context.Context, p store.Partition, took time.Duration)
	Logger  *slog.Logger          // nil means none
	Metrics prometheus.Registerer // nil means none
	// Outcome, if not nil, shows whether following the log works.
	Outcome *logtail.Outcome
}

// Indexer maintains this node's index of the partitions that it serves.
type Indexer struct {
	cfg         IndexerConfig
	log         *logtail.Reader
	searchSlots chan struct{} // limits concurrent searches
	kicked      chan struct{} // signals that the index is damaged
	broken      atomic.Bool

	taken atomic.Uint64 // the last change indexed or held; notStarted until known
	saved atomic.Uint64 // the position that the index on disk is known to have reached
	waits atomic.Int64  // number of keys in held

	mu      sync.RWMutex
	indexed map[store.Partition]bool // written only by Run

	// The fields below are used only by Run.
	analyzer     text.Analyzer
	documentBuf  []text.Document // buffers reused between chunks
	postBuf      []social.Post
	begun        bool                          // begin has succeeded
	checkpointed uint64                        // the position stored in the index
	held         map[store.Partition]*heldKeys // of partitions that are catching up
}

// heldKeys holds the rows that changed while this node did not serve their partition. The
// cursor stays before the first of these changes.
type heldKeys struct {
	first uint64
	keys  map[store.Key]bool
}

// notStarted is later than any change.
const notStarted = math.MaxUint64

const (
	readChunk  = 1000                   // changes read from the log at once
	applyChunk = 128                    // rows indexed at once
	pause      = 100 * time.Millisecond // time for changes to accumulate
	maxStall   = 5 * time.Second        // after which new changes come before the next partition
	maxHeld    = 100_000                // keys held; beyond that, partitions are reindexed
)

// NewIndexer returns an indexer. It serves no partition before Run is called.
func NewIndexer(cfg IndexerConfig) *Indexer {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Pace == nil {
		cfg.Pace = func(context.Context, store.Partition, time.Duration) {}
	}
	x := &Indexer{
		cfg: cfg, searchSlots: make(chan struct{}, 2*min(runtime.GOMAXPROCS(0), runtime.NumCPU())), kicked: make(chan struct{}, 1),
		indexed: map[store.Partition]bool{}, held: map[store.Partition]*heldKeys{},
	}
	x.taken.Store(notStarted)
	measureIndex(cfg.Metrics, x.lag, x.documents)
	x.log = logtail.New(logtail.Config{
		Log: cfg.Log, Consumer: consumer, Name: "the search index", Logger: cfg.Logger, Outcome: cfg.Outcome,
		Ready:    func(context.Context) error { return x.checkDamage(x.ready()) },
		Take:     func(ctx context.Context, cs []store.Change) error { return x.checkDamage(x.handleChanges(ctx, cs)) },
		Periodic: func(ctx context.Context) error { return x.checkDamage(x.maintain(ctx)) },
		Passed:   func(uint64) uint64 { return x.saved.Load() }, Chunk: readChunk, Wake: x.kicked, Gather: pause,
	})
	return x
}

// answers reports whether this node serves searches of a partition.
func (x *Indexer) answers(p store.Partition) bool { return x.isIndexed(p) && x.cfg.Serves(p) }

func (x *Indexer) isIndexed(p store.Partition) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.indexed[p]
}

func (x *Indexer) setIndexed(p store.Partition, is bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if is {
		x.indexed[p] = true
	} else {
		delete(x.indexed, p)
	}
}

func (x *Indexer) documents() float64 {
	var n uint64
	err := x.cfg.Engine.View(func(s text.Snapshot) (err error) {
		n, err = s.Documents()
		return err
	})
	if err != nil {
		return 0
	}
	return float64(n)
}

// lag returns the number of changes that the index lacks: those not yet read, and those
// held for partitions that are catching up.
func (x *Indexer) lag() float64 {
	lag := float64(x.waits.Load())
	if last, taken := x.cfg.Log.Last(), x.taken.Load(); last > taken {
		lag += float64(last - taken)
	}
	return lag
}

// markDamaged makes Run rebuild the index.
func (x *Indexer) markDamaged() {
	x.broken.Store(true)
	select {
	case x.kicked <- struct{}{}:
	default:
	}
}

// Run indexes until ctx ends.
func (x *Indexer) Run(ctx context.Context) { x.log.Run(ctx) }

// checkDamage marks the index as broken if err reports damage. It returns err.
func (x *Indexer) checkDamage(err error) error {
	if errors.Is(err, text.ErrDamaged) {
		x.broken.Store(true)
	}
	return err
}

// The names of the metadata entries that are stored in the index.
const (
	noteVersion = "version"
	noteCursor  = "cursor" // the last change of the log that it includes
	notePart    = "part/"  // + partition: 1 if it is complete
)

// version is the version of the text analysis. An index of another version would not
// match queries.
const version = "7"

// ready opens the saved index on the first call, and rebuilds a damaged one.
func (x *Indexer) ready() (err error) {
	switch {
	case !x.begun:
		x.taken.Store(x.log.After())
		err = x.begin()
		x.begun = err == nil
	case x.broken.Load():
		err = x.reset()
	}
	return err
}

// begin continues with the saved index. It starts with an empty one if the saved index
// has another version or is older than the cursor, since the changes in between may be
// gone from the log.
func (x *Indexer) begin() error {
	usable := false
	err := x.cfg.Engine.View(func(s text.Snapshot) error {
		is, err := s.Note(noteVersion)
		if err != nil {
			return err
		}
		at, err := s.Note(noteCursor)
		usable = string(is) == version && len(at) == 8 && binary.BigEndian.Uint64(at) >= x.log.After()
		if err != nil || !usable {
			return err
		}
		return x.restore(s)
	})
	if err != nil || !usable {
		if err != nil {
			x.cfg.Logger.Warn("could not read the search index; rebuilding it", "error", err)
		}
		return x.reset()
	}
	return nil
}

func (x *Indexer) restore(s text.Snapshot) error {
	for i := range x.cfg.Partitions() {
		p := store.Partition(i)
		has, err := s.Note(partNote(p))
		if err != nil {
			return err
		}
		if len(has) > 0 && has[0] == 1 {
			x.setIndexed(p, true)
		}
	}
	return nil
}

// reset empties the index; maintain rebuilds it.
func (x *Indexer) reset() error {
	x.mu.Lock()
	clear(x.indexed)
	x.mu.Unlock()
	clear(x.held)
	x.waits.Store(0)
	if err := x.cfg.Engine.Empty(); err != nil {
		return err
	}
	x.broken.Store(false)
	return x.cfg.Engine.Apply(text.Batch{Notes: map[string][]byte{
		noteVersion: []byte(version), noteCursor: binary.BigEndian.AppendUint64(nil, x.log.After()),
	}})
}

// checkpoint stores in the index the position up to which it is complete. The log cursor advances
// only once this is on disk, since the log may drop changes before the cursor.
func (x *Indexer) checkpoint() error {
	at := x.log.After()
	for _, h := range x.held {
		at = min(at, h.first-1)
	}
	if at <= x.checkpointed {
		return nil
	}
	err := x.cfg.Engine.Apply(text.Batch{
		Notes:   map[string][]byte{noteCursor: binary.BigEndian.AppendUint64(nil, at)},
		Durable: func() { x.saved.Store(at) },
	})
	if err == nil {
		x.checkpointed = at
	}
	return err
}
