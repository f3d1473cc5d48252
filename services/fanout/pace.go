package fanout

import (
	"time"

	"grapevine/store"
)

const (
	// busyRate is the number of changes with consequences per second at which a worker starts to
	// pause.
	busyRate = 300
	// The pause is rowPause for each row that the node writes per second, between minPause and
	// maxPause.
	rowPause, minPause, maxPause = 2500 * time.Nanosecond, 10 * time.Millisecond, 250 * time.Millisecond
)

// pace estimates from the log how busy a node is. Only the worker's loop uses it.
type pace struct {
	since         time.Time
	sources, rows int // read since then
	last          time.Duration
}

func (p *pace) note(c store.Change, hasConsequences bool) {
	if p.rows += len(c.Keys); hasConsequences {
		p.sources++
	}
}

// pause returns how long to let changes accumulate.
func (p *pace) pause(now time.Time) time.Duration {
	passed := now.Sub(p.since).Seconds()
	if passed < tickInterval.Seconds() {
		return p.last
	}
	var pause time.Duration
	if float64(p.sources) >= busyRate*passed {
		pause = min(max(rowPause*time.Duration(float64(p.rows)/passed), minPause), maxPause)
	}
	*p = pace{since: now, last: pause}
	return pause
}
