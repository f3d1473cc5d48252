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
// build does not know.
func KindOf(f store.Family) Kind { return kinds[f] }

// Kinds returns all declared families, ascending.
func Kinds() iter.Seq2[store.Family, Kind] {
	return func(yield func(store.Family, Kind) bool) {
		for f, k := range kinds {
			if k.Name != "" && !yield(store.Family(f), k) {
				return
			}
		}
	}
}

// Indexed reports whether replicas keep an index of a family over all slots, for
// Rows.ScanIndex.
func Indexed(f store.Family) bool { return kinds[f].Trait == indexed }

// Cached reports whether requests may read a family from the row cache. These are the families that
// pages and profiles are built from. Others are rarely read twice, or determine what a write does.
func Cached(f store.Family) bool {
	switch f {
	case FamilyUser, FamilyCredential, FamilyRevoked, FamilyGrant, FamilyName, FamilyFeaturedTag, FamilyForeign,
		FamilyFollowing, FamilyFollower, FamilyApplied, FamilyApplicant, FamilyAgreed, FamilyAsked, FamilyBlock, FamilyBlockedBy, FamilyMute, FamilyDomainBlock,
		FamilySubscribed, FamilyPosted, FamilyHiddenReposts, FamilyFollowedLanguages, FamilyFeaturedAccount, FamilyAccountNote, FamilyDismissedSuggestion,
		FamilySignUpReceived, FamilyReportReceived, FamilyWarned,
		FamilyPost, FamilyAuthorPost, FamilyTagged, FamilyFollowedTag, FamilyMentioned, FamilyPinned,
		FamilyNotificationPolicy, FamilyAcceptedSender,
		FamilyLiked, FamilyLike, FamilyReposted, FamilyRepost, FamilyBookmarked, FamilyReply, FamilyUncounted, FamilyDiscounted, FamilyVote,
		FamilyCountedQuote, FamilyPrivatelyReposted,
		FamilyNotification, FamilyNotificationRead, FamilyNotifyPreference, FamilyQuote, FamilyEdited, FamilyPollEnded, FamilyContentFilter, FamilyMutedThread:
		return true
	default:
		return false
	}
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

// WriteVersion returns the version of the protocol replica/write that a row of a family
// needs. Source rows must be written through an owner that knows the family, because the
// coordinator derives their consequences. Any owner may hold derived rows: it keeps
// unknown ones unchanged.
func WriteVersion(f store.Family) int {
	if kinds[f].IsSource() {
		return int(kinds[f].Wire)
	}
	return 1
}

// IsSource reports whether users' actions write the rows.
func (k Kind) IsSource() bool { return k.Origin.how == bySource }

// IsReverse reports whether each row is the reverse index row of a source row: see Pair.
func (k Kind) IsReverse() bool { return k.Origin.how == byReversal }

// NamesActor reports whether the value of a row is a Cause that names the user who acted.
func (k Kind) NamesActor() bool { return k.Origin.how == byCause }

// From reports whether the rows are derived from those of another family.
func (k Kind) From(f store.Family) bool { return slices.Contains(k.Origin.of, f) }

// HasConsequences reports whether a change to a row has to be processed by fan-out.
func (k Kind) HasConsequences() bool { return k.Handler > nobody }

// ForEveryOwner reports whether every owner processes a change to a row, not only the leader.
func (k Kind) ForEveryOwner() bool { return k.Handler == everyOwner }

// IsPrivate reports whether the account that the rows belong to is hidden from operators.
func (k Kind) IsPrivate() bool { return k.Trait == private }

// IsImported reports whether an import restores the rows.
func (k Kind) IsImported() bool { return k.Takeout == imported }

// parent returns the family of the parent that rows are deleted with, or 0 if there is none.
func (e Lifetime) parent() store.Family {
	return [...]store.Family{withAccount: FamilyUser, withPost: FamilyPost, withList: FamilyList, withWebhook: FamilyWebhook, withFile: FamilyFile, withBucket: FamilyBucket, withUpload: FamilyUpload, withQueue: FamilyQueue, withChannel: FamilyChannel, withAnnouncement: FamilyAnnouncement}[e]
}

// DeletedWith reports whether rows are deleted with a parent: an account (FamilyUser), post, list,
// webhook or file.
func (k Kind) DeletedWith(parent store.Family) bool {
	return k.Lifetime > never && (parent == FamilyUser && k.Lifetime != withFile || parent == k.Lifetime.parent())
}

// under reports whether the keys of rows begin with the key of a parent.
func (k Kind) under(parent store.Family) bool {
	rest, ok := strings.CutPrefix(k.Key, kinds[parent].Key)
	return ok && strings.HasPrefix(rest, separator)
}

// Under returns the families whose rows are stored under a parent and deleted with it. The parent
// is an account (FamilyUser), post, list, webhook or file.
func Under(parent store.Family) []store.Family {
	var under []store.Family
	for f, k := range Kinds() {
		if k.under(parent) {
			under = append(under, f)
		}
	}
	return under
}

// Below selects up to limit rows of a family under a parent. after, if not empty, is the Sort of
// the last row already seen.
func Below(parent store.Key, f store.Family, after string, limit int) store.Range {
	return store.Range{Slot: parent.Slot, Family: f, Prefix: parent.Sort + separator, After: after, Limit: limit}
}

// Parent returns the key of the post, list, webhook or file that a row is stored under, and false
// if there is none.
func Parent(k store.Key) (store.Key, bool) {
	kind := kinds[k.Family]
	if kind.Lifetime <= withAccount || !kind.under(kind.Lifetime.parent()) {
		return store.Key{}, false
	}
	parent := kind.Lifetime.parent()
	parts := strings.Split(k.Sort, separator)[:strings.Count(kinds[parent].Key, separator)+1]
	return store.Key{Slot: k.Slot, Family: parent, Sort: strings.Join(parts, separator)}, true
}

// Account returns the id of the account that a row is stored under, or "" if there is none.
func Account(k store.Key) string {
	if !kinds[k.Family].under(FamilyUser) {
		return ""
	}
	user, _, _ := Split(k)
	return user
}

// reverses maps each source family to the family of its reverse index rows.
var reverses = func() (of [256]store.Family) {
	for f, k := range Kinds() {
		if k.IsReverse() {
			of[k.Origin.of[0]] = f
		}
	}
	return of
}()

// Pair returns the two keys of an action: the source row in the actor's slot, and its reverse index
// row in the slot of the target account, post or channel. k is either key. ok is false if its
// family is not part of such a pair.
func Pair(k store.Key) (source, reverse store.Key, ok bool) {
	switch kind := &kinds[k.Family]; {
	case kind.IsReverse():
		first, rest, _ := Split(k)
		return keyOf(kind.Origin.of[0], rest+separator+first), k, true
	case reverses[k.Family] != 0:
		last := strings.LastIndex(k.Sort, separator)
		return k, keyOf(reverses[k.Family], k.Sort[last+1:]+separator+k.Sort[:max(last, 0)]), true
	}
	return store.Key{}, store.Key{}, false
}

// keyOf builds a key from its Sort, whose first part determines the slot.
func keyOf(f store.Family, sort string) store.Key {
	owner, _, _ := strings.Cut(sort, separator)
	switch of, _, _ := strings.Cut(kinds[f].Key, separator); of {
	case "channel":
		return store.Key{Slot: channelSlot(owner), Family: f, Sort: sort}
	case "block":
		return store.Key{Slot: blockSlot(owner), Family: f, Sort: sort}
	}
	return store.Key{Slot: slot(owner), Family: f, Sort: sort}
}
