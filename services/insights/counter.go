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
	// reuse is for how many times as long as counting took its figures are good, though rows
	// change: a node spends no more than a tenth of its time on counting.
	reuse = 10
	// queueLength bounds the partitions that wait to be counted.
	queueLength = 4096
)

// Config configures a Counter. All fields but Logger are required.
type Config struct {
	Rows store.Rows
	// Users returns accounts of a partition from this node's data, in the order of their ids: up to
	// limit of those after an id. It fails with store.ErrUnavailable when the node does not serve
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
	tasks map[subject]*task // the latest of each
}

// subject is what is counted: a partition, by day, week or month.
type subject struct {
	partition store.Partition
	by        string
}

// task is the counting of a partition, and then its figures.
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

// NewCounter returns a counter, which counts while Run does.
func NewCounter(cfg Config) *Counter {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Counter{cfg: cfg, queue: make(chan *task, queueLength), tasks: map[subject]*task{}}
}

// Run counts what is asked for, one partition after another, until ctx ends.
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

// Answer answers an encoded request from a node. It waits for partitions that are being counted,
// but not for long.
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
	enough := time.NewTimer(patience)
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

// task returns the counting of a partition: a former one whose figures are still good, or one that
// is under way.
func (c *Counter) task(what subject, over span, version uint64) *task {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.tasks[what]; t != nil && t.span.same(over) && t.good(version) {
		return t
	}
	t := &task{subject: what, span: over, version: version, done: make(chan struct{})}
	select {
	case c.queue <- t:
		c.tasks[what] = t
	default: // it is asked for again
	}
	return t
}

// good reports whether a task need not be done again.
func (t *task) good(version uint64) bool {
	select {
	case <-t.done:
		return t.figures != nil && (t.version == version || time.Since(t.ended) < reuse*t.took)
	default:
		return true
	}
}
