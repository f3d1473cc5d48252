package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// maxRestore bounds the bytes of rows that are restored under one dot, unless a single
// row is larger.
const maxRestore = 64 << 10

// restoreRequest asks an owner to restore rows of a backup. Each element of Rows is a key
// and a row.
type restoreRequest struct {
	Partition  store.Partition `cbor:"1,keyasint"`
	Rows       [][]byte        `cbor:"2,keyasint"`
	Durability int             `cbor:"3,keyasint,omitempty"`
}

type restoreReply struct {
	Restored int  `cbor:"1,keyasint"` // rows that did not exist before
	Copies   int  `cbor:"2,keyasint"` // the minimum over the rows; 0 if there are none
	TooFew   bool `cbor:"3,keyasint"` // store.ErrDurability
}

// Restore writes rows of a backup, from this or any other cluster, and returns how many
// did not exist before. Each birth of a row is created again with its fields and its
// time, but under a dot of this cluster. A counter becomes a single cell. A row that
// exists already is not changed, unless it came from the same backup and lacks a birth,
// so Restore may be repeated.
//
// Restore needs a majority of the owners of each row. If it is repeated after the loss of
// a node that alone had restored something, that is restored twice: such a restore must
// start again with an empty cluster.
//
// Restored rows are not writes of the context's session. The durability is that of the
// context's Request, and copies is the minimum over all rows.
func (s *Store) Restore(ctx context.Context, rows []store.Entry) (restored, copies int, err error) {
	if s.placement.Load() == nil {
		return 0, 0, store.ErrUnavailable
	}
	durability := store.Default
	if r := store.RequestOf(ctx); r != nil {
		durability = r.Durability
	}
	pieces, err := s.pieces(rows, durability)
	if err != nil {
		return 0, 0, err
	}
	replies := make([]restoreReply, len(pieces))
	group, ctx := groupWithLimit(ctx, gatherers)
	for i, piece := range pieces {
		group.Go(func() (err error) {
			replies[i], err = s.restoreAt(ctx, piece)
			return err
		})
	}
	err = group.Wait()
	for _, reply := range replies {
		restored += reply.Restored
		if reply.Copies > 0 && (copies == 0 || reply.Copies < copies) {
			copies = reply.Copies
		}
		if reply.TooFew && err == nil {
			err = store.ErrDurability
		}
	}
	return restored, copies, err
}

// pieces splits rows into requests for one partition each.
func (s *Store) pieces(rows []store.Entry, durability int) ([]restoreRequest, error) {
	var out []restoreRequest
	sizes := map[store.Partition]int{} // of the open request of each partition
	open := map[store.Partition]int{}  // its index in out
	for _, e := range rows {
		if len(e.Key.Sort) > store.MaxSort || !e.Row.Exists() {
			return nil, fmt.Errorf("replica: %v is not a valid backup row", e.Key)
		}
		p := s.partitionOf(e.Key.Slot)
		encoded := e.Row.Append(wire.AppendKey(nil, e.Key))
		at, ok := open[p]
		if !ok || sizes[p]+len(encoded) > maxRestore {
			at = len(out)
			out = append(out, restoreRequest{Partition: p, Durability: durability})
			open[p], sizes[p] = at, 0
		}
		out[at].Rows = append(out[at].Rows, encoded)
		sizes[p] += len(encoded)
	}
	return out, nil
}

// restoreAt sends rows to an owner, which is the same for all callers that restore into
// the partition while it lives. If that owner is lost before it answers, restoreAt fails.
func (s *Store) restoreAt(ctx context.Context, request restoreRequest) (restoreReply, error) {
	return job[restoreReply]{
		s: s, op: OpWrite, partition: request.Partition, order: s.serialOrder(request.Partition),
		serial:  true,
		untimed: true, // it is much larger than other writes
		local: func(ctx context.Context) (restoreReply, error) {
			return s.restoreHere(ctx, request)
		},
		remote: func(ctx context.Context, node p2p.NodeID) (reply restoreReply, err error) {
			ctx, cancel := context.WithTimeout(ctx, writeAttempt)
			defer cancel()
			err = s.call(ctx, node, protoRestore, request, &reply)
			if errors.Is(err, p2p.ErrLost) || errors.Is(err, context.DeadlineExceeded) {
				err = store.ErrUncertain
			}
			return reply, err
		},
	}.run(ctx)
}

