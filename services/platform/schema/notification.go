package schema

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/social"
	"grapevine/store"
)

// Notification is the key of a notification to a user. Its id contains the time of the
// act.
func Notification(user, id string) store.Key { return pair(FamilyNotification, user, id) }

// NotificationRead is the key of the set of notifications that a user has read, of which
// upTo is the latest. Sets that devices write concurrently add up: none takes back what
// another has marked.
func NotificationRead(user, upTo string) store.Key { return pair(FamilyNotificationRead, user, upTo) }

// NotifyPreference is the key of a user's choice of whose acts of a kind to be notified
// of. Each kind has its own row: of two changes to one kind the later wins, and changes
// to different kinds both take effect.
func NotifyPreference(user string, kind social.NotificationKind) store.Key {
	if !slices.Contains(notificationKinds[:], kind) {
		kind = laterKind + kind
	}
	return pair(FamilyNotifyPreference, user, string(kind))
}

// laterKind makes the preferences for kinds without a number sort last. Earlier releases read only as
// many rows as they know kinds.
const laterKind = "~"

// PreferenceKind returns the kind in a key of NotifyPreference.
func PreferenceKind(k store.Key) social.NotificationKind {
	return social.NotificationKind(strings.TrimPrefix(Other(k), laterKind))
}

// Edited is the key of the latest edit of a post that a user had reposted before.
func Edited(user, post string) store.Key { return pair(FamilyEdited, user, post) }

// PollEnded is the key of the end of a poll that a user made or voted in.
func PollEnded(user, post string) store.Key { return pair(FamilyPollEnded, user, post) }

// HomeMarker is the key of how far a user has read the home timeline. Its value is the id of a post.
func HomeMarker(user string) store.Key { return pair(FamilyHomeMarker, user, social.HomeMarker) }

// Marking returns the mutation that writes a row of HomeMarker or NotificationRead.
func Marking(k store.Key, value []byte, version int) store.Mutation {
	return store.Mutation{Key: k, Op: store.Put, Value: value, Fields: []store.FieldValue{Text(FieldVersion, strconv.Itoa(version))}}
}

// MarkerVersion reads the version of such a row. It is 0 if an earlier release wrote the row.
func MarkerVersion(row crdt.Row) int {
	version, _ := strconv.Atoi(TextOf(row, FieldVersion))
	return version
}

// Versions of the records of notifications.
const (
	causeVersion = 1
	toldVersion  = 1
	readVersion  = 1
)

// Quiet is the value of a follow or a like that came from elsewhere: nobody is told of it.
var Quiet = []byte{1}

// Cause is what a reverse index row says about its source row. By is the acting user, if the key
// does not name them. Answers is the author of the post that is replied to, if the source
// is a reply.
type Cause struct {
	At      hlc.Timestamp // of the source row; 0 if nobody is to be told
	By      string
	Answers string
}

type causeRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	At      uint64
	By      string
	Answers string
}

// EncodeCause returns the value of a reverse index row.
func EncodeCause(c Cause) []byte {
	return encode(causeRecord{Version: causeVersion, At: uint64(c.At), By: c.By, Answers: c.Answers})
}

// DecodeCause reads a reverse index row. For a row without a value, it returns only the time at
// which the reverse index row was made.
func DecodeCause(row crdt.Row) (Cause, error) {
	value, err := birthValue(row)
	if err != nil {
		return Cause{}, err
	}
	if len(value) == 0 {
		first, _ := row.First()
		return Cause{At: first.Time}, nil
	}
	var rec causeRecord
	if err := decode(value, &rec, &rec.Version, causeVersion); err != nil {
		return Cause{}, fmt.Errorf("cause: %w", err)
	}
	return Cause{At: hlc.Timestamp(rec.At), By: rec.By, Answers: rec.Answers}, nil
}

// Told is the content of a notification: what Actor did, and with which post.
type Told struct {
	Kind    social.NotificationKind
	Actor   string
	Post    string // the post that is shown; empty for follows and friendships
	Answers string // for a reply or a quote: the user's post that it refers to
}

type toldRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Kind    uint8
	Actor   string
	Post    string
	Answers string
}

// notificationKinds are the numbers of social's kinds on disk.
var notificationKinds = [...]social.NotificationKind{
	1: social.NotifyMention, 2: social.NotifyReply, 3: social.NotifyLike, 4: social.NotifyRepost,
	5: social.NotifyFollow, 6: social.NotifyFriendRequest, 7: social.NotifyFriendAccept, 8: social.NotifyFollowRequest,
}

