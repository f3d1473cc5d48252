package stream

import (
	"context"
	"errors"
	"slices"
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
	"grapevine/store/watermark"
)

// pair is a Subscriber and the Publisher of the only owner, which call each other directly. It
// implements Cluster, Node, Snapshot and their topic.
type pair struct {
	t          *testing.T
	ring       *ring.Ring
	subscriber *Subscriber
	publisher  *Publisher

	mu     sync.Mutex
	rows   map[store.Key]crdt.Row
	vector *causal.Vector

	receive func(p2p.NodeID, []byte) // the subscriber's end of the topic
	lost    [][]byte                 // batches that were published while losing was set

	work  *watermark.Tracker // the owner's
	heard []heardWork

	related  store.Related // may be nil
	replying func()        // runs while the reply to a fill is on its way; may be nil

	losing, unreachable, behind atomic.Bool
	renewals                    atomic.Int32
	delay                       atomic.Int64 // of renewals
}

// heardWork is what the subscriber has passed on, and the value of key in its cache at that moment.
type heardWork struct {
	watermark.Update
	cached string
}

var key = store.Key{Slot: 1, Family: 2, Sort: "k"}

// withPair runs a test in which the subscriber has cached key as "first", under a new lease.
func withPair(t *testing.T, test func(*testing.T, *pair)) {
	synctest.Test(t, func(t *testing.T) {
		view := ring.NewView(ring.Cluster{ID: "test", Copies: 1})
		view.Set(ring.Member{Node: "owner", Replica: 1, State: ring.Active, Weight: 100, Epoch: 1})
		p := &pair{t: t, ring: ring.New(view), rows: map[store.Key]crdt.Row{}, vector: causal.NewVector()}
		p.work = watermark.NewTracker(time.Now)
		var running sync.WaitGroup
		defer running.Wait()
		spawn := func(fn func(context.Context)) { running.Go(func() { fn(t.Context()) }) }
		cache, err := rowcache.New(1 << 20)
		if err != nil {
			t.Fatal(err)
		}
		if p.publisher, err = NewPublisher("owner", p, p, spawn); err != nil {
			t.Fatal(err)
		}
		p.subscriber = NewSubscriber(Config{
			Cluster: p, Gossip: p, Listener: func(store.Event) {}, Cache: cache, Spawn: spawn, Heard: p.hear,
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

func (p *pair) Ring() *ring.Ring                                    { return p.ring }
func (p *pair) Stores(store.Partition) bool                         { return false }
func (p *pair) Serves(store.Partition) bool                         { return false }
func (p *pair) Offers(store.Partition) bool                         { return !p.behind.Load() }
func (p *pair) Close() error                                        { return nil }
func (p *pair) Choose(store.Partition, p2p.NodeID) p2p.NodeID       { return "owner" }
func (p *pair) Healthy(p2p.NodeID) bool                             { return true }
func (p *pair) Patience() time.Duration                             { return 100 * time.Millisecond }
func (p *pair) Await(context.Context, []wire.PartitionDemand) error { return nil }
func (p *pair) Get(k store.Key) (crdt.Row, error)                   { return p.rows[k], nil }
func (p *pair) Count(store.Range) (int, error)                      { return len(p.rows), nil }

func (p *pair) Now() time.Time         { return time.Now() }
func (p *pair) Work() watermark.Update { return p.work.Update() }

func (p *pair) hear(_ p2p.NodeID, u watermark.Update) {
	a, _ := p.subscriber.Answer(store.RowRead(key))
	birth, _ := a.Row.Last()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heard = append(p.heard, heardWork{u, string(birth.Value)})
}

func (p *pair) Related(e store.Entry) []store.Read {
	if p.related == nil {
		return nil
	}
	return p.related(e)
}

func (p *pair) Scan(r store.Range) (found []store.Entry, _ error) {
	for k, row := range p.rows {
		if k.Slot == r.Slot && k.Family == r.Family && strings.HasPrefix(k.Sort, r.Prefix) {
			found = append(found, store.Entry{Key: k, Row: row})
		}
	}
	slices.SortFunc(found, func(a, b store.Entry) int { return strings.Compare(a.Key.Sort, b.Key.Sort) })
	if r.Reverse {
		slices.Reverse(found)
	}
	return found[:min(len(found), r.Limit)], nil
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
	time.Sleep(time.Duration(p.delay.Load()))
	if p.unreachable.Load() {
		return RenewReply{}, p2p.ErrUnreachable
	}
	return p.publisher.HandleRenew(ctx, "subscriber", request)
}

func (p *pair) Fill(ctx context.Context, _ p2p.NodeID, request FillRequest) (FillReply, error) {
	if p.replying != nil {
		defer p.replying()
	}
	return p.publisher.HandleFill(ctx, request)
}

func (p *pair) Join(_ string, receive func(p2p.NodeID, []byte)) (p2p.Topic, error) {
	p.receive = receive
	return p, nil
}

func (p *pair) Publish(_ context.Context, message []byte) error {
	if p.losing.Load() {
		p.lost = append(p.lost, message)
	} else {
		p.receive("owner", message)
	}
	return nil
}

func (p *pair) Deliver(ctx context.Context, _ p2p.NodeID, part Part) error {
	if p.unreachable.Load() {
		return p2p.ErrUnreachable
	}
	_, err := p.subscriber.HandleDeliver(ctx, "owner", part)
	return err
}

// write commits a value of key on the owner, and waits for its batch.
func (p *pair) write(value string) causal.Dot { return p.put(key, value) }

func (p *pair) put(key store.Key, value string) causal.Dot {
	p.mu.Lock()
	dot := causal.Dot{Replica: 1, Seq: p.vector.Len() + 1}
	row := crdt.Row{}.Put(dot, 1, []byte(value))
	p.rows[key] = row
	p.vector.Add(dot)
	p.mu.Unlock()
	p.publisher.Append(&Record{store.Event{Dot: dot, Rows: []store.Entry{{Key: key, Row: row}}}, []bool{false}})
	synctest.Wait()
	return dot
}

const miss = "(not cached)"

// expect checks what the cache answers a request for key.
func (p *pair) expect(ctx context.Context, want string) {
	p.t.Helper()
	p.expectAt(ctx, key, want)
}

func (p *pair) expectAt(ctx context.Context, key store.Key, want string) {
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

func TestABatchUpdatesTheCacheWithoutARenewal(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		p.write("second")
		p.expect(brief(), "second")
		if n := p.renewals.Load(); n != 1 {
			t.Errorf("%d renewals, want only the first", n)
		}
	})
}

func TestALostBatchIsRecoveredWhenTheLeaseEnds(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.losing.Store(true)
		p.write("second")
		p.expect(brief(), "first")
		time.Sleep(LeaseTime)
		p.expect(brief(), "second")
	})
}

func TestOnlyOneWriteWaitsForASourceThatHasBecomeSlow(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		waited := func() time.Duration {
			time.Sleep(2 * LeaseTime)
			began := time.Now()
			p.subscriber.Subscribed(store.WithRequest(t.Context(), &store.Request{Brief: true, Writes: true}), key.Slot)
			return time.Since(began)
		}
		p.delay.Store(int64(4 * p.Patience()))
		if first, second := waited(), waited(); first != p.Patience() || second != 0 {
			t.Errorf("they wait %v and %v", first, second)
		}
		time.Sleep(LeaseTime)
		p.delay.Store(int64(time.Millisecond))
		if first, second := waited(), waited(); first != 0 || second != time.Millisecond {
			t.Errorf("after it has recovered, they wait %v and %v", first, second)
		}
	})
}

