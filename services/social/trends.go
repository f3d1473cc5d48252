package social

import "time"

// TrendingTag is a hashtag that more people than usual are using.
type TrendingTag struct {
	Tag     string  `json:"tag" doc:"Normalized, without #."`
	Posts   int     `json:"posts" doc:"Public posts of the last 24 hours with the hashtag."`
	Authors int     `json:"authors" doc:"The accounts that wrote these posts."`
	Usual   float64 `json:"usual" doc:"The average number of accounts that used it per day in the six days before."`
	Score   float64 `json:"score" doc:"How far the number of accounts exceeds the usual: half the deviance of a Poisson distribution. Comparable between hashtags."`
}

// TagHistory is the use of a hashtag in public posts on each of the last seven days. A day is 24
// hours, counted back from now; the latest comes first.
type TagHistory [7]struct{ Posts, Authors int }

// DefaultTrends is how many trending tags are returned when no limit is given.
const DefaultTrends = 10

// TrendingLink is a link that more people than usual are posting.
type TrendingLink struct {
	Card    Preview    `json:"card"`
	Posts   int        `json:"posts" doc:"Public posts of the last 24 hours with this card."`
	Authors int        `json:"authors" doc:"The accounts that wrote these posts."`
	History TagHistory `json:"-"`
}

// MaxTrendAge is the age at which a post can no longer trend.
const MaxTrendAge = 7 * 24 * time.Hour

// TrendKind says what a Trend is about.
type TrendKind string

// The kinds of trend.
const (
	TrendPost TrendKind = "post"
	TrendLink TrendKind = "link"
	TrendTag  TrendKind = "tag"
)

// Trend names something that can trend.
type Trend struct {
	Kind    TrendKind `json:"kind" enum:"post,link,tag"`
	Subject string    `json:"subject" minLength:"1" maxLength:"2048" doc:"The ID of a public post, the URL of a card, or a hashtag."`
}

// TrendID returns the id of a trend. A hashtag must be folded.
func TrendID(kind TrendKind, subject string) string {
	return DerivedID(0, time.UnixMilli(0), "trend", string(kind), subject)
}

// RemovedTrend is a Trend that moderators keep out of the trends.
type RemovedTrend struct {
	ID string `json:"id"`
	Trend
}

// MaxRemovedTrends is the maximum number of removed trends.
const MaxRemovedTrends = 1000

// The entries of the audit log about trends.
const (
	ActRemoveTrend  Act = "remove_trend"
	ActRestoreTrend Act = "restore_trend"
)
