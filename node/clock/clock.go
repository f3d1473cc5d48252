// Package clock is a node's one source of time, for IDs, timestamps, schedules and expiry. It runs on the monotonic
// clock, and is set by the system clocks of a majority of the nodes. DESIGN.md has the rules.
package clock

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
	"grapevine/p2p"
	"grapevine/store/fault"
)

const (
	// MaxSkew is how far a system clock may be off before it counts as wrong.
	MaxSkew = hlc.MaxAhead
	// JumpDelay is how long a system clock is ignored after it has jumped by more than MaxSkew.
	JumpDelay = 5 * time.Minute
	// A node that seems to have been down for more than maxDowntime doubts the time, until a peer confirms it
	// or doubtTime has passed.
	maxDowntime, doubtTime = 24 * time.Hour, time.Hour

	// minJump is the smallest change of the system clock, against the monotonic one, that causes a comparison.
	minJump = 50 * time.Millisecond

	tickInterval    = time.Second
	compareInterval = 30 * time.Second
	saveInterval    = time.Minute
)

// Config configures a Clock. All fields but Saved are required.
type Config struct {
	Transport p2p.Transport
	Members   p2p.Members
	// System reads the system clock.
	System func() time.Time
	// Saved is the last time that was passed to Save before the node started.
	Saved time.Time
	Save  func(time.Time) error
	Log   *slog.Logger
}

// Clock is safe for concurrent use.
type Clock struct {
	cfg     Config
	started time.Time // only its monotonic reading is used
	state   atomic.Pointer[state]
	changed chan struct{} // signals that a peer's clock has changed
}

// state is never modified once it is stored. Only Start and Run replace it.
type state struct {
	// origin is the time at which the node started, and system is the same by the system clock.
	origin, system time.Time
	// slewUntil is the uptime until which the time runs at half speed, so that it need not go back.
	slewUntil time.Duration
	// ignoreUntil is the uptime until which the system clock is ignored.
	ignoreUntil time.Duration
	trust       trust
	// outvoted means that most of the peers that last answered have system clocks that agree with the time.
	outvoted bool
	// disputed means that it is one node's word against another's: one peer answered, and nothing confirms either.
	disputed bool
	// tiedBy is how far the time is then ahead of that peer's clock, if they disagree and a third node can settle it.
	tiedBy time.Duration
}

// trust says how well a node knows the time.
type trust uint8

const (
	doubted   trust = iota // it is far from the saved time
	assumed                // no peer has confirmed it
	confirmed              // a majority of the system clocks, and at least two, has agreed with it
)

// Start returns a Clock that has been compared with the peers that answer.
func Start(ctx context.Context, cfg Config) *Clock {
	c := &Clock{cfg: cfg, started: time.Now(), changed: make(chan struct{}, 1)}
	now := cfg.System().Round(0)
	s := &state{origin: now, system: now, trust: assumed}
	if c.isFarFromSaved(now) {
		s.trust = doubted
	}
	c.state.Store(s)
	cfg.Transport.Handle(protocol, c.answer)
	c.compare(ctx, 0, false)
	return c
}

func (c *Clock) isFarFromSaved(origin time.Time) bool {
	return !c.cfg.Saved.IsZero() && origin.Sub(c.cfg.Saved).Abs() > maxDowntime
}

// precedesSaved reports whether a time is earlier than one at which the node has already run.
func (c *Clock) precedesSaved(t time.Time) bool { return c.cfg.Saved.Sub(t) > MaxSkew }

// mustKeepSaved reports whether the saved time is evidence against the present one, which the next start needs too.
func (c *Clock) mustKeepSaved() bool {
	s := c.state.Load()
	return s.trust == doubted || s.trust != confirmed && c.precedesSaved(c.Now()) && !c.isFarFromSaved(s.origin)
}

func (c *Clock) uptime() time.Duration { return time.Since(c.started) }

// Now returns the time.
func (c *Clock) Now() time.Time {
	if fault.TrustSystemClock.IsOn() {
		return c.cfg.System()
	}
	s, up := c.state.Load(), c.uptime()
	return s.origin.Add(up + max(s.slewUntil-up, 0)/2)
}

