package crdt

import (
	"encoding/binary"
	"errors"
	"slices"

	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
)

// ErrMalformed is returned for bytes that are not an encoded row.
var ErrMalformed = errors.New("crdt: malformed row")

// Append appends the encoding of r. Equal rows have equal encodings: replicas compare
// their state byte by byte. RemovedAt precedes Removed, as a dot of replica 0, which no write has.
func (r Row) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(r.Births)))
	for _, birth := range r.Births {
		b = causal.AppendDot(b, birth.Dot)
		b = binary.BigEndian.AppendUint64(b, uint64(birth.Time))
		b = appendBytes(b, birth.Value)
	}
	b = binary.AppendUvarint(b, uint64(len(r.Fields)))
	for _, f := range r.Fields {
		b = append(b, f.ID)
		b = causal.AppendDot(b, f.Birth)
		b = causal.AppendDot(b, f.Dot)
		b = binary.BigEndian.AppendUint64(b, uint64(f.Time))
		b = appendBytes(b, f.Value)
	}
	if r.RemovedAt == 0 {
		b = binary.AppendUvarint(b, uint64(len(r.Removed)))
	} else {
		b = causal.AppendDot(binary.AppendUvarint(b, uint64(len(r.Removed)+1)), causal.Dot{Seq: uint64(r.RemovedAt)})
	}
	for _, d := range r.Removed {
		b = causal.AppendDot(b, d)
	}
	return b
}

// EncodedExists reports whether an encoded row exists, without decoding all of it.
func EncodedExists(b []byte) (bool, error) {
	births, n := binary.Uvarint(b)
	if n <= 0 {
		return false, ErrMalformed
	}
	return births != 0, nil
}

// ConsumeRow reads a row from the front of b and returns the rest. The row's
// values alias b.
func ConsumeRow(b []byte) (Row, []byte, error) {
	d := decoder{rest: b}
	var r Row
	for n := d.count(); n > 0 && !d.failed; n-- {
		r.Births = append(r.Births, Birth{Dot: d.dot(), Time: d.time(), Value: d.bytes()})
	}
	for n := d.count(); n > 0 && !d.failed; n-- {
		r.Fields = append(r.Fields, Field{ID: d.byte(), Birth: d.dot(), Dot: d.dot(), Time: d.time(), Value: d.bytes()})
	}
	for n := d.count(); n > 0 && !d.failed; n-- {
		switch dot := d.dot(); {
		case dot.Replica != 0:
			r.Removed = append(r.Removed, dot)
		case dot.Seq != 0 && r.RemovedAt == 0 && r.Removed == nil:
			r.RemovedAt = hlc.Timestamp(dot.Seq)
		default:
			d.fail()
		}
	}
	if d.failed || !r.ordered() || slices.ContainsFunc(r.Births, r.ends) {
		return Row{}, nil, ErrMalformed
	}
	return r, d.rest, nil
}

// ordered reports whether r's slices are strictly ascending. Binary search and the
// uniqueness of the encoding rely on it.
func (r Row) ordered() bool {
	return ascends(r.Births, func(a, b Birth) int { return a.Dot.Compare(b.Dot) }) &&
		ascends(r.Fields, Field.compareSlot) &&
		ascends(r.Removed, causal.Dot.Compare)
}

func ascends[T any](vs []T, compare func(T, T) int) bool {
	for i := 1; i < len(vs); i++ {
		if compare(vs[i-1], vs[i]) >= 0 {
			return false
		}
	}
	return true
}

func appendBytes(b, v []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(v)))
	return append(b, v...)
}

// decoder reads values in sequence. After a failure it returns zero values.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) fail() { d.failed, d.rest = true, nil }

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.rest)
	if n <= 0 {
		d.fail()
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

// count reads a number of elements, or fails if the rest of the input is too short
// for them: each element takes at least one byte.
func (d *decoder) count() uint64 {
	n := d.uvarint()
	if n > uint64(len(d.rest)) {
		d.fail()
		return 0
	}
	return n
}

func (d *decoder) byte() byte {
	if len(d.rest) < 1 {
		d.fail()
		return 0
	}
	v := d.rest[0]
	d.rest = d.rest[1:]
	return v
}

func (d *decoder) time() hlc.Timestamp {
	if len(d.rest) < 8 {
		d.fail()
		return 0
	}
	v := binary.BigEndian.Uint64(d.rest)
	d.rest = d.rest[8:]
	return hlc.Timestamp(v)
}

func (d *decoder) dot() causal.Dot {
	dot, rest, err := causal.ConsumeDot(d.rest)
	if err != nil {
		d.fail()
		return causal.Dot{}
	}
	d.rest = rest
	return dot
}

func (d *decoder) bytes() []byte {
	n := d.count()
	if d.failed || n == 0 {
		return nil
	}
	v := d.rest[:n:n]
	d.rest = d.rest[n:]
	return v
}
