package delivery_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// fixture has a dispatcher with the kinds a and b. A delivery is named
// KIND.HOST.DESTINATION.NUMBER. An attempt to a host whose name begins with "slow" hangs until
// release is closed.
type fixture struct {
	t          *testing.T
	rows       *servicetest.Store
	user       string
	metrics    *prometheus.Registry
	follower   atomic.Bool
	behind     atomic.Bool // reads miss the deliveries
	generation atomic.Int64
	release    chan struct{}

	mu      sync.Mutex
	started []string
}

func withFixture(t *testing.T, test func(*testing.T, *fixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, rows: servicetest.New(nil), user: social.NewID(1, time.Now()), metrics: prometheus.NewRegistry(), release: make(chan struct{})}
		w.put(schema.Webhook(w.user, "a"))
		w.put(schema.Webhook(w.user, "b"))
		d := delivery.New(delivery.Config{
			Log: w.rows, Rows: w.rows, Leads: func(store.Partition) bool { return !w.follower.Load() },
			Generation: func(store.Partition) int { return int(w.generation.Load()) },
			Partitions: func() int { return servicetest.Partitions }, PartitionOf: servicetest.PartitionOf,
			Index: func(r store.IndexRange, _ []store.Partition) ([]store.Entry, error) {
				entries, _, err := w.rows.ScanIndex(t.Context(), r)
				return entries, err
			},
			Now: time.Now, Logger: slog.New(slog.DiscardHandler), Metrics: w.metrics,
		}, w.kind("a"), w.kind("b"))
		var running sync.WaitGroup
		running.Go(func() { d.Run(t.Context()) })
		t.Cleanup(running.Wait)
		synctest.Wait()
		test(t, w)
	})
}

func (w *fixture) kind(name string) delivery.Kind {
	return delivery.Kind{
		Name: name, Family: schema.FamilyWebhookDelivery, Parent: schema.FamilyWebhook, Limits: delivery.Limits{Total: 10},
		Under: func(parent store.Key) (store.Range, bool) {
			return schema.WebhookDeliveries(w.user, name, "", false, 0), parent == schema.Webhook(w.user, name)
		},
		Has: func(k store.Key) bool {
			return strings.HasPrefix(k.Sort, schema.WebhookDelivery(w.user, name, "").Sort)
		},
		Route: func(_ context.Context, row store.Entry) (*delivery.Route, error) {
			_, _, id := schema.SplitWebhook(row.Key)
			if w.behind.Load() {
				return nil, nil
			}
			parts := strings.Split(id, ".")
			return &delivery.Route{Host: parts[1], Destination: parts[1] + parts[2], Created: row.Row.Time().Time()}, nil
		},
		Attempt: func(ctx context.Context, key store.Key, _ int) (delivery.Result, error) {
			_, _, id := schema.SplitWebhook(key)
			w.mu.Lock()
			w.started = append(w.started, id)
			isFirst := len(w.started) == 1
			w.mu.Unlock()
			if isFirst && strings.Contains(id, ".unrecorded") {
				return delivery.Result{Resume: func(context.Context) (delivery.Result, error) { return delivery.Result{}, nil }}, store.ErrNoSpace
			}
			if isFirst && strings.Contains(id, ".ineffective") {
				return delivery.Result{}, nil
			}
			_, err := w.rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: key, Op: store.Remove}}})
			if strings.Contains(id, ".slow") {
				select {
				case <-w.release:
				case <-ctx.Done():
				}
			}
			return delivery.Result{}, err
		},
	}
}

func (w *fixture) put(k store.Key) {
	if _, err := w.rows.Write(w.t.Context(), store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Put}}}); err != nil {
		w.t.Fatal(err)
	}
}

// add adds n deliveries, whose names are made from a format and their numbers.
func (w *fixture) add(n int, format string) {
	for i := range n {
		w.put(schema.WebhookDelivery(w.user, format[:1], fmt.Sprintf(format, i)))
	}
	synctest.Wait()
}

