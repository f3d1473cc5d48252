package social

import (
	"encoding/json"
	"time"

	"grapevine/services/platform/text"
)

// SearchType is the kind of thing that a search looks for.
type SearchType string

// The things that can be searched for.
const (
	SearchPosts SearchType = "posts"
	SearchUsers SearchType = "users"
	SearchTags  SearchType = "tags"
)

// SearchOrder is the order of the results.
type SearchOrder string

// The orders of hits.
const (
	ByRelevance SearchOrder = "relevance"
	NewestFirst SearchOrder = "newest"
)

// Search is a search request. The filters apply to posts; the zero value of each excludes
// nothing.
type Search struct {
	Query    string
	Type     SearchType  // SearchPosts when empty
	Order    SearchOrder // ByRelevance when empty
	Author   string      // a user id or @name
	Tag      string
	Language string    // an ISO 639-1 code, or und
	Since    time.Time // made at this time or later
	Until    time.Time // made before this time
}

// SearchHit is a post that was found. Post is the JSON of a Post. Highlight is a part of
// its text as HTML: matches are in <mark>, and everything else is escaped.
type SearchHit struct {
	Post      json.RawMessage `json:"post"`
	Highlight string          `json:"highlight"`
}

// TagFinding is a hashtag in search results.
type TagFinding struct {
	Tag   string `json:"tag" doc:"Normalized, without #."`
	Posts int    `json:"posts" doc:"Public posts with the hashtag."`
}

// MaxTag is the maximum length of a hashtag, in characters. Only the first MaxTags of a post count.
const (
	MaxTag  = text.MaxTag
	MaxTags = text.MaxTags
)

// MaxFollowedTags is the maximum number of hashtags that an account can follow.
const MaxFollowedTags = 500

// FollowedTag is a hashtag whose public posts appear in an account's home timeline.
type FollowedTag struct {
	Tag string `json:"tag" doc:"Normalized, without #."`
}

// FoldTag is text.FoldTag.
func FoldTag(tag string) string { return text.FoldTag(tag) }

// Tags is text.Tags.
func Tags(s string) []string { return text.Tags(s) }
