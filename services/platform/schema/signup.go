package schema

import (
	"net/netip"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// A rule for sign-ups has the same Document in two rows: one lists it by its ID, and one finds it by its value.
// The networks without any access have a third, since every node holds those in memory.
const (
	AllRules      = "all"
	NoAccessRules = "no access"
)

// SignUpRule is the key of a rule under AllRules, NoAccessRules or a RuleValue.
func SignUpRule(list social.SignUpList, under, id string) store.Key {
	return pair(FamilySignUpRule, social.Operators, string(list)+separator+under+separator+id)
}

// SignUpRules selects rows of SignUpRule like Of.
func SignUpRules(list social.SignUpList, under, after string, reverse bool, limit int) store.Range {
	owner := strings.TrimSuffix(SignUpRule(list, under, "").Sort, separator)
	return ofIn(slot(social.Operators), FamilySignUpRule, owner, after, reverse, limit)
}

// RuleValue returns the part of a key that stands for a normalized value.
func RuleValue(value string) string {
	if network, err := netip.ParsePrefix(value); err == nil {
		value = ClientNetwork(network).String()
	}
	return "=" + strings.ReplaceAll(value, separator, "_")
}

// ClientNetwork widens an IPv6 network to /64, which is all that is known of a client.
func ClientNetwork(p netip.Prefix) netip.Prefix {
	return netip.PrefixFrom(p.Addr(), min(p.Bits(), 64)).Masked()
}

// PutSignUpRule returns the mutations that store a rule.
func PutSignUpRule(r social.SignUpRule) []store.Mutation {
	return changeSignUpRule(r, store.Put, Document(r))
}

// RemoveSignUpRule returns the mutations that delete a rule.
func RemoveSignUpRule(r social.SignUpRule) []store.Mutation {
	return changeSignUpRule(r, store.Remove, nil)
}

func changeSignUpRule(r social.SignUpRule, op store.Op, value []byte) (ms []store.Mutation) {
	for _, under := range []string{AllRules, RuleValue(r.Value), NoAccessRules} {
		if under != NoAccessRules || r.Effect == social.EffectNoAccess {
			ms = append(ms, store.Mutation{Key: SignUpRule(r.List, under, r.ID), Op: op, Value: value})
		}
	}
	return ms
}

// MailboxesField returns FieldMailboxes.
func MailboxesField(hashes []string) store.FieldValue {
	return Text(FieldMailboxes, strings.Join(slices.Compact(slices.Sorted(slices.Values(hashes))), " "))
}

// Mailboxes reads FieldMailboxes. It returns nil if the row lacks that.
func Mailboxes(row crdt.Row) []string {
	if f, ok := row.Field(FieldMailboxes); ok {
		return strings.Fields(string(f.Value))
	}
	return nil
}

// UsedIP is the key of a Document of a social.UsedIP.
func UsedIP(user, ip string) store.Key { return pair(FamilyUsedIP, user, AddressID(ip)) }
