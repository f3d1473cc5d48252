package replica

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/inspect"
	"grapevine/store/replica/internal/wire"
)

// snapshotRequest asks for the rows of a partition after a key.
type snapshotRequest struct {
	Partition store.Partition `cbor:"1,keyasint"`
	After     []byte          `cbor:"2,keyasint,omitempty"` // engine key; empty for the first page
	Stable    []byte          `cbor:"3,keyasint,omitempty"` // vector: the sender's base when the snapshot began
}

// snapshotReply is a page of rows in key order, in their present state, with the causal
// context of that state.
type snapshotReply struct {
	Context []byte   `cbor:"1,keyasint"`
	Base    []byte   `cbor:"2,keyasint"`           // the sender's base, on the first page
	Rows    [][]byte `cbor:"3,keyasint"`           // key, row
	Last    []byte   `cbor:"4,keyasint"`           // the page covers all keys up to this one; empty for all
	Overdue []byte   `cbor:"5,keyasint,omitempty"` // that of the sender's record
	// Forgotten is that of the sender's record too.
	Forgotten hlc.Timestamp `cbor:"6,keyasint,omitempty"`
}

// handleSnapshot collects a page. Like handleFetch, it reads the context before the rows.
func (ae *antiEntropy) handleSnapshot(_ context.Context, _ p2p.NodeID, request snapshotRequest) (snapshotReply, error) {
	if int(request.Partition) >= len(ae.partitions) {
		return snapshotReply{}, wire.ErrMalformed
	}
	p := ae.partitions[request.Partition]
	rec := p.record()
	mine, generation := p.context()
	reply := snapshotReply{Context: mine.Append(nil), Overdue: rec.overdue.encode(), Forgotten: rec.forgotten}
	if len(request.Stable) > 0 {
		stable, _, err := causal.ConsumeVector(request.Stable)
		if err != nil {
			return snapshotReply{}, err
		}
		if !mine.Covers(stable) {
			return snapshotReply{}, wire.ErrNotServing
		}
	} else {
		reply.Base = rec.base.Append(nil)
	}
	size, encoded := 0, make([]byte, 0, maxPage)
	err := ae.engine.View(func(snapshot store.Snapshot) error {
		return ae.copies.scanPartition(snapshot, request.Partition, request.After, func(key, value []byte) (bool, error) {
			k, err := parseDataKey(key)
			if err != nil {
				return false, err
			}
			from := len(encoded)
			encoded = append(wire.AppendKey(encoded, k), value...)
			reply.Rows = append(reply.Rows, encoded[from:])
			if size += len(key) + len(value) + wire.RowOverhead; size > maxPage {
				reply.Last = bytes.Clone(key)
			}
			return size <= maxPage, nil
		})
	})
	if err == nil && !p.hasGeneration(generation) {
		err = wire.ErrNotServing
	}
	return reply, err
}

// takeSnapshot copies all rows of a partition from a peer that no longer logs some of the
// missing dots. It resumes an interrupted snapshot, even one from another peer.
func (ae *antiEntropy) takeSnapshot(
	ctx context.Context, peer p2p.NodeID, id store.Partition, transfer *inspect.Progress,
) error {
	transfer.MarkSnapshot()
	ae.metrics.snapshots.Inc()
	for p := ae.partitions[id]; !p.canFinishSnapshot(); {
		began := time.Now()
		request := snapshotRequest{Partition: id}
		if sn := p.record().snapshot; sn != nil {
			request.After, request.Stable = sn.after, sn.stable.Append(nil)
		}
		w, err := ae.snapshotPage(ctx, peer, request)
		if errors.Is(err, wire.ErrNotServing) && len(request.After) > 0 {
			// This peer lacks some of the base with which the snapshot began: start
			// again.
			w, err = ae.snapshotPage(ctx, peer, snapshotRequest{Partition: id})
		}
		if err != nil {
			return err
		}
		if err := ae.applier.do(ctx, w); err != nil {
			return err
		}
		ae.metrics.fetchedBytes.Add(float64(w.bytes))
		transfer.Add(len(w.rows), w.bytes)
		if ae.placement.Load().own[id] {
			ae.applier.yield(ctx, began)
		} else {
			ae.Pace(ctx, time.Since(began)) // the owners serve meanwhile
		}
		if len(w.reached) == 0 {
			break // maintenance may have finished it already, and the next turn would begin another
		}
	}
	return ae.finishSnapshot(ctx, id)
}

