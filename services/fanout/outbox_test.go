package fanout

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/store"
)

// gatedWriter accepts writes one by one, each when the test allows it.
type gatedWriter struct {
	store.Rows
	let    chan struct{}
	refuse string // writes with this Sort are rejected

	mu     sync.Mutex
	writes []store.Write
	rounds []round
}

type round struct {
	writes int
	urgent bool
}

func (l *gatedWriter) WriteMany(_ context.Context, ws []store.Write, urgent bool, done func(int, error)) {
	l.mu.Lock()
	l.rounds = append(l.rounds, round{len(ws), urgent})
	l.mu.Unlock()
	for i, w := range ws {
		done(i, l.write(w))
	}
}

func (l *gatedWriter) write(w store.Write) error {
	<-l.let
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.ContainsFunc(w.Mutations, func(m store.Mutation) bool { return m.Key.Sort == l.refuse }) {
		return store.ErrTooLarge
	}
	l.writes = append(l.writes, w)
	return nil
}

func (l *gatedWriter) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.writes)
}

func newTestOutbox(l *gatedWriter) *outbox {
	return newOutbox(Config{Rows: l, PartitionOf: func(s store.Slot) store.Partition { return store.Partition(s) }}, newMetrics(nil, func() float64 { return 0 }))
}

func mutation(slot store.Slot, sort string, op store.Op) store.Mutation {
	return store.Mutation{Key: store.Key{Slot: slot, Sort: sort}, Op: op}
}

// sendAll sends each mutation separately while the first write is in progress, and
// returns the errors.
func sendAll(t *testing.T, o *outbox, l *gatedWriter, ms ...store.Mutation) []error {
	t.Helper()
	errs := make([]error, len(ms))
	var group sync.WaitGroup
	for i, m := range ms {
		group.Go(func() { errs[i] = o.send(t.Context(), []store.Mutation{m}, false) })
		for queued := 0; queued < i; { // until it is queued behind the first
			o.mu.Lock()
			queued = len(o.targets[store.Partition(m.Key.Slot)])
			o.mu.Unlock()
		}
		if i == 0 {
			for taken := false; !taken; { // until the first is being written
				o.mu.Lock()
				queue, active := o.targets[store.Partition(m.Key.Slot)]
				taken = active && len(queue) == 0
				o.mu.Unlock()
			}
		}
	}
	close(l.let)
	group.Wait()
	o.wait()
	return errs
}

func TestQueuedMutationsFormOneSortedWriteAndLastWins(t *testing.T) {
	l := &gatedWriter{let: make(chan struct{})}
	errs := sendAll(t, newTestOutbox(l), l,
		mutation(1, "first", store.Put), mutation(1, "b", store.Put), mutation(1, "a", store.Put), mutation(1, "a", store.Remove))
	if err := errors.Join(errs...); err != nil || l.count() != 2 {
		t.Fatalf("%d writes, %v, want 2", l.count(), err)
	}
	want := []store.Mutation{mutation(1, "a", store.Remove), mutation(1, "b", store.Put)}
	got := l.writes[1].Mutations
	if len(got) != 2 || got[0].Op != want[0].Op || got[0].Key != want[0].Key || got[1].Key != want[1].Key {
		t.Errorf("second write %v, want %v", got, want)
	}
}

func TestAMutationThatCannotBeWrittenFailsAlone(t *testing.T) {
	l := &gatedWriter{let: make(chan struct{}), refuse: "bad"}
	errs := sendAll(t, newTestOutbox(l), l,
		mutation(1, "first", store.Put), mutation(1, "good", store.Put), mutation(1, "bad", store.Put))
	if errs[0] != nil || errs[1] != nil || !errors.Is(errs[2], store.ErrTooLarge) {
		t.Errorf("%v", errs)
	}
}

