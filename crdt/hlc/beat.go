package hlc

import "time"

// UntilNext returns the time from now to the next full period of the wall clock, so that loops
// which wait for it wake together. It is at most one period, however the clock is set.
func UntilNext(now time.Time, period time.Duration) time.Duration {
	return now.Truncate(period).Add(period).Sub(now)
}