func (ae *antiEntropy) snapshotPage(
	ctx context.Context, peer p2p.NodeID, request snapshotRequest,
) (*snapshotPage, error) {
	ctx, cancel := bulk.WithTimeout(ctx, syncTimeout)
	defer cancel()
	var reply snapshotReply
	if err := ae.net.call(ctx, peer, protoSnapshot, request, &reply); err != nil {
		return nil, err
	}
	return ae.readSnapshotPage(request, reply)
}

// readSnapshotPage decodes a page and checks that it answers the request.
func (ae *antiEntropy) readSnapshotPage(request snapshotRequest, reply snapshotReply) (*snapshotPage, error) {
	w := &snapshotPage{partition: request.Partition, after: request.After, last: reply.Last, done: make(chan error, 1)}
	w.forgotten = reply.Forgotten
	var err error
	if w.theirs, _, err = causal.ConsumeVector(reply.Context); err != nil {
		return nil, err
	}
	stable := request.Stable
	if len(stable) == 0 {
		stable = reply.Base
	}
	if w.stable, _, err = causal.ConsumeVector(stable); err != nil {
		return nil, err
	}
	if !w.theirs.Covers(w.stable) || len(w.last) > 0 && bytes.Compare(w.last, w.after) <= 0 {
		return nil, wire.ErrMalformed
	}
	if w.overdue, err = decodeOverdue(reply.Overdue); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(w.overdue, func(t touched) bool { return ae.partitionOf(t.key.Slot) != request.Partition }) {
		return nil, wire.ErrMalformed
	}
	if w.rows, w.bytes, err = readRows(request.Partition, reply.Rows, ae.partitionOf); err != nil {
		return nil, err
	}
	for i := 1; i < len(w.rows); i++ {
		if w.rows[i].Key.Compare(w.rows[i-1].Key) <= 0 {
			return nil, wire.ErrMalformed
		}
	}
	if n := len(w.rows); n > 0 && (bytes.Compare(dataKey(w.rows[0].Key), w.after) <= 0 || isAfter(dataKey(w.rows[n-1].Key), w.last)) {
		return nil, wire.ErrMalformed
	}
	return w, nil
}

// isAfter reports whether an engine key follows the end of a range, which is empty if there is none.
func isAfter(key, end []byte) bool { return len(end) > 0 && bytes.Compare(key, end) > 0 }

// snapshotPage merges the rows of a page, and removes the local rows between them whose births the
// sender has seen and no longer has.
type snapshotPage struct {
	partition store.Partition
	stable    *causal.Vector
	theirs    *causal.Vector
	after     []byte // the page begins after this engine key
	last      []byte // and ends with this one; empty for the end of the partition
	rows      []store.Entry
	overdue   overdue
	forgotten hlc.Timestamp
	bytes     int64
	rowsOnly  bool   // for a repair, which merges rows and nothing else
	reached   []byte // set by the work: all keys up to this one are done; empty for all
	err       error
	done      chan error
}

func (w *snapshotPage) size() int64      { return w.bytes }
func (w *snapshotPage) finish(err error) { w.done <- errors.Join(err, w.err) }
func (w *snapshotPage) wait() error      { return <-w.done }

func (w *snapshotPage) add(eb *engineBatch) error {
	if w.err = w.refused(eb); w.err != nil {
		return nil
	}
	local, cut, err := eb.localRows(w.partition, w.after, w.last)
	if err != nil {
		return err
	}
	reached := w.last
	if cut != nil {
		reached = cut
	}
	budget := eb.size() + maxCommit/3
	var changed []store.Key
	remote, done := w.rows, w.after
	for len(remote)+len(local) > 0 && eb.size() <= budget {
		e, stored := nextEntry(&local, &remote)
		key := dataKey(e.Key)
		if isAfter(key, reached) {
			break
		}
		if done = key; fault.SnapshotKeepsAbsent.IsOn() && e.Row.IsZero() {
			continue
		}
		if !stored {
			eb.stage(e.Key).unread = false // the scan has shown that the engine lacks it
		}
		dirty, err := eb.mergeState(e.Key, eb.context(w.partition), e.Row, w.theirs)
		if err != nil {
			return err
		}
		if dirty {
			changed = append(changed, e.Key)
		}
	}
	eb.logPage(w, changed)
	if len(local) == 0 && len(remote) == 0 {
		done = reached
	}
	if w.reached = done; w.rowsOnly {
		return nil
	}
	w.progress(eb, done)
	return w.markOverdue(eb)
}

// markOverdue ends the births that the sender's base has ended but lacks. One that has reached the sender
// since has no mark in its row any more.
func (w *snapshotPage) markOverdue(eb *engineBatch) error {
	rec, ctx := eb.record(w.partition), eb.context(w.partition)
	for _, t := range w.overdue {
		rec.overdue = rec.overdue.with(t.key, t.ended[0])
		if err := eb.merge(t.key, ctx, crdt.Row{Removed: t.ended}, causal.Nothing{}); err != nil {
			return err
		}
	}
	return nil
}

