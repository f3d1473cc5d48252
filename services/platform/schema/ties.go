package schema

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// A deletion also removes what other accounts did to the account and its posts. A backup has these rows as they were
// earlier. So the deletion leaves fingerprints of those that it removes, and a restore brings back no others.

const (
	tiesVersion = 1
	// TiesRetention is how long Ties are kept.
	TiesRetention = 30 * 24 * time.Hour
	// MaxTies limits the fingerprints in a TieSet, and MaxTiedBlockers the blockers, so that the row fits into a write.
	MaxTies         = 15_000
	MaxTiedBlockers = 1000
)

// Ties describes the relations of an account at the time of its deletion.
type Ties struct {
	_        struct{} `cbor:",toarray"`
	Version  uint8
	Accounts TieSet   // under the account
	Posts    TieSet   // under its posts
	Blockers []string // they may be newer than any backup
}

// TieSet has the fingerprints of source rows. The zero value stands for a set that is not known.
type TieSet struct {
	_            struct{} `cbor:",toarray"`
	Known        bool
	Fingerprints []uint32 // ascending
}

// TiesUnder returns the families under an account (FamilyUser) or a post whose source rows are recorded.
func TiesUnder(parent store.Family) []store.Family {
	return familiesWhere(func(k *Kind) bool { return k.Tie && k.under(parent) })
}

func fingerprint(k store.Key) uint32 {
	source, _, _ := Pair(k)
	sum := sha256.Sum256(append([]byte{byte(source.Family)}, source.Sort...))
	return binary.BigEndian.Uint32(sum[:])
}

// NewTieSet returns the set of some actions, each given by either of its rows. It is not known if they exceed MaxTies.
func NewTieSet(actions []store.Key) TieSet {
	if len(actions) > MaxTies {
		return TieSet{}
	}
	set := TieSet{Known: true}
	for _, k := range actions {
		set.Fingerprints = append(set.Fingerprints, fingerprint(k))
	}
	slices.Sort(set.Fingerprints)
	return set
}

// Has reports whether an action is known to have been in force.
func (s TieSet) Has(action store.Key) bool {
	_, found := slices.BinarySearch(s.Fingerprints, fingerprint(action))
	return found
}

// Lacks reports whether an action is known to have ended.
func (s TieSet) Lacks(action store.Key) bool { return s.Known && !s.Has(action) }

// TiesOf is the key of an account's Ties. It does not reveal the account.
func TiesOf(user string) store.Key {
	return single(FamilyTies, social.DerivedID(uint16(slot(user)), time.UnixMilli(0), "ties", user))
}

// DeletionsOf returns the keys of empty rows that record an account's deletion in other partitions, in case its own is
// restored from a backup. Like its Ties, they do not reveal the account, and expire.
func DeletionsOf(user string) (keys []store.Key) {
	const quarter = store.Slots / 4
	for i := range store.Slot(3) {
		at := uint16(slot(user) + (i+1)*quarter)
		keys = append(keys, single(FamilyTies, social.DerivedID(at, time.UnixMilli(0), "deletion", user)))
	}
	return keys
}

// EncodeTies returns the value of a TiesOf row.
func EncodeTies(t Ties) []byte {
	t.Version = tiesVersion
	return encode(t)
}

// DecodeTies reads a TiesOf row.
func DecodeTies(row crdt.Row) (t Ties, _ error) {
	value, err := birthValue(row)
	if err != nil {
		return t, err
	}
	if err := decode(value, &t, &t.Version, tiesVersion); err != nil {
		return Ties{}, err
	}
	return t, nil
}
