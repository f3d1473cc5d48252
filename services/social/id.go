package social

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"
	"github.com/zeebo/xxh3"

	"grapevine/services/platform/text"
)

// Ids are 26-character ULIDs. They sort by time, and the random part begins with the object's
// 16-bit slot, so that any node can route any id without a lookup.

// NewID returns an id in a slot, with 64 random bits. A post has the slot of its author, a user
// a random one.
func NewID(slot uint16, at time.Time) string {
	id := idAt(slot, at)
	rand.Read(id[8:])
	return id.String()
}

// OrderedID is like NewID, for objects that are listed in creation order. A client can write
// several times within a ULID's millisecond, so the first 10 of the random bits hold the
// microsecond.
func OrderedID(slot uint16, at time.Time) string {
	id := idAt(slot, at)
	rand.Read(id[9:])
	micro := at.Nanosecond() / 1000 % 1000
	id[8], id[9] = byte(micro>>2), byte(micro<<6)|id[9]>>2
	return id.String()
}

// DerivedID returns a deterministic id in a slot, computed from a time and some strings.
func DerivedID(slot uint16, at time.Time, of ...string) string {
	id := idAt(slot, at)
	sum := sha256.Sum256([]byte(strings.Join(of, "\x00")))
	copy(id[8:], sum[:])
	return id.String()
}

// idAt returns an id whose last 8 bytes are still to be filled.
func idAt(slot uint16, at time.Time) (id ulid.ULID) {
	if err := id.SetTime(uint64(max(at.UnixMilli(), 0))); err != nil {
		panic(err) // a wall clock beyond the year 10889
	}
	binary.BigEndian.PutUint16(id[6:], slot)
	return id
}

// RandomSlot returns a random slot, for a new user.
func RandomSlot() uint16 {
	var b [2]byte
	rand.Read(b[:])
	return binary.BigEndian.Uint16(b[:])
}

// SlotOf returns the slot of an id, and false for anything else. Ids are upper case.
func SlotOf(id string) (slot uint16, ok bool) {
	for i := range len(id) {
		if id[i] >= 'a' { // ParseStrict accepts lower case too
			return 0, false
		}
	}
	u, err := ulid.ParseStrict(id)
	if err != nil {
		return 0, false
	}
	return binary.BigEndian.Uint16(u[6:]), true
}

// TimeOf returns when a valid id was made, to the millisecond, in UTC.
func TimeOf(id string) time.Time {
	u, err := ulid.ParseStrict(id)
	if err != nil {
		return time.Time{}
	}
	return ulid.Time(u.Time()).UTC()
}

// NameSlot returns the slot of a username.
func NameSlot(name string) uint16 { return uint16(xxh3.HashString("name\x00" + FoldName(name))) }

// FoldName is text.Username.
func FoldName(name string) string { return text.Username(name) }
