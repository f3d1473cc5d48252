package stream

import (
	"encoding/binary"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/watermark"
)

// topicOf returns the topic on which a node publishes. Its name has the version of Batch.
func topicOf(node p2p.NodeID) string { return p2p.FloodTopic("changes/6/" + string(node)) }

// Part is a run of consecutive records from a Publisher's log. Positions in a log are byte offsets.
type Part struct {
	_       struct{} `cbor:",toarray"`
	Log     uint64   // identifies the log, which lasts as long as its process
	From    uint64
	Records []byte
}

func (p Part) end() uint64 { return p.From + uint64(len(p.Records)) }

// Position is how far a subscriber has applied a log. The zero value is for none.
type Position struct {
	_         struct{} `cbor:",toarray"`
	Log, Next uint64
}

// Batch is a Part that reached the end of the log at some time.
type Batch struct {
	_     struct{} `cbor:",toarray"`
	Part  Part
	Epoch uint64        // see Publisher.epoch
	At    time.Duration // on the Publisher's monotonic clock
}

// encodeBatch returns the message on a topic: a batch, followed by the source's work.
func encodeBatch(b Batch, work watermark.Update) ([]byte, error) {
	message, err := cbor.Marshal(b)
	if err != nil {
		return message, err
	}
	rest, err := cbor.Marshal(work)
	return append(message, rest...), err
}

// decodeBatch returns no work for a node that is still at cluster version 5, as one of the previous release may be
// until it has heard from this one.
func decodeBatch(message []byte) (b Batch, work *watermark.Update, err error) {
	rest, err := cbor.UnmarshalFirst(message, &b)
	if err == nil && len(rest) > 0 {
		_, err = cbor.UnmarshalFirst(rest, &work)
	}
	return b, work, err
}

// Group is the rows of one family in one slot.
type Group uint32

// GroupOf returns the group of a row.
func GroupOf(k store.Key) Group { return Group(k.Family)<<16 | Group(k.Slot) }

func (g Group) slot() store.Slot { return store.Slot(g) }

// Record is an event, and how each of its rows is published.
type Record struct {
	store.Event
	Announced []bool
}

// append encodes a record: its partition and the size of the rest, so that it can be skipped; the dot;
// and each key with a flag, followed by the row unless it is only announced.
func (r *Record) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint16(b, uint16(r.Partition))
	sizeAt, keys := len(b), wire.Packed()
	b = causal.AppendDot(append(b, 0, 0, 0, 0), r.Dot)
	for i, e := range r.Rows {
		switch {
		case r.Announced[i]:
			b = append(keys.Append(b, e.Key), 0)
		case e.Row.Exists() || !fault.SkipRemovals.IsOn():
			b = e.Row.Append(append(keys.Append(b, e.Key), 1))
		}
	}
	binary.BigEndian.PutUint32(b[sizeAt:], uint32(len(b)-sizeAt-4))
	return b
}

// cutRecord returns the partition and the body of the first record, and the records after it.
func cutRecord(b []byte) (p store.Partition, body, rest []byte, err error) {
	const header = 2 + 4
	if len(b) < header || uint64(binary.BigEndian.Uint32(b[2:])) > uint64(len(b)-header) {
		return 0, nil, nil, wire.ErrMalformed
	}
	end := header + int(binary.BigEndian.Uint32(b[2:]))
	return store.Partition(binary.BigEndian.Uint16(b)), b[header:end], b[end:], nil
}

// decode reads the body of a record into r, whose memory it reuses.
func (r *Record) decode(p store.Partition, body []byte) (err error) {
	r.Partition, r.Rows, r.Announced = p, r.Rows[:0], r.Announced[:0]
	r.Dot, body, err = causal.ConsumeDot(body)
	for keys := wire.Packed(); err == nil && len(body) > 0; {
		var e store.Entry
		if e.Key, body, err = keys.Consume(body); err != nil || len(body) == 0 {
			return wire.ErrMalformed
		}
		announced := body[0] == 0
		if body = body[1:]; !announced {
			e.Row, body, err = crdt.ConsumeRow(body)
		}
		r.Rows, r.Announced = append(r.Rows, e), append(r.Announced, announced)
	}
	return err
}
