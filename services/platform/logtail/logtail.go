// Package logtail provides the loop that processes a node's change log. It reads the log from a
// durable cursor and passes the changes to Take. Once per Interval it calls Periodic, for state
// that is not in the log, such as which partitions this node serves.
//
// Its guarantees:
//   - At least once, in order: Take gets every change from the cursor on. Changes are
//     repeated after an error, and after a restart if the cursor on disk had not passed
//     them.
//   - The cursor is saved last: on disk it never passes a change before Take has returned
//     for it, nor before Passed, if set, allows it.
//   - Memory: at most Chunk changes are in memory.
//   - Failures: after a failure the loop pauses for Interval. Each step logs at most one
//     failure per Interval.
//   - When idle, it waits to be woken, and checks the log once per Interval.
package logtail

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/store"
)

// Interval is the time between calls of Periodic and between saves of the cursor. It is also the
// pause after a failure, and the loop's longest pause.
const Interval = time.Second

// Config specifies the log to follow and how to process it. All fields up to Take are required. Run
// calls the functions one at a time.
type Config struct {
	Log store.ChangeLog
	// Consumer is the name of the cursor in Log.
	Consumer string
	// Name is the prefix of failure log messages, as in "NAME cannot follow the change log".
	Name string
	// Chunk is how many changes are read at once, at least 1.
	Chunk int
	// Take processes the next changes, up to Chunk. After an error it gets them again.
	Take func(ctx context.Context, changes []store.Change) error

	// Families, if not empty, are the families that Take is interested in. It gets other changes
	// too, but up to an Interval later.
	Families []store.Family
	// Ready prepares for Take and Periodic, which are not called while it fails. It is called
	// before each read of the log.
	Ready func(ctx context.Context) error
	// Periodic is called once per Interval, even while Take fails.
	Periodic func(ctx context.Context) error
	// Passed returns how far the cursor may move when Take has processed all changes up
	// to after. Nil means up to after.
	Passed func(after uint64) uint64
	// Due does scheduled work after each read of the log, and returns the time until more
	// is due.
	Due func(ctx context.Context) time.Duration
	// Wake ends a pause, as an appended change does.
	Wake <-chan struct{}

	// Gather is how long to wait for more changes after the first.
	Gather time.Duration
	// Idle is the pause after each round, as a multiple of the round's duration, and at most
	// Interval. It leaves resources for client requests. 0 means no pause.
	Idle   int
	Logger *slog.Logger // nil means none
	// Outcome, if not nil, gets the result of each round.
	Outcome *Outcome
}

// Reader follows a change log.
type Reader struct {
	cfg     Config
	begun   bool
	after   uint64 // the last change that Take has processed
	saved   uint64 // the cursor on disk
	failure error  // the last of this round
}

// New returns a Reader, which does nothing before Run.
func New(cfg Config) *Reader {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Reader{cfg: cfg}
}

// After returns the number of the last change that Take has processed, or the cursor with
// which Run began. Only the functions of Config may call it.
func (r *Reader) After() uint64 { return r.after }

// Run processes changes until ctx ends, and then saves the cursor. It is called once.
func (r *Reader) Run(ctx context.Context) {
	appended, stop := r.cfg.Log.Appended(r.cfg.Families...)
	defer stop()
	lastInterval := time.Time{}
	for ctx.Err() == nil {
		began := time.Now()
		r.failure = nil
		more, ok := false, r.try(ctx, "begin", r.begin) && r.try(ctx, "initialize", r.cfg.Ready)
		if ok {
			ok = r.try(ctx, "follow the change log", func(ctx context.Context) (err error) {
				more, err = r.next(ctx)
				return err
			})
			if !intervalStart().Equal(lastInterval) {
				ok = r.try(ctx, "read partitions", r.cfg.Periodic) && r.try(ctx, "save its cursor", r.save) && ok
				lastInterval = intervalStart()
			}
		}
		r.cfg.Outcome.record(r.failure)
		sleep(ctx, min(time.Duration(r.cfg.Idle)*time.Since(began), Interval))
		r.waitForWork(ctx, appended, more, ok)
	}
	// The cursor must be saved even though ctx is canceled.
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), Interval)
	defer cancel()
	r.try(last, "save its cursor", r.save)
}

// intervalStart returns when the current Interval began. It is the same for all readers, so that an
// idle node wakes only once for all of them.
func intervalStart() time.Time { return time.Now().Truncate(Interval) }

// begin reads the cursor, unless it has done so before.
func (r *Reader) begin(ctx context.Context) error {
	if r.begun {
		return nil
	}
	at, err := r.cfg.Log.Cursor(ctx, r.cfg.Consumer)
	if err != nil {
		return err
	}
	// Once saved, a cursor of any value makes the store keep the log from there on.
	if err := r.cfg.Log.SaveCursor(ctx, r.cfg.Consumer, at); err != nil {
		return err
	}
	r.after, r.saved, r.begun = at, at, true
	return nil
}

// next passes the next changes to Take. more reports that there may be others.
func (r *Reader) next(ctx context.Context) (more bool, err error) {
	changes, err := r.cfg.Log.Changes(ctx, r.after, r.cfg.Chunk)
	if err != nil || len(changes) == 0 {
		return false, err
	}
	if err := r.cfg.Take(ctx, changes); err != nil {
		return true, err
	}
	r.after = changes[len(changes)-1].Seq
	return len(changes) == r.cfg.Chunk, nil
}

func (r *Reader) save(ctx context.Context) error {
	at := r.after
	if r.cfg.Passed != nil {
		at = r.cfg.Passed(at)
	}
	if at <= r.saved {
		return nil
	}
	if err := r.cfg.Log.SaveCursor(ctx, r.cfg.Consumer, at); err != nil {
		return err
	}
	r.saved = at
	return nil
}

// waitForWork blocks until there is something to do.
func (r *Reader) waitForWork(ctx context.Context, appended <-chan struct{}, more, ok bool) {
	wait := hlc.UntilNext(time.Now(), Interval)
	if r.cfg.Due != nil && ctx.Err() == nil {
		wait = min(r.cfg.Due(ctx), wait)
	}
	if !ok {
		sleep(ctx, Interval)
		return
	}
	if more {
		return
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-appended:
		sleep(ctx, r.cfg.Gather)
	case <-r.cfg.Wake:
	case <-timer.C:
	case <-ctx.Done():
	}
}

// try runs a step, logs its error, and reports whether it succeeded. The loop repeats
// failed steps.
func (r *Reader) try(ctx context.Context, what string, step func(context.Context) error) bool {
	if step == nil {
		return true
	}
	err := step(ctx)
	if err != nil && ctx.Err() == nil {
		r.cfg.Logger.Warn(r.cfg.Name+" cannot "+what, "error", err)
		r.failure = fmt.Errorf("%s cannot %s: %w", r.cfg.Name, what, err)
	}
	return err == nil
}

// sleep waits for d, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
