package bulkimport_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// pacer is the store.Pacer of a node that has no other background work.
type pacer struct{ inUse bool }

func (p *pacer) InUse() bool { return p.inUse }

func (p *pacer) Pace(_ context.Context, took time.Duration) {
	if p.inUse {
		time.Sleep(2 * took)
	}
}

// slowOwners take a time for each write, and note the rows that they have to write at once.
type slowOwners struct {
	store.Rows
	each time.Duration

	mu            sync.Mutex
	writing, most int
}

func (o *slowOwners) Write(ctx context.Context, w store.Write) (store.Receipt, error) {
	o.add(len(w.Mutations))
	defer o.add(-len(w.Mutations))
	time.Sleep(o.each)
	return o.Rows.Write(ctx, w)
}

func (o *slowOwners) add(rows int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.writing += rows
	o.most = max(o.most, o.writing)
}

// timeWrite writes rows of some accounts, after one row from which the service learns how long a write takes.
func (w *world) timeWrite(rows, accounts int, each time.Duration) (took time.Duration, atOnce int) {
	owners := &slowOwners{Rows: w.rows, each: each}
	w.Rows = owners
	w.must(w.Write(w.t.Context(), oneRow()))
	var groups [][]store.Mutation
	for i := range rows {
		user := social.NewID(uint16(i%accounts*store.Slots/accounts), time.Now())
		groups = append(groups, []store.Mutation{{Key: schema.FollowedTag(user, fmt.Sprint("tea", i)), Op: store.Put}})
	}
	began := time.Now()
	w.must(w.Write(w.t.Context(), groups))
	if stored := len(w.rows.Keys(schema.FamilyFollowedTag)); stored != rows+1 {
		w.t.Errorf("%d of %d rows were written", stored, rows+1)
	}
	return time.Since(began), owners.most
}

func TestAnImportIntoAClusterInUseWritesFewRowsAtOnceAndMostlyPauses(t *testing.T) {
	for _, accounts := range []int{1, 1000} {
		t.Run(fmt.Sprint(accounts, " accounts"), func(t *testing.T) {
			inBubble(t, func(t *testing.T, w *world) {
				w.pacer.inUse = true
				const rows, each = 6000, 5 * time.Millisecond
				if took, atOnce := w.timeWrite(rows, accounts, each); atOnce > 64 || took < 4*each*rows/64 {
					t.Errorf("it wrote %d rows at once, and took %s", atOnce, took)
				}
			})
		})
	}
}

func TestAnImportThatNobodyNoticesNeverPauses(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		const each = 5 * time.Millisecond
		if took, atOnce := w.timeWrite(8000, 1, each); atOnce != 800 || took != 10*each {
			t.Errorf("it wrote %d rows at once, and took %s", atOnce, took)
		}
	})
}

func TestAPacedImportWritesAThousandRowsASecondToDistantOwners(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		w.pacer.inUse = true
		if took, _ := w.timeWrite(10_000, 1, 300*time.Millisecond); took > 10*time.Second {
			t.Errorf("it took %s", took)
		}
	})
}
