// Package timers runs work that is due at a time. Unlike a job, a schema.Timer is one row without a queue, which any
// write in its slot can include. The leader of its partition runs it at least once, so handlers must be idempotent.
package timers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	tick       = time.Second
	pageRows   = 100
	timeout    = 30 * time.Second
	retryAfter = 15 * time.Second
)

// Handler does the work of a timer. After an error it is called again, unless that is NotFound: then the subject is gone.
type Handler func(context.Context, schema.Timer) error

// Runner runs the timers of the partitions that a node leads. All fields but Slow are required.
type Runner struct {
	Rows store.Rows
	// Held reads this node's rows of an indexed family.
	Held     func(store.IndexRange) ([]store.Entry, error)
	Leads    func(store.Slot) bool
	Now      func() time.Time
	Handlers map[schema.TimerKind]Handler
	Slow     map[schema.TimerKind]Slow
	Log      *slog.Logger
}

// Slow says that the handler of a kind runs beside the others, so that they need not wait for it. Its timers start round-robin by slot,
// so that one account's backlog does not hold up those of others.
type Slow struct {
	Timeout time.Duration
	AtOnce  int
}

// Run works until ctx ends.
func (r Runner) Run(ctx context.Context) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	var slow sync.WaitGroup
	defer slow.Wait()
	running := activity{began: map[store.Key]schema.TimerKind{}, failed: map[store.Key]time.Time{}}
	run := func(t stored) {
		err := r.fire(ctx, t)
		if running.end(t.row.Key, err); err != nil {
			r.Log.Debug("a timer failed; will retry", "timer", t.row.Key.Sort, "error", err)
		}
	}
	for turns := map[schema.TimerKind]store.Slot{}; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		running.allowRetries()
		waiting := backlog{}
		for e := range r.due(ctx, r.Now()) {
			if !r.Leads(e.Key.Slot) || running.has(e.Key) {
				continue
			}
			t, _ := schema.DecodeDocument[schema.Timer](e.Row) // a malformed one has no handler
			if _, isSlow := r.Slow[t.Kind]; isSlow {
				waiting.add(stored{t, e})
			} else {
				run(stored{t, e})
			}
		}
		for kind, limits := range r.Slow {
			for _, t := range waiting.from(kind, turns[kind]) {
				if !running.begin(t, limits.AtOnce) {
					break
				}
				turns[kind] = t.row.Key.Slot + 1
				slow.Go(func() { run(t) })
			}
		}
	}
}

// due yields this node's timers up to a time. Usually that takes one row to find out.
func (r Runner) due(ctx context.Context, now time.Time) iter.Seq[store.Entry] {
	return func(yield func(store.Entry) bool) {
		for next := (store.IndexRange{Family: schema.FamilyTimer, Limit: 1}); ; next.Limit = pageRows {
			page, _ := r.Held(next) // the next tick tries again
			for _, e := range page {
				if next.After = e.Key.Sort; ctx.Err() != nil || social.TimeOf(e.Key.Sort).After(now) || !yield(e) {
					return
				}
			}
			if len(page) < next.Limit {
				return
			}
		}
	}
}

func (r Runner) fire(ctx context.Context, t stored) error {
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), cmp.Or(r.Slow[t.Kind].Timeout, timeout))
	defer cancel()
	handle := r.Handlers[t.Kind]
	if handle == nil {
		return fmt.Errorf("unknown kind %q", t.Kind)
	}
	if restoring, err := r.isRestoring(ctx, t.row); err != nil || restoring {
		return cmp.Or(err, errors.New("its subject may still be in the backup"))
	}
	if err := handle(ctx, t.Timer); err != nil && social.KindOf(err) != social.NotFound {
		return err
	}
	_, err := r.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{schema.RemoveAsRead(t.row.Key, t.row.Row)}})
	return err
}

// restoreTime is how long a restored timer waits for the other rows of its backup.
const restoreTime = time.Hour

func (r Runner) isRestoring(ctx context.Context, e store.Entry) (bool, error) {
	marks, err := r.Rows.GetMany(ctx, []store.Key{schema.Restored(e.Key.Slot)})
	return err == nil && e.Row.Time() < marks[0].Time() && r.Now().Sub(marks[0].Time().Time()) < restoreTime, err
}
