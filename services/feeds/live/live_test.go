package live_test

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zeebo/xxh3"
	"go.uber.org/goleak"

	"grapevine/crdt/causal"
	"grapevine/services/feeds/live"
	"grapevine/services/feeds/timeline"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a few nodes over one store. Each gets its change stream, unless that is down.
type world struct {
	*servicetest.Store
	t     testing.TB
	nodes []*live.Service
	stop  context.CancelFunc
	ended sync.WaitGroup

	mu   sync.Mutex
	down bool // the change stream
	term uint64
	news int             // calls of ScanUnseen
	lags []time.Duration // delays of the next calls of ScanUnseen

	hidden  map[string]bool // posts that nobody may see
	early   string          // a post that only one owner has yet
	arrival time.Time       // until then, no reachable owner has it
	actions sync.Map        // the kinds of notifications by id
}

// FollowedTags returns no hashtags.
func (*world) FollowedTags(context.Context, social.Identity) ([]string, error) { return nil, nil }

func (w *world) Fresh(ctx context.Context, _ social.Identity, ids []string, _ social.PostFilter) ([]*social.Post, []bool, error) {
	all, absent := shown(ids), make([]bool, len(ids))
	for i, id := range ids {
		r := store.RequestOf(ctx)
		absent[i] = id == w.early && (r == nil || r.Consistency != store.Everyone || time.Now().Before(w.arrival))
		if w.hidden[id] || absent[i] {
			all[i] = nil
		}
	}
	return all, absent, nil
}

func shown(ids []string) []*social.Post {
	all := make([]*social.Post, len(ids))
	for i, id := range ids {
		all[i] = &social.Post{ID: id}
	}
	return all
}

func (w *world) Notifications(_ context.Context, _ social.Identity, ids []string) (all []*social.Notification[*social.Post], err error) {
	for _, id := range ids {
		n := &social.Notification[*social.Post]{ID: id}
		if kind, known := w.actions.Load(id); known {
			n.Kind, n.Actors, n.Post = social.NotificationKind(kind.(string)), []social.User{{ID: "ann"}}, &social.Post{ID: "p"}
		}
		all = append(all, n)
	}
	return all, nil
}

func (w *world) Messages(_ context.Context, _ social.Identity, _ string, ids []string) (all []*social.ChannelMessage, err error) {
	for _, id := range ids {
		all = append(all, &social.ChannelMessage{ID: id})
	}
	return all, nil
}

// dataOf returns the JSON of an event's data, and of a post only its id.
func dataOf(e live.Event) string {
	if p, ok := e.Data.(*social.Post); ok {
		return `{"id":"` + p.ID + `"}`
	}
	b, _ := social.JSON(e.Data)
	return string(b)
}

// ScanUnseen reads the change log, which contains all writes.
func (w *world) ScanUnseen(ctx context.Context, r store.Range, seen *causal.Vector) ([]store.Entry, *causal.Vector, error) {
	w.mu.Lock()
	w.news++
	var lag time.Duration
	if len(w.lags) > 0 {
		lag, w.lags = w.lags[0], w.lags[1:]
	}
	w.mu.Unlock()
	time.Sleep(lag)
	changes, err := w.Changes(ctx, 0, 1<<20)
	if err != nil {
		return nil, nil, err
	}
	now := causal.NewVector()
	for _, c := range changes {
		now.Add(c.Dot)
	}
	rows, err := w.Scan(ctx, r)
	rows = slices.DeleteFunc(rows, func(e store.Entry) bool {
		last, _ := e.Row.Last()
		return seen.Contains(last.Dot)
	})
	now.Merge(seen)
	return rows, now, err
}

func (*world) Partitions() int                             { return servicetest.Partitions }
func (*world) PartitionOf(slot store.Slot) store.Partition { return servicetest.PartitionOf(slot) }

func (w *world) Follow(context.Context) []uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.down {
		return make([]uint64, servicetest.Partitions)
	}
	return slices.Repeat([]uint64{w.term + 1}, servicetest.Partitions)
}

func (w *world) setDown(down bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.down = down
	w.term++
}

func newWorld(t testing.TB, nodes int, change func(*live.Config)) *world {
	ctx, cancel := context.WithCancel(context.Background())
	w := &world{Store: servicetest.New(nil), t: t, stop: cancel}
	for range nodes {
		timelines := timeline.New(timeline.Config{Rows: w, Versions: w, PartitionOf: w.PartitionOf})
		cfg := live.Config{Store: w, Ring: w, Posts: w, Inbox: w, Timelines: noPages{timelines}}
		if change != nil {
			change(&cfg)
		}
		s := live.New(cfg)
		w.OnChange(s.Invalidate)
		w.Listen(func(e store.Event) {
			if w.Follow(ctx)[0] != 0 {
				s.Listen(e)
			}
		})
		w.nodes = append(w.nodes, s)
		w.ended.Go(func() { s.Run(ctx) })
	}
	return w
}

