package subscription

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
	"grapevine/store/rowcache"
)

// pair is a Subscriber and the Publisher of the only owner, which call each other directly. It
// implements Cluster, Node and Snapshot.
type pair struct {
	t          *testing.T
	ring       *ring.Ring
	subscriber *Subscriber
	publisher  *Publisher

	mu     sync.Mutex
	rows   map[store.Key]crdt.Row
	vector *causal.Vector

	dropPushes, unreachable atomic.Bool
	renewals                atomic.Int32
}

var key = store.Key{Slot: 1, Family: 2, Sort: "k"}

// withPair runs a test in which the subscriber has cached key as "first", under a new lease.
func withPair(t *testing.T, test func(*testing.T, *pair)) {
	synctest.Test(t, func(t *testing.T) {
		view := ring.NewView(ring.Cluster{ID: "test", Copies: 1})
		view.Set(ring.Member{Node: "owner", Replica: 1, State: ring.Active, Weight: 100, Epoch: 1})
		p := &pair{t: t, ring: ring.New(view), rows: map[store.Key]crdt.Row{}, vector: causal.NewVector()}
		var running sync.WaitGroup
		defer running.Wait()
		spawn := func(fn func(context.Context)) { running.Go(func() { fn(t.Context()) }) }
		cache, err := rowcache.New(1 << 20)
		if err != nil {
			t.Fatal(err)
		}
		p.publisher = NewPublisher(p, spawn)
		p.subscriber = NewSubscriber(Config{
			Cluster: nonOwner{p}, Cache: cache, Spawn: spawn,
			Cached: func(store.Family) bool { return true }, Invalidate: func([]store.Key) {},
		})
		p.subscriber.SetPartitions(p.ring.Partitions())
		p.write("first")
		if !p.subscriber.Subscribed(brief(), key.Slot) {
			t.Fatal("no subscription")
		}
		if _, err := p.subscriber.FillFrom(brief(), "owner", nil, []store.Read{store.RowRead(key)}); err != nil {
			t.Fatal(err)
		}
		p.expect(brief(), "first")
		test(t, p)
	})
}

type nonOwner struct{ *pair }

func (nonOwner) Serves(store.Partition) bool { return false }

func (p *pair) Ring() *ring.Ring                                    { return p.ring }
func (p *pair) Stores(store.Partition) bool                         { return false }
func (p *pair) Serves(store.Partition) bool                         { return true }
func (p *pair) Choose(store.Partition, p2p.NodeID) p2p.NodeID       { return "owner" }
func (p *pair) Healthy(p2p.NodeID) bool                             { return true }
func (p *pair) Patience() time.Duration                             { return 100 * time.Millisecond }
func (p *pair) Await(context.Context, []wire.PartitionDemand) error { return nil }
func (p *pair) Get(k store.Key) (crdt.Row, error)                   { return p.rows[k], nil }
func (p *pair) Count(store.Range) (int, error)                      { return len(p.rows), nil }

func (p *pair) Scan(store.Range) ([]store.Entry, error) {
	return []store.Entry{{Key: key, Row: p.rows[key]}}, nil
}

func (p *pair) View(fn func(Snapshot) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fn(p)
}

func (p *pair) Vector(store.Partition) *causal.Vector {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.vector.Clone()
}

func (p *pair) Renew(ctx context.Context, _ p2p.NodeID, request RenewRequest) (RenewReply, error) {
	p.renewals.Add(1)
	if p.unreachable.Load() {
		return RenewReply{}, p2p.ErrUnreachable
	}
	return p.publisher.HandleRenew(ctx, "subscriber", request)
}

func (p *pair) Fill(ctx context.Context, _ p2p.NodeID, request FillRequest) (FillReply, error) {
	return p.publisher.HandleFill(ctx, "subscriber", request)
}

func (p *pair) Push(ctx context.Context, peer p2p.NodeID, part FeedPart) error {
	if p.dropPushes.Load() {
		return nil
	}
	return p.Deliver(ctx, peer, part)
}

