package schema

import (
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/store"
)

// Each option of a follow is a row next to the follow. So options do not depend on whether the
// follow is still a request, changes to different options never conflict, and none of them makes
// fan-out or the change feed process the follow again.

// FollowOptions returns the keys of all options of a follow. They are removed when neither the follow
// nor a request for it exists.
func FollowOptions(user, followee string) []store.Key {
	return []store.Key{Subscribed(user, followee), HiddenReposts(user, followee), FollowedLanguages(user, followee), FeaturedAccount(user, followee)}
}

// Subscribed is the key that records that a user wants notifications of a followee's new posts.
func Subscribed(user, followee string) store.Key { return pair(FamilySubscribed, user, followee) }

// Subscriber is the key of Subscribed's reverse index row, next to the followee's posts. Its value is a Cause.
func Subscriber(followee, user string) store.Key { return pair(FamilySubscriber, followee, user) }

// Posted is the key of a new post by an account to which a user is subscribed.
func Posted(user, post string) store.Key { return pair(FamilyPosted, user, post) }

// HiddenReposts is the key that records that a user does not want a followee's reposts.
func HiddenReposts(user, followee string) store.Key { return pair(FamilyHiddenReposts, user, followee) }

// FeaturedAccount is the key that records that a user's profile shows a followee.
func FeaturedAccount(user, followee string) store.Key {
	return pair(FamilyFeaturedAccount, user, followee)
}

// FollowedLanguages is the key of the languages in which a user wants a followee's posts.
func FollowedLanguages(user, followee string) store.Key {
	return pair(FamilyFollowedLanguages, user, followee)
}

// Languages is the content of a FollowedLanguages row: BCP 47 tags. None means all languages.
type Languages []string

// Encode returns the value of a FollowedLanguages row.
func (l Languages) Encode() []byte { return []byte(strings.Join(l, " ")) }

// DecodeLanguages reads a FollowedLanguages row, which need not exist.
func DecodeLanguages(row crdt.Row) Languages {
	last, _ := row.Last()
	return strings.Fields(string(last.Value))
}

// Admit reports whether a post in a language is wanted. One without a language always is, and a tag
// includes its variants.
func (l Languages) Admit(language string) bool {
	return len(l) == 0 || language == "" || slices.ContainsFunc(l, func(tag string) bool { return strings.HasPrefix(language+"-", tag+"-") })
}
