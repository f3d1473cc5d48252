package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

func TestConnReadsPlainAndChunkedRepliesAndRedials(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 100_000)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Grapevine-Copies", "3")
		switch r.URL.Path {
		case "/long":
			io.WriteString(w, long)
		case "/echo":
			b, _ := io.ReadAll(r.Body)
			w.WriteHeader(http.StatusCreated)
			fmt.Fprintf(w, "%s %s", r.Header.Get("Authorization"), b)
		case "/gone":
			panic(http.ErrAbortHandler)
		}
	}))
	defer server.Close()
	c := &conn{addr: server.Listener.Addr().String()}
	defer c.close()
	for range 2 {
		if r, err := c.call(render("GET", "/long", "", nil)); err != nil || string(r.body) != long || r.copies != 3 {
			t.Fatalf("%v: %d bytes, %d copies", err, len(r.body), r.copies)
		}
		r, err := c.call(render("POST", "/echo", "tok", []byte("hello")))
		if err != nil || string(r.body) != "Bearer tok hello" {
			t.Fatalf("%v: %s", err, r.body)
		}
		if _, err := c.call(render("GET", "/gone", "", nil)); err == nil {
			t.Fatal("no error from a connection that was cut")
		}
	}
}

// measured runs a series of three clients against a handler.
func measured(t *testing.T, d time.Duration, h http.HandlerFunc) (*series, error) {
	t.Helper()
	server := httptest.NewServer(h)
	defer server.Close()
	b := newBench(Config{Clients: 3, Rounds: 1, Duration: d, Say: func(string) {}})
	s := b.httpSeries("requests", []string{server.Listener.Addr().String()}, func(int, int) []byte { return render("GET", "/", "", nil) }, nil)
	return s, b.interleave(t.Context(), s)
}

func TestAWrongAnswerEndsAMeasurement(t *testing.T) {
	t.Parallel()
	if _, err := measured(t, time.Minute, http.NotFound); client.StatusOf(err) != 404 {
		t.Fatalf("got %v", err)
	}
}

func TestARefusalIsReportedAndDoesNotEndAMeasurement(t *testing.T) {
	t.Parallel()
	var asked atomic.Int64
	s, err := measured(t, 1500*time.Millisecond, func(w http.ResponseWriter, _ *http.Request) {
		if asked.Add(1) <= 3 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	var r Report
	var out bytes.Buffer
	r.rates(s)
	if err := r.Print(&out); err != nil || r.Lines[0].Refused != 3 || r.Lines[0].Value == 0 || !strings.Contains(out.String(), "3 requests were refused") {
		t.Errorf("%v: %+v\n%s", err, r, out.String())
	}
}

func TestFewerThanTwoCopiesAreDetected(t *testing.T) {
	t.Parallel()
	for want, copies := range map[int64][]int{1: {3, 1, 2}, 0: {2, 0, 3}} {
		b := newBench(Config{})
		for _, n := range copies {
			b.recordCopies(reply{copies: n})
		}
		if got := b.fewest.Load(); got != want {
			t.Errorf("fewest copies %d, want %d", got, want)
		}
	}
}

func TestStealTimeIsShareOfDemandedCPU(t *testing.T) {
	t.Parallel()
	before, after := procfs.CPUStat{User: 10, Steal: 10}, procfs.CPUStat{User: 60, System: 30, Idle: 900, Steal: 30}
	if some, none := stolen(before, after).Value, stolen(before, before).Value; some != 20 || none != 0 {
		t.Errorf("%v and %v percent, want 20 and 0", some, none)
	}
}

func TestBaselineEnginesCommit(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]func(context.Context, string, time.Duration, int) (loadgen.Outcome, error){"grouped": grouped, "bare": bare} {
		o, err := run(t.Context(), t.TempDir(), 50*time.Millisecond, 4)
		if err != nil || o.Latency.Count < 4 || o.PerSecond <= 0 {
			t.Errorf("%s: %v %+v", name, err, o)
		}
	}
}

func TestTheBaselineServesWhatItWasGiven(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(baselineHandler())
	defer server.Close()
	f := &baselineProcess{addr: server.Listener.Addr().String()}
	page := `{"items":[{"id":"1","author":"a","text":"t","visibility":"public","created_at":"2026-01-02T03:04:05Z"}]}`
	for path, body := range map[string]string{"/stored": "whatever", "/page": page} {
		if err := f.put(path, []byte(body)); err != nil {
			t.Fatal(err)
		}
		c := &conn{addr: f.addr}
		defer c.close()
		r, err := c.call(render("GET", path, "", nil))
		if err != nil || strings.TrimSpace(string(r.body)) != body {
			t.Errorf("%s: %v %s", path, err, r.body)
		}
	}
}

func TestSeriesAlternateAndTheirMediansAreCompared(t *testing.T) {
	t.Parallel()
	var order []string
	fake := func(name string, rates ...float64) *series {
		return &series{name: name, run: func(context.Context, time.Duration) (loadgen.Outcome, error) {
			order = append(order, name)
			o := loadgen.Outcome{PerSecond: rates[0], Latency: loadgen.Summary{P50: time.Millisecond}}
			rates = rates[1:]
			return o, nil
		}}
	}
	a, b := fake("a", 100, 900, 200), fake("b", 400, 100, 500)
	if err := newBench(Config{Rounds: 3, Say: func(string) {}}).interleave(t.Context(), a, b); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(order, ""); got != "abbaab" {
		t.Errorf("order %s", got)
	}
	var r Report
	b.goal = 1
	r.rates(a, b)
	if r.Lines[0].Value != 200 || r.Lines[1].Ratio != 0.5 || r.Met() {
		t.Errorf("%+v", r)
	}
	var out bytes.Buffer
	if err := r.Print(&out); err != nil || !strings.Contains(out.String(), "MISSED") {
		t.Errorf("%v: %s", err, out.String())
	}
}

func TestUsageOfThisProcessIsPlausible(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/stat"); errors.Is(err, os.ErrNotExist) {
		t.Skip("there is no /proc")
	}
	u, err := usageOf(os.Getpid())
	if err != nil || u.resident < 1<<20 || u.resident > 16<<30 || u.files > u.resident {
		t.Errorf("%v: %+v", err, u)
	}
}
