package replica

import (
	"context"
	"encoding/binary"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// Wire is the highest version of any protocol between nodes. A protocol name that does not
// end in a number has version 1.
const Wire = 6

// The protocol names of this package, except membership.Protocol.
const (
	protoBundle    = "replica/bundle/4" // one-way: batches and acknowledgements, see encodeBundle
	protoWrite     = "replica/write/6"  // a write for its coordinator -> receipt
	protoWrites    = "replica/writes/4" // writes of any partitions -> which were applied
	protoPush      = "replica/push"     // batch -> nothing, when durable
	protoHold      = "replica/hold"     // batch -> nothing, when kept for the owners
	protoStopped   = "replica/stopped"  // nonce -> nothing, when it is kept
	protoStarted   = "replica/started"  // nonce -> whether it is the one that was kept
	protoSync      = "replica/sync"     // digests
	protoVecs      = "replica/vecs"     // version vectors
	protoFetch     = "replica/fetch"    // missing dots -> page
	protoSnapshot  = "replica/snapshot" // key -> page of the rows after it
	protoProgress  = "replica/progress/5"
	protoCompare   = "replica/compare"   // digests of vector and rows -> whether they are equal
	protoRead      = "replica/read"      // read on behalf of another node
	protoLookup    = "replica/lookup/2"  // keys or ranges of any partitions -> their rows or counts
	protoRenew     = "replica/renew/6"   // partitions and a position in the change stream -> the changes since, and a lease
	protoWatermark = "replica/watermark" // a time -> the work since then, and the changes that the caller lacks
	protoFill      = "replica/fill/6"    // reads of any kind -> their results, and the changes that the caller lacks
	protoDeliver   = "replica/deliver/6" // changes that a write waits for -> nothing, when they are applied
	protoFlush     = "replica/flush/4"   // row groups -> nothing, when no cache serves their old rows
	protoRestore   = "replica/restore"   // rows of a backup

	protoFlushAfter = "replica/flush/6" // as protoFlush, once the receiver has applied a write
	protoConfirm    = "replica/confirm" // reads -> nothing, when the writes of their rows are on a second disk
	protoDerived    = "replica/derived" // partitions -> how far fan-out is with their changes
)

// ackMark begins a message with acknowledgements. No batch has this version.
const ackMark = 0

// handlePush applies a batch that was sent again. The reply, sent when the batch is
// durable, is the kind of the acknowledgement.
func (ap *applier) handlePush(ctx context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
	return ap.takeBatch(ctx, from, message, false)
}

// handleHold stores a batch for owners that are slow, or that its coordinator cannot reach.
func (ap *applier) handleHold(ctx context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
	if ap.copies.hintBytes()+int64(len(message)) > maxHints {
		return nil, wire.ToRemote(store.ErrNoSpace)
	}
	return ap.takeBatch(ctx, from, message, true)
}

// takeBatch applies a batch whose sender is waiting for the reply. If hint is set, it stores the
// batch as a hint.
func (ap *applier) takeBatch(ctx context.Context, from p2p.NodeID, message []byte, hint bool) ([]byte, error) {
	b, err := decodeBatch(message, ap.partitionOf)
	if err != nil {
		return nil, ap.net.malformed(from, err)
	}
	ap.net.noticeRing(b.coordinator, b.ring)
	done := make(chan error, 1)
	work := &remoteBatch{batch: b, hint: hint, done: func(err error) { done <- err }}
	if err := ap.submit(ctx, work); err != nil {
		return nil, wire.ToRemote(err)
	}
	select {
	case err := <-done:
		if err != nil {
			return nil, wire.ToRemote(err)
		}
		return []byte{ackKind(ap.lagsIn(b))}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// lagsIn reports whether this node owns a partition in the batch but has not caught up
// with it. It then serves nothing from the copy.
func (ap *applier) lagsIn(b *batch) bool {
	for i := range b.deltas {
		if ap.copies.Lags(b.deltas[i].partition) {
			return true
		}
	}
	return false
}

// The kinds of acknowledgements.
const (
	ackCopy    = 0 // the copy of an owner that is caught up
	ackLagging = 1 // the copy of an owner that has not caught up
)

func ackKind(lags bool) byte {
	if lags {
		return ackLagging
	}
	return ackCopy
}

// ackTo is the destination of acknowledgements of one kind.
type ackTo struct {
	peer     p2p.NodeID
	lags     bool
	patience time.Duration // how long they may be delayed
}

// acks collects the numbers of batches that have become durable here, to send them to
// their coordinators in one message per commit.
// Only the applier uses it.
type acks map[ackTo][]byte

func (a acks) add(to ackTo, number uint64) {
	if a[to] == nil {
		a[to] = append(make([]byte, 0, 32), ackMark, ackKind(to.lags))
	}
	a[to] = binary.BigEndian.AppendUint64(a[to], number)
}

func (ap *applier) flushAcks() {
	for to, message := range ap.acks {
		ap.replicator.send(to.peer, envelope{message: message}, to.patience)
	}
	clear(ap.acks)
}
