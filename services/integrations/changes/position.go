package changes

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/zeebo/xxh3"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// ErrCursor is returned for a cursor that no node issued.
var ErrCursor = errors.New("changes: invalid change feed cursor")

// mark is a reader's progress in one partition.
type mark struct {
	// delivered holds the writes whose changes the reader has fully received. It is nil if the
	// reader has nothing of the partition.
	delivered *causal.Vector
	// shown holds the writes that the reader may have seen in part: those in delivered, and later
	// ones already reflected in objects that it received. Nil means the same as delivered.
	shown *causal.Vector
	// after, if not zero, is the last row delivered of a snapshot in progress. delivered then holds
	// the writes before that snapshot.
	after store.Key
	// resync requests a snapshot that replaces the reader's data.
	resync bool
	// now requests only writes from now on.
	now bool
	// none means that another reader in the group follows the partition.
	none bool
	// past, if not nil, stands for the part of delivered that the cursor omitted.
	past *past
}

// past is a digest of a vector's entries for some replicas. An owner with the same entries can
// restore them.
type past struct {
	of     []causal.Replica // ascending; the same for all marks of a position
	digest uint64
}

// fresh reports whether the reader needs a snapshot from the start.
func (m mark) fresh() bool { return m.delivered == nil || m.resync }

// copying reports whether a snapshot must be started or continued.
func (m mark) copying() bool { return m.fresh() || m.after != store.Key{} }

// seen returns the writes that a host must have to continue the feed.
func (m mark) seen() *causal.Vector {
	switch {
	case m.fresh():
		return causal.NewVector()
	case m.shown != nil:
		return m.shown
	}
	return m.delivered
}

// position is a reader's progress, by partition.
type position []mark

const (
	positionVersion = 1
	// maxCursor is the maximum length of a cursor's text. Servers accept URLs and headers of up to
	// 32 KiB.
	maxCursor = 24 << 10
)

// The flags of an encoded mark. A mark with the same replicas as the previous one, in the same
// order, omits the replicas and has only numbers.
const (
	hasDelivered byte = 1 << iota
	hasShown
	hasAfter
	isResync
	isNow
	hasPast
	sameReplicas
	isNone
)

// append encodes a position: the list of replicas, then the marks, which refer to replicas by
// number.
func (ps position) append(b []byte) []byte {
	var known, gone []causal.Replica
	for _, m := range ps {
		if m.past != nil {
			gone = m.past.of
		}
		for _, v := range []*causal.Vector{m.delivered, m.shown} {
			if v != nil {
				known = append(known, v.Replicas()...)
			}
		}
	}
	slices.Sort(known)
	known = slices.Compact(known)
	b = append(b, positionVersion)
	for _, some := range [][]causal.Replica{known, gone} {
		b = binary.AppendUvarint(b, uint64(len(some)))
		for _, r := range some {
			b = binary.BigEndian.AppendUint64(b, uint64(r))
		}
	}
	b = binary.AppendUvarint(b, uint64(len(ps)))
	var before []causal.Replica
	for _, m := range ps {
		var replicas []causal.Replica
		flags := byte(0)
		if m.delivered != nil {
			replicas = m.delivered.Replicas()
			flags |= hasDelivered
			if slices.Equal(replicas, before) {
				flags |= sameReplicas
			}
		}
		if m.shown != nil {
			flags |= hasShown
		}
		if m.after != (store.Key{}) {
			flags |= hasAfter
		}
		if m.resync {
			flags |= isResync
		}
		if m.now {
			flags |= isNow
		}
		if m.past != nil {
			flags |= hasPast
		}
		if m.none {
			flags |= isNone
		}
		b = append(b, flags)
		if m.past != nil {
			b = binary.BigEndian.AppendUint64(b, m.past.digest)
		}
		if m.delivered != nil {
			b = appendVector(b, m.delivered, replicas, known, flags&sameReplicas != 0)
			before = replicas
		}
		if m.shown != nil {
			b = appendVector(b, m.shown, m.shown.Replicas(), known, false)
		}
		if m.after != (store.Key{}) {
			b = binary.BigEndian.AppendUint16(b, uint16(m.after.Slot))
			b = binary.AppendUvarint(append(b, byte(m.after.Family)), uint64(len(m.after.Sort)))
			b = append(b, m.after.Sort...)
		}
	}
	return b
}