// refused returns why the page cannot be used, or nil if it can. While the page was in transit, the
// snapshot may have advanced, or the partition may have moved to other nodes.
func (w *snapshotPage) refused(eb *engineBatch) error {
	sn := eb.peek(w.partition).snapshot
	follows := w.rowsOnly || len(w.after) == 0 || sn != nil && bytes.Equal(sn.after, w.after)
	if !eb.stores(w.partition) || sn != nil && sn.phase != copying || !follows {
		return errNotMine
	}
	return nil
}

// progress records that the rows up to a key have arrived, or all rows if done is nil. In that case
// the sender's base is added to the dots that this node has seen. Since the base is closed, it has
// every birth that its dots ended, so none of these can reappear.
func (w *snapshotPage) progress(eb *engineBatch, done []byte) {
	rec := eb.record(w.partition)
	rec.snapshot = &snapshotProgress{stable: w.stable, after: done}
	if !rec.complete { // any other copy still has its own removals, and may lack puts from before that time
		rec.forgotten = max(rec.forgotten, w.forgotten)
	}
	if len(done) == 0 {
		rec.snapshot.phase = settling
		rec.base.Merge(w.stable)
		eb.context(w.partition).adding.Merge(w.stable)
	}
}

// nextEntry removes the next key from two ascending lists. It returns its remote row, which is
// the zero Row if the sender has none, and whether the key is among the local ones.
func nextEntry(local *[]store.Key, remote *[]store.Entry) (e store.Entry, stored bool) {
	if stored = len(*local) > 0 && (len(*remote) == 0 || (*local)[0].Compare((*remote)[0].Key) <= 0); stored {
		e.Key, *local = (*local)[0], (*local)[1:]
	}
	if len(*remote) > 0 && (!stored || e.Key == (*remote)[0].Key) {
		e, *remote = (*remote)[0], (*remote)[1:]
	}
	return e, stored
}

// localChunk is the maximum number of local rows that one page is compared with.
const localChunk = 4096

// localRows returns the local keys that follow the key after, up to last or, if that is
// empty, to the end of the partition. If there are too many, cut is the key at which it
// stopped.
func (eb *engineBatch) localRows(p store.Partition, after, last []byte) (keys []store.Key, cut []byte, err error) {
	err = eb.ap.copies.scanPartition(eb.snapshot, p, after, func(key, _ []byte) (bool, error) {
		if isAfter(key, last) {
			return false, nil
		}
		k, err := parseDataKey(key)
		if err != nil {
			return false, err
		}
		keys = append(keys, k)
		if len(keys) == localChunk {
			cut = bytes.Clone(key)
			return false, nil
		}
		return true, nil
	})
	return keys, cut, err
}

// withEnded marks in the local row the births that a snapshot in progress has shown to be ended:
// the sender had seen them when the snapshot began, and they were not in the row when its page
// arrived. The vector does not show this until the last page has arrived, and meanwhile nodes that
// missed the removal may send such a birth.
func (sn *snapshotProgress) withEnded(k store.Key, local, remote crdt.Row) crdt.Row {
	if sn == nil || sn.phase != copying || bytes.Compare(dataKey(k), sn.after) > 0 {
		return local
	}
	var ended []causal.Dot
	note := func(birth causal.Dot) {
		lives := slices.ContainsFunc(local.Births, func(b crdt.Birth) bool { return b.Dot == birth })
		if sn.stable.Contains(birth) && !lives {
			ended = append(ended, birth)
		}
	}
	for _, b := range remote.Births {
		note(b.Dot)
	}
	for _, f := range remote.Fields {
		note(f.Birth)
	}
	if len(ended) > 0 {
		ended = append(ended, local.Removed...)
		slices.SortFunc(ended, causal.Dot.Compare)
		local.Removed = slices.Compact(ended)
	}
	return local
}

// mergeState merges a remote state into a row and reports whether that changed it.
func (eb *engineBatch) mergeState(k store.Key, mine causal.Context, remote crdt.Row, theirs causal.Context) (changed bool, err error) {
	r, err := eb.read(k)
	if err != nil {
		return false, err
	}
	if !r.row.IsZero() && bytes.Equal(crdt.Merge(r.row, mine, remote, theirs).Append(nil), r.row.Append(nil)) {
		return false, nil
	}
	was := r.row
	eb.mergeInto(r, mine, remote, theirs)
	return !was.IsZero() || !r.row.IsZero(), nil
}
