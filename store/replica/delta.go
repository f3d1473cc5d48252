package replica

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// delta is one write as it is sent to other nodes: its changes to rows of one partition,
// under one dot.
type delta struct {
	partition store.Partition // of all rows; not encoded
	dot       causal.Dot
	time      hlc.Timestamp
	rows      []store.Entry // changes, in the sense of crdt.Row
	// containers are encoded after the rows: see containersOf.
	containers []store.Entry
}

// append encodes a delta. A byte before each row says whether the row is omitted because it equals
// the previous one, which is the case for new rows without a value.
func (d *delta) append(b []byte, keys *wire.KeyList) []byte {
	b = causal.AppendDot(b, d.dot)
	b = binary.BigEndian.AppendUint64(b, uint64(d.time))
	b = binary.AppendUvarint(b, uint64(len(d.rows)+len(d.containers)))
	var before []byte
	for _, e := range d.rows {
		b = append(keys.Append(b, e.Key), rowFollows)
		at := len(b)
		if b = e.Row.Append(b); bytes.Equal(b[at:], before) {
			b = append(b[:at-1], rowRepeats)
		} else {
			before = b[at:]
		}
	}
	for _, e := range d.containers {
		b = e.Row.Append(append(keys.Append(b, e.Key), containerFollows))
	}
	return b
}

const rowFollows, rowRepeats, containerFollows = 0, 1, 2

// touched is the per-row part of an entry in the log of dots: the row's key and the births that the
// write ended in it. A write that only set the row's RemovedAt lists its own dot there.
type touched struct {
	key   store.Key
	ended []causal.Dot
}

// touched appends the log entries for the delta's rows and containers. The coordinator has made sure
// that the keys are distinct.
func (d *delta) touched(rows []touched) []touched {
	for _, e := range d.rows {
		ended := e.Row.Removed
		if e.Row.RemovedAt != 0 && len(ended) == 0 {
			ended = []causal.Dot{d.dot}
		}
		rows = append(rows, touched{e.Key, ended})
	}
	for _, e := range d.containers {
		rows = append(rows, touched{key: e.Key})
	}
	return rows
}

// loggedDot is an entry of the log of dots.
type loggedDot struct {
	dot     causal.Dot
	touched []touched
	// switchedOnAt is the time of the write if it put a Switched row, and otherwise 0.
	switchedOnAt hlc.Timestamp
}

// append encodes the entry without its dot. Earlier releases neither write nor read the time.
func (d loggedDot) append(b []byte, keys *wire.KeyList) []byte {
	if b = appendTouched(b, keys, d.touched); d.switchedOnAt == 0 {
		return b
	}
	return binary.BigEndian.AppendUint64(b, uint64(d.switchedOnAt))
}

func decodeLoggedDot(dot causal.Dot, b []byte, keys *wire.KeyList) (loggedDot, error) {
	d := loggedDot{dot: dot}
	rest, err := eachTouched(b, func(key []byte, ended []causal.Dot) error {
		k, _, err := keys.Consume(key)
		d.touched = append(d.touched, touched{k, ended})
		return err
	})
	if len(rest) >= 8 {
		d.switchedOnAt = hlc.Timestamp(binary.BigEndian.Uint64(rest))
	}
	return d, err
}

func appendTouched(b []byte, keys *wire.KeyList, rows []touched) []byte {
	b = binary.AppendUvarint(b, uint64(len(rows)))
	for _, r := range rows {
		b = keys.Append(b, r.key)
		b = binary.AppendUvarint(b, uint64(len(r.ended)))
		for _, d := range r.ended {
			b = causal.AppendDot(b, d)
		}
	}
	return b
}

func consumeTouched(b []byte, keys *wire.KeyList) ([]touched, error) {
	d, err := decodeLoggedDot(causal.Dot{}, b, keys)
	return d.touched, err
}

