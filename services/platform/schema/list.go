package schema

import (
	"cmp"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// listVersion is the version of a list row's value.
const listVersion = 1

// listRecord is the birth value of a list row.
type listRecord struct {
	_       struct{} `cbor:",toarray"`
	Version uint8
	Title   string
}

// UserList is the key of a user's list of accounts. Its id has the user's slot.
func UserList(owner, list string) store.Key { return pair(FamilyList, owner, list) }

// ListMember is the key of a user's membership in a list of owner.
func ListMember(owner, list, member string) store.Key {
	return pair(FamilyListMember, owner, list+separator+member)
}

// ListMembers selects rows of ListMember, of one list, like Of.
func ListMembers(owner, list, after string, limit int) store.Range {
	return ofIn(slot(owner), FamilyListMember, owner+separator+list, after, false, limit)
}

// SplitListMember returns the parts of a key of ListMember.
func SplitListMember(k store.Key) (owner, list, member string) {
	owner, rest, _ := Split(k)
	list, member, _ = Split(store.Key{Sort: rest})
	return owner, list, member
}

// InList is the key of ListMember's reverse index row on the member's side. It is never shown, and
// is used to find the rows to remove with an account.
func InList(member, owner, list string) store.Key {
	return pair(FamilyListed, member, owner+separator+list)
}

// EncodeList returns the birth value of a list row. The id is in the key.
func EncodeList(l social.List) []byte {
	return encode(listRecord{Version: listVersion, Title: l.Title})
}

// DecodeList reads the list row of an id.
func DecodeList(id string, row crdt.Row) (social.List, error) {
	value, err := birthValue(row)
	if err != nil {
		return social.List{}, err
	}
	var rec listRecord
	if err := decode(value, &rec, &rec.Version, listVersion); err != nil {
		return social.List{}, fmt.Errorf("list %s: %w", id, err)
	}
	l := social.List{ID: id, Title: rec.Title, CreatedAt: social.TimeOf(id), RepliesPolicy: RepliesPolicyOf(row), Exclusive: IsSet(row, FieldExclusive)}
	if f, ok := row.Field(FieldTitle); ok {
		l.Title = string(f.Value)
	}
	return l, nil
}

// RepliesPolicyOf reads the policy in a list row. A list without one shows all replies.
func RepliesPolicyOf(row crdt.Row) social.RepliesPolicy {
	return cmp.Or(social.RepliesPolicy(TextOf(row, FieldRepliesPolicy)), social.RepliesAll)
}
