package ring

import (
	"encoding/binary"
	"errors"
	"math"

	"grapevine/crdt/causal"
	"grapevine/p2p"
)

// ErrMalformed is returned for bytes that are not an encoded view.
var ErrMalformed = errors.New("ring: malformed view")

// ErrLater is returned for a view encoded by a later build.
var ErrLater = errors.New("ring: view uses a newer encoding")

// Limits of a view. The encoding of the largest view is smaller than p2p.MaxMessage.
const (
	MaxMembers   = 4096 // including Gone members
	MaxNode      = 128  // bytes of a NodeID
	MaxZone      = 64   // bytes
	MaxClusterID = 64   // bytes
	MaxCopies    = 15

	maxPartitionBits = 16
)

// The first byte of an encoding is its version. A view without steps has the first, which earlier builds read too.
const (
	withoutSteps = 1
	withSteps    = 2
)

func (v *View) version() byte {
	hasSteps := v.copies.step > 0
	for _, m := range v.members {
		hasSteps = hasSteps || m.Step > 0
	}
	if hasSteps {
		return withSteps
	}
	return withoutSteps
}

// Append appends the encoding of v. Equal views have equal encodings.
func (v *View) Append(b []byte) []byte {
	version := v.version()
	b = append(b, version)
	b = appendString(b, v.cluster.ID)
	b = append(b, v.cluster.PartitionBits, byte(v.cluster.Copies))
	if version == withSteps {
		b = append(binary.AppendUvarint(b, uint64(v.copies.step)), byte(v.copies.next))
	}
	b = binary.AppendUvarint(b, uint64(len(v.members)))
	for _, m := range v.Members() {
		b = appendString(b, string(m.Node))
		b = binary.BigEndian.AppendUint64(b, uint64(m.Replica))
		b = append(b, byte(m.State))
		b = binary.AppendUvarint(b, uint64(m.Weight))
		b = appendString(b, m.Zone)
		b = binary.AppendUvarint(b, m.Epoch)
		if version == withSteps {
			b = append(binary.AppendUvarint(b, uint64(m.Step)), flag(m.Changing))
			b = appendString(binary.AppendUvarint(b, uint64(m.Next.Weight)), m.Next.Zone)
		}
	}
	return b
}

func flag(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// ConsumeView reads a view from the front of b and returns the rest. It returns
// ErrMalformed for anything that Append does not write, and ErrLater for a later version
// of the encoding.
func ConsumeView(b []byte) (*View, []byte, error) {
	d := decoder{rest: b}
	version := d.byte()
	if version > withSteps {
		return nil, nil, ErrLater
	}
	c := Cluster{ID: d.string(MaxClusterID), PartitionBits: d.byte(), Copies: int(d.byte())}
	v := NewView(c)
	if version == withSteps {
		v.copies = copiesChange{uint32(d.uvarint(math.MaxUint32)), int(d.uvarint(MaxCopies))}
	}
	count := d.uvarint(MaxMembers)
	if d.failed || c != c.normal() || v.copies.step == 0 && v.copies.next != 0 {
		return nil, nil, ErrMalformed
	}
	var previous p2p.NodeID
	for range count {
		m := d.member()
		if version == withSteps {
			m.Step, m.Changing = uint32(d.uvarint(math.MaxUint32)), d.uvarint(1) == 1
			m.Next = Role{uint32(d.uvarint(math.MaxUint32)), d.string(MaxZone)}
		}
		if d.failed || !m.valid() || m.Node <= previous {
			return nil, nil, ErrMalformed
		}
		v.members[m.Node], previous = m, m.Node
	}
	if version != v.version() {
		return nil, nil, ErrMalformed
	}
	return v, d.rest, nil
}

func appendString(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

// decoder reads values in sequence. After a failure it returns zero values.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) fail() { d.failed, d.rest = true, nil }

func (d *decoder) member() Member {
	return Member{
		Node:    p2p.NodeID(d.string(MaxNode)),
		Replica: causal.Replica(d.uint64()),
		State:   State(d.byte()),
		Weight:  uint32(d.uvarint(math.MaxUint32)),
		Zone:    d.string(MaxZone),
		Epoch:   d.uvarint(math.MaxUint64),
	}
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

func (d *decoder) uint64() uint64 {
	if len(d.rest) < 8 {
		d.fail()
		return 0
	}
	v := binary.BigEndian.Uint64(d.rest)
	d.rest = d.rest[8:]
	return v
}

func (d *decoder) uvarint(most uint64) uint64 {
	v, n := binary.Uvarint(d.rest)
	if n <= 0 || v > most {
		d.fail()
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

func (d *decoder) string(most uint64) string {
	n := d.uvarint(most)
	if n > uint64(len(d.rest)) {
		d.fail()
		return ""
	}
	s := string(d.rest[:n])
	d.rest = d.rest[n:]
	return s
}
