package schema

import (
	"bytes"
	"cmp"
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

// Notification is the key of a notification to a user. Its id contains the time of the action.
func Notification(user, id string) store.Key { return pair(FamilyNotification, user, id) }

// NotificationRead is the key of the set of notifications that a user has read, of which upTo is
// the latest. Sets that devices write concurrently are merged, so none undoes what another has
// marked.
func NotificationRead(user, upTo string) store.Key { return pair(FamilyNotificationRead, user, upTo) }

// NotifyPreference is the key of a user's setting for whose actions of one kind trigger
// notifications. Each kind has its own row: of two changes to one kind the later wins, and changes
// to different kinds both take effect.
func NotifyPreference(user string, kind social.NotificationKind) store.Key {
	return pair(FamilyNotifyPreference, user, legacyPreferenceName(kind))
}

// PreferenceKind returns the kind in a key of NotifyPreference.
func PreferenceKind(k store.Key) social.NotificationKind {
	return social.NotificationKind(strings.TrimLeft(Other(k), legacyPreferencePrefix))
}

// Edited is the key of the latest edit of a post that a user had reposted before.
func Edited(user, post string) store.Key { return pair(FamilyEdited, user, post) }

// PollEnded is the key of the end of a poll that a user made or voted in.
func PollEnded(user, post string) store.Key { return pair(FamilyPollEnded, user, post) }

// HomeMarker is the key of a user's read marker in the home timeline. Its value is the id of a
// post.
func HomeMarker(user string) store.Key { return pair(FamilyHomeMarker, user, social.HomeMarker) }

// PutMarker returns the mutation that writes a HomeMarker or NotificationRead row.
func PutMarker(k store.Key, value []byte, version int) store.Mutation {
	return store.Mutation{Key: k, Op: store.Put, Value: value, Fields: []store.FieldValue{Text(FieldVersion, strconv.Itoa(version))}}
}

// MarkerVersion reads the version of such a row. It is 0 if an earlier release wrote the row.
func MarkerVersion(row crdt.Row) int {
	version, _ := strconv.Atoi(TextOf(row, FieldVersion))
	return version
}

// Versions of the records of notifications.
const (
	causeVersion        = 1
	notificationVersion = 1
	readVersion         = 1
)

// Quiet is the value of an imported follow or like, which notifies nobody.
var Quiet = []byte{1}

// Cause is the value of a reverse index row, which describes its source row. By is the acting user,
// if the key does not name them. Answers is the author of the parent post, if the source is a
// reply.
type Cause struct {
	At      hlc.Timestamp // of the source row; 0 if nobody is to be notified
	By      string
	Answers string
	Attempt string // from which a like or repost was moved; it is stored in place of Answers
}

// CauseOf returns the Cause for the reverse index row of a source row that exists.
func CauseOf(source crdt.Row) Cause {
	first, _ := source.First()
	if bytes.Equal(first.Value, Quiet) || IsQuiet(source) {
		return Cause{}
	}
	if value, isMoved := fieldOf(source, first, FieldMoved); isMoved {
		if earlier, err := decodeCause(value); err == nil {
			return earlier
		}
	}
	return Cause{At: first.Time}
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
	return encode(causeRecord{Version: causeVersion, At: uint64(c.At), By: c.By, Answers: c.Answers + c.Attempt})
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
	return decodeCause(value)
}

func decodeCause(value []byte) (Cause, error) {
	var rec causeRecord
	if err := decode(value, &rec, &rec.Version, causeVersion); err != nil {
		return Cause{}, fmt.Errorf("cause: %w", err)
	}
	if rec.By == "" {
		return Cause{At: hlc.Timestamp(rec.At), Attempt: rec.Answers}, nil
	}
	return Cause{At: hlc.Timestamp(rec.At), By: rec.By, Answers: rec.Answers}, nil
}

// StoredNotification is the content of a notification row: what Actor did, and with which post.
type StoredNotification struct {
	Kind    social.NotificationKind // empty for a kind that a later release added
	Actor   string
	Post    string // the post that is shown; empty for follows and friendships
	Answers string // for a reply or a quote: the user's post that it refers to
	Record  string // for SubjectRecord: the part of the key of its cause between the user and the actor
	Attempt string // for SubjectOwnPost: the attempt that it was about before that was merged into Post
}

type notificationRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Kind    uint8
	Actor   string
	Post    string
	Answers string
}

