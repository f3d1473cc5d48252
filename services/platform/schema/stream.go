package schema

import (
	"slices"

	"grapevine/services/social"
	"grapevine/store"
)

// Publication says what the change stream tells every node about a row. Rows that many accounts read are
// published. Of those that only their account reads, and of the lists that live streams follow, it
// announces only whose rows have changed.
func Publication(k store.Key) (store.Key, store.Publication) {
	switch k.Family {
	case FamilyUser, FamilyName, FamilyFeaturedTag, FamilyFeaturedAccount, FamilyFollowing, FamilyFollower, FamilyPinned,
		FamilyPost, FamilyAuthorPost, FamilyTagged, FamilyLike, FamilyReposted, FamilyRepost, FamilyReply, FamilyUncounted, FamilyDiscounted,
		FamilyVote, FamilyCountedQuote, FamilyQuote:
		return k, store.Published
	case FamilyEdit, FamilyRevokedQuote, FamilyDirect, FamilyChannelMessage, FamilyList, FamilyListMember:
	default:
		if !Cached(k.Family) {
			return k, store.Unpublished
		}
	}
	if first, _, more := Split(k); more {
		k.Sort = k.Sort[:len(first)+len(separator)]
	}
	return k, store.Announced
}

// Readers says in whose home timelines a post belongs, among its author and the author's followers. The
// zero value is nobody's.
type Readers struct {
	all  bool
	only []string
}

// ReadersOf returns the Readers of the post of an author post row, which may be missing.
func ReadersOf(listed store.Entry) Readers {
	if !listed.Row.Exists() || IsGone(listed.Row) {
		return Readers{}
	}
	audience, err := DecodeAudience(listed.Row)
	if err == nil && audience.Visibility == social.Direct {
		return Readers{only: append(audience.Mentions, First(listed.Key))}
	}
	return Readers{all: err == nil}
}

// Include reports whether the post belongs in the home timeline of its author, or of a follower.
func (r Readers) Include(reader string) bool { return r.all || slices.Contains(r.only, reader) }

// fewRows is more rows than most accounts have in any of the families of ReaderRows.
const fewRows = 512

// ReaderRows returns reads of the rows that affect how every page looks to a user, for
// Prefetcher.Prefetch.
func ReaderRows(user string) []store.Read {
	reads := append(make([]store.Read, 0, 16), store.RowRead(User(user)))
	for _, family := range [...]store.Family{
		FamilyFollowing, FamilyFollowedTag, FamilyBlock, FamilyBlockedBy, FamilyMute, FamilyLiked, FamilyReposted, FamilyBookmarked,
		FamilyContentFilter, FamilyMutedThread,
	} {
		reads = append(reads, store.RangeRead(Of(family, user, "", true, fewRows)))
	}
	return reads
}
