package social

import "time"

// MaxFeaturedTags is the maximum number of hashtags that an account can feature.
const MaxFeaturedTags = 10

// FeaturedTag is a hashtag that an account shows on its profile.
type FeaturedTag struct {
	Tag        string     `json:"tag" doc:"Normalized, without #."`
	Name       string     `json:"name" doc:"As the account wrote it, without #."`
	Posts      int        `json:"posts" doc:"Public and unlisted posts with the hashtag."`
	LastPostAt *time.Time `json:"last_post_at,omitempty" doc:"When the newest of them was created."`
}
