package timers_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/platform/timers"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/testenv"
)

func TestOneAccountsBacklogOfSlowWorkDelaysOthersByOneTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const turn, backlog = 10 * time.Second, 150
		rows := servicetest.New(time.Now)
		var done sync.Map
		var running atomic.Int32
		finish := func(_ context.Context, timer schema.Timer) error {
			if _, again := done.LoadOrStore(timer.Subject, true); again {
				t.Errorf("%v has run twice", timer)
			}
			return nil
		}
		convert := func(ctx context.Context, timer schema.Timer) error {
			if running.Add(1) > 1 {
				t.Error("two slow timers run at once")
			}
			defer running.Add(-1)
			time.Sleep(turn - time.Millisecond)
			return finish(ctx, timer)
		}
		servicetest.Host{Store: rows}.Run(t, timers.Timers{
			Rows: rows, Now: time.Now,
			Handlers: map[schema.TimerKind]timers.Handler{schema.VideoUploaded: convert, schema.ActionEnds: finish},
			Slow:     map[schema.TimerKind]timers.Slow{schema.VideoUploaded: {Timeout: turn, AtOnce: 1}},
		}.Task())

		set := func(kind schema.TimerKind, slot uint16) string {
			timer := schema.Timer{At: time.Now(), Kind: kind, Subject: social.NewID(slot, time.Now())}
			testenv.Must(rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{timer.Put()}}))
			return timer.Subject
		}
		within := func(d time.Duration, subjects ...string) {
			t.Helper()
			time.Sleep(d)
			for _, subject := range subjects {
				if _, ok := done.Load(subject); !ok {
					t.Errorf("%s is not done after %s", subject, d)
				}
			}
		}
		var flood []string
		for range backlog {
			flood = append(flood, set(schema.VideoUploaded, 7))
		}
		within(2*time.Second, set(schema.ActionEnds, 7))
		within(3*turn, set(schema.VideoUploaded, 3), set(schema.VideoUploaded, 9))
		within(backlog*turn, flood...)
	})
}
