package costs_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// A turn is one of the two times that a kind of request is sent.
type turn int

const (
	cold turn = iota
	warm
)

func (t turn) String() string { return [...]string{"cold", "warm"}[t] }

// The schedule of a measurement. It is the same for every kind.
const (
	startAt = 10 * time.Minute // after the community was founded
	// The turns are far enough apart for derived work and its review to end.
	turnLength, derivedTime = 20 * time.Second, 15 * time.Second
	// offBeat keeps requests away from periodic work, which begins at round times.
	offBeat = 337 * time.Millisecond
	// lead is the time from the preparations to the request: less than a lease, more than they take.
	lead = 100 * time.Millisecond
	// trail is the time after the reply in which the last copy, acknowledgements and gossip arrive.
	trail = time.Millisecond
)

// cost is what a request causes.
type cost struct {
	work
	trips   int
	derived int // rows changed
}

// measure starts the community from its disks, and counts a kind of request in both turns.
func (c community) measure(t *testing.T, k kind) (costs [2]cost) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, len(c.disks))
		defer w.Close()
		m := &meter{t: t, net: w.Net}
		w.Configure = func(_ *config.Config, deps *node.Deps) { m.attach(deps) }
		w.resume(c)
		for _, turn := range []turn{cold, warm} {
			at := startAt + turnLength*time.Duration(turn+1) + offBeat
			sleepUntil(t, at-lead-k.quiet)
			w.prepare(k, turn)
			r := k.request(w, turn)
			sleepUntil(t, at)
			costs[turn] = w.count(m, r)
		}
	})
	return costs
}

func (w *world) count(m *meter, r request) cost {
	m.counting.Store(true)
	defer m.counting.Store(false)
	m.take()
	m.explain("", r.Method, r.URL)
	release, began := m.holdDerivedWork(), time.Now()
	reply := w.serve(r)
	took := time.Since(began)
	time.Sleep(trail)
	c := cost{work: m.take(), trips: int(took.Round(2*linkDelay) / (2 * linkDelay))}
	m.explain("", "derived work")
	release()
	time.Sleep(derivedTime)
	c.derived = m.take().changed

	w.verify(r, reply)
	if took >= time.Millisecond {
		w.T.Errorf("the request took %v, so it waited for a timer and not only for round trips", took)
	}
	return c
}

// serve sends a request to a node that stores neither its account nor the friend, or to the only node.
func (w *world) serve(r request) *httptest.ResponseRecorder {
	reply := httptest.NewRecorder()
	elsewhere := slices.IndexFunc(w.Nodes, func(n *simcluster.Node) bool {
		return !w.stores(n.Name, r.account) && !w.stores(n.Name, w.readers[friend].ID)
	})
	if len(w.Nodes) == 1 {
		elsewhere = 0
	} else if elsewhere < 0 {
		w.T.Fatal("every node stores the account or the friend; choose another friend")
	}
	w.Nodes[elsewhere].Handler().ServeHTTP(reply, r.Request)
	return reply
}

// verify checks that a request has succeeded and that its page is full. Otherwise it would be too cheap.
func (w *world) verify(r request, reply *httptest.ResponseRecorder) {
	if reply.Code >= http.StatusMultipleChoices {
		w.T.Fatalf("%s %s: %d %.300s", r.Method, r.URL, reply.Code, reply.Body)
	}
	if !r.URL.Query().Has("limit") {
		return
	}
	var page struct{ Items, Statuses []json.RawMessage }
	if json.Unmarshal(reply.Body.Bytes(), &page.Items) != nil {
		w.Succeeds(json.Unmarshal(reply.Body.Bytes(), &page))
	}
	if n := len(page.Items) + len(page.Statuses); fmt.Sprint(n) != r.URL.Query().Get("limit") {
		w.T.Errorf("%s has %d items", r.URL, n)
	}
}

// resume starts the nodes on copies of their disks. A node's first write gives it a new replica id, which
// changes the ring and starts a repair, so each makes one now.
func (w *world) resume(c community) {
	w.cast, w.readers = c.cast, nil
	for _, reader := range c.readers {
		w.readers = append(w.readers, new(*reader)) // its session will have writes that other measurements lack
	}
	for range 100 {
		w.remote[0].NewID() // skips those that the community has seen
	}
	sleepUntil(w.T, startAt)
	for i, disk := range c.disks {
		w.Nodes = append(w.Nodes, &simcluster.Node{Name: c.names[i], DB: disk})
		w.Start(i)
	}
	sleepUntil(w.T, startAt+5*time.Second)
	written := map[p2p.NodeID]bool{}
	for _, account := range w.nobodies() {
		coordinator := w.owners(account)[0]
		if !written[coordinator] {
			written[coordinator] = true
			put := store.Mutation{Key: schema.Idempotency(account, "first"), Op: store.Put}
			w.Succeeds(w.Nodes[0].Store().Write(w.T.Context(), store.Write{Mutations: []store.Mutation{put}}))
		}
	}
}

// nobodies returns an unused account id in each partition.
func (w *world) nobodies() (ids []string) {
	ring := w.Nodes[0].Store().Ring()
	for p := range ring.Partitions() {
		slot, _ := ring.Slots(store.Partition(p))
		ids = append(ids, social.DerivedID(uint16(slot), epoch()))
	}
	return ids
}

// prepare puts the caches into the state of a turn.
func (w *world) prepare(k kind, t turn) {
	w.beBusy()
	if t == warm {
		w.readAround(k)
	}
	if k.before != nil {
		k.before(w, t)
	}
}

// beBusy gives each node what other traffic maintains on a busy cluster: a subscription to every
// partition, fresh leases, and the community's rules.
func (w *world) beBusy() {
	var keys []store.Key
	for _, account := range w.nobodies() {
		keys = append(keys, schema.User(account))
	}
	for i, n := range w.Nodes {
		ctx := store.WithRequest(w.T.Context(), &store.Request{Brief: true, Writes: true}) // a writer always renews
		w.Succeeds(n.Store().GetMany(ctx, keys))
		w.Expect(http.StatusNotFound, i, nil, "GET", "/.well-known/webfinger?resource=acct:nobody@"+ownHost, nil, nil)
	}
}

// readAround warms the caches. A read is simply sent once more. Before a write, the member reads on
// every node what it may act on.
func (w *world) readAround(k kind) {
	if r := k.request(w, warm); r.Method == http.MethodGet {
		w.verify(r, w.serve(r))
		return
	}
	for i := range w.Nodes {
		for _, path := range []string{"/v1/posts/{theirs}", "/v1/posts/{own}", "/v1/users/{stranger}"} {
			w.Expect(http.StatusOK, i, w.readers[member], "GET", w.expand(path, warm), nil, nil)
		}
	}
}
