package files_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// collectorFixture runs a Collector over a fixture's rows in virtual time. It records the reported
// blocks in changed.
type collectorFixture struct {
	*fixture
	mu      sync.Mutex
	changed []store.BlockID
}

func inBubble(t *testing.T, test func(*collectorFixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rows, kb := servicetest.New(nil), &servicetest.Blocks{}
		k := &collectorFixture{fixture: &fixture{T: t, rows: rows, blocks: kb, owner: social.NewID(7, time.Now())}}
		k.Service = files.New(files.Config{Rows: rows, Blocks: kb})
		collector := files.NewCollector(files.CollectorConfig{
			Log: rows, Rows: rows, Owners: func(store.Slot) int { return 3 },
			Purged: func() map[store.BlockID]bool { return nil },
			Held: func(r store.IndexRange) ([]store.Entry, error) {
				entries, _, err := rows.ScanIndex(t.Context(), r)
				return entries, err
			},
			Changed: func(_ context.Context, ids []store.BlockID) error {
				k.mu.Lock()
				defer k.mu.Unlock()
				k.changed = append(k.changed, ids...)
				return nil
			},
		})
		servicetest.Host{Store: rows}.Run(t, collector.Task())
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { collector.Run(ctx) })
		defer running.Wait()
		defer cancel()
		test(k)
	})
}

func TestOnlyUnreferencedFilesAreRemovedAfterADay(t *testing.T) {
	inBubble(t, func(k *collectorFixture) {
		for range 250 {
			k.create([]byte("loose"))
		}
		f, gone := k.create([]byte("kept")), k.create([]byte("removed"))
		if err := errors.Join(k.write(files.Keep(f.ID)), k.write(files.Remove(gone.ID))); err != nil {
			k.Fatal(err)
		}
		time.Sleep(24 * time.Hour)
		if got := k.rows.Keys(schema.FamilyFile); len(got) != 251 {
			k.Errorf("before the day is over there are %d files", len(got))
		}
		time.Sleep(2 * time.Hour)
		if got := k.rows.Keys(schema.FamilyFile); !slices.Equal(got, []store.Key{schema.File(f.ID)}) {
			k.Errorf("there are %v, want the one that is kept", got)
		}
		if left := k.rows.Keys(schema.FamilyUnreferencedFile); len(left) > 0 {
			k.Errorf("%d files would be looked at again", len(left))
		}
	})
}

func TestChangedBlockUsesAreReported(t *testing.T) {
	inBubble(t, func(k *collectorFixture) {
		id := store.BlockIDOf([]byte("x"))
		_, use, _ := schema.Pair(schema.Piece(k.create([]byte("x")).ID, 0, id.String()))
		if err := k.write(store.Mutation{Key: use, Op: store.Put}); err != nil {
			k.Fatal(err)
		}
		time.Sleep(time.Minute)
		k.mu.Lock()
		defer k.mu.Unlock()
		if !slices.Equal(k.changed, []store.BlockID{id}) {
			k.Errorf("they were told of %v, want %v", k.changed, id)
		}
	})
}