// ID returns the id of a user's notification of an act at a time. It is deterministic, so
// that a notification derived twice is stored once.
func (t Told) ID(user string, at hlc.Timestamp) string {
	n, _ := social.SlotOf(user)
	return social.DerivedID(n, at.Time(), string(t.Kind), t.Post, t.Actor)
}

// Cause returns the key of the reverse index row in the user's slot from which the notification
// is derived.
func (t Told) Cause(user string) store.Key {
	switch t.Kind {
	case social.NotifyLike:
		return Like(t.Post, t.Actor)
	case social.NotifyRepost:
		return Repost(t.Post, t.Actor)
	case social.NotifyReply:
		return Reply(t.Answers, t.Post)
	case social.NotifyMention:
		return Mentioned(user, t.Post)
	case social.NotifyQuote:
		return Quote(t.Answers, t.Post)
	case social.NotifyEdit:
		return Edited(user, t.Post)
	case social.NotifyPoll:
		return PollEnded(user, t.Post)
	case social.NotifyFollow:
		return Follower(user, t.Actor)
	case social.NotifyFollowRequest:
		return Applicant(user, t.Actor)
	default:
		return Asked(user, t.Actor)
	}
}

// About returns the user's own post that a notification is about, "" if none.
func (t Told) About() string {
	switch t.Kind {
	case social.NotifyLike, social.NotifyRepost:
		return t.Post
	}
	return t.Answers
}

// Notifying returns the mutation that writes a notification.
//
// Earlier releases fail on a kind whose number they do not know. So later kinds have none: they are
// recorded as mentions, with the real kind in a field. An earlier release finds no mention with
// their id, and skips them as it does one that was taken back.
func Notifying(user, id string, t Told) store.Mutation {
	m := store.Mutation{Key: Notification(user, id), Op: store.Put, Value: EncodeTold(t)}
	if !slices.Contains(notificationKinds[:], t.Kind) {
		m.Fields = []store.FieldValue{Text(FieldKind, string(t.Kind))}
	}
	return m
}

// EncodeTold returns the value of a notification row.
func EncodeTold(t Told) []byte {
	kind := max(slices.Index(notificationKinds[:], t.Kind), 1)
	return encode(toldRecord{Version: toldVersion, Kind: uint8(kind), Actor: t.Actor, Post: t.Post, Answers: t.Answers})
}

// DecodeTold reads a notification row.
func DecodeTold(row crdt.Row) (Told, error) {
	value, err := birthValue(row)
	if err != nil {
		return Told{}, err
	}
	var rec toldRecord
	if err := decode(value, &rec, &rec.Version, toldVersion); err != nil {
		return Told{}, fmt.Errorf("notification: %w", err)
	}
	if rec.Kind == 0 || int(rec.Kind) >= len(notificationKinds) {
		return Told{}, fmt.Errorf("%w: notification of kind %d", ErrMalformed, rec.Kind)
	}
	kind := notificationKinds[rec.Kind]
	if later := social.NotificationKind(TextOf(row, FieldKind)); later != "" && slices.Contains(social.NotificationKinds(), later) {
		kind = later
	}
	return Told{Kind: kind, Actor: rec.Actor, Post: rec.Post, Answers: rec.Answers}, nil
}

// ReadMark is the set of notifications that were read. A single time would not do: a
// notification that arrives late from another side of a split is unread, although it is
// older.
type ReadMark struct{ hashes map[uint32]bool }

const hashBytes = 4

// EncodeReadMark returns the value of a NotificationRead row: a 32-bit hash of each
// notification that was read.
func EncodeReadMark(ids []string) []byte {
	hashes := make([]uint32, len(ids))
	for i, id := range ids {
		hashes[i] = hashOf(id)
	}
	slices.Sort(hashes)
	b := make([]byte, 1, 1+hashBytes*len(hashes))
	b[0] = readVersion
	for _, h := range slices.Compact(hashes) {
		b = binary.BigEndian.AppendUint32(b, h)
	}
	return b
}

// Add adds the contents of a NotificationRead row, including those of concurrent writes.
func (m *ReadMark) Add(row crdt.Row) error {
	if m.hashes == nil {
		m.hashes = map[uint32]bool{}
	}
	for _, birth := range row.Births {
		b := birth.Value
		if len(b)%hashBytes != 1 || b[0] != readVersion {
			return fmt.Errorf("%w: marker of %d bytes", ErrMalformed, len(b))
		}
		for b = b[1:]; len(b) > 0; b = b[hashBytes:] {
			m.hashes[binary.BigEndian.Uint32(b)] = true
		}
	}
	return nil
}

// Has reports whether a notification was read.
func (m ReadMark) Has(id string) bool { return m.hashes[hashOf(id)] }

func hashOf(id string) uint32 { return uint32(xxh3.HashString(id)) }