func (s *Store) handleRestore(ctx context.Context, _ p2p.NodeID, request restoreRequest) (restoreReply, error) {
	if int(request.Partition) >= len(s.partitions) {
		return restoreReply{}, wire.ErrMalformed
	}
	return s.restoreHere(ctx, request)
}

// restoreHere coordinates the restoration of rows.
func (s *Store) restoreHere(ctx context.Context, request restoreRequest) (restoreReply, error) {
	p := request.Partition
	if !s.placement.Load().own[p] {
		return restoreReply{}, wire.ErrNotServing
	}
	// Rows that were restored through another owner must be visible here. Otherwise they
	// would get a second birth.
	if err := s.meet(ctx, p, wire.Demand{Quorum: true}); err != nil {
		return restoreReply{}, err
	}
	if err := s.awaitProof(ctx, p); err != nil {
		return restoreReply{}, err
	}
	rows, size, err := s.readBackup(request)
	if err != nil {
		return restoreReply{}, err
	}
	var reply restoreReply
	for r := (revival{rows: rows}); len(r.rows) > 0; r = r.next() {
		if err := s.reviveHere(ctx, p, r, size, request.Durability, &reply); err != nil {
			return reply, err
		}
	}
	return reply, nil
}

// reviveHere creates one birth of each row and adds the result to the reply.
func (s *Store) reviveHere(ctx context.Context, p store.Partition, r revival, size, durability int, reply *restoreReply) error {
	local := newLocalWrite(p, store.Write{}, size)
	local.revival = &r
	if err := s.submit(ctx, local); err != nil {
		return err
	}
	<-local.done
	if local.err != nil || len(local.delta.rows) == 0 {
		return local.err
	}
	receipt, err := s.waitCopies(ctx, store.Receipt{Copies: 1}, local.delivery, durability)
	reply.TooFew = reply.TooFew || errors.Is(err, store.ErrDurability)
	if reply.Copies == 0 || receipt.Copies < reply.Copies {
		reply.Copies = receipt.Copies
	}
	if r.birth == 0 {
		reply.Restored = len(local.delta.rows)
	}
	return nil
}

// readBackup decodes the rows of a request.
func (s *Store) readBackup(request restoreRequest) (rows []store.Entry, size int, err error) {
	seen := map[store.Key]bool{}
	for _, b := range request.Rows {
		k, rest, err := wire.ConsumeKey(b)
		if err != nil || s.partitionOf(k.Slot) != request.Partition || seen[k] {
			return nil, 0, wire.ErrMalformed
		}
		row, rest, err := crdt.ConsumeRow(rest)
		if err != nil || len(rest) > 0 || !row.Exists() {
			return nil, 0, wire.ErrMalformed
		}
		slices.SortFunc(row.Births, compareBirths)
		seen[k] = true
		rows = append(rows, store.Entry{Key: k, Row: row})
		size += len(b) + rowOverhead
	}
	return rows, size, nil
}

// compareBirths orders births by time, then by dot. In this order they get new dots,
// which then decide between equal times as the old ones did.
func compareBirths(a, b crdt.Birth) int {
	if c := cmp.Compare(a.Time, b.Time); c != 0 {
		return c
	}
	return a.Dot.Compare(b.Dot)
}

// revival creates one birth of each of some rows of a backup. One dot creates at most one
// birth of a row, so a row with several births takes several revivals.
type revival struct {
	rows  []store.Entry // with their births in the order of compareBirths
	birth int           // its index in each row
}

// next returns the revival of the next birth, for the rows that have one.
func (r revival) next() revival {
	later := revival{birth: r.birth + 1}
	for _, e := range r.rows {
		if len(e.Row.Births) > later.birth {
			later.rows = append(later.rows, e)
		}
	}
	return later
}

