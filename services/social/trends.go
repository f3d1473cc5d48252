package social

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
