package apitypes

import (
	"grapevine/services/social"
	"grapevine/store"
)

// FoundPost is a post in search results.
type FoundPost struct {
	Post      social.Post `json:"post"`
	Highlight string      `json:"highlight" doc:"An excerpt of the text as HTML: matches are in <mark>, everything else is escaped."`
}

// FoundPostPage is a page of found posts, with the number of partitions that answered.
type FoundPostPage struct {
	Type social.SearchType `json:"type" enum:"posts"`
	social.Page[FoundPost]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// FoundUserPage is a page of found users.
type FoundUserPage struct {
	Type social.SearchType `json:"type" enum:"users"`
	social.Page[social.User]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// FoundTagPage is a page of found hashtags.
type FoundTagPage struct {
	Type social.SearchType `json:"type" enum:"tags"`
	social.Page[social.TagFinding]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// Trends are the trending hashtags, strongest first, with the number of partitions that
// answered.
type Trends struct {
	Items  []social.TrendingTag `json:"items" nullable:"false"`
	Shards store.Coverage       `json:"shards" doc:"How many partitions answered."`
}