// IsDoubted reports whether the node should delay what cannot be undone. Once false, it stays so.
func (c *Clock) IsDoubted() bool { return c.state.Load().trust == doubted }

// Earliest returns a time that has certainly come, for removing what has expired. That is Now, unless it is doubted.
func (c *Clock) Earliest() time.Time {
	now := c.Now()
	if certain := c.cfg.Saved.Add(c.uptime()); c.IsDoubted() && certain.Before(now) {
		return certain
	}
	return now
}

// Offset returns how far the system clock is ahead of Now.
func (c *Clock) Offset() time.Duration { return c.state.Load().offset() }

func (s *state) offset() time.Duration { return s.system.Sub(s.origin) }

func (s *state) isOff() bool { return s.offset().Abs() > MaxSkew }

// Problem returns what is wrong with the system clock, or nil. With HealthFailing, the node must not serve.
func (c *Clock) Problem() *apitypes.HealthProblem {
	var f finding.Finding
	switch s := c.state.Load(); {
	case s.tiedBy != 0, s.isOff() && s.outvoted && s.disputed:
		f = finding.ClockDisputed.Found("the node's clock is %s the other node's, and either may be wrong",
			describe(cmp.Or(s.tiedBy, s.offset())))
	case s.isOff() && s.outvoted:
		f = finding.ClockWrong.Found("the node's clock is %s the clocks of most other nodes", describe(s.offset()))
	case s.isOff():
		f = finding.ClockJumped.Found("the node's clock has jumped, and is %s the time that the node keeps using",
			describe(s.offset()))
	case s.trust == doubted:
		f = finding.ClockDoubted.Found("the node's clock is %s the time at which it last ran, "+
			"so scheduled posts, the ends of polls and expiry are delayed", describe(s.origin.Sub(c.cfg.Saved)))
	default:
		return nil
	}
	return new(f.OfNode())
}

func describe(ahead time.Duration) string {
	const day = 24 * time.Hour
	size := ahead.Abs().Round(time.Second).String()
	if ahead.Abs() >= 2*day {
		size = fmt.Sprint(int64(ahead.Abs().Round(day)/day), " days")
	}
	if ahead < 0 {
		return size + " behind"
	}
	return size + " ahead of"
}

// Run keeps the Clock set until ctx ends. nodes returns the number of storage nodes, including those that are down.
func (c *Clock) Run(ctx context.Context, nodes func() int) {
	updates, stop := c.cfg.Members.Updates()
	defer stop()
	var compareAt, saveAt time.Duration
	for announce, reported := false, ""; ; {
		select {
		case <-ctx.Done():
			return
		case <-updates:
			compareAt = 0
			continue
		case <-c.changed:
			compareAt = 0
		case <-time.After(hlc.UntilNext(time.Now(), tickInterval)):
		}
		announce = c.readSystem() || announce
		if s := c.state.Load(); announce || c.uptime() >= compareAt || s.isOff() || s.trust != confirmed {
			announce, compareAt = c.compare(ctx, nodes(), announce), c.uptime()+compareInterval
		}
		if p := c.Problem(); p == nil {
			reported = ""
		} else if p.Do != reported {
			reported = p.Do
			c.cfg.Log.Warn(p.What, "do", p.Do)
		}
		if !c.mustKeepSaved() && (announce || c.uptime() >= saveAt) {
			saveAt = c.uptime() + saveInterval
			if err := c.cfg.Save(c.Now()); err != nil {
				c.cfg.Log.Warn("could not save the time", "error", err)
			}
		}
	}
}

// readSystem compares the system clock with the monotonic one, and reports whether it has jumped.
func (c *Clock) readSystem() (jumped bool) {
	s := *c.state.Load()
	before, now, after := c.uptime(), c.cfg.System().Round(0), c.uptime()
	system := interval{now.Add(-after), now.Add(-before)}.nearest(s.system)
	jump := system.Sub(s.system).Abs()
	if s.system = system; !s.isOff() {
		s.ignoreUntil = 0
	} else if jump > MaxSkew && s.trust != doubted {
		s.ignoreUntil, s.outvoted = after+JumpDelay, false // the others may have jumped too
	}
	c.state.Store(&s)
	return jump > minJump
}
