package graph_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

type asker func(ctx context.Context, reader string, authors []string) (map[string]bool, error)

// wantAmong checks which accounts ask returns.
func (f fixture) wantAmong(t *testing.T, what string, ask asker, reader string, want ...string) {
	t.Helper()
	found, err := ask(t.Context(), reader, f.ids)
	if got := slices.Sorted(maps.Keys(found)); err != nil || !slices.Equal(got, want) {
		t.Errorf("%s: %v, %v, want %v", what, got, err, want)
	}
}

func TestBlocksHideInBothDirectionsAndMutesInOne(t *testing.T) {
	t.Parallel()
	for _, owned := range []bool{true, false} {
		f := newFixture(5)
		if !owned {
			f.Service = f.nonOwner(t)
		}
		a, b, c, d := f.ids[0], f.ids[1], f.ids[2], f.ids[3]
		f.wantAmong(t, "nothing", f.Blocked, a)
		f.put(t, schema.Block(a, b), schema.BlockedBy(a, c), schema.Mute(a, d), schema.MutedBy(a, f.ids[4]))
		f.wantAmong(t, "blocks", f.Blocked, a, b, c)
		f.wantAmong(t, "mutes", f.Muted, a, d)
		f.wantAmong(t, "another's", f.Blocked, d)
		f.wantAmong(t, "nobody's", f.Blocked, "")
	}
}

func TestReadersRelationsAreListedCompletely(t *testing.T) {
	t.Parallel()
	for _, owned := range []bool{true, false} {
		f := newFixture(6)
		if !owned {
			f.Service = f.nonOwner(t)
		}
		a := f.ids[0]
		f.put(t, schema.Block(a, f.ids[1]), schema.BlockedBy(a, f.ids[2]), schema.Mute(a, f.ids[3]))
		f.put(t, schema.Following(a, f.ids[4]), schema.Following(a, f.ids[5]), schema.Following(f.ids[5], a))
		wants := func(what string, ids []string, err error, want ...string) {
			t.Helper()
			if err != nil || !slices.Equal(ids, want) {
				t.Errorf("%s: %v, %v, want %v", what, ids, err, want)
			}
		}
		ids, err := f.Hidden(t.Context(), a, false)
		wants("blocks", ids, err, f.ids[1:3]...)
		ids, err = f.Hidden(t.Context(), a, true)
		wants("blocks and mutes", ids, err, f.ids[1:4]...)
		ids, err = f.Followed(t.Context(), a, 10)
		wants("follows", ids, err, f.ids[4:]...)
		ids, err = f.Followed(t.Context(), a, 1)
		wants("the first follow", ids, err, f.ids[4])
	}
}

func TestMoreFollowsThanAreCachedAreListedToo(t *testing.T) {
	t.Parallel()
	f := newFixture(1)
	ms := make([]store.Mutation, 4500)
	for i := range ms {
		ms[i] = store.Mutation{Key: schema.Following(f.ids[0], social.NewID(uint16(i), time.UnixMilli(int64(i)))), Op: store.Put}
	}
	if _, err := f.rows.Write(t.Context(), store.Write{Mutations: ms}); err != nil {
		t.Fatal(err)
	}
	for limit, want := range map[int]int{4200: 4200, 9000: 4500} {
		ids, err := f.Followed(t.Context(), f.ids[0], limit)
		if err != nil || len(ids) != want || !slices.IsSorted(ids) || len(slices.Compact(ids)) != want {
			t.Errorf("%d of %d follows, %v, want %d", len(ids), len(ms), err, want)
		}
	}
}

func TestBlockHidesBothAccountsBeforeItReturns(t *testing.T) {
	t.Parallel()
	f := newFixture(2)
	a, b := f.ids[0], f.ids[1]
	f.wantAmong(t, "before", f.Blocked, b)
	if err := f.Block(t.Context(), as(a), a, b); err != nil {
		t.Fatal(err)
	}
	f.wantAmong(t, "the one who blocks", f.Blocked, a, b)
	f.wantAmong(t, "the one who is blocked", f.Blocked, b, a)
}

func TestBlockSucceedsWhenReverseIndexWriteFails(t *testing.T) {
	t.Parallel()
	f := newFixture(2)
	a, b := f.ids[0], f.ids[1]
	f.rows.Fail(func(keys []store.Key, write bool) error {
		if write && keys[0].Family == schema.FamilyBlockedBy {
			return store.ErrUnavailable
		}
		return nil
	})
	if err := f.Block(t.Context(), as(a), a, b); err != nil {
		t.Fatal(err)
	}
	f.wantAmong(t, "the one who blocks", f.Blocked, a, b)
}

// nonOwner returns the service of a node that does not own the users' slots.
func (f fixture) nonOwner(t *testing.T) *graph.Service {
	t.Helper()
	s := graph.New(graph.Config{Rows: f.rows, Users: f.users})
	return s
}

