package insights

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/store"
)

const (
	// reuseFactor is how long figures are reused after rows change, as a multiple of the time that
	// counting took. So a node spends at most a tenth of its time on counting.
	reuseFactor = 10
	// queueLength is the maximum number of partitions waiting to be counted.
	queueLength = 4096
)

// Config configures a Counter. All fields but Logger are required.
type Config struct {
	Rows store.Rows
	// Users returns up to limit accounts of a partition from this node's data, in id order,
	// starting after the given id. It fails with store.ErrUnavailable if the node does not serve
	// the partition.
	Users func(p store.Partition, after string, limit int) ([]store.Entry, error)
	// Serves reports whether this node owns a partition and has caught up with it.
	Serves func(store.Partition) bool
	// Versions returns for each partition a number that changes with its rows.
	Versions func() []uint64
	Logger   *slog.Logger // nil means none
}

// Counter counts the partitions that this node serves. It is safe for concurrent use.
type Counter struct {
	cfg   Config
	queue chan *task

	mu    sync.Mutex
	tasks map[subject]*task // the latest task for each subject
}

// subject identifies a count: a partition, by day, week or month.
type subject struct {
	partition store.Partition
	by        string
}

// task is a count of one partition and, once it is done, its result.
type task struct {
	subject
	span    span
	version uint64 // of the rows when counting began
	done    chan struct{}

	// Set before done is closed.
	figures *figures // nil if it failed
	ended   time.Time
	took    time.Duration
}

// NewCounter returns a Counter. It counts only while Run is running.
func NewCounter(cfg Config) *Counter {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Counter{cfg: cfg, queue: make(chan *task, queueLength), tasks: map[subject]*task{}}
}

// Run counts the requested partitions one at a time, until ctx ends.
func (c *Counter) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case t := <-c.queue:
			began := time.Now()
			figures, err := c.count(ctx, t.partition, t.span)
			if err != nil && !errors.Is(err, store.ErrUnavailable) && ctx.Err() == nil {
				c.cfg.Logger.Warn("could not count a partition", "partition", t.partition, "error", err)
			}
			if err == nil {
				t.figures = figures
			}
			t.ended = time.Now()
			t.took = t.ended.Sub(began)
			close(t.done)
		}
	}
}

// Answer handles an encoded request from a node. It waits briefly for partitions that are being
// counted.
func (c *Counter) Answer(ctx context.Context, encoded []byte) ([]byte, error) {
	var r request
	if err := bounded.Unmarshal(encoded, &r); err != nil {
		return nil, fmt.Errorf("insights: malformed request: %w", err)
	}
	over := spanOf(r.By, time.UnixMilli(r.Now))
	if over.by == "" {
		return nil, fmt.Errorf("insights: periods from a different version: %.20q", r.By)
	}
	a := answer{Figures: newFigures(over)}
	versions := c.cfg.Versions()
	var tasks []*task
	for _, p := range r.Partitions {
		if int(p) >= len(versions) || !c.cfg.Serves(p) {
			a.Unanswered = append(a.Unanswered, p)
			continue
		}
		tasks = append(tasks, c.task(subject{p, r.By}, over, versions[p]))
	}
	enough := time.NewTimer(maxWait)
	defer enough.Stop()
	for waits := true; len(tasks) > 0; tasks = tasks[1:] {
		t := tasks[0]
		if waits {
			select {
			case <-t.done:
			case <-enough.C:
				waits = false
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		select {
		case <-t.done:
		default:
			a.Counting++
			continue
		}
		if t.figures == nil {
			a.Unanswered = append(a.Unanswered, t.partition)
			continue
		}
		a.Figures.add(t.figures)
	}
	a.Figures.trim(maxAnswered)
	return cbor.Marshal(a)
}

// task returns the task for a partition: a finished one whose figures are still valid, or one in
// progress.
func (c *Counter) task(what subject, over span, version uint64) *task {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.tasks[what]; t != nil && t.span.same(over) && t.valid(version) {
		return t
	}
	t := &task{subject: what, span: over, version: version, done: make(chan struct{})}
	select {
	case c.queue <- t:
		c.tasks[what] = t
	default: // a later request queues it again
	}
	return t
}

// valid reports whether a task can be reused.
func (t *task) valid(version uint64) bool {
	select {
	case <-t.done:
		return t.figures != nil && (t.version == version || time.Since(t.ended) < reuseFactor*t.took)
	default:
		return true
	}
}
