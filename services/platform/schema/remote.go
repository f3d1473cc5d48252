package schema

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/social"
	"grapevine/store"
)

// The accounts, posts and files of other servers have the same rows as local ones, and those below.

// hashID returns the id that represents a URI or another text in keys. Its slot follows from the text.
func hashID(s string) string {
	sum := sha256.Sum256([]byte(s))
	return social.DerivedID(binary.BigEndian.Uint16(sum[:]), time.UnixMilli(0), s)
}

// OriginField returns the field of a remote account's or post's row with its origin.
func OriginField(o *social.Origin) store.FieldValue {
	return store.FieldValue{ID: FieldOrigin, Value: Document(o)}
}

func decodeOrigin(row crdt.Row) (*social.Origin, error) {
	if !IsSet(row, FieldOrigin) {
		return nil, nil
	}
	o := new(social.Origin)
	return o, decodeOptional(row, FieldOrigin, o)
}

// Joined returns when the account in a user row was created.
func Joined(user string, row crdt.Row) time.Time {
	if social.IsRemote(user) {
		return TimeOf(row, FieldJoined)
	}
	return social.TimeOf(user)
}

// Actor is the Document in FieldActor: what federation needs of a remote account.
type Actor struct {
	Inbox     string            `json:"inbox"` // the shared one, if there is one
	Outbox    string            `json:"outbox,omitempty"`
	Followers string            `json:"followers,omitempty"`
	Following string            `json:"following,omitempty"`
	Featured  string            `json:"featured,omitempty"`
	Keys      map[string]string `json:"keys,omitempty"`   // in PEM, by their URIs
	Updated   time.Time         `json:"updated,omitzero"` // by its server's clock
	Fetched   time.Time         `json:"fetched"`

	// These are not in the document.
	FirstSeen      time.Time       `json:"-"`
	DomainStanding social.Standing `json:"-"`
	DomainSince    time.Time       `json:"-"` // when it got that standing
	Suspended      bool            `json:"-"` // by moderators
	SuspendedThere bool            `json:"-"` // by its own server
}

// SuspendedHere reports whether moderators have suspended the account, or its domain.
func (a Actor) SuspendedHere() bool { return a.Suspended || a.DomainStanding == social.Suspended }

// Contact is what stays of a remote account that moderators have deleted, so that its server can be told that its
// follows have ended. It is the Document in FieldContact, and then that of the Departed row.
type Contact struct {
	URI   string `json:"uri"`
	Inbox string `json:"inbox"`
}

// RemoteRemoval is UserRemoval for an account that still exists on its own server.
func RemoteRemoval(u social.User, a Actor) []store.Mutation {
	ms := UserRemoval(u)
	ms[1].Fields = append(ms[1].Fields, store.FieldValue{ID: FieldContact, Value: Document(Contact{u.Origin.URI, a.Inbox})})
	return ms
}

// ContactRows returns the keys of the rows that ContactOf reads.
func ContactRows(user string) []store.Key {
	return []store.Key{User(user), Credential(user), Departed(user)}
}

// ContactOf returns the contact of a remote account, whether it is stored or deleted. It is zero if there is none.
func ContactOf(user string, rows []crdt.Row) (c Contact) {
	if u, a, err := DecodeRemoteUser(user, rows[0]); err == nil {
		return Contact{u.Origin.URI, a.Inbox}
	}
	if _ = decodeOptional(rows[1], FieldContact, &c); c.URI == "" {
		c, _ = DecodeDocument[Contact](rows[2]) // it is empty unless moderators deleted the account
	}
	return c
}

// DecodeActor reads the user row of a remote account.
func DecodeActor(row crdt.Row) (a Actor, err error) {
	err = decodeOptional(row, FieldActor, &a)
	a.FirstSeen, a.DomainStanding = FirstSeen(row), DomainStanding(row)
	a.Suspended, a.SuspendedThere = IsSet(row, FieldSuspended), IsSet(row, FieldSuspendedThere)
	if standing, ok := row.Field(FieldDomainStanding); ok {
		a.DomainSince = standing.Time.Time()
	}
	return a, err
}

// LastFetched returns when the profile in the user row of a remote account was last stored.
func LastFetched(row crdt.Row) time.Time {
	a, _ := DecodeActor(row)
	return a.Fetched
}

