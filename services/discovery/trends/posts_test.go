package trends_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/discovery/trends"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// alone is a cluster of one Counter.
type alone struct{ *trends.Counter }

func (alone) Partitions() int { return servicetest.Partitions }

func (alone) Assign(ps []store.Partition, _ func(string, store.Partition) bool) map[string][]store.Partition {
	return map[string][]store.Partition{"": ps}
}

func (a alone) Ask(ctx context.Context, _ string, request []byte) ([]byte, error) {
	return a.Answer(ctx, request)
}

func TestPostsRankByLikesAndAgeAndAreCountedOnlyOnRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &machine{rows: servicetest.New(nil)}
		shown := posts.New(posts.Config{Rows: m.rows})
		var counted atomic.Int64
		m.Counter = trends.NewCounter(trends.CounterConfig{
			Log: m.rows, Rows: m.rows, Posts: m.posts, PartitionOf: servicetest.PartitionOf, Now: time.Now,
			Partitions: func() int { return servicetest.Partitions }, Serves: func(store.Partition) bool { return true },
			Views: func(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error) {
				counted.Add(int64(len(ids)))
				return shown.Views(ctx, viewer, ids)
			},
		})
		go m.Run(t.Context())
		synctest.Wait()
		write := func(ms ...store.Mutation) {
			if _, err := m.rows.Write(t.Context(), store.Write{Mutations: ms}); err != nil {
				t.Fatal(err)
			}
		}
		write(store.Mutation{Key: schema.User(author(0)), Op: store.Put, Value: schema.EncodeUser(social.User{})})
		liked := func(likes int, ago time.Duration) string {
			id := social.NewID(0, time.Now().Add(-ago))
			write(store.Mutation{Key: schema.Post(id), Op: store.Put, Value: schema.EncodePost(social.Post{Author: author(0), Text: "x", Visibility: social.Public})})
			for n := range likes {
				write(store.Mutation{Key: schema.Like(id, author(n+1)), Op: store.Put})
			}
			return id
		}
		want := []string{liked(6, 3*time.Hour), liked(3, 0), liked(6, 9*time.Hour)}
		liked(9, 8*day)
		for range 500 {
			liked(1, day)
		}
		time.Sleep(5 * time.Second) // virtual time: longer than the counter's pause
		if n := counted.Load(); n > 0 {
			t.Errorf("%d posts were counted before anyone asked", n)
		}

		var got []string
		pageReq := social.PageRequest{Limit: 2}
		for range 2 {
			page, _, err := trends.New(alone{m.Counter}).With(shown, m.rows).Posts(t.Context(), social.Identity{}, pageReq)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range page.Items {
				got = append(got, p.ID)
			}
			pageReq.Cursor = page.Next
		}
		if len(got) != 4 || !slices.Equal(got[:3], want) || counted.Load() > 128 {
			t.Errorf("got %v after counting %d posts, want %v first", got, counted.Load(), want)
		}
	})
}
