package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// FeaturedTag is the key that records that a user features a hashtag, which must be folded.
func FeaturedTag(user, tag string) store.Key { return pair(FamilyFeaturedTag, user, tag) }

// FeaturedTags selects the hashtags that a user features. The sides of a split can together exceed the limit.
func FeaturedTags(user string) store.Range {
	return Of(FamilyFeaturedTag, user, "", false, 4*social.MaxFeaturedTags)
}