// appendVector encodes a vector. A replica whose writes have no gaps, which is the usual case,
// takes one number.
func appendVector(b []byte, v *causal.Vector, replicas, known []causal.Replica, implied bool) []byte {
	if !implied {
		b = binary.AppendUvarint(b, uint64(len(replicas)))
		for _, r := range replicas {
			i, _ := slices.BinarySearch(known, r)
			b = binary.AppendUvarint(b, uint64(i))
		}
	}
	for _, r := range replicas {
		ranges := v.Ranges(r)
		if len(ranges) == 1 && ranges[0].First == 1 {
			b = binary.AppendUvarint(b, ranges[0].Last<<1)
			continue
		}
		b = binary.AppendUvarint(b, uint64(len(ranges))<<1|1)
		at := uint64(0)
		for _, g := range ranges {
			b = binary.AppendUvarint(b, g.First-at)
			b = binary.AppendUvarint(b, g.Last-g.First)
			at = g.Last
		}
	}
	return b
}

// parsePosition is the inverse of append.
func parsePosition(b []byte) (position, error) {
	r := &reader{b: b}
	if r.byte() != positionVersion {
		return nil, ErrCursor
	}
	known, gone := r.named(), r.named()
	ps := make(position, r.count(1))
	if len(ps) > store.Slots {
		return nil, ErrCursor
	}
	var before []causal.Replica
	for i := range ps {
		m, flags := &ps[i], r.byte()
		m.resync, m.now, m.none = flags&isResync != 0, flags&isNow != 0, flags&isNone != 0
		if flags&hasPast != 0 {
			m.past = &past{gone, r.fixed64()}
		}
		if flags&hasDelivered != 0 {
			if flags&sameReplicas == 0 {
				before = r.replicas(known)
			}
			m.delivered = r.vector(before)
		}
		if flags&hasShown != 0 {
			m.shown = r.vector(r.replicas(known))
		}
		if flags&hasAfter != 0 {
			m.after = r.key()
		}
		if r.failed {
			return nil, ErrCursor
		}
	}
	if r.failed || len(r.b) > 0 {
		return nil, ErrCursor
	}
	return ps, nil
}

// reader reads an encoded position. After a failure it returns zeros.
type reader struct {
	b      []byte
	failed bool
}

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.b) {
		r.failed, r.b = true, nil
		return nil
	}
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