// FirstSeen returns when the user row of a remote account was first stored.
func FirstSeen(row crdt.Row) time.Time {
	first, _ := row.First()
	return first.Time.Time()
}

// Aliases returns the field of a user row with the URIs of the account's aliases, which may be nil.
func Aliases(uris *[]string) store.FieldValue {
	if uris == nil || len(*uris) == 0 {
		return store.FieldValue{ID: FieldAliases}
	}
	return store.FieldValue{ID: FieldAliases, Value: EncodeTexts(*uris)}
}

// RemoteAccounts selects the rows of a two-part family whose second part is a remote account, like Of.
func RemoteAccounts(f store.Family, owner, after string, limit int) store.Range {
	r := Of(f, owner, after, false, limit)
	r.Prefix += social.RemotePrefix
	return r
}

// Alias is the key of an identifier by which another server refers to an account or to something of
// that account's, such as its address or the URI of a post.
func Alias(user, identifier string) store.Key { return pair(FamilyAlias, user, hashID(identifier)) }

// AliasesOf selects the reverse index rows of Alias for an identifier. Their second parts are accounts.
func AliasesOf(identifier string, limit int) store.Range {
	return Of(FamilyAliasOf, hashID(identifier), "", false, limit)
}

// AuthorIn returns the id of the account that the URI of a post names, or "". On Mastodon and others, that URI is the
// author's, followed by /statuses/ and a number. Such a post is found without an index.
func AuthorIn(uri string) string {
	if end := strings.LastIndex(uri, "/statuses/"); end >= 0 {
		return social.RemoteID(uri[:end])
	}
	return ""
}

// Awaited returns the key of the Alias with a user's replies to a post that is missing. If the post's URI names an
// author, the reverse index row is in that account's slot, where the post will be stored.
func Awaited(user, uri string) store.Key {
	author := AuthorIn(uri)
	if author == "" {
		return AwaitedByHash(user, uri)
	}
	return pair(FamilyAlias, user, social.DerivedID(uint16(slot(author)), time.UnixMilli(0), "replies to", uri))
}

// AwaitedByHash is Awaited for a URI that names no author. Earlier releases used it for all.
func AwaitedByHash(user, uri string) store.Key { return Alias(user, "replies to "+uri) }

// SameAliases selects the reverse index rows of all accounts for the identifier in an Alias.
func SameAliases(alias store.Key, limit int) store.Range {
	return Of(FamilyAliasOf, Other(alias), "", false, limit)
}

// IndexAlias returns the mutation that writes the reverse index row of an Alias, for a caller that
// cannot wait for fan-out.
func IndexAlias(alias store.Key) store.Mutation {
	_, reverse, _ := Pair(alias)
	return store.Mutation{Key: reverse, Op: store.Put}
}

// AddBirth returns the mutation that adds a value to a row, and keeps its other values.
func AddBirth(k store.Key, value []byte) store.Mutation {
	return store.Mutation{Key: k, Op: store.Put, Value: value, Ends: []causal.Dot{}}
}

// RemoveAsRead returns the mutation that removes a row, unless it was put again since it was read.
func RemoveAsRead(k store.Key, row crdt.Row) store.Mutation {
	m := store.Mutation{Key: k, Op: store.Remove, Ends: []causal.Dot{}}
	for _, birth := range row.Births {
		m.Ends = append(m.Ends, birth.Dot)
	}
	return m
}

// The values of the Alias of a post's URI. The row outlives the post, so that it is not stored again.
const (
	postAlias    = "post " // followed by the id
	deletedAlias = "deleted"
)

// PostAlias returns the mutation that gives the URI of a remote post an id. It fails with
// store.ErrExists if the URI has one, or is known to be deleted.
func PostAlias(p social.Post) store.Mutation {
	m := aliasOfPost(p.Author, p.Origin.URI, postAlias+p.ID)
	m.If, m.Ends = store.IfAbsent, nil
	return m
}

// DeletedAlias returns the mutation that records that an author has deleted the post with a URI.
func DeletedAlias(author, uri string) store.Mutation {
	return aliasOfPost(author, uri, deletedAlias)
}

