package loadgen_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// nodesOf returns nodes that answer with these statuses; 0 means no answer.
func nodesOf(t *testing.T, statuses ...int) *loadgen.Nodes {
	t.Helper()
	nodes := &loadgen.Nodes{Wait: time.Minute}
	t.Cleanup(nodes.Close)
	for i, status := range statuses {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(s.Close)
		if status == 0 {
			s.Close()
		}
		nodes.Set(i, client.New(s.URL))
	}
	return nodes
}

func follow(ctx context.Context, c *client.Client) error { return c.Follow(ctx, "a", "b") }

func TestRejectedRequestGoesToNextNode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		nodes []int
		away  int
		fails bool
	}{
		"all answer":               {[]int{204, 204}, 0, false},
		"one is stopped":           {[]int{0, 204}, 1, false},
		"one is draining":          {[]int{503, 204}, 1, false},
		"one is busy":              {[]int{429, 204}, 1, false},
		"one has a full disk":      {[]int{507, 204}, 1, false},
		"two of three are stopped": {[]int{0, 0, 204}, 2, false},
		"all are stopped":          {[]int{0, 0}, 2, true},
		"there is no such account": {[]int{404}, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := nodesOf(t, c.nodes...)
			for _, n := range nodes.All()[c.away:] {
				n.SetAside(time.Hour) // so that the order is not random
			}
			away, err := nodes.Do(t.Context(), 0, follow)
			if away != c.away || (err != nil) != c.fails {
				t.Errorf("%d turned it away, %v", away, err)
			}
		})
	}
}

func TestRejectingNodeIsTriedLastForAWhile(t *testing.T) {
	t.Parallel()
	nodes := nodesOf(t, 204, 503, 204)
	bad := nodes.All()[1]
	bad.SetAside(time.Hour)
	for range 50 {
		if nodes.Order()[2] != bad {
			t.Fatal("it is not the last")
		}
	}
	bad.SetAside(0) // the penalty has expired
	for first := 0; nodes.Order()[0] != bad; first++ {
		if first == 1000 {
			t.Fatal("it is never the first again")
		}
	}
}

// virtual is a client for a fake node that fails with these errors in turn, and then succeeds.
type virtual struct {
	fails []error
	asked []time.Duration // since the start
	start time.Time
}

func (v *virtual) request(context.Context, *client.Client) error {
	v.asked = append(v.asked, time.Since(v.start))
	if n := len(v.asked); n <= len(v.fails) {
		return v.fails[n-1]
	}
	return nil
}

func TestRetriesBackOffRespectRetryAfterAndTimeOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		busy, gone := &client.Problem{Status: 503, RetryAfter: time.Second}, errors.New("no answer")
		nodes := loadgen.Connect(time.Minute, "http://one")
		v := &virtual{start: time.Now(), fails: []error{busy, gone, &client.Problem{Status: 404}}}
		if away, err := nodes.Do(t.Context(), time.Minute, v.request, 404); err != nil || away != 3 {
			t.Errorf("%d turned it away, %v", away, err)
		}
		if v.asked[1] < time.Second || v.asked[3] > 5*time.Second {
			t.Errorf("asked at %v", v.asked)
		}
		v = &virtual{start: time.Now()}
		for range 1000 {
			v.fails = append(v.fails, gone)
		}
		_, err := nodes.Do(t.Context(), 10*time.Second, v.request)
		if last := v.asked[len(v.asked)-1]; !errors.Is(err, gone) || last < 10*time.Second || last > 12*time.Second || len(v.asked) > 20 {
			t.Errorf("%v, asked at %v", err, v.asked)
		}
	})
}

func TestLoopCountsRejectionsAndWaitsBeforeRetrying(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		o, err := loadgen.Loop(t.Context(), 2, 10*time.Second, func(_ context.Context, _, n int) error {
			calls.Add(1)
			if n%2 == 0 {
				return &client.Problem{Status: 503, RetryAfter: time.Second}
			}
			time.Sleep(time.Second)
			return nil
		})
		if err != nil || o.Refused != 10 || o.Latency.Count != 10 || o.Latency.Max != time.Second || calls.Load() != 20 || o.PerSecond != 1 {
			t.Errorf("%v: %+v after %d calls", err, o, calls.Load())
		}
	})
}

func TestAnyOtherErrorEndsALoop(t *testing.T) {
	t.Parallel()
	wrong := &client.Problem{Status: 404}
	_, err := loadgen.Loop(t.Context(), 3, time.Minute, func(context.Context, int, int) error { return wrong })
	if !errors.Is(err, wrong) {
		t.Errorf("got %v", err)
	}
}
