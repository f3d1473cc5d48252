// Package transact runs optimistic transactions within one slot, on any store.Rows.
package transact

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// A transaction runs at most maxRuns times. The pause between runs is random, and its limit grows by
// pauseStep each time, so all pauses take about 2.5 s.
const (
	maxRuns   = 100
	pauseStep = time.Millisecond
	maxPause  = 64 * time.Millisecond
)

var errContended = fmt.Errorf("%w: %w", store.ErrOverloaded, store.ErrConflict)

// Run calls decide, which reads rows of a slot and then writes to it, as if nothing else wrote to the
// slot in between.
//
// Reads of the slot with the context tx go to its coordinator, and are recorded. The first write to
// the slot with tx commits: the coordinator applies it only if all those reads still have the same
// results. Otherwise decide runs again, whatever it returned, so it must have no other effects before
// that write. If it keeps conflicting, the error is both store.ErrConflict and store.ErrOverloaded.
// It also runs again if the node was paused or cut off meanwhile, so an ID that it takes from the time is recent.
//
// For other slots, and after the commit, tx is an ordinary context. A run that does not write is not
// validated: each of its reads was current when it was made. In a request that may write, it fails if
// it has read a write that cannot get its second copy. A transaction inside another one of the same slot is part of it.
func Run(ctx context.Context, slot store.Slot, decide func(tx context.Context) error) error {
	return run(ctx, slot, false, decide)
}

// RunSerial is like Run, but reads and writes through the coordinator of serial writes, which is
// the same in all zones.
func RunSerial(ctx context.Context, slot store.Slot, decide func(tx context.Context) error) error {
	return run(ctx, slot, true, decide)
}

func run(ctx context.Context, slot store.Slot, serial bool, decide func(tx context.Context) error) error {
	if Of(ctx).Covers(slot) {
		return decide(ctx)
	}
	for n := 1; ; n++ {
		t := &Transaction{slot: slot, serial: serial, began: time.Now()}
		err := decide(context.WithValue(ctx, transactionKey{}, t))
		switch conflicted, wrote := t.end(); {
		case wrote:
			return err
		case !conflicted:
			return cmp.Or(t.confirm(ctx), err)
		case n == maxRuns:
			return errContended
		}
		select {
		case <-time.After(rand.N(min(time.Duration(n)*pauseStep, maxPause))):
		case <-ctx.Done():
			return errContended
		}
	}
}

// Transaction is one run of a transaction, as implementations of store.Rows see it. It is safe for concurrent
// use, and a nil Transaction covers no slot.
type Transaction struct {
	slot   store.Slot
	serial bool
	began  time.Time

	mu         sync.Mutex
	checks     []Check
	ended      bool
	conflicted bool
	confirms   []confirmation
}

type confirmation struct {
	source string
	run    func(context.Context, []Check) error
}

type transactionKey struct{}

// Of returns the context's Transaction, or nil.
func Of(ctx context.Context) *Transaction {
	t, _ := ctx.Value(transactionKey{}).(*Transaction)
	return t
}

// Covers reports whether reads and writes of a slot are part of the transaction.
func (t *Transaction) Covers(slot store.Slot) bool {
	if t == nil || t.slot != slot {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.ended
}

// Serial reports whether the transaction covers a slot and was started by RunSerial.
func (t *Transaction) Serial(slot store.Slot) bool { return t.Covers(slot) && t.serial }

// BeganBefore reports whether the transaction covers a slot, and this run of it began before a time.
func (t *Transaction) BeganBefore(slot store.Slot, at time.Time) bool {
	return t.Covers(slot) && t.began.Before(at)
}

// Record adds a read to the transaction, if it covers the read's slot.
func (t *Transaction) Record(c Check) {
	if t.Covers(c.Slot) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.checks = append(t.checks, c)
	}
}

// Commit calls write with what a write to a slot must validate, which is nothing if the transaction does
// not cover it. write returns store.ErrConflict if a check fails.
func (t *Transaction) Commit(slot store.Slot, write func([]Check) (store.Receipt, error)) (store.Receipt, error) {
	if !t.Covers(slot) {
		return write(nil)
	}
	t.mu.Lock()
	checks, conflicted := t.checks, t.conflicted
	t.mu.Unlock()
	if conflicted {
		return store.Receipt{}, store.ErrConflict
	}
	receipt, err := write(checks)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.conflicted = errors.Is(err, store.ErrConflict)
	t.ended = !t.conflicted && !errors.Is(err, store.ErrExists) && !errors.Is(err, store.ErrNotFound) // a failed condition writes nothing
	return receipt, err
}

// IfUnwritten sets the function that confirms the reads from a source, if the run ends without a write.
func (t *Transaction) IfUnwritten(source string, confirm func(context.Context, []Check) error) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.ended && !slices.ContainsFunc(t.confirms, func(c confirmation) bool { return c.source == source }) {
		t.confirms = append(t.confirms, confirmation{source, confirm})
	}
}

// confirm calls the functions of IfUnwritten, after end.
func (t *Transaction) confirm(ctx context.Context) error {
	t.mu.Lock()
	checks, confirms := t.checks, t.confirms
	t.mu.Unlock()
	for _, c := range confirms {
		if err := c.run(ctx, checks); err != nil {
			return err
		}
	}
	return nil
}

// end ends the run, and reports whether it had a conflict, or else has written.
func (t *Transaction) end() (conflicted, wrote bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	wrote, t.ended = t.ended, true
	return t.conflicted, wrote
}

// Check is a read with a digest of its result. Equal checks mean that the result has not changed.
type Check struct {
	store.Read
	Digest uint64
}

// RowCheck returns the Check of a Get.
func RowCheck(k store.Key, row crdt.Row) Check {
	return Check{store.RowRead(k), xxh3.Hash(appendVersion(nil, row))}
}

// RangeCheck returns the Check of a Scan.
func RangeCheck(r store.Range, found []store.Entry) Check {
	var digest uint64
	var b []byte
	for _, e := range found {
		b = appendVersion(append(b[:0], e.Key.Sort...), e.Row)
		digest = xxh3.HashSeed(b, digest)
	}
	return Check{store.RangeRead(r), digest}
}

// CountCheck returns the Check of a Count.
func CountCheck(r store.Range, n int) Check { return Check{store.CountRead(r), uint64(n)} }

// appendVersion appends the dots of the writes that a reader of the row sees.
func appendVersion(b []byte, row crdt.Row) []byte {
	if !row.Exists() {
		return b
	}
	for _, birth := range row.Births {
		b = causal.AppendDot(b, birth.Dot)
	}
	for _, f := range row.Fields {
		b = causal.AppendDot(append(b, f.ID), f.Dot)
	}
	return b
}
