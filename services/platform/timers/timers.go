// Package timers runs work that is due at a time. Unlike a job, a schema.Timer is one row without a queue, which any
// write in its slot can include. The leader of its partition runs it at least once, so handlers must be idempotent.
package timers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	tick       = time.Second
	timeout    = 30 * time.Second
	retryAfter = 15 * time.Second
)

// Handler does the work of a timer. After an error it is called again, unless that is NotFound: then the subject is gone.
type Handler func(context.Context, schema.Timer) error

// Timers is what the timers of all services need. All fields but Slow are required.
type Timers struct {
	Rows     store.Rows
	Now      func() time.Time
	Handlers map[schema.TimerKind]Handler
	Slow     map[schema.TimerKind]Slow
}

// Slow says that the handler of a kind runs beside the others, so that they need not wait for it. Its timers start round-robin by slot,
// so that one account's backlog does not hold up those of others.
type Slow struct {
	Timeout time.Duration
	AtOnce  int
}

// Task returns the task that fires the timers that are due. It fails as long as one of them does.
func (r Timers) Task() tasks.Task {
	running := activity{began: map[store.Key]schema.TimerKind{}, failed: map[store.Key]failure{}}
	turns := map[schema.TimerKind]store.Slot{}
	run := func(ctx context.Context, pass *tasks.Pass) error {
		fire := func(t stored) { running.end(t, r.fire(ctx, t)) }
		now, waiting := r.Now(), backlog{}
		isDue := func(e store.Entry) bool { return !social.TimeOf(e.Key.Sort).After(now) }
		stillFailing := map[store.Key]bool{}
		err := pass.EachDue(ctx, schema.FamilyTimer, isDue, func(e store.Entry) error {
			if running.mayStart(e.Key) {
				t, _ := schema.DecodeDocument[schema.Timer](e.Row) // a malformed one has no handler
				if _, isSlow := r.Slow[t.Kind]; isSlow {
					waiting.add(stored{t, e})
				} else {
					fire(stored{t, e})
				}
			}
			err := running.lastError(e.Key)
			if err != nil {
				stillFailing[e.Key] = true
			}
			if errors.Is(err, errRestoring) {
				return nil
			}
			return err
		})
		running.keepFailures(stillFailing)
		for kind, limits := range r.Slow {
			for _, t := range waiting.from(kind, turns[kind]) {
				if !running.begin(t, limits.AtOnce) {
					break
				}
				turns[kind] = t.row.Key.Slot + 1
				pass.Go(func() { fire(t) })
			}
		}
		return err
	}
	return tasks.Task{Name: "fire_timers", Scope: tasks.Partition, Period: tick, Retry: tick, Destroys: true, Run: run}
}

var errRestoring = errors.New("its subject may still be in the backup")

func (r Timers) fire(ctx context.Context, t stored) error {
	ctx, cancel := context.WithTimeout(store.WithRequest(ctx, &store.Request{}), cmp.Or(r.Slow[t.Kind].Timeout, timeout))
	defer cancel()
	handle := r.Handlers[t.Kind]
	if handle == nil {
		return fmt.Errorf("unknown kind %q", t.Kind)
	}
	if restoring, err := r.isRestoring(ctx, t.row); err != nil || restoring {
		return cmp.Or(err, errRestoring)
	}
	if err := handle(ctx, t.Timer); err != nil && social.KindOf(err) != social.NotFound {
		return err
	}
	_, err := r.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{schema.RemoveAsRead(t.row.Key, t.row.Row)}})
	return err
}

// restoreTime is how long a restored timer waits for the other rows of its backup.
const restoreTime = time.Hour

func (r Timers) isRestoring(ctx context.Context, e store.Entry) (bool, error) {
	marks, err := r.Rows.GetMany(ctx, []store.Key{schema.Restored(e.Key.Slot)})
	return err == nil && e.Row.Time() < marks[0].Time() && r.Now().Sub(marks[0].Time().Time()) < restoreTime, err
}
