package insights

import (
	"sort"
	"time"

	"grapevine/services/social"
)

// span is the time that figures are about: periods and, apart from them, whole weeks.
type span struct {
	by      string
	periods []time.Time // their starts, ascending
	weeks   []time.Time // the Mondays of those weeks that begin within the periods
}

// lengths has how many periods there are.
var lengths = map[string]int{social.ByDay: 30, social.ByWeek: 12, social.ByMonth: 12}

// spanOf returns the span that ends at a time. The zero span is of no known period.
func spanOf(by string, now time.Time) (s span) {
	now = now.UTC()
	day := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	monday := day.AddDate(0, 0, -(int(day.Weekday())+6)%7)
	for i := lengths[by] - 1; i >= 0; i-- {
		start := time.Date(now.Year(), now.Month()-time.Month(i), 1, 0, 0, 0, 0, time.UTC)
		switch by {
		case social.ByDay:
			start = day.AddDate(0, 0, -i)
		case social.ByWeek:
			start = monday.AddDate(0, 0, -7*i)
		}
		s.periods = append(s.periods, start)
	}
	if len(s.periods) == 0 {
		return span{}
	}
	s.by = by
	for week := monday; !week.Before(s.periods[0]); week = week.AddDate(0, 0, -7) {
		s.weeks = append([]time.Time{week}, s.weeks...)
	}
	return s
}

// first returns the earliest time of the span.
func (s span) first() time.Time { return s.periods[0] }

// same reports whether two spans of a kind have the same periods and weeks.
func (s span) same(o span) bool {
	return s.first().Equal(o.first()) && s.weeks[len(s.weeks)-1].Equal(o.weeks[len(o.weeks)-1])
}

// at returns the index of the period or week that contains a time, -1 if it is before the first.
func at(starts []time.Time, t time.Time) int {
	return sort.Search(len(starts), func(i int) bool { return starts[i].After(t) }) - 1
}
