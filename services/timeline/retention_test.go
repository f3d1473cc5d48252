package timeline_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/timeline"
	"grapevine/store"
)

const day = 24 * time.Hour

// bounded is a fixture whose home timeline keeps 16 entries.
type bounded struct {
	fixture
	retention *timeline.Retention
	follows   atomic.Bool // another node leads, so this one trims nothing
}

func withRetention(t *testing.T, test func(*testing.T, *bounded)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := &bounded{fixture: newFixture(t)}
		b.retention = timeline.NewRetention(timeline.RetentionConfig{
			Rows: b.rows, View: b.rows.View, Partitions: func() int { return servicetest.Partitions },
			Leads:  func(store.Partition) bool { return !b.follows.Load() },
			Owners: func(store.Slot) int { return 1 }, Now: time.Now, Limits: timeline.Limits{Entries: 16},
		})
		b.Service = timeline.New(timeline.Config{Rows: b.rows, Posts: b.posts, Retention: b.retention})
		b.put(t, schema.User(b.reader.User))
		var running sync.WaitGroup
		defer running.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		running.Go(func() { b.retention.Run(ctx) })
		test(t, b)
	})
}

// deliver writes posts by the reader and by followed authors, in random order of their times, as fan-out
// would. It returns them newest first.
func (b *bounded) deliver(t *testing.T, authors, posts int) (ids []string) {
	t.Helper()
	all, r := []string{b.reader.User}, rand.New(rand.NewPCG(1, 2))
	for i := range authors {
		all = append(all, social.NewID(uint16(i*100), time.UnixMilli(2)))
		b.put(t, schema.Following(b.reader.User, all[i+1]))
	}
	for i := range posts {
		id := b.post(t, all[i%len(all)], 1000+r.IntN(10_000))
		entry := schema.Home(b.reader.User, id)
		b.put(t, entry)
		b.retention.Observe(store.Change{Keys: []store.Key{entry}})
		synctest.Wait()
		ids = append(ids, id)
	}
	return newestFirst(ids)
}

func (b *bounded) entries() int { return len(b.rows.Keys(schema.FamilyHome)) }

func (b *bounded) stored(t *testing.T) schema.StoredHome {
	t.Helper()
	synctest.Wait()
	rows, err := b.rows.GetMany(t.Context(), []store.Key{schema.HomeState(b.reader.User)})
	if err != nil {
		t.Fatal(err)
	}
	home, err := schema.DecodeStoredHome(rows[0])
	if err != nil {
		t.Fatal(err)
	}
	return home
}

// shows pages through the home timeline in both directions.
func (b *bounded) shows(t *testing.T, want []string, limits ...int) {
	t.Helper()
	home := func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
		return b.Home(t.Context(), b.reader, everything, pageReq)
	}
	for _, limit := range limits {
		if got := all(t, home, limit); !slices.Equal(got, want) {
			t.Errorf("by %d: %d posts downwards, want %d", limit, len(got), len(want))
		}
		if got := upwards(t, home, want[len(want)-1], limit); !slices.Equal(got, want[:len(want)-1]) {
			t.Errorf("by %d: %d posts upwards, want %d", limit, len(got), len(want)-1)
		}
	}
}

func TestNewEntriesTrimAHomeThatStillShowsEveryPost(t *testing.T) {
	withRetention(t, func(t *testing.T, b *bounded) {
		want := b.deliver(t, 5, 200)
		if n := b.entries(); n < 16 || n > 100 { // one entry in four triggers a check
			t.Errorf("%d entries are stored", n)
		}
		b.shows(t, want, 1, 7, 16, 100)
	})
}

func TestRemovedEntriesTriggerNoCount(t *testing.T) {
	withRetention(t, func(t *testing.T, b *bounded) {
		b.follows.Store(true)
		b.deliver(t, 5, 100)
		b.follows.Store(false)
		for i := range 100 {
			b.retention.Observe(store.Change{Keys: []store.Key{schema.Home(b.reader.User, social.NewID(1, time.UnixMilli(int64(i))))}})
			synctest.Wait()
		}
		if n := b.entries(); n != 100 {
			t.Errorf("%d entries are left", n)
		}
	})
}

func TestOldPagesMergeMoreAuthorsThanOneScanReturns(t *testing.T) {
	withRetention(t, func(t *testing.T, b *bounded) {
		b.follows.Store(true)
		want := b.deliver(t, 510, 511)
		b.follows.Store(false)
		if err := b.retention.Sweep(t.Context()); err != nil || b.entries() != 16 {
			t.Fatalf("%d entries after a sweep, %v", b.entries(), err)
		}
		b.shows(t, want, 100)
	})
}

func TestAPageAboveTheFloorReadsNoAuthorAndWritesNothing(t *testing.T) {
	withRetention(t, func(t *testing.T, b *bounded) {
		b.deliver(t, 5, 100)
		reads, writes := b.rows.Counts()
		if p, err := b.Home(t.Context(), b.reader, everything, social.PageRequest{Limit: 10}); err != nil || len(p.Items) != 10 {
			t.Fatalf("%d posts, %v", len(p.Items), err)
		}
		synctest.Wait()
		if r, w := b.rows.Counts(); r-reads != 3 || w != writes {
			t.Errorf("%d reads and %d writes, want the entries, the merged authors and the state", r-reads, w-writes)
		}
	})
}

func TestAHomeIsEmptiedAfterFourWeeksWithoutAVisit(t *testing.T) {
	withRetention(t, func(t *testing.T, b *bounded) {
		want := b.deliver(t, 2, 10)
		for range 3 {
			time.Sleep(26 * day)
			if b.stored(t).Away || b.entries() != 10 {
				t.Fatalf("after 26 days: %+v, %d entries", b.stored(t), b.entries())
			}
			b.shows(t, want, 3)
		}
		time.Sleep(30 * day)
		if !b.stored(t).Away || b.entries() != 0 {
			t.Fatalf("after 30 days: %+v, %d entries", b.stored(t), b.entries())
		}
		skipped := b.post(t, b.reader.User, int(time.Now().Add(-time.Hour).UnixMilli()))
		b.shows(t, append([]string{skipped}, want...), 3)
		if home := b.stored(t); home.Away || home.Floor < skipped {
			t.Errorf("after the return: %+v", home)
		}
	})
}

func TestNothingIsRemovedUntilTheFloorIsWritten(t *testing.T) {
	withRetention(t, func(t *testing.T, b *bounded) {
		b.rows.Fail(func(keys []store.Key, write bool) error {
			if write && keys[0].Family == schema.FamilyHomeState {
				return store.ErrDurability
			}
			return nil
		})
		if b.deliver(t, 2, 100); b.entries() != 100 {
			t.Errorf("%d entries", b.entries())
		}
	})
}

func TestAWriteFromAnOldStateNeitherLowersTheFloorNorUndoesAVisit(t *testing.T) {
	withRetention(t, func(t *testing.T, b *bounded) {
		if err := b.retention.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
		old := b.stored(t)
		b.deliver(t, 2, 100)
		floor := b.stored(t).Floor
		old.Away = true
		for _, stale := range []schema.StoredHome{old, {Away: true}} {
			b.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{stale.Put(b.reader.User)}})
			if home := b.stored(t); floor == "" || home.Floor != floor || home.Away {
				t.Errorf("%+v, want the floor %q", home, floor)
			}
		}
	})
}
