package libp2pnet

import (
	"fmt"
	"testing"
	"time"

	"grapevine/p2p"
)

// clock is a clock that the test sets.
type clock struct{ at time.Time }

func (c *clock) now() time.Time { return c.at }

func TestBurstOfOffencesBansPeerTemporarily(t *testing.T) {
	c := &clock{time.Unix(1e9, 0)}
	o := newOffences(c.now)
	for i := range bannedAt {
		if o.banned("peer") {
			t.Fatalf("banned after %d offences", i)
		}
		if got, want := o.note("peer", weightMalformed), i == bannedAt-1; got != want {
			t.Errorf("offence %d: banned now: %v", i, got)
		}
	}
	c.at = c.at.Add(offenceHalfLife - time.Second)
	if !o.banned("peer") {
		t.Error("welcome too early")
	}
	c.at = c.at.Add(2 * time.Second)
	if o.banned("peer") {
		t.Error("still banned")
	}
}

func TestRareOffencesNeverBanPeer(t *testing.T) {
	c := &clock{time.Unix(1e9, 0)}
	o := newOffences(c.now)
	for range 1000 {
		o.note("peer", weightMalformed)
		c.at = c.at.Add(offenceHalfLife)
	}
	if o.banned("peer") {
		t.Error("banned")
	}
}

func TestPersistentOffenderStaysBannedForLimitedTime(t *testing.T) {
	c := &clock{time.Unix(1e9, 0)}
	o := newOffences(c.now)
	for range 1_000_000 {
		o.note("peer", weightMalformed)
	}
	c.at = c.at.Add(3 * offenceHalfLife)
	if !o.banned("peer") {
		t.Error("forgiven like a single burst")
	}
	c.at = c.at.Add(offenceHalfLife)
	if o.banned("peer") {
		t.Error("still banned")
	}
}

func TestManyIdentitiesCannotEvictOffenderOrExhaustMemory(t *testing.T) {
	o := newOffences((&clock{time.Unix(1e9, 0)}).now)
	for range bannedAt {
		o.note("peer", weightMalformed)
	}
	for i := range 3 * maxOffenders {
		o.note(p2p.NodeID(fmt.Sprint("name ", i)), weightMalformed)
	}
	if len(o.peers) > maxOffenders {
		t.Errorf("%d offenders remembered", len(o.peers))
	}
	if !o.banned("peer") {
		t.Error("the offender was forgotten")
	}
}