func TestWritesAreLimitedInSizeAndToOnePartition(t *testing.T) {
	l := &gatedWriter{let: make(chan struct{})}
	close(l.let)
	var ms []store.Mutation
	for i := range 5 * writeMutations {
		ms = append(ms, mutation(store.Slot(i%2), string(rune(i+0x100)), store.Put))
	}
	big := mutation(0, "big", store.Put)
	big.Value = make([]byte, writeBytes)
	o := newTestOutbox(l)
	if err := o.send(t.Context(), append(ms, big, big), false); err != nil {
		t.Fatal(err)
	}
	o.wait()
	total := 0
	for _, w := range l.writes {
		total += len(w.Mutations)
		if len(w.Mutations) > writeMutations {
			t.Errorf("a write of %d mutations", len(w.Mutations))
		}
		for _, m := range w.Mutations {
			if m.Key.Slot != w.Mutations[0].Key.Slot {
				t.Error("a write spans partitions")
			}
		}
	}
	if total < len(ms)+1 {
		t.Errorf("%d mutations written, want %d", total, len(ms)+1)
	}
}

func TestABusyOutboxWritesAllPartitionsInOneRoundUnlessOneIsUrgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &gatedWriter{let: make(chan struct{})}
		close(l.let)
		o := newTestOutbox(l)
		o.pace = newGatherPace(Config{Gather: true})
		send := func(slot int, urgent bool) {
			if err := o.send(t.Context(), []store.Mutation{mutation(store.Slot(slot), "k", store.Put)}, urgent); err != nil {
				t.Error(err)
			}
		}
		began := time.Now()
		for range gatherBurst {
			send(0, false)
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("an idle outbox took %s", took)
		}
		for _, urgent := range []bool{false, true} {
			var senders sync.WaitGroup
			began, want := time.Now(), gatherTime
			for slot := range 10 {
				senders.Go(func() { send(slot, false) })
			}
			if synctest.Wait(); urgent {
				want = 0
			}
			send(10, urgent)
			senders.Wait()
			if last, took := l.rounds[len(l.rounds)-1], time.Since(began); last != (round{11, urgent}) || took != want {
				t.Errorf("%+v after %s, want 11 writes after %s", last, took, want)
			}
		}
	})
}

func TestRecentForgetsTheOldest(t *testing.T) {
	r := newRecent(2)
	for p := range store.Partition(3) {
		r.add(store.Seen{Partition: p}, time.Now())
		r.add(store.Seen{Partition: p}, time.Now())
	}
	for p, want := range []bool{false, true, true} {
		if got := r.has(store.Seen{Partition: store.Partition(p)}); got != want {
			t.Errorf("has %d = %v, want %v", p, got, want)
		}
	}
}

func TestRecentForgetsAfterTwoGenerations(t *testing.T) {
	r := newRecent(10)
	r.add(store.Seen{Partition: 1}, time.Now())
	r.rotate()
	if !r.has(store.Seen{Partition: 1}) {
		t.Error("forgotten after one generation")
	}
	if r.rotate(); r.has(store.Seen{Partition: 1}) {
		t.Error("not forgotten after two")
	}
}

func TestDuplicateLogEntryIsProcessedOnce(t *testing.T) {
	b := newBacklog()
	keys := []store.Key{{Family: 4, Sort: "a/b"}} // a follow
	change := store.Change{Partition: 1, Keys: keys}
	change.Dot.Seq = 1
	for seq := range uint64(3) {
		change.Seq = seq + 1
		if b.add(change, time.Time{}) == nil {
			t.Fatal("the change has no consequences")
		}
	}
	b.handleAnnouncement(store.Seen{Partition: 1, Dot: change.Dot}, func(store.Seen) bool { return true }, time.Now())
	if b.len() != 0 || b.cursor() != 3 {
		t.Errorf("%d left, cursor %d", b.len(), b.cursor())
	}
}

func TestLaneTakesSmallBatchesAndSkipsDoneItems(t *testing.T) {
	w := New(Config{})
	l := &lane{}
	for i, keys := range []int{1, 1, laneBatch - 1, 3 * laneBatch, laneBatch} {
		l.queue = append(l.queue, &item{seq: uint64(i), keys: make([]store.Key, keys), done: i == 1})
	}
	var got [][]uint64
	for {
		var seqs []uint64
		for _, it := range w.take(l) {
			seqs = append(seqs, it.seq)
		}
		if seqs == nil {
			break
		}
		got = append(got, seqs)
	}
	if want := [][]uint64{{0, 2}, {3}, {4}}; !reflect.DeepEqual(got, want) {
		t.Errorf("took %v, want %v", got, want)
	}
}
