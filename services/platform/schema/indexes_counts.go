package schema

import (
	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/index"
)

// Maintained counts. They leave out the actions of accounts that moderators hide.
var (
	FamilyPostCounts = indexFamily(Index{
		Kind: Kind{Number: 153, Name: "counts of the post", Key: Parts{postID("post")}, Cached: true, Stream: store.Published},
		From: map[store.Family]rule{
			FamilyLike: countMark(likes, membersLikes), FamilyRepost: countMark(reposts, membersReposts), FamilyReply: countReply, FamilyCountedQuote: countQuote,
		},
		Joins: []store.Family{FamilyDiscounted, FamilyUncounted}, Computed: sampleRows, IsSample: true})

	FamilyVoteCounts = indexFamily(Index{
		Kind: Kind{Number: 154, Name: "counts of votes", Key: Parts{postID("post"), label("revision")}, Cached: true, Stream: store.Published},
		From: map[store.Family]rule{FamilyVote: countVote}, Joins: []store.Family{FamilyDiscounted}, Computed: social.MaxCount})

	FamilyAccountCounts = indexFamily(Index{
		Kind:  Kind{Number: 155, Name: "counts of the account", Key: Parts{userID("user")}, Cached: true, Stream: store.Published},
		From:  map[store.Family]rule{FamilyFollowing: countRelation, FamilyFollower: countRelation, FamilyAsked: countRelation, FamilyAuthorPost: countPost},
		Joins: []store.Family{FamilyDiscounted, FamilyFollowing, FamilyFollower, FamilyAgreed}, Computed: sampleRows, IsSample: true})
)

// The columns of FamilyPostCounts.
const (
	likes = iota
	membersLikes
	allReplies
	replies
	reposts
	membersReposts
	quotes
)

// The columns of FamilyAccountCounts.
const (
	following = iota
	followers
	friends
	openPosts
	followersPosts
)

// PostCounts is a row of FamilyPostCounts.
type PostCounts struct {
	social.PostCounts
	AllReplies                   int // also those that not everybody may read
	MembersLikes, MembersReposts int
}

// CountsOfPost selects the counts of a post. The row cache knows that this range is empty for a new post, but not that its row is absent.
func CountsOfPost(post string) store.Range {
	return store.Range{Slot: slot(post), Family: FamilyPostCounts, Prefix: post, Reverse: true, Limit: 1}
}

// DecodePostCounts reads the result of CountsOfPost.
func DecodePostCounts(found []store.Entry) PostCounts {
	if len(found) == 0 {
		return PostCounts{}
	}
	c := index.CountsOf(found[0].Row)
	return PostCounts{
		social.PostCounts{Likes: c.At(likes), Reposts: c.At(reposts), Replies: c.At(replies), Quotes: c.At(quotes)},
		c.At(allReplies), c.At(membersLikes), c.At(membersReposts),
	}
}

// AccountCounts is a row of FamilyAccountCounts. Posts include reposts.
type AccountCounts struct {
	social.RelationCounts
	OpenPosts      int // public and unlisted
	FollowersPosts int // for followers only
}

// CountsOfAccount is the key of the counts of an account.
func CountsOfAccount(user string) store.Key { return single(FamilyAccountCounts, user) }

// DecodeAccountCounts reads a row of CountsOfAccount, which may be missing.
func DecodeAccountCounts(row crdt.Row) AccountCounts {
	c := index.CountsOf(row)
	return AccountCounts{social.RelationCounts{Following: c.At(following), Followers: c.At(followers), Friends: c.At(friends)}, c.At(openPosts), c.At(followersPosts)}
}

func isCounted(actor string, k store.Key, get index.Get) bool {
	return !get(Discounted(actor, k)).Exists()
}

func countMark(all, ofMembers int) rule {
	return func(into store.Family, e store.Entry, get index.Get, out *index.Changes) {
		post, actor, _ := Split(e.Key)
		if isCounted(actor, e.Key, get) {
			out.Count(into, post, all)
		}
		if !social.IsRemote(actor) { // another server has counted it, whatever moderators do here
			out.Count(into, post, ofMembers)
		}
	}
}

func countReply(into store.Family, e store.Entry, get index.Get, out *index.Changes) {
	out.Count(into, First(e.Key), allReplies)
	if cause, _ := DecodeCause(e.Row); isCounted(cause.By, e.Key, get) && !get(inFamily(e.Key, FamilyUncounted)).Exists() {
		out.Count(into, First(e.Key), replies)
	}
}

func countQuote(into store.Family, e store.Entry, _ index.Get, out *index.Changes) {
	out.Count(into, First(e.Key), quotes)
}

// countVote counts the voter in the first column, and each choice in one of the following.
func countVote(into store.Family, e store.Entry, get index.Get, out *index.Changes) {
	if post, voter, _ := Split(e.Key); isCounted(voter, e.Key, get) {
		columns, revision := decodeBallot(e.Row)
		for i := range columns {
			columns[i]++
		}
		out.Count(into, join(post, revision), append(columns, 0)...)
	}
}

func countRelation(into store.Family, e store.Entry, get index.Get, out *index.Changes) {
	user, other, _ := Split(e.Key)
	if !isCounted(other, e.Key, get) {
		return
	}
	switch e.Key.Family {
	case FamilyFollowing:
		out.Count(into, user, following)
	case FamilyFollower:
		out.Count(into, user, followers)
	}
	if isFriendship(e.Key, get) {
		out.Count(into, user, friends)
	}
}

// isFriendship is true for one row of two friends: the follow if that is mutual, or else the request that was accepted.
func isFriendship(k store.Key, get index.Get) bool {
	has := func(f store.Family) bool { return get(inFamily(k, f)).Exists() }
	return k.Family == FamilyFollowing && has(FamilyFollower) || k.Family == FamilyAsked && has(FamilyAgreed) && (!has(FamilyFollowing) || !has(FamilyFollower))
}

func countPost(into store.Family, e store.Entry, _ index.Get, out *index.Changes) {
	switch audience, err := DecodeAudience(e.Row); {
	case err != nil || IsGone(e.Row):
	case audience.Visibility.Open():
		out.Count(into, First(e.Key), openPosts)
	case audience.Visibility == social.Followers:
		out.Count(into, First(e.Key), followersPosts)
	}
}
