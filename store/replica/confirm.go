package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/transact"
)

// A request that finds its work done relies on earlier writes, which may have failed for lack of a second copy, or
// still wait for it. It succeeds only once they have one. See "Confirming earlier writes" in DESIGN.md.

// errUnconfirmed is wire.ErrUnconfirmed as callers see it: nothing was written. The wire's error does not wrap
// store.ErrUnavailable, since another owner would be tried, and would do the work a second time.
var errUnconfirmed = fmt.Errorf("%w: %w", store.ErrUnavailable, wire.ErrUnconfirmed)

// maxResent is the maximum estimated size of the writes that one request sends again. More are left to anti-entropy.
const maxResent = 3 * store.MaxWrite

// basis is the rows that a request has decided on.
type basis struct {
	mutations []store.Mutation
	reads     []transact.Check // of a transaction
	keys      []store.Key
	ranges    []store.Range
}

// hasSlot reports whether one of the keys or ranges of b is in a selected slot.
func (b basis) hasSlot(selects func(store.Slot) bool) bool {
	return slices.ContainsFunc(b.keys, func(k store.Key) bool { return selects(k.Slot) }) ||
		slices.ContainsFunc(b.ranges, func(r store.Range) bool { return selects(r.Slot) })
}

// matcher returns a function that reports whether a row is part of b.
func (b basis) matcher() func(store.Key) bool {
	named, ranges := make(map[store.Key]bool, len(b.mutations)+len(b.keys)), slices.Clip(b.ranges)
	for _, m := range b.mutations {
		named[m.Key] = true
	}
	for _, k := range b.keys {
		named[k] = true
	}
	for _, c := range b.reads {
		if c.Kind == store.ReadRow {
			named[store.Key{Slot: c.Slot, Family: c.Family, Sort: c.Prefix}] = true
		} else {
			ranges = append(ranges, c.Range)
		}
	}
	return func(k store.Key) bool {
		return named[k] || slices.ContainsFunc(ranges, func(r store.Range) bool {
			return k.Slot == r.Slot && k.Family == r.Family && strings.HasPrefix(k.Sort, r.Prefix)
		})
	}
}

// confirmUnchanged returns the number of copies for a write that has changed nothing.
func (rep *replicator) confirmUnchanged(ctx context.Context, p store.Partition, b basis, g goal) (int, error) {
	if rep.isAlone() {
		return 1, rep.judge(g, 1, false)
	}
	all := rep.placement.Load().sets[p].owners
	owners := slices.DeleteFunc(slices.Clone(all), func(owner p2p.NodeID) bool { return !rep.net.alive(owner) })
	wanted := rep.wantedCopies(g)
	lacking := rep.partitions[p].lackedBy(owners, wanted > defaultCopies)
	copies, err := rep.confirm(ctx, p, lacking, b, g)
	if copies > 0 || err != nil {
		return copies, err
	}
	copies = min(max(1+len(owners), defaultCopies), 1+len(all), wanted) // what is not logged is on all owners
	return copies, rep.judge(g, copies, false)
}

// confirmEarlier waits until those of some dots that have changed b are on a second disk, unless they are known to be.
func (rep *replicator) confirmEarlier(
	ctx context.Context, p store.Partition, dots *causal.Vector, b basis, g goal,
) error {
	g.durability = store.Default
	if dots == nil || g.takesOne || rep.minCopies(g) == 1 && rep.isAlone() {
		return nil
	}
	still := rep.partitions[p].unconfirmedDots()
	if still == nil {
		return nil
	}
	_, err := rep.confirm(ctx, p, still.Intersect(dots), b, g)
	return err
}

// confirm sends those of some dots that have changed b once more, and waits for their copies. It returns 0 if there
// are none.
func (rep *replicator) confirm(
	ctx context.Context, p store.Partition, dots *causal.Vector, b basis, g goal,
) (copies int, _ error) {
	deltas, size, err := rep.net.copies.deltasOf(p, dots, b)
	if err != nil || len(deltas) == 0 {
		return 0, err
	}
	if size > maxResent {
		return 1, rep.judge(g, 1, false)
	}
	receipt, err := rep.waitCopies(ctx, store.Receipt{Copies: 1}, rep.resend(p, deltas), g)
	return receipt.Copies, err
}

// confirmRows is confirmEarlier for all writes so far, and for a request that has written nothing.
func (rep *replicator) confirmRows(ctx context.Context, p store.Partition, b basis, g goal) error {
	return unwritten(rep.confirmEarlier(ctx, p, rep.partitions[p].unconfirmedDots(), b, g))
}

// confirmRead is confirmRows for a read with wire.Demand.Confirmed, which this node has served. After an error,
// another owner may serve it.
func (rep *replicator) confirmRead(ctx context.Context, p store.Partition, b basis) error {
	err := rep.confirmRows(ctx, p, b, rep.goalFor(store.Default))
	if errors.Is(err, wire.ErrUnconfirmed) {
		return fmt.Errorf("%w: the rows are on only one disk", store.ErrUnavailable)
	}
	return err
}

// confirmReadsAt has a transaction, if it ends without a write, confirm the rows that it has read from a node.
func (rep *replicator) confirmReadsAt(ctx context.Context, node p2p.NodeID, p store.Partition) {
	g := rep.goalOf(ctx)
	if !store.RequestOf(ctx).Confirms() || g.takesOne {
		return
	}
	transact.Of(ctx).IfUnwritten(string(node), func(ctx context.Context, reads []transact.Check) (err error) {
		if node == rep.cfg.Self {
			err = rep.confirmRows(ctx, p, basis{reads: reads}, g)
		} else {
			within, cancel := context.WithTimeout(ctx, writeAttempt)
			defer cancel()
			err = rep.net.call(within, node, protoConfirm, confirmRequest{p, encodeChecks(reads)}, new(struct{}))
		}
		if err != nil {
			return errUnconfirmed
		}
		return nil
	})
}

