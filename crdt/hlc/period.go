package hlc

import "time"

// UntilNext returns the time from now to the next multiple of period on the wall clock, so that
// periodic loops wake together. The result is at most one period, however the clock is set.
func UntilNext(now time.Time, period time.Duration) time.Duration {
	return now.Truncate(period).Add(period).Sub(now)
}
