package replica

import (
	"context"
	"errors"
	"fmt"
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
	"grapevine/store/memdb"
)

type anyOrder struct{}

func (anyOrder) Order(_ Op, candidates []Candidate) (order []p2p.NodeID) {
	for _, c := range candidates {
		order = append(order, c.Node)
	}
	return order
}
func (anyOrder) Begin(Op, p2p.NodeID) func(Outcome) { return func(Outcome) {} }
func (anyOrder) Ejected(Op, p2p.NodeID) bool        { return false }
func (anyOrder) Stalled(p2p.NodeID) bool            { return false }
func (anyOrder) HedgeAfter(Op) time.Duration        { return time.Second }
func (anyOrder) Heard(p2p.NodeID) bool              { return true }
func (anyOrder) WritesHere() bool                   { return false }
func (anyOrder) Again() bool                        { return true }

// TestSmallEditsOfLargeRowsAreApplied uses batches that are small as messages but larger
// than one engine batch.
func TestSmallEditsOfLargeRowsAreApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, stop := founder(t, memdb.New())
		defer stop()
		edits := batch{coordinator: "node-b", number: 1, ring: s.Ring().Digest()}
		for i := range 60 {
			k := store.Key{Sort: fmt.Sprint(i)}
			large := store.Mutation{Key: k, Op: store.Put, Value: []byte(strings.Repeat("x", 20<<10))}
			receipt, err := s.Write(t.Context(), store.Write{Mutations: []store.Mutation{large}})
			if err != nil {
				t.Fatal(err)
			}
			dot := causal.Dot{Replica: 1, Seq: uint64(i + 1)}
			edits.deltas = append(edits.deltas, delta{dot: dot, time: 1, rows: []store.Entry{
				{Key: k, Row: crdt.Row{Fields: []crdt.Field{{ID: 1, Birth: receipt.Dot, Dot: dot, Time: 1, Value: []byte("e")}}}},
			}})
		}
		if _, err := s.handlePush(t.Context(), "node-b", edits.append(nil)); err != nil {
			t.Fatal(err)
		}
		for i := range 60 {
			row, err := s.Get(context.Background(), store.Key{Sort: fmt.Sprint(i)})
			if f, ok := row.Field(1); err != nil || !ok || string(f.Value) != "e" {
				t.Errorf("row %d is not edited: %v", i, err)
			}
		}
	})
}

func TestApplierYieldsOnlyWhileQueueGrows(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ brought, want int }{{0, 1}, {1, maxYields}, {largeGroup / 2, 2}} {
		ap, yields := &applier{base: &base{}, queue: make(chan queued, queueLen)}, 0
		ap.cfg.Yield = func() {
			yields++
			for range c.brought {
				ap.queue <- queued{}
			}
		}
		if ap.gather(); yields != c.want {
			t.Errorf("it gave way %d times for %d writes each, want %d", yields, c.brought, c.want)
		}
	}
}

// slowDisk takes a millisecond per commit, and records the largest number of operations in a
// commit.
type slowDisk struct {
	store.Engine
	most, refused atomic.Int64
}

func (d *slowDisk) Commit(ctx context.Context, b *store.Batch) error {
	time.Sleep(time.Millisecond)
	d.most.Store(max(d.most.Load(), int64(len(b.Ops))))
	err := d.Engine.Commit(ctx, b)
	if errors.Is(err, store.ErrBatchTooLarge) {
		d.refused.Add(1)
	}
	return err
}

func TestCommitsGroupManyRowsWithinBatchLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &slowDisk{Engine: memdb.New()}
		s, stop := founder(t, disk)
		defer stop()
		for round, value := range []int{0, store.MaxWrite / 34, store.MaxWrite / 31} {
			var writers sync.WaitGroup
			for writer := range 100 {
				var w store.Write
				for i := range 30 {
					k := store.Key{Sort: fmt.Sprintf("%d%026d%026d", round, writer, i)}
					w.Mutations = append(w.Mutations, store.Mutation{Key: k, Op: store.Put, Value: make([]byte, value)})
				}
				writers.Go(func() {
					if _, err := s.Write(t.Context(), w); err != nil {
						t.Error(err)
					}
				})
			}
			writers.Wait()
		}
		if most, refused := disk.most.Load(), disk.refused.Load(); most < 1000 || refused > 0 {
			t.Errorf("at most %d operations in a commit; %d were too large", most, refused)
		}
	})
}
