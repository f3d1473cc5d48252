package bulkimport_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func oneRow() [][]store.Mutation {
	user := social.NewID(1, time.Now())
	return [][]store.Mutation{{{Key: schema.FollowedTag(user, "tea"), Op: store.Put}}}
}

func TestAWriteOutlastsOwnersThatAreBusyForMinutes(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		busyUntil := time.Now().Add(5 * time.Minute)
		w.rows.Fail(func([]store.Key, bool) error {
			if time.Now().Before(busyUntil) {
				return store.ErrOverloaded
			}
			return nil
		})
		if w.must(w.Write(t.Context(), oneRow())); len(w.all()) != 1 {
			t.Errorf("the rows are %v", w.all())
		}
	})
}

func TestAWriteWaitsForFanOutButNotForever(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		var backlog atomic.Int64
		w.Backlog = func() float64 { return float64(backlog.Load()) }
		write := func(meanwhile func()) time.Duration {
			backlog.Store(10_000)
			began := time.Now()
			time.AfterFunc(time.Second, meanwhile)
			w.must(w.Write(t.Context(), oneRow()))
			synctest.Wait()
			return time.Since(began).Round(time.Second)
		}
		if caughtUp, behind := write(func() { backlog.Store(0) }), write(func() {}); caughtUp != time.Second || behind != 5*time.Second {
			t.Errorf("it waited %s for fan-out to catch up, and %s if it did not", caughtUp, behind)
		}
	})
}
