package webhooks

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// consumer is the name of the worker's cursor in the change log.
const consumer = "webhooks"

// Request is a request to a receiver.
type Request struct {
	URL    string
	Header map[string]string
	Body   []byte
}

// Reply is the reply of a receiver.
type Reply struct {
	Status int
	// RetryAfter is the pause that the receiver asks for, 0 for none.
	RetryAfter time.Duration
}

// Sender sends a request by POST, once, if its address is permitted. An error means that
// no reply came; its text may be shown to the account.
type Sender interface {
	Send(ctx context.Context, r Request) (Reply, error)
}

// WorkerConfig is what the worker needs. All fields but Lags, Now, Backoff, Limits,
// Logger and Metrics are required.
type WorkerConfig struct {
	Log  store.ChangeLog
	Rows store.Rows
	// Leads reports whether this node is the partition's first healthy owner, which
	// sends.
	Leads func(store.Partition) bool
	// Lags reports whether this node owns the partition but has not caught up with it.
	// Nil means never.
	Lags func(store.Partition) bool
	// Partitions is the number of partitions.
	Partitions func() int
	// PartitionOf returns the partition of a slot.
	PartitionOf func(store.Slot) store.Partition
	// Hooks returns webhook rows of some partitions from this node's data: up to limit of
	// those after a sort key.
	Hooks   func(wanted []store.Partition, after string, limit int) ([]store.Entry, error)
	Content Content
	Sender  Sender
	// Key is the same as in Config.
	Key []byte
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
	// Backoff returns the pause after this many failed attempts. Nil means Backoff.
	Backoff func(attempts int) time.Duration
	Limits  Limits
	Logger  *slog.Logger          // nil means none
	Metrics prometheus.Registerer // nil means none
}

// Limits bound the worker's concurrency and memory. Zero means the default.
type Limits struct {
	Sends      int // concurrent attempts: 256
	PerHost    int // to one host: 8
	PerWebhook int // to one webhook: 2
	// Held is how many deliveries are kept in memory, about 250 bytes each: 100,000.
	// Others wait in their rows.
	Held int
}

func (c *WorkerConfig) setDefaults() {
	if c.Lags == nil {
		c.Lags = func(store.Partition) bool { return false }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Backoff == nil {
		c.Backoff = Backoff
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	for _, l := range []struct {
		limit *int
		usual int
	}{{&c.Limits.Sends, 256}, {&c.Limits.PerHost, 8}, {&c.Limits.PerWebhook, 2}, {&c.Limits.Held, 100_000}} {
		if *l.limit == 0 {
			*l.limit = l.usual
		}
	}
}

// readChunk bounds the changes, or rows, read at once.
const readChunk = 512

// Worker sends the due deliveries of the partitions that this node leads.
type Worker struct {
	cfg     WorkerConfig
	metrics *metrics
	sends   sync.WaitGroup // attempts in flight, which Run waits for
	nudged  chan struct{}  // an attempt ended, so another may start
	acts    acts

	mu sync.Mutex
	schedule
}

// NewWorker returns a worker, which does nothing before Run.
func NewWorker(cfg WorkerConfig) *Worker {
	cfg.setDefaults()
	w := &Worker{cfg: cfg, nudged: make(chan struct{}, 1), schedule: newSchedule(cfg.Limits)}
	w.metrics = newMetrics(cfg.Metrics, w)
	return w
}

// Run sends deliveries until ctx ends, and waits for the attempts in flight. Rows that
// changed before the cursor are read with their partitions.
func (w *Worker) Run(ctx context.Context) {
	defer w.sends.Wait()
	logtail.New(logtail.Config{
		Log: w.cfg.Log, Consumer: consumer, Name: "webhook delivery", Logger: w.cfg.Logger,
		Families: []store.Family{schema.FamilyWebhook, schema.FamilyWebhookDelivery},
		Chunk:    readChunk, Take: w.takeUp, Tend: w.tend, Due: w.startDue, Wake: w.nudged,
	}).Run(ctx)
}

// takeUp schedules the deliveries in the next changes of the log.
func (w *Worker) takeUp(ctx context.Context, changes []store.Change) error {
	var deliveries, hooks []store.Key
	for _, c := range changes {
		if !w.holds(c.Partition) {
			continue // tend reads the whole partition when this node starts to lead it
		}
		for _, k := range c.Keys {
			switch k.Family {
			case schema.FamilyWebhookDelivery:
				deliveries = append(deliveries, k)
			case schema.FamilyWebhook:
				hooks = append(hooks, k)
			}
		}
	}
	return errors.Join(w.refreshHooks(ctx, hooks), w.refresh(ctx, deliveries))
}

// nudge wakes the loop.
func (w *Worker) nudge() {
	select {
	case w.nudged <- struct{}{}:
	default:
	}
}
