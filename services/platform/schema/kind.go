package schema

import (
	"iter"
	"slices"
	"strings"

	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// KindOf returns the declaration of a family, and the zero Kind for a family that this
// build does not know. It must not be changed.
func KindOf(f store.Family) *Kind { return &kinds[f] }

// Kinds returns all declared families but the indexes, ascending.
func Kinds() iter.Seq2[store.Family, *Kind] {
	return func(yield func(store.Family, *Kind) bool) {
		for f := range kinds {
			if k := &kinds[f]; k.Name != "" && !k.Number.IsIndex() && !yield(store.Family(f), k) {
				return
			}
		}
	}
}

// familiesWhere returns the families whose declarations match, ascending.
func familiesWhere(matches func(*Kind) bool) (found []store.Family) {
	for f, k := range Kinds() {
		if matches(k) {
			found = append(found, f)
		}
	}
	return found
}

// Indexed returns Kind.Indexed.
func Indexed(f store.Family) bool { return kinds[f].Indexed }

// Cached returns Kind.Cached.
func Cached(f store.Family) bool { return kinds[f].Cached }

// Defaults returns what the store needs of a declaration.
func Defaults(f store.Family) store.Defaults {
	k := &kinds[f]
	return store.Defaults{Reads: k.Reads, Sync: k.Sync, Essential: k.Essential || !k.IsSource(), Switched: k.Switched}
}

// NewCache returns a cache of the given size for values that are computed from the rows of an account
// or a post.
func NewCache(rows memo.Versions, bytes uint64) (*memo.Cache, error) {
	return memo.NewCache(memo.Config{Store: rows, Bytes: bytes, SlotOf: social.SlotOf, IDOf: First})
}

// Stamp returns a number that increases with the time of the post in a key, for the families in
// which new posts create the most rows, and 0 for others.
func Stamp(k store.Key) (stamp uint64) {
	const id, time = 26, 10 // characters
	if len(k.Sort) < id || k.Family != FamilyPost && k.Family != FamilyAuthorPost && k.Family != FamilyTagged {
		return 0
	}
	for _, c := range []byte(k.Sort[len(k.Sort)-id:][:time]) {
		stamp = stamp<<6 | uint64(c-'0')%64
	}
	return stamp
}

// Field returns the declaration of a field, and the zero Field if the family has no such field.
func (k *Kind) Field(number uint8) Field {
	for _, f := range k.fields {
		if f.Number == number {
			return f
		}
	}
	return Field{}
}

// IsSource reports whether users' actions write the rows.
func (k *Kind) IsSource() bool { return k.Origin.how == bySource }

// IsReverse reports whether each row is the reverse index row of a source row: see Pair.
func (k *Kind) IsReverse() bool { return k.Origin.how == byReversal }

// NamesActor reports whether the value of a row is a Cause that names the user who acted.
func (k *Kind) NamesActor() bool { return k.Origin.how == byCause }

// HasConsequences reports whether a change to a row has to be processed by fan-out.
func (k *Kind) HasConsequences() bool { return k.Handler > nobody }

// ForEveryOwner reports whether every owner processes a change to a row, not only the leader.
func (k *Kind) ForEveryOwner() bool { return k.Handler == everyOwner }

// parent returns the family of the parent that rows are deleted with, or 0 if there is none.
func (e Lifetime) parent() store.Family {
	return [...]store.Family{
		withAccount: FamilyUser, withPost: FamilyPost, withList: FamilyList, withWebhook: FamilyWebhook,
		withFile: FamilyFile, withBucket: FamilyBucket, withUpload: FamilyUpload, withQueue: FamilyQueue,
		withChannel: FamilyChannel, withAnnouncement: FamilyAnnouncement, withEvidence: FamilyEvidence,
	}[e]
}

// DeletedWith reports whether rows are deleted with a parent: an account (FamilyUser), post, list,
// webhook or file.
func (k *Kind) DeletedWith(parent store.Family) bool {
	return k.Lifetime > never && (parent == FamilyUser && k.Lifetime != withFile || parent == k.Lifetime.parent())
}

// under reports whether the keys of rows begin with the key of a parent.
func (k *Kind) under(parent store.Family) bool {
	prefix := kinds[parent].Key
	return len(prefix) > 0 && len(k.Key) > len(prefix) && slices.Equal(k.Key[:len(prefix)], prefix)
}

// Under returns the families whose rows are stored under a parent and deleted with it. The parent
// is an account (FamilyUser), post, list, webhook or file.
func Under(parent store.Family) []store.Family {
	return familiesWhere(func(k *Kind) bool { return k.under(parent) })
}

// Below selects up to limit rows of a family under a parent. after, if not empty, is the Sort of
// the last row already seen.
func Below(parent store.Key, f store.Family, after string, limit int) store.Range {
	return store.Range{Slot: parent.Slot, Family: f, Prefix: parent.Sort + separator, After: after, Limit: limit}
}

// Parent returns the key of the post, list, webhook or file that a row is stored under, and false
// if there is none.
func Parent(k store.Key) (store.Key, bool) {
	kind := &kinds[k.Family]
	if kind.Lifetime <= withAccount || !kind.under(kind.Lifetime.parent()) {
		return store.Key{}, false
	}
	parent := kind.Lifetime.parent()
	parts := strings.Split(k.Sort, separator)[:len(kinds[parent].Key)]
	return store.Key{Slot: k.Slot, Family: parent, Sort: strings.Join(parts, separator)}, true
}

// Container is Parent for the rows of buckets and queues. Unlike other parents, those need nothing but their keys.
func Container(k store.Key) (store.Key, bool) {
	if lifetime := kinds[k.Family].Lifetime; lifetime != withBucket && lifetime != withQueue {
		return store.Key{}, false
	}
	return Parent(k)
}

// Account returns the id of the account that a row is stored under, or "" if there is none.
func Account(k store.Key) string {
	if !kinds[k.Family].under(FamilyUser) {
		return ""
	}
	user, _, _ := Split(k)
	return user
}

// References returns the keys of the accounts and posts that the key of a row names, other than itself.
func References(k store.Key) (named []store.Key) {
	values := strings.Split(k.Sort, separator)
	for i, p := range kinds[k.Family].Key {
		switch {
		case i >= len(values):
		case p.typ == userPart && k.Family != FamilyUser:
			named = append(named, User(values[i]))
		case p.typ == postPart && k.Family != FamilyPost:
			named = append(named, Post(values[i]))
		}
	}
	return named
}

// Pair returns the two keys of an action: the source row in the actor's slot, and its reverse index
// row in the slot of the target account, post or channel. k is either key. ok is false if its
// family is not part of such a pair.
func Pair(k store.Key) (source, reverse store.Key, ok bool) {
	switch kind := &kinds[k.Family]; {
	case kind.IsReverse():
		first, rest, _ := Split(k)
		return keyOf(kind.Origin.of[0], rest+separator+first), k, true
	case kind.reverse != 0:
		last := strings.LastIndex(k.Sort, separator)
		return k, keyOf(kind.reverse, k.Sort[last+1:]+separator+k.Sort[:max(last, 0)]), true
	}
	return store.Key{}, store.Key{}, false
}

// keyOf builds a key from its Sort, whose first part determines the slot.
func keyOf(f store.Family, sort string) store.Key {
	owner, _, _ := strings.Cut(sort, separator)
	switch kinds[f].Key[0].typ {
	case channelPart:
		return store.Key{Slot: channelSlot(owner), Family: f, Sort: sort}
	case blockPart:
		return store.Key{Slot: blockSlot(owner), Family: f, Sort: sort}
	}
	return store.Key{Slot: slot(owner), Family: f, Sort: sort}
}
