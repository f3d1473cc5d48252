package federation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// sweepEvery is the time between two checks of every remote account.
	sweepEvery = 24 * time.Hour
	// serverRetention is how long a server without follows is listed after its last contact.
	serverRetention = 90 * 24 * time.Hour
)

// SweepName is the name of the task that Sweep returns.
const SweepName = "expire_remote_content"

// Sweep returns the task that applies the rules for domains to remote accounts, removes what has expired or has been
// suspended for long enough, and sends the suspensions that other servers have not been told of.
func (s *Service) Sweep() tasks.Task {
	return tasks.Task{
		Name: SweepName, Scope: tasks.Partition, Period: sweepEvery, Destroys: true, Run: s.sweep,
		Sweeps: true, Delay: 10 * time.Minute, Takes: 6 * time.Hour,
	}
}

func (s *Service) sweep(ctx context.Context, pass *tasks.Pass) error {
	if !s.cfg.Rules.HasFederated(ctx) {
		return nil
	}
	// On the smaller side of a split, members may be acting unseen.
	if err := s.cfg.Rules.Refresh(consistency.Majority(ctx)); err != nil {
		return err
	}
	c := s.expiry.within(s.with(s.cfg.Rules.KnownFederation()))
	return cmp.Or(
		pass.Each(ctx, schema.FamilyUser, func(e store.Entry) error { return c.sweepAccount(ctx, e) }),
		pass.Each(ctx, schema.FamilyServer, func(e store.Entry) error { return c.sweepServer(ctx, e) }))
}

func (c expiry) sweepAccount(ctx context.Context, e store.Entry) (err error) {
	if !social.IsRemote(e.Key.Sort) {
		return c.sweepMember(ctx, e)
	}
	var a account
	if a.User, a.Actor, err = schema.DecodeRemoteUser(e.Key.Sort, e.Row); err != nil {
		return err
	}
	if ms := users.DomainRuleChanges(a.User, a.Actor, c.ruleFor(a)); ms != nil {
		return c.write(ctx, ms...)
	}
	if !c.cfg.Steady() { // an unreachable node may have a member's bookmark or follow, or the end of a suspension
		return nil
	}
	// In the other order, the Follow of a purged follow would expire before its Reject is made from it.
	if err := cmp.Or(c.expireContent(ctx, a.ID), c.purge(ctx, a)); err != nil {
		return err
	}
	if ms, err := c.accountRemoval(ctx, a.ID); err != nil || ms == nil {
		return err
	}
	return c.queue(ctx, job{Actor: a.ID, Kind: schema.ExpireAccount})
}

// sweepMember catches up on a suspension, or its end, from a time when the community did not send it.
func (c expiry) sweepMember(ctx context.Context, e store.Entry) error {
	if _, wasSuspended := e.Row.Field(schema.FieldSuspended); !wasSuspended {
		return nil
	}
	send := job{Actor: e.Key.Sort, Kind: schema.SendProfile}
	rows, err := c.rows.GetMany(ctx, []store.Key{schema.SigningKey(send.Actor), schema.Sent(send.Actor, send.Kind, "")})
	if err != nil || !rows[0].Exists() {
		return err
	}
	if last, _ := schema.DecodeDocument[sent](rows[1]); slices.Contains(last.Limits, suspended) == schema.IsSet(e.Row, schema.FieldSuspended) {
		return nil
	}
	return c.queue(ctx, send)
}

func (c expiry) sweepServer(ctx context.Context, e store.Entry) error {
	if c.cfg.Now().Sub(e.Row.Time().Time()) < serverRetention {
		return nil
	}
	counted := []social.Server{schema.DecodeServer(e)}
	if err := lookup.CountServers(ctx, c.rows, counted); err != nil || counted[0].Followers+counted[0].Following+counted[0].Backlog > 0 {
		return err
	}
	return c.write(ctx, schema.RemoveAsRead(e.Key, e.Row))
}
