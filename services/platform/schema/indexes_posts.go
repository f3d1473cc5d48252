package schema

import (
	"slices"
	"strconv"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/index"
)

// The indexes of posts. One rule adds to all three, so that a post is decoded once.
var (
	// An author's posts by what filters select. A list's name is a Topic and a Reach, or one from AddressedTo or Answering.
	FamilyAuthorLists = indexFamily(Index{
		Kind: Kind{Number: 156, Name: "lists of the author", Key: Parts{userID("user"), label("list"), postID("post")}, Cached: true},
		From: map[store.Family]rule{FamilyPost: indexPost}, Computed: sampleRows})

	// How many public and unlisted posts of an author have each hashtag.
	FamilyTagCounts = indexFamily(Index{
		Kind: Kind{Number: 157, Name: "counts of hashtags", Key: Parts{userID("user"), label("tag")}, Cached: true},
		From: map[store.Family]rule{FamilyPost: nil}, Computed: sampleRows})

	// Everybody's public posts: see PublicList.
	FamilyPublicLists = indexFamily(Index{Kind: Kind{Number: 158, Name: "lists of public posts", Key: Parts{label("list"), postID("post")}, Indexed: true}})
)

// Topic says what the posts of a list have in common. Each post is in one of the first three.
type Topic string

// The topics without a parameter.
const (
	OwnThreads Topic = "o" // not replies, or replies to a post in the author's own slot
	Replies    Topic = "r" // the other replies
	Reposts    Topic = "b"
	WithMedia  Topic = "m"
)

// WithTag is the Topic of the posts with a folded hashtag.
func WithTag(tag string) Topic { return Topic("#" + tag) }

// Reach says who may see the posts of a list, besides their recipients.
type Reach string

// The reaches.
const (
	ForAll       Reach = "a"
	ForMembers   Reach = "l"
	ForFollowers Reach = "f"
	ForAuthor    Reach = "d"
)

// For returns the name of a list.
func (t Topic) For(r Reach) string { return string(r) + string(t) }

// AddressedTo returns the name of the list of direct and followers-only posts with a recipient.
func AddressedTo(user string) string { return "@" + user }

// Answering returns the name of the list of those Replies that may answer an account in a slot, and are not direct.
func Answering(s store.Slot) string { return ">" + strconv.FormatUint(uint64(s), 36) }

// PublicList returns the prefix of the public posts of members or of other servers, in OwnThreads or WithMedia.
func PublicList(t Topic, remote bool) store.Key {
	return store.Key{Family: FamilyPublicLists, Sort: originMark(remote) + string(t) + separator}
}

func originMark(remote bool) string {
	if remote {
		return "r"
	}
	return "l"
}

// Answered has the slots of the accounts that a reply may answer: that of its parent, and that of its first mention, which
// stands in for a parent that the reader cannot see. It is nil for a post in OwnThreads, and empty if the parent is unknown.
type Answered []store.Slot

func answeredBy(own store.Slot, parent string, isMissing bool, mentions []string) Answered {
	if parent == "" {
		if isMissing {
			return Answered{}
		}
		return nil
	}
	all := Answered{slot(parent)}
	if len(mentions) > 0 && slot(mentions[0]) != all[0] {
		all = append(all, slot(mentions[0]))
	}
	if slices.Contains(all, own) {
		return nil
	}
	return all
}

// AnsweredBy reads an author post row.
func AnsweredBy(listed store.Entry) Answered {
	var mentions []string
	parent := TextOf(listed.Row, FieldReplyTo)
	if parent != "" {
		mentions, _ = decodeTexts(listed.Row, FieldMentions) // without them, the parent decides
	}
	return answeredBy(listed.Key.Slot, parent, IsSet(listed.Row, FieldMissingParent), mentions)
}

func indexPost(into store.Family, e store.Entry, _ index.Get, out *index.Changes) {
	p, err := DecodePost(e.Key.Sort, e.Row)
	if err != nil {
		return
	}
	answered := answeredBy(e.Key.Slot, p.ReplyTo, p.MissingParent, p.Mentions)
	for _, s := range answered {
		if p.Visibility != social.Direct {
			out.List(into, join(p.Author, Answering(s), p.ID))
		}
	}
	for _, t := range topicsOf(&p, answered) {
		out.List(into, join(p.Author, t.For(reachOf(&p)), p.ID))
		if p.Visibility == social.Public && (t == OwnThreads || t == WithMedia) {
			out.List(FamilyPublicLists, PublicList(t, p.Origin != nil).Sort+p.ID)
		}
	}
	if p.Visibility.Open() {
		for _, tag := range distinct(p.Tags) {
			out.Count(FamilyTagCounts, join(p.Author, tag), 0)
		}
		return
	}
	for _, user := range distinct(p.Recipients()) {
		out.List(into, join(p.Author, AddressedTo(user), p.ID))
	}
}

func distinct(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }

func topicsOf(p *social.Post, answered Answered) []Topic {
	topics := []Topic{OwnThreads}
	if p.RepostOf != "" {
		topics[0] = Reposts
	} else if answered != nil {
		topics[0] = Replies
	}
	if len(p.Media) > 0 {
		topics = append(topics, WithMedia)
	}
	for _, tag := range distinct(p.Tags) {
		topics = append(topics, WithTag(tag))
	}
	return topics
}

func reachOf(p *social.Post) Reach {
	switch {
	case p.Visibility == social.Direct:
		return ForAuthor
	case p.Visibility == social.Followers:
		return ForFollowers
	case p.LocalOnly:
		return ForMembers
	}
	return ForAll
}

// TagCount is the key of the number of an author's posts with a folded hashtag.
func TagCount(user, tag string) store.Key { return pair(FamilyTagCounts, user, tag) }

// DecodeTagCount reads a row of TagCount, which may be missing.
func DecodeTagCount(row crdt.Row) int { return index.CountsOf(row).At(0) }
