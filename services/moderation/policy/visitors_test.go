package policy_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// slowRows are the rows of a distant owner, or of one that does not answer.
type slowRows struct {
	store.Rows
	delay time.Duration
}

func (r *slowRows) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	select {
	case <-time.After(r.delay):
		return r.Rows.Get(ctx, k)
	case <-ctx.Done():
		return crdt.Row{}, ctx.Err()
	}
}

func (c *community) wantVisitor(want error) {
	c.t.Helper()
	if got := c.AdmitVisitor(c.t.Context()); !errors.Is(got, want) {
		c.t.Errorf("a visitor gets %v, want %v", got, want)
	}
}

func TestVisitorsOfAStaleNodeAllWaitForOneRead(t *testing.T) {
	inCommunity(t, func(c *community) {
		other := c.nonOwner()
		other.Rows = &slowRows{c.rows, 400 * time.Millisecond}
		c.wantVisitor(nil)
		other.wantVisitor(nil)
		c.set(social.SettingsPatch{MembersOnly: new(true)})
		c.wantVisitor(social.ErrMembersOnly)

		time.Sleep(time.Second)
		before, _ := c.rows.Counts()
		var visitors sync.WaitGroup
		gone, disconnect := context.WithCancel(c.t.Context())
		visitors.Go(func() { _ = other.AdmitVisitor(gone) })
		synctest.Wait()
		disconnect()
		for range 20 {
			visitors.Go(func() { other.wantVisitor(social.ErrMembersOnly) })
		}
		visitors.Wait()
		if after, _ := c.rows.Counts(); after != before+1 {
			c.t.Errorf("they cost %d reads", after-before)
		}
	})
}

func TestVisitorsDoNotWaitForOwnersThatStaySilent(t *testing.T) {
	inCommunity(t, func(c *community) {
		knew, never := c.nonOwner(), c.nonOwner()
		knew.wantVisitor(nil)
		silent := &slowRows{c.rows, time.Hour}
		knew.Rows, never.Rows = silent, silent
		servicetest.Host{}.Run(c.t, knew.Tasks()...)
		time.Sleep(time.Minute)
		for began := time.Now(); time.Since(began) < 5*time.Second; time.Sleep(100 * time.Millisecond) {
			asked := time.Now()
			if knew.wantVisitor(nil); time.Since(asked) > 0 {
				c.t.Errorf("a visitor waited %v", time.Since(asked))
			}
		}
		if err := never.AdmitVisitor(c.t.Context()); social.KindOf(err) != social.Unavailable {
			c.t.Errorf("a node that never read the setting answers %v", err)
		}
	})
}

func TestALaggingOwnerDoesNotReopenTheCommunity(t *testing.T) {
	inCommunity(t, func(c *community) {
		c.set(social.SettingsPatch{MembersOnly: new(false)})
		c.wantVisitor(nil)
		stored, _ := c.KnownAccess()
		c.LearnAccess(policy.Access{MembersOnly: true, Version: stored.Version + 1})
		time.Sleep(2 * time.Second)
		c.wantVisitor(social.ErrMembersOnly)
		c.set(social.SettingsPatch{MembersOnly: new(false)})
		c.wantVisitor(nil)
	})
}

func TestAChangeReplacesOneThatAFastClockTimed(t *testing.T) {
	inCommunity(t, func(c *community) {
		other := c.nonOwner()
		ahead := policy.Access{Version: hlc.At(time.Now().Add(time.Hour))}
		c.LearnAccess(ahead)
		other.LearnAccess(ahead)
		for _, want := range []error{social.ErrMembersOnly, nil, social.ErrMembersOnly} {
			c.set(social.SettingsPatch{MembersOnly: new(want != nil)})
			time.Sleep(2 * time.Second)
			c.wantVisitor(want)
			other.wantVisitor(want)
			if s, err := other.Settings(c.t.Context()); err != nil || s.MembersOnly != (want != nil) {
				c.t.Errorf("the settings are %+v, %v", s, err)
			}
		}
	})
}