func (w *world) close() {
	w.stop()
	w.ended.Wait()
}

func (w *world) put(k store.Key) {
	w.t.Helper()
	if _, err := w.Write(context.Background(), store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Put}}}); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) tag(name string) (post string) {
	post = social.NewID(7, time.Now())
	w.put(schema.Tagged(name, post))
	return post
}

// open opens a stream and takes its first event.
func (w *world) open(i int, channels ...string) *live.Stream {
	w.t.Helper()
	s, err := w.nodes[i].Open(context.Background(), bob, channels, "")
	if err != nil {
		w.t.Fatal(err)
	}
	if first := next(w.t, s); first[0].Kind != live.KindOpen || first[0].ID == "" {
		w.t.Fatalf("%+v", first)
	}
	return s
}

func next(t testing.TB, s *live.Stream) []live.Event {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	events, err := s.Next(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return events
}

// wantPost checks that the next event is for this post.
func wantPost(t testing.TB, s *live.Stream, post string) {
	t.Helper()
	if events := next(t, s); len(events) != 1 || dataOf(events[0]) != `{"id":"`+post+`"}` {
		t.Fatalf("%+v, want post %s", events, post)
	}
}

var bob = social.Identity{User: social.NewID(3, time.UnixMilli(1))}

func TestManyStreamsOfAListCostOneReadAndIdleOnesNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, func(c *live.Config) { c.MaxPerAccount = 1000 })
		defer w.close()
		var all []*live.Stream
		for range 100 {
			all = append(all, w.open(0, "tag:t"))
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		if w.news != 1 {
			t.Errorf("%d reads for a hundred idle streams of a list, want that of the first", w.news)
		}
		post := w.tag("t")
		w.tag("other")
		for _, s := range all {
			wantPost(t, s, post)
			s.Close()
		}
		if w.news != 2 {
			t.Errorf("%d reads for a post, want one", w.news-1)
		}
	})
}

func TestPostIsSentWhenItsEntryArrivesBeforeReplication(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		s := w.open(0, "tag:t")
		defer s.Close()
		w.early = social.NewID(7, time.Now())
		w.put(schema.Tagged("t", w.early))
		wantPost(t, s, w.early)
	})
}

func TestPostIsSentWhenASplitThatIsNotYetNoticedDelaysIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, func(c *live.Config) { // so that it retries every second
			c.StableFor, c.Steady = func() time.Duration { return 0 }, func() bool { return true }
		})
		defer w.close()
		s := w.open(0, "tag:t")
		defer s.Close()
		w.early, w.arrival = social.NewID(7, time.Now()), time.Now().Add(2500*time.Millisecond)
		w.put(schema.Tagged("t", w.early))
		wantPost(t, s, w.early)
	})
}

func TestAGapEndsAtAnItemThatTheViewerMaySee(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		w.hidden = map[string]bool{}
		s := w.open(0, "tag:t")
		defer s.Close()
		var posts []string
		for range 300 {
			time.Sleep(time.Millisecond)
			posts = append(posts, w.tag("t"))
		}
		synctest.Wait()
		for _, post := range posts[:120] {
			w.hidden[post] = true
		}
		gap := next(t, s)[0]
		if want := `"before":"` + posts[120] + `"`; gap.Kind != live.KindGap || !strings.Contains(dataOf(gap), want) {
			t.Errorf("%s %s, want %s", gap.Kind, dataOf(gap), want)
		}
	})
}

func TestEntriesAreFoundWhileAndAfterTheChangeStreamIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		s := w.open(0, "tag:t", "public")
		defer s.Close()
		for _, write := range []func() string{w.publish, func() string { return w.tag("t") }} {
			w.setDown(true)
			wantPost(t, s, write())
			missed := write()
			w.setDown(false)
			wantPost(t, s, missed)
			wantPost(t, s, write())
		}
	})
}

func TestListsAreReadAgainAfterMoreChangesThanTheHubQueues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		s := w.open(0, "tag:t")
		defer s.Close()
		w.nodes[0].Listen(store.Event{Rows: slices.Repeat([]store.Entry{{Key: schema.Tagged("other", "post")}}, 100_000)})
		wantPost(t, s, w.tag("t"))
	})
}