func TestAReadUsesTheCacheRightAfterALateRenewal(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		for _, delay := range []time.Duration{4 * p.Patience(), time.Millisecond} {
			time.Sleep(2 * LeaseTime)
			p.delay.Store(int64(delay))
			if isCached := p.subscriber.Subscribed(brief(), key.Slot); isCached != (delay < p.Patience()) {
				t.Errorf("with a renewal that takes %v, the cache is used: %v", delay, isCached)
			}
		}
	})
}

func TestAGapIsClosedByARenewal(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.losing.Store(true)
		p.write("second")
		p.losing.Store(false)
		p.write("third")
		p.expect(brief(), "third")
	})
}

func TestSessionSeesItsWriteBeforeTheBatch(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.losing.Store(true)
		ctx := brief()
		store.RequestOf(ctx).Record(store.Receipt{Dot: p.write("second"), Copies: 1})
		p.expect(ctx, "second")
	})
}

func TestAGapThatIsTooLargeInvalidatesTheCache(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		version := p.subscriber.SlotVersion(key.Slot)
		p.write(strings.Repeat("x", maxLag))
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
			if _, err := p.publisher.HandleFlush(t.Context(), "", []Group{GroupOf(key)}); err != nil {
				t.Fatal(err)
			}
			return time.Since(began)
		}
		p.losing.Store(true)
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

