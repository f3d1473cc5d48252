package replica

import (
	"bytes"
	"encoding/binary"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/store"
)

// delta is one write as it is sent to other nodes: its changes to rows of one partition,
// under one dot.
type delta struct {
	partition store.Partition // of all rows; not encoded
	dot       causal.Dot
	time      hlc.Timestamp
	rows      []store.Entry // changes, in the sense of crdt.Row
}

func (d *delta) append(b []byte) []byte {
	b = causal.AppendDot(b, d.dot)
	b = binary.BigEndian.AppendUint64(b, uint64(d.time))
	b = binary.AppendUvarint(b, uint64(len(d.rows)))
	for _, e := range d.rows {
		b = appendKey(b, e.Key)
		b = e.Row.Append(b)
	}
	return b
}

// touched is what the log of dots keeps of a write for each row: its key and the births
// that the write ended in it.
type touched struct {
	key   store.Key
	ended []causal.Dot
}

// touched appends the log entries for the delta's rows. The coordinator has made sure
// that the keys are distinct.
func (d *delta) touched(rows []touched) []touched {
	for _, e := range d.rows {
		rows = append(rows, touched{e.Key, e.Row.Removed})
	}
	return rows
}

func appendTouched(b []byte, keys *keyList, rows []touched) []byte {
	b = binary.AppendUvarint(b, uint64(len(rows)))
	for _, r := range rows {
		b = keys.append(b, r.key)
		b = binary.AppendUvarint(b, uint64(len(r.ended)))
		for _, d := range r.ended {
			b = causal.AppendDot(b, d)
		}
	}
	return b
}

func consumeTouched(b []byte, keys *keyList) (rows []touched, err error) {
	err = eachTouched(b, func(key []byte, ended []causal.Dot) error {
		k, _, err := keys.consume(key)
		rows = append(rows, touched{k, ended})
		return err
	})
	return rows, err
}

// eachTouched visits the rows of a log entry, whose keys it leaves encoded.
func eachTouched(b []byte, visit func(key []byte, ended []causal.Dot) error) error {
	count, b, err := consumeCount(b)
	if err != nil {
		return err
	}
	for range count {
		key := b
		if _, _, _, b, err = cutKey(b); err != nil {
			return err
		}
		var n int
		if n, b, err = consumeCount(b); err != nil {
			return err
		}
		var ended []causal.Dot
		for range n {
			var d causal.Dot
			if d, b, err = causal.ConsumeDot(b); err != nil {
				return err
			}
			ended = append(ended, d)
		}
		if err := visit(key, ended); err != nil {
			return err
		}
	}
	return nil
}

// consumeDelta decodes a delta. It refuses what no coordinator sends: rows of several
// partitions, or births and fields under the dot of another write.
func consumeDelta(b []byte, sorts *texts, partitionOf func(store.Slot) store.Partition) (delta, []byte, error) {
	var d delta
	var err error
	if d.dot, b, err = causal.ConsumeDot(b); err != nil || d.dot.Replica == 0 || d.dot.Seq == 0 || len(b) < 8 {
		return d, nil, errMalformed
	}
	d.time, b = hlc.Timestamp(binary.BigEndian.Uint64(b)), b[8:]
	count, b, err := consumeCount(b)
	if err != nil || count == 0 {
		return d, nil, errMalformed
	}
	d.rows = make([]store.Entry, 0, min(count, len(b)/32))
	var e store.Entry
	var encoded []byte // of e.Row; new rows without a value are all the same
	for i := range count {
		if e.Key, b, err = sorts.consumeKey(b); err != nil {
			return d, nil, err
		}
		if i == 0 || !bytes.HasPrefix(b, encoded) {
			var rest []byte
			if e.Row, rest, err = crdt.ConsumeRow(b); err != nil {
				return d, nil, err
			}
			if !d.made(e.Row) {
				return d, nil, errMalformed
			}
			encoded = b[:len(b)-len(rest)]
		}
		b = b[len(encoded):]
		p := partitionOf(e.Key.Slot)
		if i > 0 && p != d.partition {
			return d, nil, errMalformed
		}
		d.partition = p
		d.rows = append(d.rows, e)
	}
	return d, b, nil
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
	for _, c := range r.Cells {
		if (causal.Dot{Replica: c.Replica, Seq: c.Seq}) != d.dot {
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
}

// batchVersion is the first byte of an encoded batch.
const batchVersion = 1

func (b *batch) encode() []byte {
	size := 128
	for i := range b.deltas {
		for _, e := range b.deltas[i].rows {
			size += len(e.Key.Sort) + valueBytes(e.Row) + 48
		}
	}
	out := append(make([]byte, 0, size), batchVersion, byte(len(b.coordinator)))
	out = append(out, b.coordinator...)
	out = binary.BigEndian.AppendUint64(out, b.number)
	out = binary.BigEndian.AppendUint64(out, b.ring)
	out = binary.AppendUvarint(out, uint64(len(b.deltas)))
	for i := range b.deltas {
		out = b.deltas[i].append(out)
	}
	return out
}

// decodeBatch decodes a whole message. The batch aliases it.
func decodeBatch(b []byte, partitionOf func(store.Slot) store.Partition) (*batch, error) {
	if len(b) > 0 && b[0] > batchVersion {
		return nil, errLater
	}
	if len(b) < 2 || b[0] != batchVersion || len(b) < 2+int(b[1])+16 {
		return nil, errMalformed
	}
	id, b := b[2:2+int(b[1])], b[2+int(b[1]):]
	out := &batch{
		coordinator: p2p.NodeID(id),
		number:      binary.BigEndian.Uint64(b),
		ring:        binary.BigEndian.Uint64(b[8:]),
	}
	count, b, err := consumeCount(b[16:])
	if err != nil {
		return nil, err
	}
	out.deltas = make([]delta, 0, min(count, len(b)/64))
	var sorts texts
	for range count {
		var d delta
		if d, b, err = consumeDelta(b, &sorts, partitionOf); err != nil {
			return nil, err
		}
		out.deltas = append(out.deltas, d)
	}
	if len(b) != 0 {
		return nil, errMalformed
	}
	return out, nil
}