func aliasOfPost(author, uri, value string) store.Mutation {
	m := AddBirth(Alias(author, uri), []byte(value))
	if AuthorIn(uri) == author {
		m.Fields = []store.FieldValue{Flag(FieldAtAuthor, true)}
	}
	return m
}

// IsUnindexed reports whether a row is a source that needs no reverse index row, so that a missing one means nothing.
func IsUnindexed(k store.Key, row crdt.Row) bool {
	return k.Family == FamilyAlias && IsSet(row, FieldAtAuthor)
}

// PostsOfAlias reads the Alias of a post's URI. The sides of a split may have written different things.
// Then a deletion wins, or else the lowest id. The other ids are obsolete.
func PostsOfAlias(row crdt.Row) (current string, obsolete []string) {
	deleted := false
	for _, birth := range row.Births {
		if id, ok := strings.CutPrefix(string(birth.Value), postAlias); ok {
			obsolete = append(obsolete, id)
		}
		deleted = deleted || string(birth.Value) == deletedAlias
	}
	slices.Sort(obsolete)
	if obsolete = slices.Compact(obsolete); deleted || len(obsolete) == 0 {
		return "", obsolete
	}
	return obsolete[0], obsolete[1:]
}

// IsLastingAlias reports whether an Alias row must stay however old it is: it is an account's address, or the
// URI of a post that its author has not deleted. That post is stored, or a moderator has removed it.
func IsLastingAlias(row crdt.Row) bool {
	current, _ := PostsOfAlias(row)
	last, _ := row.Last()
	return current != "" || len(last.Value) == 0
}

// RemotePublic is the key that lists a public post of another server. These have an index of their
// own, so that they cannot crowd out the posts of members.
func RemotePublic(post string) store.Key { return pair(FamilyRemotePublic, post, "public") }

// DomainRule is the key of the Document of a social.DomainRule.
func DomainRule(domain string) store.Key { return pair(FamilyDomainRule, social.Operators, domain) }

// DomainRuleID returns the id of a rule, for APIs that do not name it by its domain.
func DomainRuleID(r social.DomainRule) string {
	return social.DerivedID(0, r.CreatedAt, "rule", r.Domain)
}

// DomainBlock is the key that records that a member blocks a domain and its subdomains.
func DomainBlock(user, domain string) store.Key { return pair(FamilyDomainBlock, user, domain) }

// RemoteUser returns the fields of a remote account's row. They replace all of its profile.
func RemoteUser(u social.User, a Actor) []store.FieldValue {
	var profile []social.ProfileField
	if u.Fields != nil {
		profile = *u.Fields
	}
	address, spelled := strings.ToLower(u.Username), ""
	if address != u.Username {
		spelled = u.Username
	}
	return []store.FieldValue{
		Text(FieldSpelledName, spelled), Flag(FieldGroup, u.Group),
		Text(FieldUsername, address), Text(FieldDisplayName, u.DisplayName), Text(FieldBio, u.Bio), Text(FieldAvatar, u.Avatar), Text(FieldHeader, u.Header),
		{ID: FieldProfile, Value: EncodeProfile(profile)}, profileMarkup(u), {ID: FieldActor, Value: Document(a)}, OriginField(u.Origin), Time(FieldJoined, u.CreatedAt),
		Flag(FieldLocked, u.Locked), Flag(FieldBot, u.Bot), Flag(FieldUndiscoverable, u.Undiscoverable), Flag(FieldUnindexed, u.Unindexed),
		Aliases(u.Aliases), Flag(FieldSuspendedThere, a.SuspendedThere),
	}
}

// spelledName returns the username in a user row with its capitals, unless the account was renamed since.
func spelledName(address string, row crdt.Row) string {
	if spelled := TextOf(row, FieldSpelledName); spelled != "" && strings.ToLower(spelled) == address {
		return spelled
	}
	return address
}

// DecodeRemoteUser reads the user row of a remote account.
func DecodeRemoteUser(id string, row crdt.Row) (social.User, Actor, error) {
	u, err := DecodeUser(id, row)
	if err == nil && u.Origin == nil {
		err = fmt.Errorf("%w: user %s has no origin", ErrMalformed, id)
	}
	if err != nil {
		return u, Actor{}, err
	}
	a, err := DecodeActor(row)
	return u, a, err
}
