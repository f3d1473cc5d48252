package jobs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// fixture is an account with a store and nodes, one of which is the leader. It runs in a synctest
// bubble.
type fixture struct {
	isSplit atomic.Bool
	missing atomic.Pointer[missingAdd]

	t          *testing.T
	rows       *servicetest.Store
	who        social.Identity
	service    *jobs.Service
	writeDelay atomic.Int64 // see slowWrite
	writeWait  atomic.Int64

	mu     sync.Mutex
	passed time.Duration // how far the clocks were advanced
	leader string
	nodes  map[string]*jobs.Broker
}

// slowWrite delays the return of a Broker's next write, as if it were waiting for a replica.
type slowWrite struct {
	store.Rows
	next *atomic.Int64 // the delay
	wait *atomic.Int64 // how long each write takes to reach the store
}

func (l slowWrite) Write(ctx context.Context, w store.Write) (store.Receipt, error) {
	time.Sleep(time.Duration(l.wait.Load()))
	defer time.Sleep(time.Duration(l.next.Swap(0)))
	return l.Rows.Write(ctx, w)
}

func inBubble(t *testing.T, test func(*testing.T, *fixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{t: t, rows: servicetest.New(nil), nodes: map[string]*jobs.Broker{}}
		w.who.User = social.NewID(4711, time.Now())
		w.service = jobs.New(jobs.Config{Rows: w.rows, Nodes: w, Secrets: secrets.NewKeyring(secrets.Secret{1}), Now: w.now})
		w.start("a")
		w.lead("a")
		test(t, w)
	})
}

func (w *fixture) now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Now().Add(w.passed)
}

// advance makes the clocks jump forward.
func (w *fixture) advance(d time.Duration) {
	w.mu.Lock()
	w.passed += d
	w.mu.Unlock()
	time.Sleep(2 * time.Second)
}

// Owners implements jobs.Nodes.
func (w *fixture) Owners(store.Slot) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var names []string
	for name := range w.nodes {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Ask implements jobs.Nodes.
func (w *fixture) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	w.mu.Lock()
	b := w.nodes[node]
	w.mu.Unlock()
	if b == nil {
		return nil, errors.New("the node is gone")
	}
	return b.Answer(ctx, request)
}

// lead makes a node the leader of all partitions, and waits until it has noticed.
func (w *fixture) lead(node string) {
	w.mu.Lock()
	w.leader = node
	w.mu.Unlock()
	time.Sleep(2 * time.Second)
}

// start starts a node, until stop is called.
func (w *fixture) start(name string) (stop func()) {
	b := jobs.NewBroker(jobs.BrokerConfig{
		Rows: slowWrite{lagging{w.rows, &w.missing}, &w.writeDelay, &w.writeWait},
		Log:  w.rows, Now: w.now,
		Partitions: func() int { return servicetest.Partitions }, PartitionOf: servicetest.PartitionOf,
		Steady: func() bool { return !w.isSplit.Load() },
		Leads: func(store.Partition) bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.leader == name
		},
		Queues: func(_ []store.Partition, after string, limit int) ([]store.Entry, error) {
			entries, _, err := w.rows.ScanIndex(context.Background(), store.IndexRange{Family: schema.FamilyQueue, After: after, Limit: limit})
			return entries, err
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		b.Run(ctx)
	}()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes[name] = b
	stop = sync.OnceFunc(func() {
		w.mu.Lock()
		delete(w.nodes, name)
		w.mu.Unlock()
		cancel()
		<-done
	})
	w.t.Cleanup(stop)
	return stop
}

func (w *fixture) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// add puts a job into the queue q. Its payload is a text.
func (w *fixture) add(text string, change ...func(*social.NewJob)) social.Job {
	w.t.Helper()
	payload, _ := json.Marshal(text)
	in := social.NewJob{Queue: "q", Payload: payload}
	for _, f := range change {
		f(&in)
	}
	j, err := w.service.Add(w.t.Context(), w.who, in)
	w.must(err)
	return j
}

// lease leases up to most jobs of the queue q for a minute.
func (w *fixture) lease(most int, wait time.Duration) []social.LeasedJob {
	w.t.Helper()
	got, err := w.service.Lease(w.t.Context(), w.who, "q", most, time.Minute, wait)
	w.must(err)
	return got
}

// payloads returns the payloads of jobs.
func payloads(leased []social.LeasedJob) []string {
	all := []string{}
	for _, j := range leased {
		var text string
		_ = json.Unmarshal(j.Payload, &text)
		all = append(all, text)
	}
	return all
}

// wantLeased checks which jobs a worker gets without waiting.
func (w *fixture) wantLeased(want ...string) []social.LeasedJob {
	w.t.Helper()
	got := w.lease(100, 0)
	if !slices.Equal(payloads(got), append([]string{}, want...)) {
		w.t.Fatalf("a worker got %q, want %q", payloads(got), want)
	}
	return got
}

// finish completes jobs.
func (w *fixture) finish(leased []social.LeasedJob) {
	w.t.Helper()
	for _, j := range leased {
		_, err := w.service.Complete(w.t.Context(), w.who, j.ID, j.Lease, nil)
		w.must(err)
	}
}

func refusedWith(t *testing.T, kind social.Kind, err error) {
	t.Helper()
	if social.KindOf(err) != kind {
		t.Errorf("got %v, want an error of kind %d", err, kind)
	}
}

// refusedFor checks that an error names the field at fault.
func refusedFor(t *testing.T, field string, err error) {
	t.Helper()
	var said *social.Error
	if !errors.As(err, &said) || said.Kind != social.Invalid || said.Field != field {
		t.Errorf("got %v, want an error about %s", err, field)
	}
}

// queue returns the queue q as it is listed.
func (w *fixture) queue() social.Queue {
	w.t.Helper()
	queues, err := w.service.Queues(w.t.Context(), w.who)
	w.must(err)
	return queues[slices.IndexFunc(queues, func(q social.Queue) bool { return q.Name == "q" })]
}

// numbered returns a batch of jobs whose payloads are the numbers from 0, as strings.
func numbered(n int) []social.NewJob {
	batch := make([]social.NewJob, n)
	for i := range batch {
		batch[i].Payload = fmt.Appendf(nil, `"%d"`, i)
	}
	return batch
}
