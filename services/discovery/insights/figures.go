package insights

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/social"
)

const (
	// The maximum numbers of hashtags in a partition's figures, in a node's answer and in an API
	// response. The most used ones are kept.
	maxTags     = 300
	maxAnswered = 3000
	maxShown    = 20
)

// figures holds the statistics of some partitions. All of an account's data is in one partition, so
// the figures of partitions can be summed, including the numbers of accounts.
type figures struct {
	Periods   []counts       `cbor:"1,keyasint"`
	Weeks     [][]int        `cbor:"2,keyasint"` // sign-ups, then how many of them were active in this week and in each later one
	Tags      map[string]use `cbor:"3,keyasint"`
	Languages map[string]use `cbor:"4,keyasint"`
	Open      openCounts     `cbor:"5,keyasint"`
}

// openCounts are the figures that anyone may know.
type openCounts struct {
	Users    int               `cbor:"1,keyasint,omitempty"` // excluding hidden accounts
	Posts    int               `cbor:"2,keyasint,omitempty"` // public and unlisted, of all time
	Active   int               `cbor:"3,keyasint,omitempty"` // in the last recentPeriods
	ByPeriod [maxPeriods]int32 `cbor:"4,keyasint"`           // of Posts
}

const (
	maxPeriods    = 30
	recentPeriods = 4
)

// counts holds the figures of one period.
type counts struct {
	_       struct{} `cbor:",toarray"`
	SignUps int
	Active  int
	Posts   int
	Replies int
	Follows int
	Likes   int
}

// use is the usage of a hashtag or a language.
type use struct {
	_       struct{} `cbor:",toarray"`
	Posts   int
	Authors int
}

func newFigures(s span) *figures {
	f := &figures{Periods: make([]counts, len(s.periods)), Weeks: make([][]int, len(s.weeks)), Tags: map[string]use{}, Languages: map[string]use{}}
	for i := range f.Weeks {
		f.Weeks[i] = make([]int, 1+len(s.weeks)-i)
	}
	return f
}

// fits reports whether the figures match a span.
func (f *figures) fits(s span) bool {
	if len(f.Periods) != len(s.periods) || len(f.Weeks) != len(s.weeks) {
		return false
	}
	for i, w := range f.Weeks {
		if len(w) != 1+len(s.weeks)-i {
			return false
		}
	}
	return true
}

// add adds figures of other partitions.
func (f *figures) add(g *figures) {
	for i, n := range g.Periods {
		p := &f.Periods[i]
		p.SignUps, p.Active, p.Posts = p.SignUps+n.SignUps, p.Active+n.Active, p.Posts+n.Posts
		p.Replies, p.Follows, p.Likes = p.Replies+n.Replies, p.Follows+n.Follows, p.Likes+n.Likes
	}
	for i, week := range g.Weeks {
		for j, n := range week {
			f.Weeks[i][j] += n
		}
	}
	f.Open.Users, f.Open.Posts, f.Open.Active = f.Open.Users+g.Open.Users, f.Open.Posts+g.Open.Posts, f.Open.Active+g.Open.Active
	for i, n := range g.Open.ByPeriod {
		f.Open.ByPeriod[i] += n
	}
	addUses(f.Tags, g.Tags)
	addUses(f.Languages, g.Languages)
}

func addUses(to, from map[string]use) {
	for name, n := range from {
		u := to[name]
		to[name] = use{Posts: u.Posts + n.Posts, Authors: u.Authors + n.Authors}
	}
}

// busiest returns up to limit names that were used by the most accounts.
func busiest(uses map[string]use, limit int) []string {
	names := slices.SortedFunc(maps.Keys(uses), func(a, b string) int {
		return cmp.Or(uses[b].Authors-uses[a].Authors, uses[b].Posts-uses[a].Posts, strings.Compare(a, b))
	})
	return names[:min(len(names), limit)]
}

// trim keeps only the hashtags that were used by the most accounts.
func (f *figures) trim(most int) {
	if len(f.Tags) <= most {
		return
	}
	kept := map[string]use{}
	for _, tag := range busiest(f.Tags, most) {
		kept[tag] = f.Tags[tag]
	}
	f.Tags = kept
}

// render converts the figures to their API form.
func (f *figures) render(s span) social.Insights {
	out := social.Insights{By: s.by, Periods: []social.Period{}, Retention: []social.Newcomers{}, Tags: []social.TagUse{}, Languages: []social.LanguageUse{}}
	for i, n := range f.Periods {
		out.Periods = append(out.Periods, social.Period{
			Start: s.periods[i].Format(time.DateOnly), SignUps: n.SignUps, Active: n.Active, Posts: n.Posts, Replies: n.Replies, Follows: n.Follows, Likes: n.Likes,
		})
	}
	for i, week := range f.Weeks {
		out.Retention = append(out.Retention, social.Newcomers{Week: s.weeks[i].Format(time.DateOnly), SignUps: week[0], Active: week[1:]})
	}
	for _, tag := range busiest(f.Tags, maxShown) {
		out.Tags = append(out.Tags, social.TagUse{Tag: tag, Posts: f.Tags[tag].Posts, Authors: f.Tags[tag].Authors})
	}
	for _, code := range busiest(f.Languages, maxShown) {
		out.Languages = append(out.Languages, social.LanguageUse{Language: code, Posts: f.Languages[code].Posts, Authors: f.Languages[code].Authors})
	}
	return out
}
