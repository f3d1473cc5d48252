package schema

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// userRecord is the birth value of a user row.
type userRecord struct {
	_           struct{} `cbor:",toarray"`
	Version     uint8
	Username    string
	DisplayName string
	Bio         string
}

// credentialRecord is the birth value of a credential row.
type credentialRecord struct {
	_        struct{} `cbor:",toarray"`
	Version  uint8
	Username string
	PHC      string
}

// noticeRecord is the value of a notice row.
type noticeRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Kind    string
	At      int64 // Unix milliseconds
	Old     string
	New     string
}

// profileRecord is the value of FieldProfile.
type profileRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Fields  [][2]string // name and value
}

// ClaimKey returns the value of FieldClaimKey: a hash of an Idempotency-Key that matches
// for this user only.
func ClaimKey(user, key string) []byte {
	sum := sha256.Sum256([]byte(user + "\x00" + key))
	return sum[:16]
}

// EncodeUser returns the birth value of a user row.
func EncodeUser(u social.User) []byte {
	return encode(userRecord{Version: userVersion, Username: u.Username, DisplayName: u.DisplayName, Bio: u.Bio})
}

// DecodeUser reads the user row of an id.
func DecodeUser(id string, row crdt.Row) (social.User, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.User{}, err
	}
	var rec userRecord
	if err := decode(value, &rec, &rec.Version, userVersion); err != nil {
		return social.User{}, fmt.Errorf("user %s: %w", id, err)
	}
	u := social.User{ID: id, Username: rec.Username, DisplayName: rec.DisplayName, Bio: rec.Bio, CreatedAt: social.TimeOf(id)}
	if f, ok := row.Field(FieldDisplayName); ok {
		u.DisplayName = string(f.Value)
	}
	if f, ok := row.Field(FieldBio); ok {
		u.Bio = string(f.Value)
	}
	if f, ok := row.Field(FieldAvatar); ok {
		u.Avatar = string(f.Value)
	}
	if f, ok := row.Field(FieldUsername); ok {
		u.Username = string(f.Value)
	}
	u.Username = spelledName(u.Username, row)
	if f, ok := row.Field(FieldHeader); ok {
		u.Header = string(f.Value)
	}
	if f, ok := row.Field(FieldProfile); ok {
		if u.Fields, err = decodeProfile(f.Value); err != nil {
			return social.User{}, fmt.Errorf("profile of user %s: %w", id, err)
		}
	}
	if err := errors.Join(setProfileMarkup(&u, row), setVerifiedLinks(&u, row)); err != nil {
		return social.User{}, fmt.Errorf("profile of user %s: %w", id, err)
	}
	u.Locked, u.Unsearchable = IsSet(row, FieldLocked), IsSet(row, FieldUnsearchable)
	u.Undiscoverable, u.Unindexed = IsSet(row, FieldUndiscoverable), IsSet(row, FieldUnindexed)
	u.PrivateFollows, u.Bot = IsSet(row, FieldPrivateFollows), IsSet(row, FieldBot)
	u.Role, u.Standing = social.Role(TextOf(row, FieldRole)), StandingOf(row)
	u.Data = social.Data(TextOf(row, FieldData))
	if u.DisplayName == "" {
		u.DisplayName = u.Username
	}
	if u.MovedTo = TextOf(row, FieldMovedTo); IsSet(row, FieldAliases) {
		aliases, err := decodeTexts(row, FieldAliases)
		if u.Aliases = &aliases; err != nil {
			return social.User{}, fmt.Errorf("aliases of user %s: %w", id, err)
		}
	}
	if social.IsRemote(id) {
		u.CreatedAt, u.Group = Joined(id, row), IsSet(row, FieldGroup)
		u.Origin, err = decodeOrigin(row)
	}
	return u, err
}

// VerifiedLinks returns a FieldVerifiedLinks.
func VerifiedLinks(links []social.VerifiedLink) store.FieldValue {
	if len(links) == 0 {
		return store.FieldValue{ID: FieldVerifiedLinks}
	}
	return store.FieldValue{ID: FieldVerifiedLinks, Value: Document(links)}
}

// setVerifiedLinks leaves out those that the profile no longer has.
func setVerifiedLinks(u *social.User, row crdt.Row) error {
	if !IsSet(row, FieldVerifiedLinks) {
		return nil
	}
	var links []social.VerifiedLink
	err := decodeOptional(row, FieldVerifiedLinks, &links)
	if links = slices.DeleteFunc(links, func(l social.VerifiedLink) bool { return !slices.Contains(u.Links(), l.URL) }); len(links) > 0 {
		u.VerifiedLinks = &links
	}
	return err
}

// InspectUser is DecodeUser with what only moderators and the account may know.
func InspectUser(id string, row crdt.Row) (social.User, error) {
	u, err := DecodeUser(id, row)
	u.Disabled, u.Sensitive, u.Unconfirmed = IsSet(row, FieldDisabled), IsSet(row, FieldSensitized), IsSet(row, FieldUnconfirmed)
	return u, err
}

// EncodeProfile returns the value of FieldProfile.
func EncodeProfile(fields []social.ProfileField) []byte {
	rec := profileRecord{Version: profileVersion}
	for _, f := range fields {
		rec.Fields = append(rec.Fields, [2]string{f.Name, f.Value})
	}
	return encode(rec)
}

func decodeProfile(value []byte) (*[]social.ProfileField, error) {
	var rec profileRecord
	if err := decode(value, &rec, &rec.Version, profileVersion); err != nil {
		return nil, err
	}
	if len(rec.Fields) == 0 {
		return nil, nil
	}
	fields := make([]social.ProfileField, len(rec.Fields))
	for i, f := range rec.Fields {
		fields[i] = social.ProfileField{Name: f[0], Value: f[1]}
	}
	return &fields, nil
}