// revive applies a revival under a new dot. The delta has no rows if all births exist
// already.
func (t *txn) revive(p store.Partition, r revival) (delta, error) {
	d := delta{partition: p, dot: t.nextDot(p)}
	var newest hlc.Timestamp
	for _, e := range r.rows {
		stored, err := t.read(e.Key)
		if err != nil {
			return delta{}, err
		}
		if lacks(stored.row, e.Row, r.birth) {
			d.rows = append(d.rows, store.Entry{Key: e.Key, Row: reborn(e.Row, r.birth, d.dot)})
			newest = max(newest, e.Row.Time())
		}
	}
	if len(d.rows) == 0 {
		return delta{partition: p}, nil
	}
	t.s.clock.Observe(newest) // so that later writes get later timestamps
	d.time = t.s.clock.Now()
	t.clock = d.time
	return d, t.apply(&d)
}

// lacks reports whether a row has exactly those births of its backup that precede the
// given one. Otherwise that birth exists already, or the row has been replaced.
func lacks(stored, backup crdt.Row, birth int) bool {
	return len(stored.Births) == birth && !slices.ContainsFunc(stored.Births, func(b crdt.Birth) bool {
		return !slices.ContainsFunc(backup.Births, func(o crdt.Birth) bool { return b.Time == o.Time && bytes.Equal(b.Value, o.Value) })
	})
}

// reborn returns the change that creates a birth of a backup's row again under a new dot,
// with its fields and counters. The cells of a counter become one with their sum, since a
// dot can be that of one cell only.
func reborn(backup crdt.Row, birth int, dot causal.Dot) crdt.Row {
	old := backup.Births[birth]
	change := crdt.Row{Births: []crdt.Birth{{Dot: dot, Time: old.Time, Value: old.Value}}}
	for _, f := range backup.Fields {
		if f.Birth == old.Dot {
			change.Fields = append(change.Fields, crdt.Field{ID: f.ID, Birth: dot, Dot: dot, Time: f.Time, Value: f.Value})
		}
	}
	for _, c := range backup.Cells {
		last := len(change.Cells) - 1
		switch {
		case c.Birth != old.Dot:
		case last >= 0 && change.Cells[last].ID == c.ID:
			change.Cells[last].Value += c.Value
		default:
			change.Cells = append(change.Cells, crdt.Cell{ID: c.ID, Birth: dot, Replica: dot.Replica, Seq: dot.Seq, Value: c.Value})
		}
	}
	return change
}

// Export reads a partition as of one moment. It calls begin with the vector of the writes
// included, then row for each visible row in key order. The engine keeps that state until
// Export returns, so a slow consumer costs disk space.
//
// An owner first fetches what a majority of the owners has, if a majority can be reached.
// The export then includes every write that was acknowledged with two copies of three
// before the call. A node that is not an owner, or has not caught up, returns an error
// that wraps store.ErrUnavailable, unless asIs requests whatever it has.
func (s *Store) Export(ctx context.Context, p store.Partition, asIs bool, begin func(*causal.Vector) error, row func(store.Entry) error) error {
	place := s.placement.Load()
	switch {
	case place == nil:
		return store.ErrUnavailable
	case int(p) >= len(s.partitions):
		return fmt.Errorf("replica: partition %d: %w", p, store.ErrNotFound)
	case !asIs && !s.serves(p):
		return fmt.Errorf("replica: partition %d: %w: this node does not own it or has not caught up", p, store.ErrUnavailable)
	case !asIs:
		if err := s.consult(ctx, p, false); err != nil && !errors.Is(err, store.ErrUnavailable) {
			return err
		}
	}
	if err := begin(s.partitions[p].snapshot()); err != nil {
		return err
	}
	first, last := place.ring.Slots(p)
	return s.engine.View(func(snapshot store.Snapshot) error {
		return eachRow(snapshot, first, last, row)
	})
}

// eachRow calls visit for the visible rows in a range of slots.
func eachRow(snapshot store.Snapshot, first, last store.Slot, visit func(store.Entry) error) error {
	var failed error
	err := snapshot.Scan([]byte{spaceData}, dataPrefix(nil, first, 0), false, func(key, value []byte) bool {
		if store.Slot(binary.BigEndian.Uint16(key[1:])) > last {
			return false
		}
		var e store.Entry
		if e, failed = readEntry(key, value); failed != nil {
			return false
		}
		if e.Row.Exists() {
			failed = visit(e)
		}
		return failed == nil
	})
	return errors.Join(failed, err)
}
