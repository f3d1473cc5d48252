package tasks

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// checkEvery is the longest pause of a task that has not done its work: it has failed, its node does not lead, or
	// the clock is in doubt.
	checkEvery = time.Minute
	firstRetry = 2 * time.Second
)

// Host is the node on which tasks run.
type Host interface {
	// Serving is closed once the node knows the ring. No other method is called before, except for tasks that run
	// before joining.
	Serving() <-chan struct{}
	// Steady reports whether all members are reachable, and have been for a while.
	Steady() bool
	// DoubtsTime reports whether the node's time may be far ahead.
	DoubtsTime() bool

	Partitions() int
	PartitionOf(store.Slot) store.Partition
	// Leads reports whether the node is a partition's first reachable owner, and has caught up with it.
	Leads(store.Partition) bool

	// These read the node's own copies, as in store/replica.
	View(ctx context.Context, fn func(store.View) error) error
	ScanIndexHeld(store.IndexRange) ([]store.Entry, error)
	ScanIndexHere(store.IndexRange, []store.Partition) ([]store.Entry, error)
}

// Config configures a Runner. All fields up to Log are required.
type Config struct {
	Host Host
	// ClusterSlot is the slot whose leader runs the tasks of scope Cluster.
	ClusterSlot store.Slot
	Now         func() time.Time
	Log         *slog.Logger
	// Save keeps the progress of sweeps, and Saved is what it was last given.
	Save  func([]byte) error
	Saved []byte
}

// Runner runs tasks, each in a goroutine of its own. It is safe for concurrent use.
type Runner struct {
	cfg      Config
	ctx      context.Context
	stop     context.CancelFunc
	running  sync.WaitGroup
	progress *progress

	mu      sync.Mutex
	records []*record
}

// NewRunner returns a runner without tasks.
func NewRunner(cfg Config) *Runner {
	r := &Runner{cfg: cfg, progress: loadProgress(cfg)}
	r.ctx, r.stop = context.WithCancel(context.Background())
	return r
}

// Start runs tasks until Close.
func (r *Runner) Start(tasks ...Task) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range tasks {
		rec := &record{task: t, now: r.cfg.Now, log: r.cfg.Log.With("task", t.Name), state: Scheduled}
		rec.turn = make(chan struct{}, 1)
		r.records = append(r.records, rec)
		r.running.Go(func() { r.repeat(r.ctx, rec) })
	}
}

// Close cancels the runs in progress, and waits for them.
func (r *Runner) Close() error {
	r.stop()
	r.running.Wait()
	r.progress.flush()
	return nil
}

// repeat runs a task until it is done or ctx ends.
func (r *Runner) repeat(ctx context.Context, rec *record) {
	t := &rec.task
	if !t.BeforeJoining {
		select {
		case <-r.cfg.Host.Serving():
		case <-ctx.Done():
			return
		}
	}
	var wake <-chan struct{}
	if t.Wake != nil {
		signals, stop := t.Wake()
		defer stop()
		wake = signals
	}
	for pause, again := t.Delay, true; again && sleep(ctx, pause, wake); {
		rec.turn <- struct{}{}
		pause, again = r.turn(ctx, rec)
		<-rec.turn
	}
}

// SweepNow has a task that sweeps do all partitions that this node leads, whether they are due or not.
func (r *Runner) SweepNow(ctx context.Context, name string) error {
	r.mu.Lock()
	records := r.records
	r.mu.Unlock()
	i := slices.IndexFunc(records, func(rec *record) bool { return rec.task.Name == name && rec.task.Sweeps })
	if i < 0 {
		return fmt.Errorf("no sweep is named %s", name)
	}
	rec := records[i]
	rec.turn <- struct{}{}
	defer func() { <-rec.turn }()
	r.progress.forget(name)
	rec.begin()
	return r.sweep(ctx, &Pass{runner: r, task: &rec.task}, rec)
}