// attempted checks the number of attempts whose names begin with a prefix.
func (w *fixture) attempted(want int, prefix string) {
	w.t.Helper()
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	if got := strings.Count(" "+strings.Join(w.started, " "), " "+prefix); got != want {
		w.t.Errorf("%d attempts of %s, want %d", got, prefix, want)
	}
}

func TestAttemptsAreLimitedPerDestinationHostAndKind(t *testing.T) {
	withFixture(t, func(_ *testing.T, w *fixture) {
		w.add(20, "a.slow.one.%d")
		w.attempted(2, "a.slow.one.")
		w.add(20, "a.slow.%d.1")
		w.attempted(8, "a.slow.")
		w.add(20, "a.quick.one.%d")
		w.attempted(20, "a.quick.")
		w.add(20, "a.slower.%d.1")
		w.attempted(10, "a.slow")
		w.add(20, "b.quick.one.%d")
		w.attempted(20, "b.")
		close(w.release)
		w.attempted(60, "a.slow")
	})
}

func TestRowChangedDuringAttemptIsAttemptedAgain(t *testing.T) {
	withFixture(t, func(_ *testing.T, w *fixture) {
		w.add(1, "a.slow.one.%d")
		w.add(1, "a.slow.one.%d")
		w.attempted(1, "a.")
		close(w.release)
		w.attempted(2, "a.")
	})
}

func TestRowPutAgainBeforeAnOutcomeIsRecordedIsAttemptedAgain(t *testing.T) {
	withFixture(t, func(_ *testing.T, w *fixture) {
		k := schema.WebhookDelivery(w.user, "a", "a.unrecorded.one.0")
		w.put(k)
		w.attempted(1, "a.")
		w.put(k)
		time.Sleep(time.Minute)
		w.attempted(2, "a.")
	})
}

// An owner that has not received a row yet changes nothing when it is asked to remove it.
func TestDeliveryWhoseOutcomeChangedNothingIsAttemptedAgain(t *testing.T) {
	withFixture(t, func(_ *testing.T, w *fixture) {
		w.add(1, "a.ineffective.one.%d")
		w.attempted(1, "a.")
		time.Sleep(time.Minute)
		w.attempted(2, "a.")
	})
}

func TestDeliveriesMissedWhileBehindAreLoadedAgain(t *testing.T) {
	withFixture(t, func(_ *testing.T, w *fixture) {
		w.behind.Store(true)
		w.generation.Add(1)
		w.add(1, "a.quick.one.%d")
		w.attempted(0, "a.")
		w.behind.Store(false)
		time.Sleep(time.Minute)
		w.attempted(1, "a.")
	})
}

func TestOnlyLeaderStartsAttempts(t *testing.T) {
	withFixture(t, func(_ *testing.T, w *fixture) {
		w.add(600, "a.slow.one.%d") // more than one read
		w.follower.Store(true)
		time.Sleep(2 * time.Second)
		close(w.release)
		w.attempted(2, "a.")
		w.follower.Store(false)
		time.Sleep(2 * time.Second)
		w.attempted(600, "a.")
	})
}

func TestGaugesShowTheBacklogOfEachKind(t *testing.T) {
	withFixture(t, func(t *testing.T, w *fixture) {
		w.add(5, "a.slow.one.%d")
		time.Sleep(time.Minute)
		families, err := w.metrics.Gather()
		got := map[string]float64{}
		for _, f := range families {
			if value := f.GetMetric()[0].GetGauge().GetValue(); value != 0 {
				got[f.GetName()] = value
			}
		}
		if want := "map[grapevine_a_active_attempts:2 grapevine_a_oldest_pending_seconds:60 grapevine_a_pending_deliveries:3]"; err != nil || fmt.Sprint(got) != want {
			t.Errorf("got %v, %v; want %s", got, err, want)
		}
	})
}
