package schema

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// The rows of a community that has taken over another server.

// TakeoverSetting is the key of the Document of a Takeover.
func TakeoverSetting() store.Key { return Setting("takeover") }

// Takeover describes the server that a community has taken over. It is zero if there is none.
type Takeover struct {
	Source   string    `json:"source"` // identifies its database
	Began    time.Time `json:"began"`
	Run      int       `json:"run"`       // counts the runs of the copy
	Copying  bool      `json:"copying"`   // the last run has not ended, or the other server still serves
	HasEnded bool      `json:"has_ended"` // at least once

	HandleDomain string `json:"handle_domain,omitempty"` // unless it is the community's domain
	InstanceName string `json:"instance_name"`           // the username of its instance actor
	PushKey      []byte `json:"push_key,omitempty"`      // its VAPID key, encrypted
}

// Exists reports whether there is a takeover.
func (t Takeover) Exists() bool { return t.Run > 0 }

// ForeignKind says what a Foreign row is about.
type ForeignKind string

// The kinds of Foreign row. Their names are on disk.
const (
	// These are named by a number, and have the ID.
	ForeignAccount      ForeignKind = "account" // a member's also has Path and KeyName
	ForeignPost         ForeignKind = "post"    // it may also have Path, Approval and Number, which is its poll's
	ForeignPoll         ForeignKind = "poll"
	ForeignMedia        ForeignKind = "media"
	ForeignLike         ForeignKind = "like" // the ID is its position in the list
	ForeignBookmark     ForeignKind = "bookmark"
	ForeignList         ForeignKind = "list"
	ForeignFilter       ForeignKind = "filter"
	ForeignKeyword      ForeignKind = "keyword"
	ForeignFilteredPost ForeignKind = "filtered post"
	ForeignScheduled    ForeignKind = "scheduled post"
	ForeignAnnouncement ForeignKind = "announcement"
	ForeignReport       ForeignKind = "report"
	ForeignConversation ForeignKind = "conversation"
	ForeignFeaturedTag  ForeignKind = "featured hashtag"
	ForeignDomainBlock  ForeignKind = "domain block"
	ForeignDomainAllow  ForeignKind = "allowed domain"

	ForeignClient    ForeignKind = "client"     // named by a client_id, and has the ID
	ForeignPath      ForeignKind = "path"       // named by a path of the other server, and has our Path
	ForeignExactPath ForeignKind = "exact path" // likewise, for an actor whose path differs from another's only in case
	ForeignToken     ForeignKind = "token"      // named by a token, and has our token Sealed with that one

	// These are named by our ids.
	ForeignNumber ForeignKind = "number" // has the Number that an id has no room for
	ForeignFile   ForeignKind = "file"   // has Path and Preview
	ForeignKey    ForeignKind = "key"    // has an account's private key, Sealed
)

// Foreign is the key of what a name of the other server stands for. The row is permanent, because
// the name of a deleted post or account is still needed to announce the deletion.
func Foreign(kind ForeignKind, name string) store.Key {
	return single(FamilyForeign, hashID(string(kind)+" "+name))
}

// ForeignEntry is the value of a Foreign row. Paths are those of the other server, unless the kind says otherwise.
type ForeignEntry struct {
	ID           string `cbor:"1,keyasint,omitempty"`
	Number       int64  `cbor:"2,keyasint,omitempty"`
	Path         string `cbor:"3,keyasint,omitempty"`
	Preview      string `cbor:"4,keyasint,omitempty"`
	KeyName      string `cbor:"5,keyasint,omitempty"` // the fragment of its key's URI
	Approval     string `cbor:"6,keyasint,omitempty"` // the path of a member's approval of its quote
	Sealed       []byte `cbor:"7,keyasint,omitempty"`
	HasNamesakes bool   `cbor:"8,keyasint,omitempty"` // a ForeignExactPath may override the Path
}

// PutForeign returns the mutation that writes a Foreign row.
func PutForeign(kind ForeignKind, name string, e ForeignEntry) store.Mutation {
	return store.Mutation{Key: Foreign(kind, name), Op: store.Put, Value: encode(e)}
}

// DecodeForeign reads a Foreign row. The entry is zero if that does not exist.
func DecodeForeign(row crdt.Row) (e ForeignEntry, _ error) {
	if last, ok := row.Last(); ok {
		if err := decoding.Unmarshal(last.Value, &e); err != nil {
			return e, fmt.Errorf("%w: foreign name: %w", ErrMalformed, err)
		}
	}
	return e, nil
}

// ForeignInvite returns the code that an invitation of the other server has here.
func ForeignInvite(code string) string { return hashID("invitation " + code) }

// CopiedChunk is the key of what a takeover remembers about the chunk of a table that begins after a number.
func CopiedChunk(table string, after int64) store.Key {
	return pair(FamilyCopied, hashID("copied "+table), fmt.Sprintf("%016x", after))
}

// CopiedChunks selects the rows of CopiedChunk that follow a chunk or, if after is negative, the first ones.
func CopiedChunks(table string, after int64, limit int) store.Range {
	r := Of(FamilyCopied, hashID("copied "+table), "", false, limit)
	if after >= 0 {
		r.After = CopiedChunk(table, after).Sort
	}
	return r
}

// CopiedParts is the number of CopiedPart rows of a chunk.
const CopiedParts = 64

// CopiedPartOf returns the part that has the record with a number.
func CopiedPartOf(number int64) int {
	return int(xxh3.HashString(strconv.FormatInt(number, 10)) % CopiedParts)
}

// CopiedPart is the key of what a takeover remembers about some records of a chunk.
func CopiedPart(table string, after int64, part int) store.Key {
	return pair(FamilyCopied, hashID(fmt.Sprint("copied ", table, " ", after)), strconv.Itoa(part))
}

// Quietly returns a mutation with FieldQuiet, if fan-out would otherwise tell anybody of it.
func Quietly(m store.Mutation) store.Mutation {
	if m.Op != store.Remove && KindOf(m.Key.Family).Field(FieldQuiet).Name != "" {
		m.Fields = append(slices.Clip(m.Fields), Flag(FieldQuiet, true))
	}
	return m
}

// IsQuiet reports whether the last write to a row had FieldQuiet. Whoever must know of it does so already.
func IsQuiet(row crdt.Row) bool {
	quiet, ok := row.Field(FieldQuiet)
	last, _ := row.Last()
	return ok && last.Time <= quiet.Time && !slices.ContainsFunc(row.Fields, func(f crdt.Field) bool { return f.Time > quiet.Time && f.Dot != quiet.Dot })
}

// IsQuietField reports whether a field was written with FieldQuiet.
func IsQuietField(row crdt.Row, f crdt.Field) bool {
	quiet, ok := row.Field(FieldQuiet)
	return ok && f.Time <= quiet.Time
}

// ForeignPosition returns the field with the number by which the other server sorted a follow, a like or a similar row in its lists.
func ForeignPosition(number int64) store.FieldValue {
	return Text(FieldPosition, strconv.FormatInt(number, 10))
}

// SavedPosition returns an id that sorts like a like, bookmark or pin that has a FieldSince.
func SavedPosition(k store.Key, since time.Time) string { return social.DerivedID(0, since, k.Sort) }