// turn runs a task if the guards allow it, and returns the pause before its next turn.
func (r *Runner) turn(ctx context.Context, rec *record) (pause time.Duration, again bool) {
	t, host := &rec.task, r.cfg.Host
	recheck := aligned(min(t.Period, checkEvery))
	switch {
	case t.Destroys && host.DoubtsTime():
		rec.skip(Waiting)
		return recheck, true
	case t.Scope == Cluster && !host.Leads(host.PartitionOf(r.cfg.ClusterSlot)):
		rec.skip(Standby)
		return recheck, true
	case t.Sweeps && len(r.duePartitions(t)) == 0:
		rec.upToDate(r.progress.last(t.Name))
		return recheck, true
	}

	rec.begin()
	pass := &Pass{runner: r, task: t}
	var err error
	if t.Sweeps {
		err = r.sweep(ctx, pass, rec)
	} else {
		err = pass.run(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return 0, false
	case errors.Is(err, ErrDone):
		rec.succeed(Done)
		return 0, false
	case err != nil:
		// The finding about the unreachable nodes says enough.
		isExplained := isUnavailable(err) && !host.Steady()
		pause = t.retryAfter(rec.fail(err, isExplained))
	case t.Sweeps: // its partitions come due one by one
		rec.succeed(Scheduled)
		pause = recheck
	default:
		rec.succeed(Scheduled)
		pause = aligned(t.Period)
	}
	if pass.next != nil {
		pause = *pass.next
	}
	return pause, true
}

// duePartitions returns those that this node leads, and has not swept within the task's period.
func (r *Runner) duePartitions(t *Task) (due []store.Partition) {
	now := r.cfg.Now()
	for i := range r.cfg.Host.Partitions() {
		p := store.Partition(i)
		at := r.progress.sweptAt(t.Name, p)
		isRecent := !at.After(now) && now.Sub(at) < t.Period // a time in the future is from a wrong clock
		if isDone := t.sweepsOnce && at.Unix() > 0; !isRecent && !isDone && r.cfg.Host.Leads(p) {
			due = append(due, p)
		}
	}
	return due
}

// sweep runs a task for each partition that is due. One that fails does not hold up the others, and stays due.
func (r *Runner) sweep(ctx context.Context, pass *Pass, rec *record) (failed error) {
	defer r.progress.flush()
	for _, p := range r.duePartitions(pass.task) {
		if ctx.Err() != nil || !r.cfg.Host.Leads(p) {
			continue
		}
		pass.partition, pass.rested = p, time.Now()
		rec.progressed()
		switch err := pass.run(ctx); {
		case err != nil && failed == nil:
			failed = fmt.Errorf("partition %d: %w", p, err)
		case err == nil && ctx.Err() == nil && r.cfg.Host.Leads(p): // otherwise it has left rows out
			r.progress.swept(pass.task.Name, p)
		}
		pass.rest(ctx)
	}
	return failed
}

// run calls the task. A panic is a failure, or one bad row would stop each node that leads its partition.
func (p *Pass) run(ctx context.Context) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
			p.runner.cfg.Log.Error("a task has panicked", "task", p.task.Name, "error", err, "stack", string(debug.Stack()))
		}
	}()
	return p.task.Run(ctx, p)
}

func isUnavailable(err error) bool {
	return errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrDurability) ||
		errors.Is(err, context.DeadlineExceeded) || social.KindOf(err) == social.Unavailable
}

// retryAfter returns the pause after a number of consecutive failures.
func (t *Task) retryAfter(failures int) time.Duration {
	if t.Retry > 0 {
		return aligned(t.Retry)
	}
	const doublings = 5 // enough to reach checkEvery
	return aligned(min(firstRetry<<min(failures-1, doublings), checkEvery))
}

// aligned shortens a pause so that it ends at a full second. An idle node then wakes once for all its periodic work.
func aligned(pause time.Duration) time.Duration {
	if pause < time.Second {
		return pause
	}
	return pause - time.Second + hlc.UntilNext(time.Now(), time.Second)
}

// sleep waits for d or a signal, and reports false if ctx has ended.
func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	if d > 0 {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-wake:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}