func (r *reader) byte() byte {
	if b := r.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (r *reader) fixed64() uint64 {
	if b := r.take(8); b != nil {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

// named reads a list of replica ids.
func (r *reader) named() []causal.Replica {
	all := make([]causal.Replica, r.count(8))
	for i := range all {
		all[i] = causal.Replica(r.fixed64())
	}
	return all
}

func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.b)
	if size <= 0 {
		r.failed, r.b = true, nil
		return 0
	}
	r.b = r.b[size:]
	return n
}

// count reads the length of a list whose elements take at least size bytes each.
func (r *reader) count(size int) int {
	n := r.number()
	if n > uint64(len(r.b)/size) {
		r.failed, r.b = true, nil
		return 0
	}
	return int(n)
}

func (r *reader) replicas(known []causal.Replica) []causal.Replica {
	of := make([]causal.Replica, r.count(1))
	for i := range of {
		n := r.number()
		if n >= uint64(len(known)) {
			r.failed, r.b = true, nil
			return nil
		}
		of[i] = known[n]
	}
	return of
}

func (r *reader) vector(replicas []causal.Replica) *causal.Vector {
	v := causal.NewVector()
	for _, replica := range replicas {
		n := r.number()
		if n&1 == 0 {
			r.add(v, replica, causal.Range{First: 1, Last: n >> 1})
			continue
		}
		at := uint64(0)
		for range n >> 1 {
			g := causal.Range{First: at + r.number()}
			g.Last = g.First + r.number()
			if r.add(v, replica, g); r.failed {
				return v
			}
			at = g.Last
		}
	}
	return v
}

func (r *reader) add(v *causal.Vector, replica causal.Replica, g causal.Range) {
	if r.failed || g.First == 0 || g.Last < g.First || g.Last == 1<<64-1 {
		r.failed, r.b = true, nil
		return
	}
	v.AddRange(replica, g)
}

func (r *reader) key() store.Key {
	b := r.take(3)
	if b == nil {
		return store.Key{}
	}
	k := store.Key{Slot: store.Slot(binary.BigEndian.Uint16(b)), Family: store.Family(b[2])}
	k.Sort = string(r.take(r.count(1)))
	return k
}

// split splits a vector into the entries of the given replicas and the rest.
func split(v *causal.Vector, of []causal.Replica) (part, rest *causal.Vector) {
	part, rest = causal.NewVector(), causal.NewVector()
	for _, r := range v.Replicas() {
		to := rest
		if _, is := slices.BinarySearch(of, r); is {
			to = part
		}
		for _, g := range v.Ranges(r) {
			to.AddRange(r, g)
		}
	}
	return part, rest
}

func digestOf(v *causal.Vector) uint64 { return xxh3.Hash(v.Append(nil)) }

// compact returns the position with digests in place of the entries of replicas that have left the
// cluster. Every lost or restored disk, and some restarts, create a new replica, so cursors would
// otherwise grow without limit.
func (ps position) compact(isMember func(causal.Replica) bool) position {
	var gone []causal.Replica
	for _, m := range ps {
		if m.past != nil {
			gone = m.past.of // there can be only one such list
			break
		}
		if m.delivered != nil {
			gone = append(gone, slices.DeleteFunc(m.delivered.Replicas(), isMember)...)
		}
	}
	slices.Sort(gone)
	gone = slices.Compact(gone)
	short := slices.Clone(ps)
	for i, m := range ps {
		if m.delivered == nil || m.past != nil {
			continue
		}
		part, rest := split(m.delivered, gone)
		if m.shown != nil {
			seen, more := split(m.shown, gone)
			if !part.Covers(seen) {
				continue
			}
			short[i].shown = more
		}
		short[i].delivered, short[i].past = rest, &past{gone, digestOf(part)}
	}
	return short
}

// complete restores a mark of a compact position from an owner's vector. It returns false if the
// owner's entries for these replicas differ from the reader's.
func (m *mark) complete(applied *causal.Vector) bool {
	if m.past == nil {
		return true
	}
	part, _ := split(applied, m.past.of)
	if digestOf(part) != m.past.digest {
		return false
	}
	merged := m.delivered.Clone()
	merged.Merge(part)
	if m.shown != nil {
		shown := m.shown.Clone()
		shown.Merge(part)
		m.shown = shown
	}
	m.delivered, m.past = merged, nil
	return true
}

// longCursor is the length from which a cursor uses the compact position.
const longCursor = 5000

// cursor encodes the position as text for readers of a cluster. isMember reports whether a replica
// belongs to a current member.
func (ps position) cursor(cluster uint32, isMember func(causal.Replica) bool) string {
	text := ps.text(cluster)
	if len(text) > longCursor {
		text = ps.compact(isMember).text(cluster)
	}
	return text
}

func (ps position) text(cluster uint32) string {
	b := ps.append(binary.BigEndian.AppendUint32(nil, cluster))
	b = binary.BigEndian.AppendUint32(b, uint32(xxh3.Hash(b)))
	return base64.RawURLEncoding.EncodeToString(b)
}

// parseCursor is the inverse of position.cursor.
func parseCursor(s string) (cluster uint32, ps position, err error) {
	if len(s) > maxCursor {
		return 0, nil, ErrCursor
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(s)
	if err != nil || len(b) < 8 {
		return 0, nil, ErrCursor
	}
	b, sum := b[:len(b)-4], binary.BigEndian.Uint32(b[len(b)-4:])
	if uint32(xxh3.Hash(b)) != sum {
		return 0, nil, ErrCursor
	}
	ps, err = parsePosition(b[4:])
	return binary.BigEndian.Uint32(b), ps, err
}

// clusterOf returns the hash of a cluster's name that cursors contain.
func clusterOf(name string) uint32 { return uint32(xxh3.HashString(name)) }
