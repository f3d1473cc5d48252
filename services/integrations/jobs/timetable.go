package jobs

import (
	"time"

	cron "github.com/netresearch/go-cron"

	"grapevine/services/social"
)

// timetable has the times of a schedule.
type timetable struct {
	spec      *cron.SpecSchedule // local times in the zone, represented as UTC
	every     time.Duration      // the interval, if there is no spec
	zone      *time.Location
	everyHour bool // the hour begins with a star
}

var errNoTime = social.InvalidField("cron", "never matches a future time; check the day, month and year")

// nextTime returns the next run of a user's schedule after the given time.
func nextTime(user string, s social.JobSchedule, after time.Time) (time.Time, error) {
	t, err := parseCron(user, s)
	if err != nil {
		return time.Time{}, err
	}
	at := t.next(after)
	if at.IsZero() {
		return at, errNoTime
	}
	return at, nil
}

// next returns the next run after the given time, in UTC, or zero if there is none.
//
// A time that the zone skips occurs when it would have without the clock change: 2:30 becomes 3:30
// if clocks go from 2:00 to 3:00. A time that the zone repeats counts only the first time, unless
// the schedule runs every hour.
func (t timetable) next(after time.Time) time.Time {
	after = after.Truncate(time.Second).UTC()
	if t.spec == nil {
		return after.Add(t.every.Truncate(time.Second))
	}
	// Look at each period in which the zone has one offset.
	for from := after.Add(time.Second); ; {
		start, end, offset, jump := t.period(from)
		earliest := from
		if repeated := start.Add(-jump); !t.everyHour && repeated.After(from) {
			earliest = repeated
		}
		at := t.first(earliest, offset)
		if gap := start.Add(jump); gap.After(from) {
			if skipped := t.first(from, offset-jump); !skipped.IsZero() && skipped.Before(gap) && (at.IsZero() || skipped.Before(at)) {
				return skipped
			}
		}
		if at.IsZero() || end.IsZero() || at.Before(end) {
			return at
		}
		from = end
	}
}

// first returns the first run at or after from, given a fixed offset from UTC, or zero.
func (t timetable) first(from time.Time, offset time.Duration) time.Time {
	shown := t.spec.Next(from.Add(offset - time.Second))
	if shown.IsZero() {
		return shown
	}
	return shown.Add(-offset)
}

// period returns the bounds of the period around a time in which the zone has one offset, and by
// how much the clocks went forward at its start. An end that is zero is open.
func (t timetable) period(at time.Time) (start, end time.Time, offset, jump time.Duration) {
	local := at.In(t.zone)
	start, end = local.ZoneBounds()
	if !end.IsZero() && !end.After(at) {
		// Where a rule replaces the list of transitions, Go ends the last period of a leap year a
		// day early.
		end = end.Add(24 * time.Hour)
	}
	_, now := local.Zone()
	if offset = time.Duration(now) * time.Second; !start.IsZero() {
		_, before := start.Add(-time.Second).Zone()
		jump = offset - time.Duration(before)*time.Second
	}
	return start.UTC(), end.UTC(), offset, jump
}
