package federation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// sweepEvery is the time between two checks of every remote account.
	sweepEvery = 24 * time.Hour
	// serverRetention is how long a server without follows is listed after its last contact.
	serverRetention = 90 * 24 * time.Hour
)

// Partitions gives access to the partitions that this node leads.
type Partitions struct {
	Count func() int
	Leads func(store.Partition) bool
	// Index scans an indexed family in some partitions of this node's data.
	Index func(store.IndexRange, []store.Partition) ([]store.Entry, error)
}

// each visits the rows of an indexed family in some partitions that follow a key. It goes on after an error of
// visit, and returns the first.
func (ps Partitions) each(ctx context.Context, f store.Family, after string, in []store.Partition, visit func(store.Entry) error) (failed error) {
	for more := len(in) > 0; more; {
		entries, err := ps.Index(store.IndexRange{Family: f, After: after, Limit: chunk}, in)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return fmt.Errorf("list %s: %w", schema.KindOf(f).Name, err)
		}
		for _, e := range entries {
			failed, after = cmp.Or(failed, visit(e)), e.Key.Sort
		}
		more = len(entries) == chunk
	}
	return failed
}

// Run sweeps each partition that this node leads once a day, and refreshes what members look at, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var refreshing sync.WaitGroup
	defer refreshing.Wait()
	refreshing.Go(func() { s.queueRefreshes(ctx) })
	partitions := s.cfg.Partitions.Count()
	turn := sweepEvery / time.Duration(partitions)
	turns := time.NewTicker(turn)
	defer turns.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-turns.C: // the time selects the partition, so a restart does not begin again
			if s.cfg.DoubtsTime != nil && s.cfg.DoubtsTime() {
				continue
			}
			if err := s.sweep(ctx, store.Partition(now.UnixNano()/int64(turn)%int64(partitions))); err != nil && ctx.Err() == nil {
				s.cfg.Log.Warn("could not remove all expired remote content; will retry in a day", "err", err)
			}
		}
	}
}

// Sweep does at once what Run does in the course of a day.
func (s *Service) Sweep(ctx context.Context) (err error) {
	for p := range s.cfg.Partitions.Count() {
		err = cmp.Or(err, s.sweep(ctx, store.Partition(p)))
	}
	return err
}

// sweep applies the rules for domains to a partition's remote accounts, removes what has expired or has been
// suspended for long enough, and sends the suspensions that other servers have not been told of.
func (s *Service) sweep(ctx context.Context, p store.Partition) error {
	ps, in := s.cfg.Partitions, []store.Partition{p}
	if !ps.Leads(p) || !s.cfg.Rules.HasFederated(ctx) {
		return nil
	}
	if err := s.cfg.Rules.Refresh(consistency.Majority(ctx)); err != nil { // on the smaller side of a split, members may be acting unseen
		return nil
	}
	c := s.expiry.within(s.with(s.cfg.Rules.KnownFederation()))
	return cmp.Or(
		ps.each(ctx, schema.FamilyUser, "", in, func(e store.Entry) error { return c.sweepAccount(ctx, e) }),
		ps.each(ctx, schema.FamilyServer, "", in, func(e store.Entry) error { return c.sweepServer(ctx, e) }))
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
