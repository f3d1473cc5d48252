package replica

import (
	"context"
	"encoding/binary"
	"time"

	"grapevine/p2p"
	"grapevine/store/replica/internal/wire"
)

// A bundle is one message with everything that a node has queued for a peer: acknowledgements, and
// the batches of all owner sets that both belong to. Its first byte says whether a client is
// waiting for its acknowledgement. The parts follow, each prefixed with its length. A part is
// either ackMark and acknowledgements, or a batch without the name of its coordinator, which is the
// sender.
const bundlePatient, bundleAwaited = 0, 1

// bundleBytes is the size at which a bundle is full.
const bundleBytes = 256 << 10

// encodeBundle returns a bundle of the first n envelopes, at least one.
func encodeBundle(queue []envelope) (bundle []byte, n int) {
	size := 1
	for ; n < len(queue) && (n == 0 || size+len(queue[n].message) <= bundleBytes); n++ {
		size += len(queue[n].message) + binary.MaxVarintLen32
	}
	bundle = append(make([]byte, 0, size), bundlePatient)
	for _, e := range queue[:n] {
		if e.delivery == nil {
			bundle = append(binary.AppendUvarint(bundle, uint64(len(e.message))), e.message...)
			continue
		}
		if e.delivery.awaited() {
			bundle[0] = bundleAwaited
		}
		rest := e.message[2+int(e.message[1]):]
		bundle = append(append(binary.AppendUvarint(bundle, uint64(2+len(rest))), e.message[0], 0), rest...)
	}
	return bundle, n
}

// decodeBundle returns the parts of a bundle, none of which is empty. The parts alias b.
func decodeBundle(b []byte) (parts [][]byte, awaited bool, err error) {
	if len(b) == 0 || b[0] > bundleAwaited {
		return nil, false, wire.ErrMalformed
	}
	for awaited, b = b[0] == bundleAwaited, b[1:]; len(b) > 0; {
		size, rest, err := wire.ConsumeCount(b)
		if err != nil || size == 0 || size > len(rest) {
			return nil, false, wire.ErrMalformed
		}
		parts, b = append(parts, rest[:size:size]), rest[size:]
	}
	return parts, awaited, nil
}

// handleBundle decodes all batches before it queues the first, so that they share a commit.
func (ap *applier) handleBundle(ctx context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
	parts, awaited, err := decodeBundle(message)
	if err != nil {
		return nil, ap.net.malformed(from, err)
	}
	batches, bytes := make([]*batch, 0, len(parts)), int64(0)
	for _, part := range parts {
		if part[0] == ackMark {
			if _, err := ap.replicator.handleAck(ctx, from, part[1:]); err != nil {
				return nil, err
			}
			continue
		}
		b, err := decodeBatch(part, ap.partitionOf)
		if err != nil {
			return nil, ap.net.malformed(from, err)
		}
		b.coordinator, batches = from, append(batches, b)
		if bytes += b.bytes; bytes > p2p.MaxMessage { // packed keys may be far larger when decoded
			ap.applyBatches(batches, awaited)
			batches, bytes = batches[:0], 0
		}
	}
	ap.applyBatches(batches, awaited)
	return nil, nil
}

// applyBatches queues batches for the applier, which acknowledges them, without delay if a client
// is waiting. It blocks while the applier's queue is full, so that excess messages are dropped in
// transit instead of accumulating here; a push or anti-entropy delivers them later.
func (ap *applier) applyBatches(batches []*batch, awaited bool) {
	var patience time.Duration
	if !awaited {
		patience = backgroundLinger
	}
	for _, b := range batches {
		ap.net.noticeRing(b.coordinator, b.ring)
		// If the store closes, the batch is not acknowledged and will be sent again.
		_ = ap.submit(ap.ctx, &remoteBatch{batch: b, done: func(err error) {
			if err == nil {
				ap.acks.add(ackTo{b.coordinator, ap.lagsIn(b), patience}, b.number)
			}
		}})
	}
}
