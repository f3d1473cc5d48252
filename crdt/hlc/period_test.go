package hlc_test

import (
	"testing"
	"time"

	"grapevine/crdt/hlc"
)

func TestUntilNextIsAtMostOnePeriod(t *testing.T) {
	t.Parallel()
	for _, full := range []time.Time{time.Unix(1_800_000_000, 0), time.Unix(-3600, 0)} {
		for _, past := range []time.Duration{0, 1, 300 * time.Millisecond, time.Second - 1} {
			if got := hlc.UntilNext(full.Add(past), time.Second); got != time.Second-past {
				t.Errorf("%v after %v: %v", past, full, got)
			}
		}
	}
}
