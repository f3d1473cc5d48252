package replica

import (
	"context"
	"errors"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// maxPage is the maximum size of a catch-up page, measured in bytes of the receiver's engine, where
// the entry of a small dot takes several times its encoded size.
const (
	maxPage     = 192 << 10
	dotOverhead = 192 // for each dot; see also wire.RowOverhead
)

type fetchRequest struct {
	Partition store.Partition `cbor:"1,keyasint"`
	Missing   []byte          `cbor:"2,keyasint"`           // a vector of the requested dots
	Partial   bool            `cbor:"3,keyasint,omitempty"` // the sender understands fetchReply.Rest
	Skip      int             `cbor:"4,keyasint,omitempty"` // how many rows of the only dot came with earlier pages
}

// fetchReply is a page: as many of the requested dots as fit, the rows that they touched
// in their present state, and the causal context of that state. If Pruned is set, some of
// the dots are no longer logged, and a snapshot must come first.
type fetchReply struct {
	Context []byte   `cbor:"1,keyasint"`
	Rows    [][]byte `cbor:"2,keyasint"` // key, row
	Dots    [][]byte `cbor:"3,keyasint"` // dot, touched rows
	Pruned  bool     `cbor:"4,keyasint,omitempty"`
	// Rest is how many rows of the last dot are left for further pages. A write is small, but
	// the rows that it touched may have grown since.
	Rest int `cbor:"5,keyasint,omitempty"`
}

var (
	// errNoProgress ends a fetch from a peer that sends none of the dots in its vector.
	errNoProgress = errors.New("replica: the peer sent none of the missing dots")
	// errBusy is returned while the partition is fetched from another peer.
	errBusy = errors.New("replica: the partition is being fetched from another peer")
)

// fetch copies the dots in theirs that are missing here, page by page. The vector records
// the progress, so an interrupted fetch resumes where it stopped.
func (ae *antiEntropy) fetch(ctx context.Context, peer p2p.NodeID, id store.Partition, theirs *causal.Vector) error {
	p := ae.partitions[id]
	if p.missing(theirs).Empty() {
		return nil
	}
	if !p.fetching.TryLock() {
		return errBusy
	}
	defer p.fetching.Unlock()
	if err := ae.inherit(ctx, peer, id, p.missing(theirs)); err != nil {
		return err
	}
	commits := p.commits.Load()
	err := ae.fetchPages(ctx, peer, id, theirs)
	if err != nil && p.commits.Load() != commits {
		p.setSuspect(true) // rows may stay ahead of the vector, and only a repair passes those on
	}
	return err
}

// fetchPages is fetch for a caller that holds partition.fetching.
func (ae *antiEntropy) fetchPages(
	ctx context.Context, peer p2p.NodeID, id store.Partition, theirs *causal.Vector,
) error {
	p := ae.partitions[id]
	transfer := p.beginTransfer(peer, time.Now())
	defer p.endTransfer()
	_, generation := p.context()
	var last pageDot // of the previous page
	for {
		missing, skip := p.missing(theirs), 0
		if missing.Empty() {
			return nil
		}
		if last.rest > 0 {
			if !p.hasGeneration(generation) {
				return wire.ErrNotServing // the rows of the earlier pages may have been dropped
			}
			missing, skip = causal.NewVector(), len(last.touched)-last.rest
			missing.Add(last.dot)
		}
		began := time.Now()
		pg, err := ae.fetchPage(ctx, peer, id, missing, skip)
		if errors.Is(err, errPruned) {
			last = pageDot{}
			if err := ae.takeSnapshot(ctx, peer, id, transfer); err != nil {
				return err
			}
			continue
		}
		if err != nil {
			return err
		}
		if len(pg.dots) == 0 {
			return errNoProgress
		}
		last = pg.dots[len(pg.dots)-1]
		if err := ae.applier.submit(ctx, pg); err != nil {
			return err
		}
		if err := <-pg.done; err != nil {
			return err
		}
		ae.metrics.fetched.Add(float64(len(pg.dots) - min(last.rest, 1)))
		ae.metrics.fetchedBytes.Add(float64(pg.bytes))
		transfer.Add(len(pg.rows), pg.bytes)
		ae.applier.yield(ctx, began)
	}
}

// errPruned is returned for dots that a peer has applied but no longer logs.
var errPruned = errors.New("replica: a snapshot must come first")

func (ae *antiEntropy) fetchPage(
	ctx context.Context, peer p2p.NodeID, p store.Partition, missing *causal.Vector, skip int,
) (*page, error) {
	ctx, cancel := bulk.WithTimeout(ctx, syncTimeout)
	defer cancel()
	var reply fetchReply
	request := fetchRequest{Partition: p, Missing: missing.Append(nil), Partial: true, Skip: skip}
	if err := ae.net.call(ctx, peer, protoFetch, request, &reply); err != nil {
		return nil, err
	}
	if reply.Pruned {
		return nil, errPruned
	}
	pg, err := readPage(p, reply, ae.partitionOf)
	if err != nil {
		return nil, err
	}
	for i := range pg.dots {
		d := &pg.dots[i]
		if d.skip = skip; i == len(pg.dots)-1 {
			d.rest = reply.Rest
		}
		split := d.skip != 0 || d.rest != 0
		if !missing.Contains(d.dot) || split && (d.rest < 0 || d.rest >= len(d.touched)-d.skip) {
			return nil, wire.ErrMalformed // otherwise the fetch might never end
		}
	}
	return pg, nil
}

// readPage decodes a page and checks that its rows and dots belong to the partition.
func readPage(p store.Partition, reply fetchReply, partitionOf func(store.Slot) store.Partition) (*page, error) {
	pg := &page{partition: p, done: make(chan error, 1)}
	var err error
	if pg.theirs, _, err = causal.ConsumeVector(reply.Context); err != nil {
		return nil, err
	}
	if pg.rows, pg.bytes, err = readRows(p, reply.Rows, partitionOf); err != nil {
		return nil, err
	}
	for _, b := range reply.Dots {
		dot, rest, err := causal.ConsumeDot(b)
		if err != nil || !pg.theirs.Contains(dot) {
			return nil, wire.ErrMalformed
		}
		logged, err := decodeLoggedDot(dot, rest, new(wire.KeyList))
		if err != nil {
			return nil, err
		}
		for _, r := range logged.touched {
			if partitionOf(r.key.Slot) != p {
				return nil, wire.ErrMalformed
			}
		}
		pg.dots = append(pg.dots, pageDot{loggedDot: logged})
		pg.bytes += int64(len(b))
	}
	return pg, nil
}

// readRows decodes rows with their keys, all of one partition, and returns their encoded
// size.
func readRows(p store.Partition, encoded [][]byte, partitionOf func(store.Slot) store.Partition) ([]store.Entry, int64, error) {
	var rows []store.Entry
	var size int64
	for _, b := range encoded {
		size += int64(len(b))
		k, rest, err := wire.ConsumeKey(b)
		if err != nil {
			return nil, 0, err
		}
		row, _, err := crdt.ConsumeRow(rest)
		if err != nil {
			return nil, 0, err
		}
		if partitionOf(k.Slot) != p {
			return nil, 0, wire.ErrMalformed
		}
		rows = append(rows, store.Entry{Key: k, Row: row})
	}
	return rows, size, nil
}

// handleFetch collects a page. It reads the context before the rows. The context may be
// older than the rows but never newer, since a birth that is in the context but not yet
// in the rows would look removed.
func (ae *antiEntropy) handleFetch(_ context.Context, _ p2p.NodeID, request fetchRequest) (fetchReply, error) {
	if int(request.Partition) >= len(ae.partitions) || request.Skip < 0 {
		return fetchReply{}, wire.ErrMalformed
	}
	wanted, _, err := causal.ConsumeVector(request.Missing)
	if err != nil {
		return fetchReply{}, err
	}
	p := ae.partitions[request.Partition]
	if !p.record().base.Intersect(wanted).Empty() && !fault.SkipStability.IsOn() {
		return fetchReply{Pruned: true}, nil
	}
	mine, generation := p.context()
	b := pageBuilder{partition: request.Partition, mine: mine, splits: request.Partial, skip: request.Skip, sent: map[store.Key]bool{}}
	b.reply.Context = b.mine.Append(nil)
	err = ae.engine.View(func(snapshot store.Snapshot) error {
		for _, replica := range wanted.Replicas() {
			for _, r := range wanted.Ranges(replica) {
				if b.bytes > maxPage {
					return nil
				}
				if err := b.addRange(snapshot, replica, r); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err == nil && !p.hasGeneration(generation) {
		err = wire.ErrNotServing
	}
	return b.reply, err
}

type pageBuilder struct {
	partition store.Partition
	mine      *causal.Vector
	splits    bool // the rows of a dot may be spread over pages
	skip      int  // see fetchRequest.Skip
	reply     fetchReply
	sent      map[store.Key]bool // the keys in reply.Rows
	bytes     int
}

// addRange adds the dots of a range that are logged here, while the page has space.
func (b *pageBuilder) addRange(snapshot store.Snapshot, replica causal.Replica, r causal.Range) error {
	first := dotKey(b.partition, causal.Dot{Replica: replica, Seq: r.First})
	prefix := first[:len(first)-8]
	var failed error
	err := snapshot.Scan(prefix, first, false, func(key, value []byte) bool {
		_, dot, err := parseDotKey(key)
		if err == nil && (dot.Seq > r.Last || b.bytes > maxPage) {
			return false
		}
		if err == nil && b.mine.Contains(dot) {
			err = b.addDot(snapshot, dot, value)
		}
		failed = err
		return err == nil
	})
	if err == nil {
		err = failed
	}
	return err
}

func (b *pageBuilder) addDot(snapshot store.Snapshot, dot causal.Dot, value []byte) error {
	logged, err := decodeLoggedDot(dot, value, wire.Packed())
	if err != nil {
		return err
	}
	size := 0
	for i, r := range logged.touched {
		if i < b.skip || b.sent[r.key] {
			continue
		}
		if b.splits && size > store.MaxWrite { // more than maxPage, so this dot ends the page
			b.reply.Rest = len(logged.touched) - i
			break
		}
		row, _, err := readRow(snapshot, r.key)
		if err != nil {
			return err
		}
		encoded := row.Append(wire.AppendKey(nil, r.key))
		b.sent[r.key] = true
		b.reply.Rows = append(b.reply.Rows, encoded)
		b.bytes += len(encoded) + wire.RowOverhead
		size += len(encoded)
	}
	entry := logged.append(causal.AppendDot(nil, dot), new(wire.KeyList))
	b.bytes += 2*len(entry) + dotOverhead // in the log of dots and in the change log
	b.reply.Dots = append(b.reply.Dots, entry)
	return nil
}
