package node

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/fanout/rules"
	"grapevine/store"
	"grapevine/store/ring"
)

var aWrite = store.Seen{Partition: 7, Dot: causal.Dot{Replica: 1 << 63, Seq: 300}}

// progressCluster is six nodes that only send and receive progress.
type progressCluster struct {
	t     *testing.T
	net   *simnet.Network
	ring  *ring.Ring
	nodes map[p2p.NodeID]*progress

	mu    sync.Mutex
	heard map[p2p.NodeID][]store.Seen
}

// gossipOnlyTransport is a transport to which no direct message can be sent.
type gossipOnlyTransport struct{ p2p.Transport }

func (gossipOnlyTransport) Handle(string, p2p.Handler) {}

// withProgressCluster runs a test with nodes a to f, of which f is joining.
func withProgressCluster(t *testing.T, unreached p2p.NodeID, test func(*progressCluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &progressCluster{t: t, net: simnet.New(simnet.Options{}), nodes: map[p2p.NodeID]*progress{}, heard: map[p2p.NodeID][]store.Seen{}}
		defer r.net.Close()
		view := ring.NewView(ring.Cluster{ID: "news", PartitionBits: 4, Copies: 3})
		for _, id := range []p2p.NodeID{"a", "b", "c", "d", "e", "f"} {
			member := ring.Member{Node: id, Replica: causal.Replica(id[0]), State: ring.Active, Weight: 100}
			if id == "f" {
				member.State = ring.Joining
			}
			view.Set(member)
			r.join(id, id == unreached)
		}
		r.ring = ring.New(view)
		time.Sleep(time.Minute) // all see each other
		test(r)
	})
}

func (r *progressCluster) join(id p2p.NodeID, unreached bool) {
	net := r.net.Join(id, p2p.Addrs{})
	deps := Deps{Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members()}
	if unreached {
		deps.Transport = gossipOnlyTransport{deps.Transport}
	}
	news := newProgress(deps, func() *ring.Ring { return r.ring }, slog.New(slog.DiscardHandler))
	err := news.listen(deps.Broadcaster, func(done []store.Seen) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.heard[id] = append(r.heard[id], done...)
	})
	if err != nil {
		r.t.Fatal(err)
	}
	r.nodes[id] = news
	go news.run(r.t.Context())
}

// receivedAfter calls do, and returns what each node then receives.
func (r *progressCluster) receivedAfter(do func()) map[p2p.NodeID][]store.Seen {
	do()
	time.Sleep(time.Second)
	r.mu.Lock()
	defer r.mu.Unlock()
	defer clear(r.heard)
	return maps.Clone(r.heard)
}

// announce makes node a announce a write to each partition. It returns the writes, and what each
// node received.
func (r *progressCluster) announce() (done []store.Seen, heard map[p2p.NodeID][]store.Seen) {
	for p := range r.ring.Partitions() {
		done = append(done, store.Seen{Partition: store.Partition(p), Dot: aWrite.Dot})
	}
	return done, r.receivedAfter(func() { r.nodes["a"].announce(done) })
}

// storedBy returns the writes to partitions that a node stores.
func (r *progressCluster) storedBy(node p2p.NodeID, done []store.Seen) []store.Seen {
	return slices.DeleteFunc(slices.Clone(done), func(s store.Seen) bool {
		return !slices.Contains(slices.Concat(r.ring.Owners(s.Partition), r.ring.FutureOwners(s.Partition)), node)
	})
}

// expectOnlyOwnersToReceive checks that each of the nodes receives progress exactly once for the
// partitions that it stores, and for no others.
func (r *progressCluster) expectOnlyOwnersToReceive(nodes ...p2p.NodeID) {
	r.t.Helper()
	done, heard := r.announce()
	want := map[p2p.NodeID][]store.Seen{}
	for _, node := range nodes {
		want[node] = r.storedBy(node, done)
	}
	if !maps.EqualFunc(heard, want, slices.Equal) {
		r.t.Errorf("heard %v\nwant %v", heard, want)
	}
}

func TestNodeReceivesProgressOnlyForItsPartitions(t *testing.T) {
	withProgressCluster(t, "", func(r *progressCluster) { r.expectOnlyOwnersToReceive("b", "c", "d", "e", "f") })
}

func TestDeadOwnerDoesNotBlockProgressToOthers(t *testing.T) {
	withProgressCluster(t, "", func(r *progressCluster) {
		r.net.Crash("b")
		done, heard := r.announce()
		for _, s := range done {
			if slices.Contains(r.ring.Owners(s.Partition), "c") && !slices.Contains(heard["c"], s) {
				r.t.Errorf("before its death was known, another did not hear of %v", s)
			}
		}
		time.Sleep(time.Minute)
		r.expectOnlyOwnersToReceive("c", "d", "e", "f")
	})
}

func TestProgressThatCannotBeSentDirectlyIsGossiped(t *testing.T) {
	withProgressCluster(t, "d", func(r *progressCluster) {
		for range 3 {
			done, heard := r.announce()
			if want := r.storedBy("d", done); !slices.Equal(heard["d"], want) {
				r.t.Fatalf("it heard %v, want %v", heard["d"], want)
			}
		}
	})
}

func TestFailedSendDoesNotMoveLaterProgressToGossip(t *testing.T) {
	withProgressCluster(t, "", func(r *progressCluster) {
		r.net.Cut("a", "b")
		r.announce()
		r.net.Heal()
		r.expectOnlyOwnersToReceive("b", "c", "d", "e", "f")
	})
}

func TestProgressFromBuildWithOlderRulesIsIgnored(t *testing.T) {
	withProgressCluster(t, "", func(r *progressCluster) {
		older := appendSeen(appendSeen(nil, store.Seen{Partition: rulesEntry, Dot: causal.Dot{Replica: rules.Version - 1, Seq: 1}}), aWrite)
		if heard := r.receivedAfter(func() { r.net.InjectGossip("a", progressTopic, older) }); len(heard) > 0 {
			r.t.Errorf("took %v for done", heard)
		}
		heard := r.receivedAfter(func() { r.net.InjectGossip("a", progressTopic, encodeSeen([]store.Seen{aWrite})) })
		if !slices.Equal(heard["b"], []store.Seen{aWrite}) {
			r.t.Errorf("of a node of this build heard %v", heard)
		}
	})
}