func (p *pair) Deliver(ctx context.Context, _ p2p.NodeID, part FeedPart) error {
	if p.unreachable.Load() {
		return p2p.ErrUnreachable
	}
	_, err := p.subscriber.HandleFeed(ctx, "owner", part)
	return err
}

// write commits a value of key on the owner, and waits for the push.
func (p *pair) write(value string) causal.Dot {
	p.mu.Lock()
	dot := causal.Dot{Replica: 1, Seq: p.vector.Len() + 1}
	row := crdt.Row{}.Put(dot, 1, []byte(value))
	p.rows[key] = row
	p.vector.Add(dot)
	p.mu.Unlock()
	p.publisher.Append([]store.Key{key}, func(store.Key) crdt.Row { return row })
	synctest.Wait()
	return dot
}

const miss = "(not cached)"

// expect checks what the cache answers a request for key.
func (p *pair) expect(ctx context.Context, want string) {
	p.t.Helper()
	got := miss
	if p.subscriber.Subscribed(ctx, key.Slot) {
		if a, ok := p.subscriber.Answer(store.RowRead(key)); ok {
			birth, _ := a.Row.Last()
			got = string(birth.Value)
		}
	}
	if got != want {
		p.t.Errorf("the cache has %.20q, want %q", got, want)
	}
}

func brief() context.Context {
	return store.WithRequest(context.Background(), &store.Request{Brief: true})
}

func TestPushUpdatesTheCacheWithoutARenewal(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		p.write("second")
		p.expect(brief(), "second")
		if n := p.renewals.Load(); n != 1 {
			t.Errorf("%d renewals, want only the first", n)
		}
	})
}

func TestLostPushIsRecoveredWhenTheLeaseEnds(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.dropPushes.Store(true)
		p.write("second")
		p.expect(brief(), "first")
		time.Sleep(LeaseTime)
		p.expect(brief(), "second")
	})
}

func TestGapInTheFeedForcesARenewal(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.dropPushes.Store(true)
		p.write("second")
		p.dropPushes.Store(false)
		p.write("third")
		p.expect(brief(), "third")
	})
}

func TestSessionSeesItsWriteBeforeThePush(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.dropPushes.Store(true)
		ctx := brief()
		store.RequestOf(ctx).Record(store.Receipt{Dot: p.write("second"), Copies: 1})
		p.expect(ctx, "second")
	})
}

func TestFeedOverflowInvalidatesTheCache(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		version := p.subscriber.SlotVersion(key.Slot)
		p.write(strings.Repeat("x", maxFeed))
		p.expect(brief(), miss)
		if p.subscriber.SlotVersion(key.Slot) == version {
			t.Error("the version did not change")
		}
	})
}

func TestFlushDeliversChangesOrWaitsOutTheLease(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		flush := func() time.Duration {
			began := time.Now()
			if _, err := p.publisher.HandleFlush(t.Context(), "", []Group{GroupOfKey(key)}); err != nil {
				t.Fatal(err)
			}
			return time.Since(began)
		}
		p.dropPushes.Store(true)
		p.write("second")
		if took := flush(); took != 0 {
			t.Errorf("a flush to a reachable subscriber took %v", took)
		}
		p.expect(brief(), "second")
		p.unreachable.Store(true)
		p.write("third")
		if took := flush(); took != LeaseTime {
			t.Errorf("a flush to an unreachable subscriber took %v", took)
		}
		p.expect(brief(), miss)
	})
}

func TestInvalidRequestsAreMalformed(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		if _, err := p.Renew(t.Context(), "owner", RenewRequest{Vectors: []store.Partition{999}}); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("a renewal for an unknown partition: %v", err)
		}
		if _, err := p.Fill(t.Context(), "owner", FillRequest{Reads: []fillRead{{}}}); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("a fill without a limit: %v", err)
		}
	})
}
