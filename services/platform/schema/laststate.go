package schema

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// A backup does not know what an account's owner has closed since. So a deletion leaves the account's LastState: its
// restrictions as they are, and fingerprints of what grants access. It has no secret and nothing that the owner wrote.

const (
	lastStateVersion = 1
	// These let a LastState fit into a write.
	maxGrants           = 10_000
	maxRestrictionBytes = 180 << 10
)

// InLastState reports whether a LastState covers the family: it keeps rows that restrict access, and has
// fingerprints of those that grant it.
func (k *Kind) InLastState(a Access) bool {
	return k.Access == a && k.Restore.Phase != 0 && !k.Tie && k.under(FamilyUser)
}

// LastStateFamilies returns the families for which InLastState is true, by their priority.
func LastStateFamilies(a Access) []store.Family {
	all := familiesWhere(func(k *Kind) bool { return k.InLastState(a) })
	slices.SortStableFunc(all, func(x, y store.Family) int { return kinds[y].Priority - kinds[x].Priority })
	return all
}

// LastState describes who had access to an account when it was deleted. The zero value is one that is not known.
type LastState struct {
	_        struct{} `cbor:",toarray"`
	Version  uint8
	Settings fieldValues
	Rows     []restriction
	Posts    map[uint32]PostLimits // by the fingerprint of the post
	Grants   []uint32              // ascending, once encoded
	// IsPartial says that not all Rows and Posts have fitted.
	IsPartial bool

	bytes int
}

type restriction struct {
	_      struct{} `cbor:",toarray"`
	Family store.Family
	Other  string
	Value  []byte
	Fields fieldValues
}

// PostLimits has the restrictions that a post can get after it was published.
type PostLimits struct {
	_                                       struct{} `cbor:",toarray"`
	HasWarning, IsSensitive, IsQuoteRevoked bool
	QuotePolicy                             social.QuotePolicy
	ReplyPolicy                             social.ReplyPolicy
}

type fieldValues map[uint8][]byte

// accessFields returns the fields of a row that decide access.
func accessFields(of store.Family, row crdt.Row) fieldValues {
	values := fieldValues{}
	for _, f := range kinds[of].fields {
		if f.DecidesAccess {
			values[f.Number] = []byte(TextOf(row, f.Number))
		}
	}
	return values
}

// Fields returns the values in the form in which they are written.
func (v fieldValues) Fields() (fields []store.FieldValue) {
	for _, id := range slices.Sorted(maps.Keys(v)) {
		fields = append(fields, store.FieldValue{ID: id, Value: v[id]})
	}
	return fields
}

// MemberRemoval is UserRemoval for an account that can be restored. It saves the settings of its row, which is gone
// when fan-out calls NewLastState.
func MemberRemoval(u social.User, row crdt.Row) []store.Mutation {
	ms := UserRemoval(u)
	ms[1].Fields = append(ms[1].Fields, store.FieldValue{ID: FieldLastSettings, Value: encode(accessFields(FamilyUser, row))})
	return ms
}

// NewLastState begins the LastState of a deleted account.
func NewLastState(user string, credential crdt.Row) (LastState, error) {
	s := LastState{Posts: map[uint32]PostLimits{}}
	c, err := DecodeCredential(credential)
	if f, saved := credential.Field(FieldLastSettings); saved && err == nil {
		err = decoding.Unmarshal(f.Value, &s.Settings)
	}
	for field, value := range map[uint8]string{FieldHash: c.PHC, FieldFactor: c.Factor + c.LastPasskey, FieldEmail: ResetAddress(credential)} {
		s.Grants = append(s.Grants, digest(Credential(user), field, value))
	}
	if mark := logOuts(credential); mark != "" {
		s.Grants = append(s.Grants, digest(Credential(user), FieldLoggedOut), digest(Credential(user), FieldLoggedOut, mark))
	}
	return s, err
}

// digest returns the fingerprint of a row with some values.
func digest(k store.Key, values ...any) uint32 {
	sum := sha256.Sum256(encode(append(values, k.Family, []byte(k.Sort))))
	return binary.BigEndian.Uint32(sum[:])
}

func termsOf(e store.Entry) uint32 {
	last, _ := e.Row.Last()
	return digest(e.Key, string(last.Value), accessFields(e.Key.Family, e.Row))
}

// AddGrant adds a row that grants access. One that does not fit is not known.
func (s *LastState) AddGrant(e store.Entry) {
	switch {
	case len(s.Grants) >= maxGrants, e.Key.Family == FamilyObject && !IsSet(e.Row, FieldObjectPublic), e.Key.Family == FamilyJob && !IsScheduledPost(e):
	case len(accessFields(e.Key.Family, e.Row)) == 0:
		s.Grants = append(s.Grants, digest(e.Key))
	default:
		s.Grants = append(s.Grants, digest(e.Key), termsOf(e))
	}
}

