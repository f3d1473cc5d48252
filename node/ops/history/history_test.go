package history_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/history"
	"grapevine/services/platform/servicetest"
)

// world is what a node under test sees.
type world struct {
	mu       sync.Mutex
	began    time.Time
	rate     float64 // requests per second
	served   float64
	at       time.Time // of served
	members  []client.Member
	problems []client.HealthProblem
	updates  chan struct{}
	others   map[string]*history.History // that answer
}

func newWorld() *world {
	w := &world{began: time.Now(), at: time.Now(), updates: make(chan struct{}, 1)}
	for _, id := range []string{"a", "b", "c"} {
		w.members = append(w.members, client.Member{ID: id, Name: "web-" + id, RingState: "active", Alive: true, Self: id == "a"})
	}
	return w
}

func (w *world) load(context.Context) (client.Load, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.served += w.rate * time.Since(w.at).Seconds()
	w.at = time.Now()
	l := client.Load{Node: "a", UptimeSeconds: time.Since(w.began).Seconds()}
	l.Requests = client.Requests{Served: w.served, Buckets: []client.Bucket{{Seconds: 0.01, Count: w.served}}}
	l.Disk.UsedBytes = 123456
	return l, nil
}

func (w *world) change(f func()) {
	w.mu.Lock()
	f()
	w.mu.Unlock()
	w.updates <- struct{}{}
	synctest.Wait()
}

func (w *world) open(file string) *history.History {
	return history.New(history.Config{
		Node: "a", Load: w.load, File: file, Now: time.Now, Log: slog.New(slog.DiscardHandler),
		Members: func(context.Context) []client.Member {
			w.mu.Lock()
			defer w.mu.Unlock()
			return slices.Clone(w.members)
		},
		Problems: func(context.Context) []client.HealthProblem {
			w.mu.Lock()
			defer w.mu.Unlock()
			return slices.Clone(w.problems)
		},
		Ask: func(_ context.Context, node, span string, after time.Time) (client.NodeHistory, error) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if w.others[node] == nil {
				return client.NodeHistory{}, errors.New("it does not answer")
			}
			return w.others[node].Load(span, after), nil
		},
		Updates: func() (<-chan struct{}, func()) { return w.updates, func() {} },
	})
}

// run records during f.
func run(t *testing.T, h *history.History, f func()) {
	stop := servicetest.Host{}.Run(t, h.Start()...)
	synctest.Wait()
	f()
	stop()
	if err := h.Save(); err != nil {
		t.Error(err)
	}
}

func TestLoadHistorySurvivesRestart(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "history")
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.rate = 50
		run(t, w.open(file), func() { time.Sleep(20 * time.Hour) })
		w = newWorld()
		h := w.open(file)
		run(t, h, func() { time.Sleep(3 * time.Hour) })
		for span, want := range map[string]int{client.SpanHour: 360, client.SpanDay: 690, client.SpanWeek: 92} {
			got := h.Load(span, time.Time{})
			if n := len(got.At); n < want-3 || n > want || n != len(got.Figures["requests_per_s"]) || !slices.IsSorted(got.At) {
				t.Errorf("%s: %d steps, %d figures, want %d", span, n, len(got.Figures["requests_per_s"]), want)
			}
		}
		day := h.Load(client.SpanDay, time.Time{}).Figures
		if first, last := day["requests_per_s"][0], day["requests_per_s"][len(day["requests_per_s"])-1]; first != 50 || last != 0 {
			t.Errorf("yesterday %v requests per second, now %v", first, last)
		}
		if p99 := day["p99_ms"][0]; p99 != 9.9 || day["disk_used_bytes"][0] != 123500 {
			t.Errorf("p99 %v ms, disk %v", p99, day["disk_used_bytes"][0])
		}
		if newest := h.Load(client.SpanHour, time.Now().Add(-time.Minute)); len(newest.At) < 5 || len(newest.At) > 6 {
			t.Errorf("of the last minute: %d steps", len(newest.At))
		}
		if unknown := h.Load("1y", time.Time{}); len(unknown.At) != 0 || unknown.At == nil {
			t.Errorf("%+v", unknown)
		}
	})
}

func TestLoadHistoryIsCopiedToPrecedingNodes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		other, w := newWorld(), newWorld()
		other.rate = 50
		b := other.open("")
		w.members = append(w.members, client.Member{ID: "d", RingState: "active", Alive: true})
		w.others = map[string]*history.History{"b": b, "d": b}
		h := w.open("")
		run(t, h, func() {
			run(t, b, func() { time.Sleep(2 * time.Hour) })
			w.change(func() { w.members[1].Alive = false; delete(w.others, "b") })
			time.Sleep(10 * time.Minute)
		})
		for span, want := range map[string]int{client.SpanHour: 300, client.SpanDay: 60, client.SpanWeek: 8} {
			past := h.Others([]string{"b", "d"}, span, time.Time{}) // d is the third after this node
			if len(past) != 1 || past[0].Node != "b" || len(past[0].At) < want-3 || len(past[0].At) > want || past[0].Figures["requests_per_s"][1] != 50 {
				t.Errorf("%s: %+v, want %d steps", span, past, want)
			}
		}
	})
}

func TestEventIsRecordedOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		h := w.open("")
		run(t, h, func() {
			w.change(func() { w.members[1].Alive = false })
			w.change(func() { w.members[2].Alive = false })
			w.change(func() { w.members[1].Alive, w.members[2].Alive = true, true })
			w.change(func() { w.problems = []client.HealthProblem{{What: "9 of 256 partitions are catching up"}} })
			w.change(func() { w.problems[0].What = "1 of 256 partitions are catching up" })
			w.change(func() { w.problems = nil })
			w.change(func() {
				w.members = append(w.members, client.Member{ID: "d", Short: "d", RingState: "joining", Alive: true})
			})
			w.change(func() { w.members[1].RingState = "gone" })
			w.change(func() { w.members[1].Alive = false })
			time.Sleep(time.Minute)
		})
		want := []string{
			"this node started", "web-b stopped answering", "web-c stopped answering",
			"this node reaches only 1 of 3 nodes: it may be cut off itself",
			"web-b is answering again", "web-c is answering again", "this node reaches most others again",
			"9 of 256 partitions are catching up", "over: 1 of 256 partitions are catching up",
			"d joined", "web-b left the ring",
		}
		var got []string
		for _, e := range h.Events() {
			got = append(got, e.What)
			if e.Node != "a" || e.At.IsZero() || e.Kind == "" {
				t.Errorf("%+v", e)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q\nwant %q", got, want)
		}
	})
}

func TestEventsAreLimitedAndDamagedFileIsTolerated(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(file, []byte(`{"load":{"1h":{"at":[1,`), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		run(t, w.open(file), func() {
			for range 300 {
				w.change(func() { w.members[1].Alive = !w.members[1].Alive })
			}
		})
		if got := w.open(file).Events(); len(got) != 200 || got[199].What != "web-b is answering again" {
			t.Errorf("%d events, the last %+v", len(got), got[len(got)-1])
		}
	})
}