type confirmRequest struct {
	Partition store.Partition `cbor:"1,keyasint"`
	Reads     []wire.Check    `cbor:"2,keyasint"`
}

func (rep *replicator) handleConfirm(ctx context.Context, _ p2p.NodeID, r confirmRequest) (none struct{}, _ error) {
	reads, err := rep.decodeChecks(r.Partition, r.Reads)
	if err != nil || int(r.Partition) >= len(rep.partitions) {
		return none, wire.ErrMalformed
	}
	return none, rep.confirmRows(ctx, r.Partition, basis{reads: reads}, rep.goalFor(store.Default))
}

// isUnconfirmed reports whether a transaction's read, which has been served, may have seen a write that has no
// second copy.
func (lc *localCopies) isUnconfirmed(r readRequest) bool {
	dots := lc.partitions[r.Partition].unconfirmedDots()
	if dots == nil {
		return false
	}
	deltas, _, err := lc.deltasOf(r.Partition, dots, r.basis())
	return err != nil || len(deltas) > 0
}

// unwritten returns the error of a request that has written nothing, and has waited for earlier writes.
func unwritten(err error) error {
	if errors.Is(err, store.ErrOneCopy) {
		return wire.ErrUnconfirmed
	}
	return err
}

// deltasOf rebuilds those of some logged writes that have changed b, and returns their estimated size.
func (lc *localCopies) deltasOf(p store.Partition, dots *causal.Vector, b basis) (ds []delta, size int, err error) {
	if dots.Empty() {
		return nil, 0, nil
	}
	generation := lc.partitions[p].currentGeneration()
	err = lc.engine.View(func(snapshot store.Snapshot) error {
		entries, err := readLog(snapshot, p, dots)
		if err != nil {
			return err
		}
		for _, e := range connected(entries, b.matcher()) {
			d, err := lc.rebuild(snapshot, p, e)
			if err != nil {
				return err
			}
			for _, r := range d.rows {
				size += len(r.Key.Sort) + len(r.Row.Append(nil))
			}
			if ds, size = append(ds, d), size+dotOverhead; size > maxResent {
				break
			}
		}
		return nil
	})
	if err == nil && len(ds) > 0 && !lc.partitions[p].hasGeneration(generation) {
		err = wire.ErrNotServing // the copy is being dropped, so its rows may be gone
	}
	return ds, size, err
}

// readLog returns the entries of those dots that are logged.
func readLog(snapshot store.Snapshot, p store.Partition, dots *causal.Vector) (entries []loggedDot, _ error) {
	for _, replica := range dots.Replicas() {
		for _, r := range dots.Ranges(replica) {
			first := dotKey(p, causal.Dot{Replica: replica, Seq: r.First})
			var failed error
			err := snapshot.Scan(first[:len(first)-8], first, false, func(key, value []byte) bool {
				_, dot, err := parseDotKey(key)
				if failed = err; err != nil || dot.Seq > r.Last {
					return false
				}
				e, err := decodeLoggedDot(dot, value, wire.Packed())
				entries, failed = append(entries, e), err
				return err == nil
			})
			if err := errors.Join(err, failed); err != nil {
				return nil, err
			}
		}
	}
	return entries, nil
}

// connected returns the entries that touch a wanted row, and those that share a row with them. A rebuilt
// delta lacks what later writes have replaced, so alone it would remove rows.
func connected(entries []loggedDot, isWanted func(store.Key) bool) (found []loggedDot) {
	reached, isFound := map[store.Key]bool{}, make([]bool, len(entries))
	isReached := func(r touched) bool { return reached[r.key] || isWanted(r.key) }
	for before := -1; before < len(found); {
		before = len(found)
		for i, e := range entries {
			if isFound[i] || !slices.ContainsFunc(e.touched, isReached) {
				continue
			}
			found, isFound[i] = append(found, e), true
			for _, r := range e.touched {
				reached[r.key] = true
			}
		}
	}
	return found
}

// rebuild returns the delta of a logged write, without the values that later writes have replaced.
func (lc *localCopies) rebuild(snapshot store.Snapshot, p store.Partition, e loggedDot) (delta, error) {
	d, containers := delta{partition: p, dot: e.dot, time: e.switchedOnAt}, map[store.Key]bool{}
	for _, r := range e.touched {
		row, _, err := readRow(snapshot, r.key)
		if err != nil {
			return d, err
		}
		change := crdt.Row{Removed: slices.DeleteFunc(r.ended, func(d causal.Dot) bool { return d == e.dot })}
		for _, birth := range row.Births {
			if birth.Dot == e.dot {
				change.Births, d.time = append(change.Births, birth), max(d.time, birth.Time)
			}
		}
		for _, f := range row.Fields {
			if f.Dot == e.dot {
				change.Fields, d.time = append(change.Fields, f), max(d.time, f.Time)
			}
		}
		if len(r.ended) > 0 && !change.Exists() {
			change.RemovedAt = row.RemovedAt
		}
		if containers[r.key] && change.IsZero() && row.Exists() {
			d.containers = append(d.containers, store.Entry{Key: r.key, Row: bareBirths(row)})
			continue
		}
		d.rows = append(d.rows, store.Entry{Key: r.key, Row: change})
		if k, isContained := lc.cfg.Container(r.key); isContained {
			containers[k] = true
		}
	}
	return d, nil
}
