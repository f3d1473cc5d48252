package replica

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/store/replica/internal/wire"
)

// slowReader is an engine whose readers can be delayed.
type slowReader struct {
	store.Engine
	before atomic.Pointer[func()] // called once
}

func (e *slowReader) View(fn func(store.Snapshot) error) error {
	if before := e.before.Swap(nil); before != nil {
		(*before)()
	}
	return e.Engine.View(fn)
}

// alone runs a test on a store that owns nothing and keeps the writes that it receives as hints.
func alone(t *testing.T, test func(*Store, *slowReader)) {
	synctest.Test(t, func(t *testing.T) {
		engine := &slowReader{Engine: memdb.New()}
		s, stop := founder(t, engine, func(c *Config) { c.Weight, c.Indexed = 0, func(store.Family) bool { return true } })
		defer stop()
		test(s, engine)
	})
}

var hinted = store.Key{Slot: 1, Family: 9, Sort: "k"}

func putOf(k store.Key) store.Write {
	return store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Put, Value: []byte("v")}}}
}

// dropCopy drops the copy of hinted's partition.
func (s *Store) dropCopy(t *testing.T) {
	w := &dropWork{partition: 0, proved: s.partitions[0].snapshot(), done: make(chan error, 1)}
	if err := s.do(context.Background(), w); err != nil || !s.partitions[0].record().dropping {
		t.Fatalf("not dropped: %v", err)
	}
}

func TestCopyDroppedDuringReadIsNotReportedEmpty(t *testing.T) {
	alone(t, func(s *Store, engine *slowReader) {
		ctx := context.Background()
		if _, err := s.Write(ctx, putOf(hinted)); err != nil {
			t.Fatal(err)
		}
		dot := s.partitions[0].snapshot()
		drop := func() {
			s.dropCopy(t)
			if err := s.finishDrop(ctx, 0); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(100 * time.Millisecond) // until the applier is idle
		engine.before.Store(&drop)
		if reply, err := s.handleFetch(ctx, "node-b", fetchRequest{Missing: dot.Append(nil)}); !errors.Is(err, wire.ErrNotServing) {
			t.Errorf("a page: %+v, %v", reply, err)
		}
		if _, err := s.Write(ctx, putOf(hinted)); err != nil {
			t.Fatal(err)
		}
		engine.before.Store(&drop)
		if reply, err := s.handleSnapshot(ctx, "node-b", snapshotRequest{}); !errors.Is(err, wire.ErrNotServing) {
			t.Errorf("a page of a snapshot: %+v, %v", reply, err)
		}
	})
}

// TestHintArrivingAtEndOfDropIsKept puts the hint and the last step of the drop into one commit.
func TestHintArrivingAtEndOfDropIsKept(t *testing.T) {
	alone(t, func(s *Store, _ *slowReader) {
		ctx := context.Background()
		if _, err := s.Write(ctx, putOf(hinted)); err != nil {
			t.Fatal(err)
		}
		used := s.partitions[0].used(s.Replica())
		s.dropCopy(t)
		sweep := &sweepWork{partition: 0, done: make(chan error, 1)}
		hint := newLocalWrite(0, putOf(hinted), 1)
		hint.asHint = true
		both := together{sweep, hint}
		if err := s.do(ctx, both); err != nil || hint.err != nil {
			t.Fatal(err, hint.err)
		}
		if hint.delta.dot != (causal.Dot{Replica: s.Replica(), Seq: used + 1}) || len(hint.delta.rows[0].Row.Removed) > 0 {
			t.Errorf("the write saw what was dropped: %+v", hint.delta)
		}
		err := s.engine.View(func(snapshot store.Snapshot) error {
			if _, listed, err := snapshot.Get(indexKey(hinted.Family, hinted.Sort)); err != nil || !listed {
				t.Errorf("the row is not listed: %v", err)
			}
			return nil
		})
		if rows := s.Status()[0].Rows; err != nil || rows != 1 {
			t.Errorf("%d rows are counted, %v", rows, err)
		}
	})
}

// together is work that is applied in one engine batch.
type together struct {
	sweep *sweepWork
	hint  *localWrite
}

func (w together) size() int64 { return 0 }
func (w together) add(eb *engineBatch) error {
	if err := w.sweep.add(eb); err != nil {
		return err
	}
	return w.hint.add(eb)
}
func (w together) finish(err error) { w.sweep.finish(err) }
func (w together) wait() error      { return w.sweep.wait() }
