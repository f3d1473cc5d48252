package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// readPath answers the reads of clients and peers: from the cache, this node's copy or another owner. It first waits
// for the session's writes, a quorum or a takeover, as the request demands.
type readPath struct {
	*base
	copies      *localCopies
	net         *network
	replicator  *replicator
	stream      *changeStream
	antiEntropy *antiEntropy

	vectorQueries vectorQueries
}

// sessionWait is the maximum time that an owner waits for a session's write to arrive before the
// request goes to another owner.
const sessionWait = 250 * time.Millisecond

// serves reports whether this node may answer reads of a partition.
func (lc *localCopies) serves(p store.Partition) bool {
	lc.checkPause()
	place := lc.placement.Load()
	return place != nil && place.own[p] && (lc.partitions[p].ready() || fault.ServeBeforeCaughtUp.IsOn())
}

// awaitDemand waits until this node meets the requirements of a read, or returns why it cannot.
func (rp *readPath) awaitDemand(ctx context.Context, p store.Partition, d wire.Demand) error {
	if !rp.copies.serves(p) {
		return wire.ErrNotServing
	}
	if d.None() {
		return nil
	}
	needs, err := d.Vector()
	if err != nil {
		return err
	}
	if err := rp.awaitSession(ctx, p, needs); err != nil {
		return err
	}
	if d.Quorum {
		return rp.fetchQuorum(ctx, p, d.Everyone)
	}
	if d.Coordinator {
		return rp.takeOver(ctx, p, d.Serial)
	}
	return nil
}

// readHere serves a read from this node's rows once its requirements are met. It checks again after
// the read, since the ring may have changed and the copy been dropped while it waited.
func (rp *readPath) readHere(ctx context.Context, p store.Partition, d wire.Demand, read func() error) error {
	if err := rp.awaitDemand(ctx, p, d); err != nil {
		return err
	}
	if err := read(); err != nil {
		return err
	}
	if !rp.copies.serves(p) {
		return wire.ErrNotServing
	}
	return nil
}

// Current reports whether a valid cached answer on this node is as good as a local read:
// the node owns the slot, has caught up with its partition, and has applied what the
// context's session wrote there.
func (rp *readPath) Current(ctx context.Context, slot store.Slot) bool {
	p := rp.partitionOf(slot)
	if !rp.copies.serves(p) {
		return false
	}
	r := store.RequestOf(ctx)
	if r == nil {
		return true
	}
	if r.Consistency != store.One {
		return false
	}
	needs := r.Needs(p)
	return len(needs) == 0 || rp.hasSessionWrites(p, wire.VectorOf(needs))
}

// hasSessionWrites reports whether the writes that a session needs are applied here. The ranges in
// needs begin and end with writes of the session and may include other writes in between. If those
// are lost, the last write of the range is enough, or the session would never be served again.
func (rp *readPath) hasSessionWrites(p store.Partition, needs *causal.Vector) bool {
	missing := rp.partitions[p].missing(needs)
	for _, r := range missing.Replicas() {
		last := causal.Dot{Replica: r, Seq: needs.Max(r)}
		if missing.Contains(last) || !rp.areLostBefore(p, last, missing) {
			return false
		}
	}
	return true
}

// areLostBefore reports whether no member has the missing dots of an incarnation that has ended. An incarnation
// that is not in this node's view may be new, if a member has another view.
func (rp *readPath) areLostBefore(id store.Partition, last causal.Dot, missing *causal.Vector) bool {
	place := rp.placement.Load()
	if place.replicas[last.Replica] || rp.net.membership.Diverged() || !rp.net.Steady() {
		return false
	}
	p := rp.partitions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	return !slices.ContainsFunc(place.sets[id].peers, func(peer p2p.NodeID) bool {
		theirs := p.theirs[peer]
		isOutdated := theirs == nil || !theirs.Contains(last)
		return isOutdated || !theirs.Intersect(missing).Empty()
	})
}

// awaitSession waits until all needs are applied here, for a limited time.
func (rp *readPath) awaitSession(ctx context.Context, p store.Partition, needs *causal.Vector) error {
	if rp.hasSessionWrites(p, needs) {
		return nil
	}
	rp.replicator.requestFlush(p)
	deadline := time.NewTimer(sessionWait)
	defer deadline.Stop()
	for {
		applied := rp.copies.applied.wait()
		if rp.hasSessionWrites(p, needs) {
			return nil
		}
		select {
		case <-applied:
		case <-deadline.C:
			return store.ErrBehind
		case <-ctx.Done():
			return store.ErrBehind
		}
	}
}

