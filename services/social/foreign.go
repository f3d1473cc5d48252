package social

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"
)

// A community may have taken over another server. What came from there has a foreign id: an ordinary id
// whose random bits hold ForeignMark and the number that it had. services/transfer/takeover/oldids explains why.

// ForeignMark is in every foreign id, ForeignMarkAt characters from its start.
const (
	ForeignMark   = "TAKEN"
	ForeignMarkAt = 14
)

// The last 64 bits of a foreign id are the mark, a form of 3 bits, and 32 bits that depend on the form.
const (
	markBits = (26<<20 | 10<<15 | 19<<10 | 14<<5 | 21) << 35

	unnumbered = 0 << 32 // a hash
	serial     = 1 << 32 // the number
	snowflake  = 2 << 32 // the number's last 16 bits; the others are the id's time
)

// ForeignID returns the id of what had a positive number on the other server. A large number is taken for
// Unix milliseconds times 65,536 plus 16 bits, and decides the id's time.
func ForeignID(slot uint16, number int64, created time.Time) string {
	if number >= 1<<32 {
		return foreignID(slot, time.UnixMilli(number>>16), snowflake|uint64(number&0xffff))
	}
	return foreignID(slot, created, serial|uint64(number))
}

// UnnumberedID is ForeignID for what had only a name.
func UnnumberedID(slot uint16, created time.Time, name string) string {
	sum := sha256.Sum256([]byte(name))
	return foreignID(slot, created, unnumbered|uint64(binary.BigEndian.Uint32(sum[:])))
}

func foreignID(slot uint16, at time.Time, rest uint64) string {
	id := idAt(slot, time.UnixMilli(max(0, at.UnixMilli())))
	binary.BigEndian.PutUint64(id[8:], markBits|rest)
	return id.String()
}

// IsForeign reports whether an id has the form of a foreign one.
func IsForeign(id string) bool {
	if len(id) != ulid.EncodedSize || !strings.HasPrefix(id[ForeignMarkAt:], ForeignMark) || IsRemote(id) {
		return false
	}
	u, err := ulid.ParseStrict(id)
	return err == nil && binary.BigEndian.Uint64(u[8:])&^(1<<32-1)-markBits <= snowflake
}

// NumberOf returns the number in a foreign id, and 0 for any other.
func NumberOf(id string) int64 {
	if !IsForeign(id) {
		return 0
	}
	u := ulid.MustParseStrict(id)
	switch rest := binary.BigEndian.Uint64(u[8:]) - markBits; rest &^ (1<<32 - 1) {
	case serial:
		return int64(rest - serial)
	case snowflake:
		return int64(u.Time()<<16 | rest&0xffff)
	}
	return 0
}

// The paths of ActivityPub. Other servers store them for good, so they never change.
const (
	ActivityPubPath = "/ap/"
	ActorsPath      = ActivityPubPath + "users/" // followed by the id
	ObjectsPath     = ActivityPubPath + "posts/"
	InboxPath       = ActivityPubPath + "inbox"
	InstancePath    = ActivityPubPath + "actor"
)

// ErrCopying refuses what must wait until a takeover has ended.
var ErrCopying = Errorf(Unavailable, "this community is being moved here from another server; try again in a few minutes")