// If a list were read twice concurrently, the faster read could skip entries that the slower one
// finds.
func TestNothingIsMissedWhenReadsOfAListTakeLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		w.lags = []time.Duration{time.Second, 3 * time.Second, 5 * time.Second}
		made := make(chan string, 3)
		for _, at := range []time.Duration{time.Second / 2, 2 * time.Second, 5 * time.Second} {
			time.AfterFunc(at, func() { made <- `{"id":"` + w.tag("t") + `"}` })
		}
		s := w.open(0, "tag:t")
		defer s.Close()
		<-made // before the stream was open
		received := map[string]bool{}
		for range 2 {
			for post := <-made; !received[post]; {
				for _, e := range next(t, s) {
					received[dataOf(e)] = true
				}
			}
		}
	})
}

func (w *world) publish() (post string) {
	w.t.Helper()
	post = social.NewID(9, time.Now())
	w.put(schema.Post(post))
	return post
}

func TestPublicStreamResumesOnAnotherNodeWithoutDuplicates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, nil)
		defer w.close()
		w.publish() // made before the stream began
		time.Sleep(5 * time.Second)
		s := w.open(0, "public")
		var last string
		for range 5 {
			post := w.publish()
			events := next(t, s)
			if len(events) != 1 || dataOf(events[0]) != `{"id":"`+post+`"}` {
				t.Fatalf("%+v, want post %s", events, post)
			}
			last = events[0].ID
			time.Sleep(time.Second)
		}
		s.Close()
		missed := w.publish()
		resumed, err := w.nodes[1].Open(t.Context(), bob, []string{"public"}, last)
		if err != nil {
			t.Fatal(err)
		}
		defer resumed.Close()
		if first := next(t, resumed); first[0].Kind != live.KindOpen {
			t.Fatalf("%+v", first)
		}
		wantPost(t, resumed, missed)
		wantPost(t, resumed, w.publish())
	})
}

// seesAll returns an event id for a stream of one list that claims to have received all past and
// future writes of a replica.
func seesAll(channel string) string {
	seen := causal.NewVector()
	seen.AddRange(1, causal.Range{First: 1, Last: 1 << 60})
	b := binary.BigEndian.AppendUint64([]byte{1, 1}, xxh3.HashString(channel))
	b = seen.Append(append(b, 0, 1))
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, uint32(xxh3.Hash(b))))
}

// Clients can forge event ids.
func TestForgedEventIDDoesNotAffectOtherClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		defer w.close()
		w.tag("t")
		liar, err := w.nodes[0].Open(t.Context(), social.Identity{}, []string{"tag:t"}, seesAll("tag:t\x00t"))
		if err != nil {
			t.Fatal(err)
		}
		defer liar.Close()
		s := w.open(0, "tag:t")
		defer s.Close()
		wantPost(t, s, w.tag("t"))
	})
}

func TestStreamsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, func(c *live.Config) { c.MaxStreams, c.MaxPerAccount = 3, 2 })
		defer w.close()
		first := w.open(0, "tag:t")
		defer w.open(0, "tag:t").Close()
		_, err := w.nodes[0].Open(t.Context(), bob, []string{"tag:t"}, "")
		if social.KindOf(err) != social.Overloaded {
			t.Errorf("a third stream of an account: %v", err)
		}
		anyone, err := w.nodes[0].Open(t.Context(), social.Identity{}, []string{"tag:t"}, "")
		if err != nil {
			t.Fatal(err)
		}
		defer anyone.Close()
		if _, err = w.nodes[0].Open(t.Context(), social.Identity{}, []string{"tag:t"}, ""); social.KindOf(err) != social.Overloaded {
			t.Errorf("a fourth stream: %v", err)
		}
		first.Close()
		w.open(0, "tag:t").Close()
	})
}

func TestInvalidChannelsAreRejected(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, nil)
	defer w.close()
	many := make([]string, live.MaxChannels+1)
	for i := range many {
		many[i] = fmt.Sprint("tag:t", i)
	}
	for _, channels := range [][]string{nil, {""}, {"homes"}, {"tag:"}, {"tag:#"}, {"channel:a b"}, {"channel"}, {"public", "x"}, many} {
		_, err := w.nodes[0].Open(t.Context(), bob, channels, "")
		var got *social.Error
		if !errors.As(err, &got) || got.Kind != social.Invalid || got.Field != "channels" {
			t.Errorf("%q: %v", channels, err)
		}
	}
	for _, private := range []string{"home", "notifications", "channel:c"} {
		if _, err := w.nodes[0].Open(t.Context(), social.Identity{}, []string{private}, ""); social.KindOf(err) != social.Unauthenticated {
			t.Errorf("%s: %v", private, err)
		}
	}
}

// noPages has the ids of timelines, but no posts.
type noPages struct{ *timeline.Service }

func (noPages) Newest(context.Context, social.Identity, social.PostFilter, int) (none social.Page[*social.Post], _ error) {
	return none, nil
}