func (lc *localCopies) getLocal(ks []store.Key) ([]crdt.Row, error) {
	rows, room := make([]crdt.Row, len(ks)), make([]byte, 0, 64)
	err := lc.engine.View(func(snapshot store.Snapshot) error {
		for i, k := range ks {
			var err error
			if rows[i], _, err = readRowIn(room, snapshot, k); err != nil {
				return err
			}
		}
		return nil
	})
	return rows, err
}

func (lc *localCopies) scanLocal(r store.Range) (out []store.Entry, err error) {
	err = lc.engine.View(func(snapshot store.Snapshot) (err error) {
		out, err = scanRange(snapshot, r)
		return err
	})
	return out, err
}

func scanRange(snapshot store.Snapshot, r store.Range) (out []store.Entry, err error) {
	prefix := dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix})
	var after []byte
	if r.After != "" {
		after = dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.After})
	}
	var failed error
	err = snapshot.Scan(prefix, after, r.Reverse, func(key, value []byte) bool {
		if bytes.Equal(key, after) {
			return true
		}
		var e store.Entry
		if e, failed = readEntry(key, value); failed != nil {
			return false
		}
		if e.Row.Exists() {
			out = append(out, e)
		}
		return len(out) < r.Limit
	})
	if err == nil {
		err = failed
	}
	return out, err
}

// countLocal returns the number of rows that scanLocal would return for each range.
func (lc *localCopies) countLocal(rs []store.Range) ([]int, error) {
	counts := make([]int, len(rs))
	err := lc.engine.View(func(snapshot store.Snapshot) (err error) {
		for i, r := range rs {
			if counts[i], err = countRange(snapshot, r); err != nil {
				break
			}
		}
		return err
	})
	return counts, err
}

func countRange(snapshot store.Snapshot, r store.Range) (n int, err error) {
	prefix := dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix})
	var after []byte
	if r.After != "" {
		after = dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.After})
	}
	var failed error
	err = snapshot.Scan(prefix, after, r.Reverse, func(key, value []byte) bool {
		if bytes.Equal(key, after) {
			return true
		}
		var exists bool
		if exists, failed = crdt.EncodedExists(value); exists {
			n++
		}
		return failed == nil && n < r.Limit
	})
	return n, errors.Join(err, failed)
}

// readEntry decodes an entry of a scan. The result does not alias key or value.
func readEntry(key, value []byte) (store.Entry, error) {
	k, err := parseDataKey(key)
	if err != nil {
		return store.Entry{}, err
	}
	row, _, err := crdt.ConsumeRow(bytes.Clone(value))
	return store.Entry{Key: k, Row: row}, err
}

// withoutValues returns only the dots and times of a row's births.
func withoutValues(row crdt.Row) crdt.Row {
	births := slices.Clone(row.Births)
	for i := range births {
		births[i].Value = nil
	}
	return crdt.Row{Births: births}
}

// scanIndexLocal reads this node's index for some partitions, which it must serve.
func (lc *localCopies) scanIndexLocal(r store.IndexRange, wanted []bool) ([]store.Entry, error) {
	out, err := lc.scanIndexHeld(r, func(slot store.Slot) bool { return wanted[lc.partitionOf(slot)] })
	if err == nil && !lc.servesAll(wanted) {
		err = wire.ErrNotServing // as in readHere
	}
	return out, err
}

// scanIndexHeld reads this node's index for some slots.
func (lc *localCopies) scanIndexHeld(r store.IndexRange, wanted func(store.Slot) bool) ([]store.Entry, error) {
	var out []store.Entry
	keyOf := indexKey
	if r.Public {
		keyOf = publicKey
	}
	prefix := keyOf(r.Family, "")
	var after []byte
	if r.After != "" {
		after = keyOf(r.Family, r.After)
	}
	err := lc.engine.View(func(snapshot store.Snapshot) error {
		var failed error
		err := snapshot.Scan(prefix, after, r.Reverse, func(key, value []byte) bool {
			if len(value) != 2 || bytes.Equal(key, after) {
				return true
			}
			k := store.Key{
				Slot:   store.Slot(binary.BigEndian.Uint16(value)),
				Family: r.Family, Sort: string(key[len(prefix):]),
			}
			if !wanted(k.Slot) {
				return true
			}
			var row crdt.Row
			if row, _, failed = readRow(snapshot, k); failed != nil {
				return false
			}
			if r.KeysOnly {
				row = withoutValues(row)
			}
			if row.Exists() {
				out = append(out, store.Entry{Key: k, Row: row})
			}
			return len(out) < r.Limit
		})
		if err == nil {
			err = failed
		}
		return err
	})
	return out, err
}
