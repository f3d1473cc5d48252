package replica

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// A partition moves together with the progress of Config.Stages. Before a new copy fetches writes, it
// asks the sender which of them the stages have not finished there, and logs those as its own work.
// All other writes of the sender are then logged as done. Without an answer, nothing is.

const (
	// maxUnfinished is the maximum size of the unfinished changes of a partition, in bytes.
	maxUnfinished = store.MaxWrite
	// maxSearched is the maximum number of logged keys that are searched for them.
	maxSearched = 1 << 21
	// askAgainAfter spares a peer that could not tell, and is probably busy, another search.
	askAgainAfter = 10 * time.Second
)

// progressReply says that the stages have finished all writes in Vector, except the listed changes.
// It is empty if the sender cannot tell.
type progressReply struct {
	Vector     []byte `cbor:"1,keyasint,omitempty"`
	Unfinished []byte `cbor:"2,keyasint,omitempty"` // encoded like an entry of the change log
	Rules      int    `cbor:"3,keyasint,omitempty"` // the sender's Config.Rules
}

// handleProgress reads the vector before the log, so each of its dots is logged or finished.
func (ae *antiEntropy) handleProgress(
	_ context.Context, _ p2p.NodeID, id store.Partition,
) (reply progressReply, err error) {
	if int(id) >= len(ae.partitions) {
		return reply, wire.ErrMalformed
	}
	vector := ae.partitions[id].snapshot()
	if rec := ae.partitions[id].record(); rec.hinted > 0 || rec.hadHints {
		return reply, nil // the stages pass hints without processing them
	}
	err = ae.engine.View(func(snapshot store.Snapshot) error {
		changes, all, err := ae.unfinished(snapshot, id)
		if err != nil || !all {
			return err
		}
		reply = progressReply{Vector: vector.Append(nil), Rules: ae.cfg.Rules}
		if len(changes) > 0 && !fault.DropUnfinished.IsOn() {
			reply.Unfinished = appendChanges(nil, changes)
		}
		return nil
	})
	return reply, err
}

// unfinished returns the changes of a partition that some stage has yet to process, with the keys that
// concern it. all is false if there are too many.
func (ae *antiEntropy) unfinished(
	snapshot store.Snapshot, id store.Partition,
) (changes []store.Change, all bool, err error) {
	stages, cursors, from := ae.cfg.Stages, make([]uint64, len(ae.cfg.Stages)), ae.copies.changes.Last()
	for i, stage := range stages {
		if cursors[i], err = readCursor(snapshot, stage.Consumer); err != nil {
			return nil, false, err
		}
		from = min(from, cursors[i])
	}
	size, searched := 0, 0
	err = snapshotReader{copies: ae.copies, snapshot: snapshot}.Changes(from, func(c store.Change) bool {
		if searched += len(c.Keys); c.Partition != id {
			return searched <= maxSearched
		}
		for c.Done < len(stages) && cursors[c.Done] >= c.Seq {
			c.Done++
		}
		c.Keys = slices.DeleteFunc(c.Keys, func(k store.Key) bool {
			return !slices.ContainsFunc(stages[min(c.Done, len(stages)):], func(stage store.Stage) bool { return stage.Reads(k.Family) })
		})
		if len(c.Keys) > 0 {
			c.Dot, c.Inherited = causal.Dot{}, cmp.Or(c.Dot, c.Inherited)
			changes = append(changes, c)
			size += len(appendChanges(nil, changes[len(changes)-1:]))
		}
		return size <= maxUnfinished
	})
	return changes, size <= maxUnfinished && searched <= maxSearched, err
}

// inherit takes over a peer's progress before the missing dots are fetched from it. Only a copy that has
// never been complete does so. Any other may have writes that the peer's stages did not see.
func (ae *antiEntropy) inherit(ctx context.Context, peer p2p.NodeID, id store.Partition, missing *causal.Vector) error {
	if rec := ae.partitions[id].record(); len(ae.cfg.Stages) == 0 || rec.complete || rec.inherited.Covers(missing) {
		return nil
	}
	p := ae.partitions[id]
	if p.noProgress.peer == peer && time.Since(p.noProgress.at) < askAgainAfter {
		return nil
	}
	within, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	var reply progressReply
	err := ae.net.call(within, peer, protoProgress, id, &reply)
	if errors.Is(err, wire.ErrNotServing) || err == nil && (reply.Vector == nil || reply.Rules < ae.cfg.Rules) {
		p.noProgress.peer, p.noProgress.at = peer, time.Now()
		return nil // the peer has older rules, or cannot tell
	}
	if err != nil {
		return err
	}
	w := &inheritWork{partition: id, bytes: int64(len(reply.Unfinished)), done: make(chan error, 1)}
	if w.vector, _, err = causal.ConsumeVector(reply.Vector); err == nil && reply.Unfinished != nil {
		w.unfinished, err = consumeChanges(reply.Unfinished)
	}
	if err != nil {
		return err
	}
	elsewhere := func(k store.Key) bool { return ae.partitionOf(k.Slot) != id }
	for _, c := range w.unfinished {
		if c.Partition != id || !c.Dot.IsZero() || slices.ContainsFunc(c.Keys, elsewhere) {
			return wire.ErrMalformed
		}
	}
	return ae.applier.do(ctx, w)
}

// inheritWork logs a peer's unfinished changes, and records its vector in the same commit.
type inheritWork struct {
	partition  store.Partition
	vector     *causal.Vector
	unfinished []store.Change
	bytes      int64
	done       chan error
}

func (w *inheritWork) size() int64      { return w.bytes }
func (w *inheritWork) finish(err error) { w.done <- err }
func (w *inheritWork) wait() error      { return <-w.done }

func (w *inheritWork) add(eb *engineBatch) error {
	if !eb.stores(w.partition) || eb.peek(w.partition).complete {
		return nil
	}
	rec := eb.record(w.partition)
	for _, c := range w.unfinished {
		if !rec.inherited.Contains(c.Inherited) { // otherwise an earlier answer has decided
			eb.changes = append(eb.changes, c)
		}
	}
	rec.inherited.Merge(w.vector)
	eb.staged += int(w.bytes)
	return nil
}

// logWrite logs the change that a dot made.
func (eb *engineBatch) logWrite(p store.Partition, d causal.Dot, keys []store.Key) {
	c := store.Change{Partition: p, Dot: d, Keys: keys}
	if eb.peek(p).inherited.Contains(d) {
		c.Done = len(eb.ap.cfg.Stages)
	}
	eb.changes = append(eb.changes, c)
}

// logPage logs the rows that a page of a snapshot has changed. They stand for the dots of the sender's
// base. If those are done, only rows of indexed families are logged: a reader that needs the others
// loads a partition when this node begins to serve it.
func (eb *engineBatch) logPage(w *snapshotPage, keys []store.Key) {
	c, rec := store.Change{Partition: w.partition, Keys: keys}, eb.peek(w.partition)
	if !rec.inherited.Empty() && rec.inherited.Covers(eb.context(w.partition).applied.Missing(w.stable)) {
		c.Done = len(eb.ap.cfg.Stages)
		c.Keys = slices.Clone(slices.DeleteFunc(keys, func(k store.Key) bool { return !eb.ap.cfg.Indexed(k.Family) }))
	}
	if len(c.Keys) > 0 {
		eb.changes = append(eb.changes, c)
	}
}
