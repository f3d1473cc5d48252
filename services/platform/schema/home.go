package schema

import (
	"encoding/binary"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// HomeState is the key of a reader's StoredHome.
func HomeState(reader string) store.Key { return pair(FamilyHomeState, reader, "state") }

// Paused is the key that records that an author's posts are not written to the home timeline of a
// reader who is away.
func Paused(reader, author string) store.Key { return pair(FamilyPaused, reader, author) }

// PausedFollower is the key of Paused's reverse index row on the author's side.
func PausedFollower(author, reader string) store.Key {
	return pair(FamilyPausedFollower, author, reader)
}

// StoredHome says which part of a home timeline is stored. The zero value, which is that of a missing
// row, means all of it.
type StoredHome struct {
	// Floor is an id. Entries up to and including it may have been removed, or never written.
	Floor string
	// Seen is when the reader last read the timeline, to within about a day.
	Seen time.Time
	// Away means that the posts of followed accounts are not delivered.
	Away bool

	births []causal.Dot // that it was decoded from
}

// Exists reports whether h was decoded from an existing row.
func (h StoredHome) Exists() bool { return len(h.births) > 0 }

// CompleteAfter reports whether the entries of all posts newer than id are stored. "" is older than
// all posts.
func (h StoredHome) CompleteAfter(id string) bool { return !h.Away && id >= h.Floor }

// The value of a birth is a byte for Away, Seen in Unix milliseconds, and Floor.
const storedHomeHeader = 1 + 8

// DecodeStoredHome reads a HomeState row, which may be missing. Concurrent writes merge to the highest
// floor and the latest visit, and the reader is away only if all say so.
func DecodeStoredHome(row crdt.Row) (StoredHome, error) {
	h := StoredHome{Away: row.Exists()}
	for _, b := range row.Births {
		if len(b.Value) < storedHomeHeader || b.Value[0] > 1 {
			return StoredHome{}, fmt.Errorf("%w: state of a home timeline", ErrMalformed)
		}
		if seen := time.UnixMilli(int64(binary.BigEndian.Uint64(b.Value[1:]))); seen.After(h.Seen) {
			h.Seen = seen
		}
		h.Away, h.Floor = h.Away && b.Value[0] == 1, max(h.Floor, string(b.Value[storedHomeHeader:]))
		h.births = append(h.births, b.Dot)
	}
	return h, nil
}

// Put returns the mutation that stores h. It replaces only the births that h was decoded from, so it
// cannot lower a floor that its caller has not seen. If there were none, it fails with
// store.ErrExists if there are some now.
func (h StoredHome) Put(reader string) store.Mutation {
	value := []byte{0}
	if h.Away {
		value[0] = 1
	}
	value = append(binary.BigEndian.AppendUint64(value, uint64(h.Seen.UnixMilli())), h.Floor...)
	m := store.Mutation{Key: HomeState(reader), Op: store.Put, Value: value, Ends: h.births}
	if !h.Exists() {
		m.If = store.IfAbsent
	}
	return m
}