// NotificationOf returns the notification that is derived from a row: the inverse of StoredNotification.Cause. If kinds share
// the row's family, it has the first of them. It is zero if the family causes no notification.
func NotificationOf(k store.Key, cause Cause) StoredNotification {
	first, second, _ := Split(k)
	for _, kind := range kinds[k.Family].Notifies {
		switch social.NotificationInfo(kind).Subject {
		case social.SubjectAccount:
			return StoredNotification{Kind: kind, Actor: second}
		case social.SubjectOwnPost:
			return StoredNotification{Kind: kind, Actor: second, Post: first, Attempt: cause.Attempt}
		case social.SubjectActorsPost:
			return StoredNotification{Kind: kind, Actor: cause.By, Post: second}
		case social.SubjectResponse:
			return StoredNotification{Kind: kind, Actor: cause.By, Post: second, Answers: first}
		case social.SubjectRecord:
			return StoredNotification{Kind: kind, Actor: Last(k), Record: strings.TrimSuffix(second, separator+Last(k))}
		}
	}
	return StoredNotification{}
}

// ID returns the id of a user's notification of an action at the given time. It is deterministic,
// so that a notification derived twice is stored once.
func (t StoredNotification) ID(user string, at hlc.Timestamp) string {
	n, _ := social.SlotOf(user)
	return social.DerivedID(n, at.Time(), string(t.Kind), t.subject(), t.Actor)
}

// subject returns what a notification has been about from the start.
func (t StoredNotification) subject() string { return cmp.Or(t.Attempt, t.Post) + t.Record }

// Cause returns the key of the reverse index row in the user's slot from which the notification
// is derived. It is zero for an unknown kind.
func (t StoredNotification) Cause(user string) store.Key {
	family := causes[t.Kind]
	switch social.NotificationInfo(t.Kind).Subject {
	case social.SubjectAccount:
		return pair(family, user, t.Actor)
	case social.SubjectOwnPost:
		return pair(family, t.Post, t.Actor)
	case social.SubjectActorsPost:
		return pair(family, user, t.Post)
	case social.SubjectResponse:
		return pair(family, t.Answers, t.Post)
	case social.SubjectRecord:
		return pair(family, user, t.Record+separator+t.Actor)
	}
	return store.Key{}
}

// About returns the user's own post that a notification is about, "" if none.
func (t StoredNotification) About() string {
	if social.NotificationInfo(t.Kind).Subject == social.SubjectOwnPost {
		return t.Post
	}
	return t.Answers
}

// PutNotification returns the mutation that writes a notification.
func PutNotification(user, id string, t StoredNotification) store.Mutation {
	stored, fields := toLegacyKind(t.Kind)
	if t.Kind = stored; t.Attempt != "" {
		fields = append(fields, Text(FieldMergedInto, t.Post))
	}
	return store.Mutation{Key: Notification(user, id), Op: store.Put, Value: EncodeNotification(t), Fields: fields}
}

// MoveNotification returns the mutation that makes a notification about an attempt one about the post that stays.
// It keeps its ID, and so whether it has been read.
func MoveNotification(k store.Key, to string) store.Mutation {
	return store.Mutation{Key: k, Op: store.Update, Fields: []store.FieldValue{Text(FieldMergedInto, to)}}
}

// EncodeNotification returns the value of a notification row.
func EncodeNotification(t StoredNotification) []byte {
	return encode(notificationRecord{
		Version: notificationVersion, Kind: social.NotificationInfo(t.Kind).Code,
		Actor: t.Actor, Post: t.subject(), Answers: t.Answers,
	})
}

// DecodeNotification reads a notification row. An unknown code is no error: the Kind is then empty, and the
// notification must not be shown.
func DecodeNotification(row crdt.Row) (StoredNotification, error) {
	value, err := birthValue(row)
	if err != nil {
		return StoredNotification{}, err
	}
	var rec notificationRecord
	if err := decode(value, &rec, &rec.Version, notificationVersion); err != nil {
		return StoredNotification{}, fmt.Errorf("notification: %w", err)
	}
	kind := fromLegacyKind(social.NotificationKindOf(rec.Kind), row)
	switch subject, to := social.NotificationInfo(kind).Subject, TextOf(row, FieldMergedInto); {
	case subject == social.SubjectRecord:
		return StoredNotification{Kind: kind, Actor: rec.Actor, Record: rec.Post}, nil
	case subject == social.SubjectOwnPost && to != "":
		return StoredNotification{Kind: kind, Actor: rec.Actor, Post: to, Attempt: rec.Post}, nil
	default:
		return StoredNotification{Kind: kind, Actor: rec.Actor, Post: rec.Post, Answers: cmp.Or(to, rec.Answers)}, nil
	}
}

// ReadMark is the set of notifications that were read. A single timestamp is not enough: a
// notification that arrives late from the other side of a split is unread, although it is older.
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
