package live

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"grapevine/crdt/causal"
)

// ErrCursor is returned for an event id that no node issued.
var ErrCursor = errors.New("live: invalid event ID")

const (
	cursorVersion = 1
	// maxCursor is the maximum size of a cursor in bytes before base64, which adds a third.
	maxCursor = 3000
	// MaxEventID is the maximum size of an event id in bytes.
	MaxEventID = 4 << 10
)

// mark is a stream's position in one channel: the vector of what it has seen of the list. For
// home and public, which have no vector, it is the posts sent.
type mark struct {
	seen *causal.Vector // nil when unknown
	sent *sentSet       // nil in the other channels
}

// The kinds of data after the time of a mark, which is zero unless it has a sentSet.
const (
	markEmpty byte = iota
	markSeen
	markSentSet
)

// cursor is the position of a stream, by channel key.
type cursor map[uint64]mark

// splitKey is not that of a channel. Its mark has the time from which a split was hiding posts, as that of an empty
// sentSet.
const splitKey = math.MaxUint64

// String encodes the cursor as an event id. If the vectors exceed the size limit, parts are
// omitted, and those entries will be sent again.
func (c cursor) String() string {
	var b []byte
	for _, ranges := range []int{8, 2, 1, 0} {
		if b = c.encode(ranges); len(b) <= maxCursor {
			break
		}
	}
	b = binary.BigEndian.AppendUint32(b, uint32(xxh3.Hash(b)))
	return base64.RawURLEncoding.EncodeToString(b)
}

func (c cursor) encode(ranges int) []byte {
	b := binary.AppendUvarint([]byte{cursorVersion}, uint64(len(c)))
	keys := make([]uint64, 0, len(c))
	for key := range c {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	for _, key := range keys {
		m := c[key]
		b = binary.BigEndian.AppendUint64(b, key)
		b = m.append(b, ranges)
	}
	return b
}

func (m mark) append(b []byte, ranges int) []byte {
	if m.sent != nil {
		return m.sent.append(append(binary.AppendVarint(b, m.sent.at), markSentSet), ranges*maxEntries/8)
	}
	if b = binary.AppendVarint(b, 0); m.seen != nil {
		return abridged(m.seen, ranges).Append(append(b, markSeen))
	}
	return append(b, markEmpty)
}

// abridged returns only the longest ranges of each replica. The first range holds nearly the whole
// vector, since gaps are mostly writes still in flight.
func abridged(v *causal.Vector, ranges int) *causal.Vector {
	short := causal.NewVector()
	for _, replica := range v.Replicas() {
		rs := slices.Clone(v.Ranges(replica))
		slices.SortFunc(rs, func(a, b causal.Range) int {
			if a.Last-a.First > b.Last-b.First {
				return -1
			}
			return 1
		})
		for _, r := range rs[:min(len(rs), ranges)] {
			short.AddRange(replica, r)
		}
	}
	return short
}

// parseCursor decodes the id of an event.
func parseCursor(id string) (cursor, error) {
	if len(id) > MaxEventID {
		return nil, ErrCursor
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(id)
	if err != nil || len(b) < 6 || b[0] != cursorVersion {
		return nil, ErrCursor
	}
	b, sum := b[:len(b)-4], binary.BigEndian.Uint32(b[len(b)-4:])
	if uint32(xxh3.Hash(b)) != sum {
		return nil, ErrCursor
	}
	n, size := binary.Uvarint(b[1:])
	if size <= 0 || n > MaxChannels+1 { // and splitKey
		return nil, ErrCursor
	}
	c := cursor{}
	for b = b[1+size:]; n > 0; n-- {
		if b, err = c.consume(b); err != nil {
			return nil, ErrCursor
		}
	}
	if len(b) > 0 {
		return nil, ErrCursor
	}
	return c, nil
}

// consume decodes a channel's mark from the front of b and returns the rest.
func (c cursor) consume(b []byte) ([]byte, error) {
	if len(b) < 8 {
		return nil, ErrCursor
	}
	key := binary.BigEndian.Uint64(b)
	ms, size := binary.Varint(b[8:])
	if size <= 0 || ms < 0 || ms > maxMillis || len(b) <= 8+size {
		return nil, ErrCursor
	}
	kind := b[8+size]
	if ms != 0 && kind != markSentSet {
		return nil, ErrCursor
	}
	var m mark
	rest, err := b[8+size+1:], error(nil)
	switch kind {
	case markEmpty:
	case markSeen:
		m.seen, rest, err = causal.ConsumeVector(rest)
	case markSentSet:
		m.sent, rest, err = consumeSentSet(ms, rest)
	default:
		err = ErrCursor
	}
	c[key] = m
	return rest, err
}

// maxMillis is the largest time of a ULID.
const maxMillis = 1<<48 - 1
