package social

// Insights holds activity statistics for a community, over all accounts. It counts only existing
// data, not deleted data. Days begin at midnight UTC, and weeks on Monday.
type Insights struct {
	By        string        `json:"by" enum:"day,week,month"`
	Periods   []Period      `json:"periods" nullable:"false" doc:"The latest 30 days, 12 weeks or 12 months, oldest first. The last period is still in progress."`
	Retention []Newcomers   `json:"retention" nullable:"false" doc:"Weekly cohorts: the sign-ups of each full week in these periods, and how many were active later."`
	Tags      []TagUse      `json:"tags" nullable:"false" doc:"The hashtags that most accounts used in public posts of these periods."`
	Languages []LanguageUse `json:"languages" nullable:"false" doc:"The detected languages of public posts in these periods."`
}

// Period is the activity in a day, week or month.
type Period struct {
	Start   string `json:"start" format:"date" doc:"Its first day."`
	SignUps int    `json:"sign_ups"`
	Active  int    `json:"active" doc:"Accounts that posted, reposted, liked or followed."`
	Posts   int    `json:"posts" doc:"Posts, including replies but not reposts."`
	Replies int    `json:"replies"`
	Follows int    `json:"follows"`
	Likes   int    `json:"likes"`
}

// Newcomers are the accounts that signed up in a week.
type Newcomers struct {
	Week    string `json:"week" format:"date" doc:"Its Monday."`
	SignUps int    `json:"sign_ups"`
	Active  []int  `json:"active" nullable:"false" doc:"How many of them were active in this week, and in each one after it."`
}

// TagUse is how much a hashtag was used.
type TagUse struct {
	Tag     string `json:"tag" doc:"Normalized, without #."`
	Posts   int    `json:"posts"`
	Authors int    `json:"authors" doc:"The accounts that wrote these posts."`
}

// LanguageUse is how much a language was used.
type LanguageUse struct {
	Language string `json:"language" doc:"An ISO 639-1 code, or und for undetermined."`
	Posts    int    `json:"posts"`
	Authors  int    `json:"authors" doc:"The accounts that wrote these posts."`
}

// The periods of Insights.
const (
	ByDay   = "day"
	ByWeek  = "week"
	ByMonth = "month"
)