// CredentialRecord holds an account's credentials. PHC is the password's hash in PHC
// string format. A token is valid only while its generation is the current one; the first
// generation is "".
type CredentialRecord struct {
	Username   string
	PHC        string
	Generation string

	Email, NewEmail   string
	Factor, NewFactor string
	LastPasskey       string
	FactorUsed        time.Time // the time step of the latest code that was accepted
}

// EncodeCredential returns the birth value of a credential row.
func EncodeCredential(username, phc string) []byte {
	return encode(credentialRecord{Version: credentialVersion, Username: username, PHC: phc})
}

// DecodeCredential reads a credential row.
func DecodeCredential(row crdt.Row) (CredentialRecord, error) {
	value, err := birthValue(row)
	if err != nil {
		return CredentialRecord{}, err
	}
	var rec credentialRecord
	if err := decode(value, &rec, &rec.Version, credentialVersion); err != nil {
		return CredentialRecord{}, fmt.Errorf("credential: %w", err)
	}
	c := CredentialRecord{
		Username: rec.Username, PHC: rec.PHC, Generation: Generation(row),
		Email: TextOf(row, FieldEmail), NewEmail: TextOf(row, FieldNewEmail), Factor: TextOf(row, FieldFactor), NewFactor: TextOf(row, FieldNewFactor),
		FactorUsed: TimeOf(row, FieldFactorUsed), LastPasskey: TextOf(row, FieldLastPasskey),
	}
	if f, ok := row.Field(FieldHash); ok {
		c.PHC = string(f.Value)
	}
	if f, ok := row.Field(FieldUsername); ok {
		c.Username = string(f.Value)
	}
	return c, nil
}

// Generation returns the current generation of a credential's tokens.
func Generation(row crdt.Row) string {
	f, _ := row.Field(FieldGeneration)
	return string(f.Value)
}

// NextGeneration returns the mutation that revokes all of a user's tokens, and writes additional
// fields of the credential.
func NextGeneration(user string, now time.Time, further ...store.FieldValue) store.Mutation {
	generation := social.NewID(uint16(slot(user)), now) // generations sort by time
	return Set(Credential(user), append(further, Text(FieldGeneration, generation))...)
}

// UserRemoval returns the mutations that delete an account. Fan-out removes its data.
func UserRemoval(u social.User) []store.Mutation {
	ms := []store.Mutation{{Key: User(u.ID), Op: store.Remove, If: store.IfExists}, Gone(Credential(u.ID))}
	if u.Standing == social.Pending {
		ms = append(ms, store.Mutation{Key: NeverPublic(u.ID), Op: store.Put})
	}
	if u.PrivateFollows {
		ms = append(ms, store.Mutation{Key: NeverPublicFollows(u.ID), Op: store.Put})
	}
	return ms
}

// Rename returns the mutations that change a user's name; the first one changes the user row. The
// caller must have claimed the name. Additional fields are written to the user row.
func Rename(user, name string, further ...store.FieldValue) []store.Mutation {
	bears := store.FieldValue{ID: FieldUsername, Value: []byte(name)}
	return []store.Mutation{
		{Key: User(user), Op: store.Update, If: store.IfExists, Fields: append(further, bears)},
		{Key: Credential(user), Op: store.Update, Fields: []store.FieldValue{bears}},
	}
}

// KeepName returns the mutation that keeps a name for a user who gets another.
func KeepName(user, name string) store.Mutation {
	return store.Mutation{Key: FormerName(user, name), Op: store.Put}
}

// EncodeNotice returns the value of a notice row. The id is in the key.
func EncodeNotice(n social.Notice) []byte {
	return encode(noticeRecord{Version: noticeVersion, Kind: n.Kind, At: n.At.UnixMilli(), Old: n.OldUsername, New: n.NewUsername})
}

// DecodeNotice reads the notice row of an id.
func DecodeNotice(id string, row crdt.Row) (social.Notice, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.Notice{}, err
	}
	var rec noticeRecord
	if err := decode(value, &rec, &rec.Version, noticeVersion); err != nil {
		return social.Notice{}, fmt.Errorf("notice %s: %w", id, err)
	}
	at := time.UnixMilli(rec.At).UTC()
	if at.Year() < 0 || at.Year() > 9999 { // not representable in RFC 3339
		return social.Notice{}, fmt.Errorf("notice %s: %w", id, ErrMalformed)
	}
	return social.Notice{
		ID: id, Kind: rec.Kind, At: at, OldUsername: rec.Old, NewUsername: rec.New,
		Action: social.Act(TextOf(row, FieldNoticeAct)), Reason: TextOf(row, FieldNoticeReason), Post: TextOf(row, FieldNoticePost),
		Excerpt: TextOf(row, FieldNoticeText), EndsAt: TimeOf(row, FieldNoticeEnd),
	}, nil
}

// PostingDefaults reads the defaults for new posts from a user row.
func PostingDefaults(row crdt.Row) social.PostingDefaults {
	return social.PostingDefaults{
		Visibility: cmp.Or(social.Visibility(TextOf(row, FieldDefaultVisibility)), social.Public),
		Language:   TextOf(row, FieldDefaultLanguage),
		Sensitive:  IsSet(row, FieldDefaultSensitive),
		LocalOnly:  IsSet(row, FieldDefaultLocalOnly),

		QuotePolicy: social.QuotePolicy(TextOf(row, FieldDefaultQuotePolicy)),
		ReplyPolicy: social.ReplyPolicy(TextOf(row, FieldReplyPolicy)),
	}
}
