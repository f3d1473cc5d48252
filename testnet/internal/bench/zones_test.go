package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func measureZones(t *testing.T, cfg ZonesConfig, nodes int) (all []Wait) {
	t.Helper()
	cfg.Dir = t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var err error
		if all, err = MeasureZones(t.Context(), cfg, nodes); err != nil {
			t.Fatal(err)
		}
	})
	return all
}

// TestZonesTable is the entry point of `testnet zones`, and does nothing otherwise.
func TestZonesTable(t *testing.T) {
	job := os.Getenv(ZonesVariable)
	if job == "" {
		t.Skip("no job")
	}
	var cfg ZonesConfig
	if err := json.Unmarshal([]byte(job), &cfg); err != nil {
		t.Fatal(err)
	}
	var bySize [][]Wait
	for _, nodes := range cfg.Sizes {
		bySize = append(bySize, measureZones(t, cfg, nodes))
	}
	if err := PrintZones(os.Stdout, cfg.Sizes, bySize); err != nil {
		t.Fatal(err)
	}
}

// TestRequestsWaitForFewRoundTripsBetweenZones checks medians, since scheduling decides whether a
// single request meets a conflict or a renewal.
func TestRequestsWaitForFewRoundTripsBetweenZones(t *testing.T) {
	most := map[string]float64{ // reads take none
		"post": 1, "reply": 1, "post with a picture": 1, "like": 1, "boost": 1, "bookmark": 1, "follow": 1,
		"edit": 1, "marker": 1, "delete": 1, "upload": 3, "block": 3,
	}
	for _, test := range []struct {
		nodes     int
		roundTrip time.Duration
	}{{3, 100 * time.Millisecond}, {6, 400 * time.Millisecond}} {
		t.Run(fmt.Sprint(test.nodes, " nodes, ", test.roundTrip), func(t *testing.T) {
			for _, w := range measureZones(t, ZonesConfig{RoundTrip: test.roundTrip, Accounts: 7, Pause: test.roundTrip / 3}, test.nodes) {
				if w.Median > most[w.What]+0.4 { // messages within a zone take time too
					t.Errorf("%s takes %g round trips instead of %g", w.What, w.Median, most[w.What])
				}
			}
		})
	}
}
