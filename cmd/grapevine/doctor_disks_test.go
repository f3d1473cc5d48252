package main

import (
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
)

func TestDoctorSaysInHowManyDaysADiskWillBeFull(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		step    time.Duration
		freeGiB []float64
		says    string
		warns   bool
	}{
		{24 * time.Hour, []float64{108, 107, 106, 105, 104, 103, 102, 101}, "last 7 days, it will be full in 100 days", false},
		{24 * time.Hour, []float64{17, 15, 13, 11}, "full in 5 days", true},
		{24 * time.Hour, []float64{17, 15, 13, 11, 101}, "full in 50 days", false}, // after the advice was followed
		{time.Minute, []float64{146, 145}, "full in less than 1 day", false},
		{time.Hour, []float64{9, 9, 9}, "has used none in the last 2 hours", false},
		{time.Hour, []float64{9}, "too early", false},
		{time.Hour, []float64{0.5}, "accepts no new data", true},
	} {
		var at []int64
		var load client.Load
		for i := range c.freeGiB {
			c.freeGiB[i] *= 1 << 30
			at = append(at, int64(i)*int64(c.step.Seconds()))
			load.Disk.FreeBytes, load.Disk.ReserveBytes = c.freeGiB[i], 1<<30
		}
		x := examination{
			loads:  []answer[client.Load]{{member: client.Member{ID: "a", Weight: 100}, value: load}},
			growth: map[string]diskGrowth{"a": growthOf(at, c.freeGiB)},
		}
		if got := x.forecasts()[0].Text; !strings.Contains(got, c.says) || c.warns != (len(x.fullDisks()) > 0) {
			t.Errorf("got %q and %v, want %q", got, x.fullDisks(), c.says)
		}
	}
}
