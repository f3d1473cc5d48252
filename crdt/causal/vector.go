package causal

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// Vector is a version vector with exceptions: for every replica, it holds exactly the
// sequence numbers that have been seen. The set of dots only grows, so a Vector is itself
// a CRDT under Merge. The zero Vector is empty. A Vector is not safe for concurrent use.
type Vector struct {
	seen []history // ascending by replica
}

// history is the non-empty set of sequence numbers seen from one replica.
type history struct {
	replica Replica
	Ranges
}

// NewVector returns an empty vector.
func NewVector() *Vector { return new(Vector) }

func (v *Vector) search(replica Replica) (int, bool) {
	return slices.BinarySearchFunc(v.seen, replica, func(h history, r Replica) int { return cmp.Compare(h.replica, r) })
}

// Ranges returns the sequence numbers seen of a replica. The caller must not modify them.
func (v *Vector) Ranges(replica Replica) Ranges {
	if i, found := v.search(replica); found {
		return v.seen[i].Ranges
	}
	return nil
}

// Contains reports whether d has been seen.
func (v *Vector) Contains(d Dot) bool { return v.Ranges(d.Replica).Contains(d.Seq) }

// Add records that d has been seen.
func (v *Vector) Add(d Dot) { v.AddRange(d.Replica, Range{d.Seq, d.Seq}) }

// AddRange records that all sequence numbers in r of a replica have been seen.
func (v *Vector) AddRange(replica Replica, r Range) {
	i, found := v.search(replica)
	if !found {
		v.seen = slices.Insert(v.seen, i, history{replica, v.spare()})
	}
	v.seen[i].Ranges = v.seen[i].Add(r)
}

// Clear removes all dots but keeps their memory for reuse. It invalidates all results of Ranges.
func (v *Vector) Clear() { v.seen = v.seen[:0] }

// spare returns reusable memory that Clear left beyond the last replica, if any.
func (v *Vector) spare() Ranges {
	if n := len(v.seen); n < cap(v.seen) {
		return v.seen[:n+1][n].Ranges[:0]
	}
	return nil
}

// Merge adds all dots of o to v.
func (v *Vector) Merge(o *Vector) {
	for _, h := range o.seen {
		for _, r := range h.Ranges {
			v.AddRange(h.replica, r)
		}
	}
}

// Max returns the highest sequence number seen of a replica, 0 if there is none.
func (v *Vector) Max(replica Replica) uint64 {
	rs := v.Ranges(replica)
	if len(rs) == 0 {
		return 0
	}
	return rs[len(rs)-1].Last
}

// Missing returns the dots that o has seen and v has not.
func (v *Vector) Missing(o *Vector) *Vector {
	missing := NewVector()
	for _, theirs := range o.seen {
		if rs := theirs.Subtract(v.Ranges(theirs.replica)); len(rs) > 0 {
			missing.seen = append(missing.seen, history{theirs.replica, rs})
		}
	}
	return missing
}

// Intersect returns the dots that both v and o have seen.
func (v *Vector) Intersect(o *Vector) *Vector { return o.Missing(v).Missing(v) }

// Empty reports whether v contains no dots.
func (v *Vector) Empty() bool { return len(v.seen) == 0 }

// Len returns the number of dots seen.
func (v *Vector) Len() uint64 {
	var n uint64
	for _, h := range v.seen {
		n += h.Len()
	}
	return n
}

// Covers reports whether v has seen everything that o has.
func (v *Vector) Covers(o *Vector) bool {
	return !slices.ContainsFunc(o.seen, func(h history) bool { return len(h.Subtract(v.Ranges(h.replica))) > 0 })
}

// Clone returns an independent copy.
func (v *Vector) Clone() *Vector {
	c := &Vector{slices.Clone(v.seen)}
	for i, h := range c.seen {
		c.seen[i].Ranges = slices.Clone(h.Ranges)
	}
	return c
}

// Replicas returns the replicas of which v contains dots, ascending.
func (v *Vector) Replicas() (replicas []Replica) {
	for _, h := range v.seen {
		replicas = append(replicas, h.replica)
	}
	return replicas
}

// Append appends the encoding of v. Equal vectors have equal encodings.
func (v *Vector) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(v.seen)))
	for _, h := range v.seen {
		b = binary.BigEndian.AppendUint64(b, uint64(h.replica))
		b = appendRanges(b, h.Ranges)
	}
	return b
}

// ConsumeVector reads a vector from the front of b and returns the rest.
func ConsumeVector(b []byte) (*Vector, []byte, error) {
	count, n := binary.Uvarint(b)
	if n <= 0 || count > uint64(len(b)) {
		return nil, nil, ErrMalformed
	}
	b = b[n:]
	v := NewVector()
	var previous Replica
	for range count {
		if len(b) < 8 {
			return nil, nil, ErrMalformed
		}
		replica := Replica(binary.BigEndian.Uint64(b))
		rs, rest, err := consumeRanges(b[8:])
		if err != nil {
			return nil, nil, err
		}
		if replica <= previous || len(rs) == 0 {
			return nil, nil, ErrMalformed
		}
		v.seen, previous, b = append(v.seen, history{replica, rs}), replica, rest
	}
	return v, b, nil
}