func TestHiddenAccountsAreCachedUntilTheyChange(t *testing.T) {
	t.Parallel()
	f := newFixture(4)
	a, b := f.ids[0], f.ids[1]
	f.wantAmong(t, "nothing", f.Blocked, a)
	before, _ := f.rows.Counts()
	for range 10 {
		f.wantAmong(t, "nothing", f.Blocked, a)
		f.wantAmong(t, "nothing", f.Muted, a)
	}
	if after, _ := f.rows.Counts(); after != before {
		t.Errorf("%d reads", after-before)
	}
	for _, act := range []struct {
		do   func(context.Context, social.Identity, string, string) error
		want []string
	}{{f.Block, []string{b}}, {f.Unblock, nil}, {f.Block, []string{b}}} {
		if err := act.do(t.Context(), as(a), a, b); err != nil {
			t.Fatal(err)
		}
		f.wantAmong(t, "after a change", f.Blocked, a, act.want...)
	}
}

func TestReaderBlockedByThousandsLooksUpOnlyPageAuthors(t *testing.T) {
	t.Parallel()
	f := newFixture(20)
	a := f.ids[0]
	for i := range 2000 {
		f.put(t, schema.BlockedBy(a, social.NewID(uint16(i), time.UnixMilli(int64(i)))))
	}
	f.put(t, schema.BlockedBy(a, f.ids[3]), schema.Mute(a, f.ids[4]))
	f.wantAmong(t, "blocks", f.Blocked, a, f.ids[3])
	before, _ := f.rows.Counts()
	f.wantAmong(t, "blocks", f.Blocked, a, f.ids[3])
	f.wantAmong(t, "mutes", f.Muted, a, f.ids[4])
	if after, _ := f.rows.Counts(); after != before+2 {
		t.Errorf("%d reads for two pages", after-before)
	}
}

func TestBlocksThatCannotBeReadAreAnError(t *testing.T) {
	t.Parallel()
	f := newFixture(2)
	f.rows.Fail(func([]store.Key, bool) error { return store.ErrUnavailable })
	for _, s := range []*graph.Service{f.Service, f.nonOwner(t)} {
		if _, err := s.Blocked(t.Context(), f.ids[0], f.ids); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("%v", err)
		}
	}
}

// An account with 100,000 followers: every page of every list costs the same few
// reads, and counting it is done at most once in ten seconds.
func TestAnAccountWith100000FollowersIsListedAndCountedInBoundedReads(t *testing.T) {
	t.Parallel()
	const n = 100_000
	now := time.UnixMilli(1 << 40)
	f := newFixture(1)
	hub := f.ids[0]
	s := graph.New(graph.Config{Rows: f.rows, Users: f.users, Cache: f.rows.NewCache(), Now: func() time.Time { return now }})
	for first := 0; first < n; first += 500 {
		var ms []store.Mutation
		for i := first; i < first+500; i++ {
			id := social.NewID(uint16(i), time.UnixMilli(int64(2000+i)))
			f.users[id] = social.User{ID: id}
			f.ids = append(f.ids, id)
			ms = append(ms, store.Mutation{Key: schema.Follower(hub, id), Op: store.Put})
		}
		if _, err := f.rows.Write(t.Context(), store.Write{Mutations: ms}); err != nil {
			t.Fatal(err)
		}
	}
	ten := f.ids[1:11]
	for _, id := range ten {
		f.put(t, schema.Following(hub, id))
	}
	reads := func(what string, most int, do func()) {
		t.Helper()
		before, _ := f.rows.Counts()
		do()
		if after, _ := f.rows.Counts(); after-before > most {
			t.Errorf("%s: %d reads, want at most %d", what, after-before, most)
		}
	}
	want := social.RelationCounts{Following: 10, Followers: n, Friends: 10}
	count := func() {
		t.Helper()
		if got, err := s.Counts(t.Context(), hub); err != nil || got != want {
			t.Errorf("%+v, %v, want %+v", got, err, want)
		}
	}
	reads("counting", 1, count)
	f.put(t, schema.Follower(hub, social.NewID(1, now)))
	want.Followers++
	reads("counting again", 1, count)
	reads("the friends", 5, func() {
		if got := all(t, s.Friends, hub, 100); !slices.Equal(got, ten) {
			t.Errorf("friends %v", got)
		}
	})
	for _, from := range []int{0, n / 2, n - 150} {
		reads("two pages of followers", 2, func() {
			pageReq := social.PageRequest{Cursor: f.ids[from], Limit: 100}
			for at := from + 1; at <= n && at < from+200; at += 100 {
				page, err := s.Followers(t.Context(), social.Identity{}, hub, pageReq)
				if err != nil || len(page.Items) != min(100, n-at+1) || page.Items[0].ID != f.ids[at] {
					t.Fatalf("from %d: %d followers, %v", at, len(page.Items), err)
				}
				pageReq.Cursor = page.Next
			}
		})
	}
	f.put(t, schema.Follower(ten[0], ten[1]))
	reads("mutuals with an account that has one follower", 8, func() {
		page, err := s.Mutuals(t.Context(), social.Identity{}, hub, ten[0], social.PageRequest{})
		if err != nil || len(page.Items) != 1 || page.Items[0].ID != ten[1] {
			t.Errorf("%+v, %v", page, err)
		}
	})
}
