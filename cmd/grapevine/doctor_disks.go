package main

import (
	"context"
	"fmt"
	"math"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
	"grapevine/node/ops/health"
)

const (
	// A disk is reported if it will be full within warnDays, judging by at least minObserved.
	warnDays    = 14
	minObserved = 6 * time.Hour
	// growthParts is the number of parts into which the history is divided. For a week, each is a day.
	growthParts = 7
)

// diskGrowth is the rate at which a disk has been filling.
type diskGrowth struct {
	bytesPerDay float64
	observed    time.Duration
}

// measureGrowth returns the growth on each node, from its longest history. Without one, doctor does the rest.
func measureGrowth(c *console, wait time.Duration) map[string]diskGrowth {
	ctx, cancel := context.WithTimeout(c.ctx, wait)
	defer cancel()
	all := map[string]diskGrowth{}
	for _, span := range []string{apitypes.SpanWeek, apitypes.SpanHour} {
		history, _ := c.client.History(ctx, span, time.Time{})
		for _, n := range history.Nodes {
			if g := growthOf(n.At, n.Figures["disk_free_bytes"]); g.observed > all[n.Node].observed {
				all[n.Node] = g
			}
		}
	}
	return all
}

// growthOf takes the free space at times in Unix seconds. It leaves out the parts in which space was gained,
// since a cleanup or a larger disk says nothing about the next days.
func growthOf(at []int64, free []float64) diskGrowth {
	last := min(len(at), len(free)) - 1
	if last < 1 {
		return diskGrowth{}
	}
	var used, seconds float64
	for part := range growthParts {
		if from, to := last*part/growthParts, last*(part+1)/growthParts; free[to] <= free[from] {
			used, seconds = used+free[from]-free[to], seconds+float64(at[to]-at[from])
		}
	}
	return diskGrowth{used / max(seconds, 1) * (24 * time.Hour).Seconds(), time.Duration(at[last]-at[0]) * time.Second}
}

// diskForecast says how long a node's disk will last.
type diskForecast struct {
	Node      string   `json:"node"`
	FreeBytes int64    `json:"free_bytes"`
	DaysLeft  *float64 `json:"days_left,omitempty"` // nil unless it is filling
	Text      string   `json:"text"`
	isLow     bool
}

// forecasts returns one for each node, except those that have given up their data.
func (x examination) forecasts() []diskForecast {
	all := []diskForecast{}
	for _, a := range x.loads {
		if a.err != nil || !health.NeedsDisk(a.member) {
			continue
		}
		disk, g := a.value.Disk, x.growth[a.member.ID]
		f := diskForecast{Node: a.member.ID, FreeBytes: int64(min(disk.FreeBytes, 1<<62)), isLow: health.IsDiskLow(a.value)}
		f.Text = fmt.Sprintf("node %s has %s of disk space left", short(f.Node), size(f.FreeBytes))
		switch room := disk.FreeBytes - disk.ReserveBytes; {
		case room <= 0:
			f.DaysLeft = new(0.0)
			f.Text += fmt.Sprintf("; below %s it accepts no new data", size(int64(disk.ReserveBytes)))
		case g.observed == 0:
			f.Text += "; it is too early to say in how many days it will be full"
		case g.bytesPerDay == 0:
			f.Text += ", and has used none in the last " + roughly(g.observed)
		default:
			f.DaysLeft = new(room / g.bytesPerDay)
			f.Text += fmt.Sprintf("; at the rate of the last %s, it will be full in %s", roughly(g.observed), days(*f.DaysLeft))
		}
		all = append(all, f)
	}
	return all
}

func days(n float64) string {
	if n < 1 {
		return "less than 1 day"
	}
	return count(int(math.Round(n)), "day")
}

// roughly formats a duration in the largest unit of which it has two.
func roughly(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%.0f days", d.Hours()/24)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%.0f hours", d.Hours())
	case d >= 2*time.Minute:
		return fmt.Sprintf("%.0f minutes", d.Minutes())
	}
	return fmt.Sprintf("%.0f seconds", d.Seconds())
}

func (x examination) fullDisks() (found []finding.Finding) {
	for _, f := range x.forecasts() {
		fillsSoon := f.DaysLeft != nil && *f.DaysLeft < warnDays && x.growth[f.Node].observed >= minObserved
		if fillsSoon || f.isLow {
			found = append(found, finding.DiskLow.Found("%s", f.Text))
		}
	}
	return found
}
