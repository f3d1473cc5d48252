package live_test

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/services/feeds/live"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// postAt writes a post by ann that was made some time ago.
func (w *world) postAt(ago time.Duration) string {
	w.t.Helper()
	time.Sleep(time.Millisecond)
	p := social.Post{ID: social.NewID(7, time.Now().Add(-ago)), Author: ann, Visibility: social.Public}
	w.write(schema.NewAuthorPost(p, ""))
	return p.ID
}

// drain returns the posts and gaps that a stream sends within ten seconds, and its last event ID.
func drain(s *live.Stream) (got []string, last string) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		events, _ := s.Next(ctx)
		for _, e := range events {
			if p, ok := e.Data.(*social.Post); ok {
				got = append(got, p.ID)
			} else if e.Kind == live.KindGap {
				got = append(got, "gap")
			}
			if e.ID != "" {
				last = e.ID
			}
		}
	}
	return got, last
}

// inHome runs a test in which bob follows ann, who has some old posts. expect opens a stream of bob's home,
// calls meanwhile, checks what the stream sends, and returns its position.
func inHome(t *testing.T, test func(w *world, expect func(node int, after string, meanwhile func() []string) string)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, nil)
		defer w.close()
		w.put(schema.Following(bob.User, ann))
		for range 5 {
			w.postAt(time.Hour)
		}
		test(w, func(node int, after string, meanwhile func() []string) string {
			t.Helper()
			s, err := w.nodes[node].Open(t.Context(), bob, []string{"home"}, after)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			want := meanwhile()
			got, last := drain(s)
			if !slices.Equal(got, want) {
				t.Errorf("%d events %.3q, want %d %.3q", len(got), got, len(want), want)
			}
			return last
		})
	})
}

func exactly(want ...string) func() []string { return func() []string { return want } }

func TestHomeResumesOnAnotherNodeWithEveryPostOnceHoweverLateItIs(t *testing.T) {
	inHome(t, func(w *world, expect func(int, string, func() []string) string) {
		at := expect(0, "", func() []string { return []string{w.postAt(0), w.postAt(24 * time.Hour)} })
		at = expect(1, at, exactly(w.postAt(48*time.Hour), w.postAt(0)))
		expect(0, at, exactly())
	})
}

func TestHomeReportsAGapOnlyBeyondItsNewestPosts(t *testing.T) {
	inHome(t, func(w *world, expect func(int, string, func() []string) string) {
		posts := func(n int) (ids []string) {
			for range n {
				ids = append(ids, w.postAt(0))
			}
			return ids
		}
		at := expect(0, "", exactly())
		at = expect(1, at, exactly(posts(199)...))
		at = expect(0, at, exactly(append([]string{"gap"}, posts(300)[100:]...)...))
		expect(1, at, func() []string { // an import of old posts overflows the feed
			for range 300 {
				w.postAt(24 * time.Hour)
			}
			return posts(1)
		})
	})
}

func TestHomeFindsThePostsThatTheChangeStreamHasMissed(t *testing.T) {
	inHome(t, func(w *world, expect func(int, string, func() []string) string) {
		expect(0, "", func() []string {
			w.setDown(true)
			defer w.setDown(false)
			return []string{w.postAt(0)}
		})
	})
}

func TestHomeFollowsTheFollows(t *testing.T) {
	inHome(t, func(w *world, expect func(int, string, func() []string) string) {
		eve := social.Post{ID: social.NewID(9, time.Now()), Author: social.NewID(9, time.UnixMilli(1)), Visibility: social.Public}
		expect(0, "", func() []string {
			w.put(schema.Following(bob.User, eve.Author))
			w.write(schema.NewAuthorPost(eve, "")) // before the stream has heard of the follow
			return []string{eve.ID}
		})
	})
}

// homeEventID returns an event ID with one mark, from its key, its time and what follows that.
func homeEventID(key uint64, rest []byte) string {
	b := binary.BigEndian.AppendUint64([]byte{1, 1}, key)
	b = append(binary.AppendVarint(b, time.Now().UnixMilli()), rest...)
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, uint32(xxh3.Hash(b))))
}

func TestTheEventIDsOfHomeKeepTheirForm(t *testing.T) {
	inHome(t, func(w *world, expect func(int, string, func() []string) string) {
		const sentSet, noPosts = 2, 0
		nothingSent := append(binary.AppendVarint([]byte{sentSet}, time.Now().UnixMilli()), noPosts)
		id := homeEventID(xxh3.HashString("home\x00"+bob.User)+1, nothingSent)
		expect(0, id, exactly(w.postAt(0)))
	})
}

func TestAnEventIDThatHasOnlyATimeForHomeIsRefused(t *testing.T) {
	inHome(t, func(w *world, _ func(int, string, func() []string) string) {
		id := homeEventID(xxh3.HashString("home\x00"+bob.User), []byte{0})
		if _, err := w.nodes[0].Open(w.t.Context(), bob, []string{"home"}, id); !errors.Is(err, live.ErrCursor) {
			w.t.Errorf("got %v; a stream that began at the present would skip posts without a gap", err)
		}
	})
}