// IsScheduledPost reports whether the row of a job is one of social.PostsQueue.
func IsScheduledPost(job store.Entry) bool {
	j, _ := DecodeJob(Other(job.Key), job.Row) // a malformed one has no queue
	return j.Queue == social.PostsQueue
}

// AddRestriction adds a row that restricts access.
func (s *LastState) AddRestriction(e store.Entry) {
	last, _ := e.Row.Last()
	r := restriction{Family: e.Key.Family, Other: Other(e.Key), Value: last.Value, Fields: fieldValues{}}
	for _, f := range e.Row.Fields {
		r.Fields[f.ID] = []byte(TextOf(e.Row, f.ID))
	}
	if s.fits(r) {
		s.Rows = append(s.Rows, r)
	}
}

// AddPost adds the limits of a post, unless every backup of it has them.
func (s *LastState) AddPost(e store.Entry) {
	isChanged := slices.ContainsFunc(e.Row.Fields, func(f crdt.Field) bool {
		return f.ID == FieldRestoredBy || f.Dot != f.Birth && slices.Contains([]uint8{FieldWarning, FieldSensitive, FieldQuoteRevoked, FieldQuotePolicy, FieldReplyPolicy}, f.ID)
	})
	limits := PostLimits{
		HasWarning: IsSet(e.Row, FieldWarning), IsSensitive: IsSet(e.Row, FieldSensitive), IsQuoteRevoked: IsSet(e.Row, FieldQuoteRevoked),
		QuotePolicy: social.QuotePolicy(TextOf(e.Row, FieldQuotePolicy)), ReplyPolicy: social.ReplyPolicy(TextOf(e.Row, FieldReplyPolicy)),
	}
	if isChanged && limits != (PostLimits{}) && s.fits([]any{digest(e.Key), limits}) {
		s.Posts[digest(e.Key)] = limits
	}
}

func (s *LastState) fits(v any) bool {
	s.bytes += len(encode(v))
	s.IsPartial = s.bytes > maxRestrictionBytes
	return !s.IsPartial
}

// IsKnown reports whether the state was recorded.
func (s LastState) IsKnown() bool { return s.Version != 0 }

func (s LastState) has(grant uint32) bool {
	_, found := slices.BinarySearch(s.Grants, grant)
	return found
}

// HadCredential reports whether FieldHash, FieldFactor or FieldEmail is known to have had a value. That of FieldFactor is followed by FieldLastPasskey.
func (s LastState) HadCredential(user string, field uint8, value string) bool {
	return s.has(digest(Credential(user), field, value))
}

// WasLoggedOutSince reports whether the account is known to have been logged out everywhere since a backup.
func (s LastState) WasLoggedOutSince(user string, saved crdt.Row) bool {
	hasMark := s.has(digest(Credential(user), FieldLoggedOut))
	return hasMark && !s.HadCredential(user, FieldLoggedOut, logOuts(saved))
}

// Had reports whether a row that grants access is known to have existed.
func (s LastState) Had(k store.Key) bool { return s.has(digest(k)) }

// Lacked reports whether it is known to have been removed.
func (s LastState) Lacked(k store.Key) bool {
	return s.IsKnown() && len(s.Grants) < maxGrants && !s.Had(k)
}

// HadUnchanged reports whether it is known to have granted what it does in a backup.
func (s LastState) HadUnchanged(e store.Entry) bool { return s.has(termsOf(e)) }

// LimitsOf returns the limits that a post has got since it was published.
func (s LastState) LimitsOf(post store.Key) PostLimits { return s.Posts[digest(post)] }

// Restrictions returns the puts of the account's rows that restrict access.
func (s LastState) Restrictions(user string) (puts []store.Mutation) {
	for _, r := range s.Rows {
		puts = append(puts, store.Mutation{Key: pair(r.Family, user, r.Other), Op: store.Put, Value: r.Value, Fields: r.Fields.Fields()})
	}
	return puts
}

// LastStateOf is the key of an account's LastState. Like its Ties, it does not reveal the account, and expires.
func LastStateOf(user string) store.Key {
	return single(FamilyTies, social.DerivedID(uint16(slot(user)), time.UnixMilli(0), "last state", user))
}

// EncodeLastState returns the value of a LastStateOf row.
func EncodeLastState(s LastState) []byte {
	s.Version, s.Grants = lastStateVersion, slices.Sorted(slices.Values(s.Grants))
	return encode(s)
}

// DecodeLastState reads a LastStateOf row.
func DecodeLastState(row crdt.Row) (s LastState, _ error) {
	value, err := birthValue(row)
	if err == nil {
		err = decode(value, &s, &s.Version, lastStateVersion)
	}
	if err != nil {
		return LastState{}, fmt.Errorf("last state of an account: %w", err)
	}
	return s, nil
}