// eachTouched visits the rows of a log entry, whose keys it leaves encoded.
func eachTouched(b []byte, visit func(key []byte, ended []causal.Dot) error) (rest []byte, _ error) {
	count, b, err := wire.ConsumeCount(b)
	if err != nil {
		return nil, err
	}
	for range count {
		key := b
		if _, _, _, b, err = wire.CutKey(b); err != nil {
			return nil, err
		}
		var n int
		if n, b, err = wire.ConsumeCount(b); err != nil {
			return nil, err
		}
		var ended []causal.Dot
		for range n {
			var d causal.Dot
			if d, b, err = causal.ConsumeDot(b); err != nil {
				return nil, err
			}
			ended = append(ended, d)
		}
		if err := visit(key, ended); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// deltas decodes the deltas of a batch.
type deltas struct {
	partitionOf func(store.Slot) store.Partition
	keys        wire.KeyList
	bytes       int // unpacked size of the keys and rows so far
}

// consume decodes a delta. It rejects input that no coordinator sends: rows of several partitions,
// births and fields with the dot of another write, or an unpacked size above the message limit.
func (ds *deltas) consume(b []byte) (d delta, rest []byte, err error) {
	if d.dot, b, err = causal.ConsumeDot(b); err != nil || d.dot.Replica == 0 || d.dot.Seq == 0 || len(b) < 8 {
		return d, nil, wire.ErrMalformed
	}
	d.time, b = hlc.Timestamp(binary.BigEndian.Uint64(b)), b[8:]
	count, b, err := wire.ConsumeCount(b)
	if err != nil || count == 0 {
		return d, nil, wire.ErrMalformed
	}
	d.rows = make([]store.Entry, 0, min(count, len(b)/16))
	var e store.Entry
	var encoded []byte // of e.Row
	for range count {
		if e.Key, b, err = ds.keys.Consume(b); err != nil {
			return d, nil, err
		}
		if ds.keys.Packs && len(b) > 0 && b[0] == containerFollows {
			if b, err = ds.consumeContainer(&d, e.Key, b[1:]); err != nil {
				return d, nil, err
			}
			continue
		}
		repeats := false
		if ds.keys.Packs {
			if len(b) == 0 || b[0] > rowRepeats || d.containers != nil {
				return d, nil, wire.ErrMalformed
			}
			repeats, b = b[0] == rowRepeats, b[1:]
		} else if encoded != nil {
			b, repeats = bytes.CutPrefix(b, encoded)
		}
		if !repeats || encoded == nil {
			if e.Row, rest, err = crdt.ConsumeRow(b); err != nil || repeats || !d.made(e.Row) {
				return d, nil, cmp.Or(err, wire.ErrMalformed)
			}
			encoded, b = b[:len(b)-len(rest)], rest
		}
		p := ds.partitionOf(e.Key.Slot)
		if ds.bytes += len(e.Key.Sort) + len(encoded); ds.bytes > p2p.MaxMessage || len(d.rows) > 0 && p != d.partition {
			return d, nil, wire.ErrMalformed
		}
		d.partition = p
		d.rows = append(d.rows, e)
	}
	return d, b, nil
}

// consumeContainer adds a container to a delta whose rows have been decoded.
func (ds *deltas) consumeContainer(d *delta, k store.Key, b []byte) (rest []byte, _ error) {
	row, rest, err := crdt.ConsumeRow(b)
	ds.bytes += len(k.Sort) + len(b) - len(rest)
	fits := len(d.rows) > 0 && ds.partitionOf(k.Slot) == d.partition && ds.bytes <= p2p.MaxMessage
	if err != nil || !fits || !isBare(row) {
		return nil, cmp.Or(err, wire.ErrMalformed)
	}
	d.containers = append(d.containers, store.Entry{Key: k, Row: row})
	return rest, nil
}

// made reports whether everything that a row adds has the delta's own dot.
func (d *delta) made(r crdt.Row) bool {
	for _, birth := range r.Births {
		if birth.Dot != d.dot {
			return false
		}
	}
	for _, f := range r.Fields {
		if f.Dot != d.dot {
			return false
		}
	}
	return true
}

// batch is the unit of publication and acknowledgement: deltas from one coordinator to
// one owner set.
type batch struct {
	coordinator p2p.NodeID
	number      uint64 // unique for the coordinator
	ring        uint64 // digest of the coordinator's ring view
	deltas      []delta
	bytes       int64 // size of the keys and rows; set by decoding
}

// The first byte of an encoded batch. Plain batches are only read: see previous.go.
const plainBatch, packedBatch = 1, 2

func (b *batch) append(out []byte) []byte {
	keys := wire.KeyList{Packs: true}
	out = append(out, packedBatch, byte(len(b.coordinator)))
	out = append(out, b.coordinator...)
	out = binary.BigEndian.AppendUint64(out, b.number)
	out = binary.BigEndian.AppendUint64(out, b.ring)
	out = binary.AppendUvarint(out, uint64(len(b.deltas)))
	for i := range b.deltas {
		out = b.deltas[i].append(out, &keys)
	}
	return out
}

// decodeBatch decodes a whole message. The batch aliases it.
func decodeBatch(b []byte, partitionOf func(store.Slot) store.Partition) (*batch, error) {
	if len(b) > 0 && b[0] > packedBatch {
		return nil, errNewerVersion
	}
	if len(b) < 2 || b[0] < plainBatch || len(b) < 2+int(b[1])+16 {
		return nil, wire.ErrMalformed
	}
	ds := deltas{partitionOf: partitionOf, keys: wire.KeyList{Packs: b[0] == packedBatch}}
	id, b := b[2:2+int(b[1])], b[2+int(b[1]):]
	out := &batch{
		coordinator: p2p.NodeID(id),
		number:      binary.BigEndian.Uint64(b),
		ring:        binary.BigEndian.Uint64(b[8:]),
	}
	count, b, err := wire.ConsumeCount(b[16:])
	if err != nil {
		return nil, err
	}
	out.deltas = make([]delta, 0, min(count, len(b)/64))
	for range count {
		var d delta
		if d, b, err = ds.consume(b); err != nil {
			return nil, err
		}
		out.deltas = append(out.deltas, d)
	}
	if len(b) != 0 {
		return nil, wire.ErrMalformed
	}
	out.bytes = int64(ds.bytes)
	return out, nil
}