// keepBusy writes and reads for some time.
func (p *pair) keepBusy(d time.Duration) {
	for began := time.Now(); time.Since(began) < d; time.Sleep(batchInterval) {
		p.write("busy")
		p.expect(brief(), "busy")
	}
}

func TestBatchesExtendALeaseForSomeTime(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		if p.keepBusy(maxExtension); p.renewals.Load() != 1 {
			t.Errorf("%d renewals, want only the first", p.renewals.Load())
		}
		if p.keepBusy(2 * LeaseTime); p.renewals.Load() != 2 {
			t.Errorf("%d renewals after the longest extension, want 2", p.renewals.Load())
		}
	})
}

func TestALateBatchNeitherExtendsALeaseNorUndoesAChange(t *testing.T) {
	withPair(t, func(_ *testing.T, p *pair) {
		p.losing.Store(true)
		p.write("second")
		time.Sleep(LeaseTime)
		p.write("third")
		p.receive("owner", p.lost[0])
		p.expect(brief(), "third")
		p.receive("owner", p.lost[0])
		p.expect(brief(), "third")
	})
}

func TestOnlyOneFlushWaitsForASubscriberThatIsGone(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		p.unreachable.Store(true)
		began := time.Now()
		for range 3 {
			p.write("changed")
			if _, err := p.publisher.HandleFlush(t.Context(), "", []Group{GroupOf(key)}); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(began); took != LeaseTime {
			t.Errorf("three flushes took %v", took)
		}
		p.expect(brief(), miss)
	})
}

func TestChangesThatASourceDidNotPublishInvalidateTheCache(t *testing.T) {
	withPair(t, func(t *testing.T, p *pair) {
		p.behind.Store(true)
		p.write("second")
		p.behind.Store(false)
		if _, err := p.publisher.HandleRenew(t.Context(), "another", RenewRequest{Partitions: []store.Partition{0}}); err != nil {
			t.Fatal(err)
		}
		for range 2 * LeaseTime / batchInterval { // these batches must not keep the lease alive
			p.publisher.Append(&Record{store.Event{Rows: []store.Entry{{Key: store.Key{Sort: "other"}}}}, []bool{true}})
			time.Sleep(batchInterval)
		}
		p.expect(brief(), miss)
	})
}

func FuzzRecordsNeverPanic(f *testing.F) {
	row := crdt.Row{}.Put(causal.Dot{Replica: 1, Seq: 1}, 1, []byte("value"))
	f.Add((&Record{store.Event{Rows: []store.Entry{{Key: key, Row: row}, {Key: key}}}, []bool{false, true}}).append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		var r, again Record
		p, body, _, err := cutRecord(b)
		if err != nil || r.decode(p, body) != nil {
			return
		}
		if p, body, _, err = cutRecord(r.append(nil)); err != nil || again.decode(p, body) != nil || len(again.Rows) != len(r.Rows) {
			t.Errorf("%+v became %+v, %v", r, again, err)
		}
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
		stray := FillRequest{Expansions: []expansion{{Rows: 1}}}
		if _, err := p.Fill(t.Context(), "owner", stray); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("an expansion without a read: %v", err)
		}
	})
}
