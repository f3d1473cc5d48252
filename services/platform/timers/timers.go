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
	"maps"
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

// Slow says that the handler of a kind runs beside the others, so that they need not wait for it.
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
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		running.allowRetries()
		for e := range r.due(ctx, r.Now()) {
			if !r.Leads(e.Key.Slot) {
				continue
			}
			t, _ := schema.DecodeDocument[schema.Timer](e.Row) // a malformed one has no handler
			run := func() {
				err := r.fire(ctx, e, t)
				if running.end(e.Key, err); err != nil {
					r.Log.Debug("a timer failed; will retry", "timer", e.Key.Sort, "error", err)
				}
			}
			switch most := r.Slow[t.Kind].AtOnce; {
			case !running.begin(e.Key, t.Kind, max(most, 1)):
			case most > 0:
				slow.Go(run)
			default:
				run()
			}
		}
	}
}

// activity has the timers that must not start now.
type activity struct {
	mu     sync.Mutex
	began  map[store.Key]schema.TimerKind
	failed map[store.Key]time.Time
}

func (a *activity) allowRetries() {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.failed, func(_ store.Key, at time.Time) bool { return time.Since(at) > retryAfter })
}

func (a *activity) begin(timer store.Key, kind schema.TimerKind, most int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, other := range a.began {
		if other == kind {
			most--
		}
	}
	if most <= 0 || a.began[timer] != "" || !a.failed[timer].IsZero() {
		return false
	}
	a.began[timer] = kind
	return true
}

func (a *activity) end(timer store.Key, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if delete(a.began, timer); err != nil {
		a.failed[timer] = time.Now()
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

func (r Runner) fire(ctx context.Context, e store.Entry, t schema.Timer) error {
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), cmp.Or(r.Slow[t.Kind].Timeout, timeout))
	defer cancel()
	handle := r.Handlers[t.Kind]
	if handle == nil {
		return fmt.Errorf("unknown kind %q", t.Kind)
	}
	if restoring, err := r.isRestoring(ctx, e); err != nil || restoring {
		return cmp.Or(err, errors.New("its subject may still be in the backup"))
	}
	if err := handle(ctx, t); err != nil && social.KindOf(err) != social.NotFound {
		return err
	}
	_, err := r.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{schema.RemoveAsRead(e.Key, e.Row)}})
	return err
}

// restoreTime is how long a restored timer waits for the other rows of its backup.
const restoreTime = time.Hour

func (r Runner) isRestoring(ctx context.Context, e store.Entry) (bool, error) {
	marks, err := r.Rows.GetMany(ctx, []store.Key{schema.Restored(e.Key.Slot)})
	return err == nil && e.Row.Time() < marks[0].Time() && r.Now().Sub(marks[0].Time().Time()) < restoreTime, err
}
