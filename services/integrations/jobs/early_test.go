package jobs_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// missingAdd is the write that added a job.
type missingAdd struct{ job, place store.Key }

// lagging reads as an owner that has the later writes of a job, but not the first.
type lagging struct {
	store.Rows
	missing *atomic.Pointer[missingAdd]
}

func (l lagging) GetMany(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	rows, err := l.Rows.GetMany(ctx, keys)
	add := l.missing.Load()
	for i := 0; add != nil && i < len(rows); i++ {
		switch keys[i] {
		case add.job:
			rows[i].Births = nil
		case add.place:
			rows[i].Removed = []causal.Dot{{Replica: 1, Seq: 1}}
		}
	}
	return rows, err
}

func TestAJobRunsAlthoughItsLeaseOrRetryArrivesFirst(t *testing.T) {
	for name, hasFailed := range map[string]bool{"lease": false, "retry": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *fixture) {
				j := w.add("late")
				add := &missingAdd{schema.Job(w.who.User, j.ID), w.rows.Keys(schema.FamilyJobPlace)[0]}
				if leased := w.wantLeased("late")[0]; hasFailed {
					_, err := w.service.Fail(t.Context(), w.who, j.ID, leased.Lease, "no luck", nil)
					w.must(err)
				}
				w.missing.Store(add)
				for range 5 {
					time.Sleep(time.Minute)
					w.wantLeased()
				}
				w.missing.Store(nil)
				time.Sleep(time.Minute)
				w.wantLeased("late")
			})
		})
	}
}

func TestTheLeaseOfAJobThatWasDeletedElsewhereIsRemoved(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		j := w.add("deleted")
		w.wantLeased("deleted")
		removal := store.Mutation{Key: schema.Job(w.who.User, j.ID), Op: store.Remove}
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{removal}})
		w.must(err)
		time.Sleep(2 * time.Minute)
		if left := w.rows.Keys(schema.FamilyJobPlace); len(left) > 0 {
			t.Errorf("%v is left", left)
		}
	})
}
