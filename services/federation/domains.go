package federation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The rule for a domain is copied into the rows of its accounts, as their standing. So whatever hides a silenced
// or suspended member hides them too, and no read needs to know about domains.

func (c *scope) ruleFor(a account) social.NewDomainRule { return c.RuleFor(a.Domains()...) }

// checkedAtOnce is the number of accounts that one job checks against the rules.
const checkedAtOnce = 1000

// applyRules applies the rules for domains to the accounts after an id, and queues a job for the rest.
// The daily sweep catches those that it misses because their owners are unreachable.
func (c expiry) applyRules(ctx context.Context, after string) error {
	if err := c.cfg.Rules.Refresh(ctx); err != nil {
		return err
	}
	c.scope = newScope(c.cfg, c.cfg.Rules.KnownFederation())
	entries, _, err := c.rows.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyUser, After: max(after, social.RemotePrefix), Limit: checkedAtOnce})
	if err != nil {
		return fmt.Errorf("list remote accounts: %w", err)
	}
	var writes []store.Write
	for _, e := range entries {
		var a account
		if a.User, a.Actor, err = schema.DecodeRemoteUser(e.Key.Sort, e.Row); err != nil {
			continue
		}
		if ms := users.DomainRuleChanges(a.User, a.Actor, c.ruleFor(a)); ms != nil {
			ms[0].If = store.Always // it may have been deleted since
			writes = append(writes, store.Write{Mutations: ms})
		}
	}
	if err := c.writeAll(ctx, writes); err != nil || len(entries) < checkedAtOnce {
		return err
	}
	return c.queue(ctx, job{Actor: social.Operators, Kind: schema.ApplyRules, Subject: entries[len(entries)-1].Key.Sort})
}

// isGraceOver reports whether an account has been suspended with its domain for so long that its content goes.
// Until then it is only hidden, so that a mistake can be undone.
func (c *scope) isGraceOver(a account) bool {
	return a.DomainStanding == social.Suspended && c.ruleFor(a).Action == social.DomainSuspend &&
		c.cfg.Now().Sub(a.DomainSince) >= social.DomainGraceDays*24*time.Hour
}

// losesFollows reports whether an account's follows of members are to be ended.
func (c *scope) losesFollows(a account) bool { return a.Suspended || c.isGraceOver(a) }

// purge ends the follows of an account that moderators have suspended, because its server would go on showing it
// private posts. Once the grace period of a suspended domain is over, its followers, posts, likes and votes go too.
// The account stays, with the blocks and reports that name it, until it expires.
func (c expiry) purge(ctx context.Context, a account) error {
	remove := func(families ...store.Family) (err error) {
		for _, f := range families {
			err = errors.Join(err, c.pages(ctx, schema.Of(f, a.ID, "", false, chunk), func(page []store.Entry) error { return c.removeSources(ctx, page) }))
		}
		return err
	}
	if !c.losesFollows(a) {
		return nil
	}
	if err := remove(schema.FamilyApplied, schema.FamilyFollowing); err != nil || !c.isGraceOver(a) {
		return err
	}
	if err := remove(schema.FamilyApplicant, schema.FamilyFollower, schema.FamilyLiked, schema.FamilyVoted); err != nil {
		return err
	}
	return c.eachPosts(ctx, schema.Of(schema.FamilyAuthorPost, a.ID, "", false, chunk), nil, func(all []social.Post) error { return c.posts.Forget(ctx, all) })
}

// endBlockedFollows ends the follows and requests between a member and the domains that the member blocks.
func (c expiry) endBlockedFollows(ctx context.Context, member string) error {
	end := func(page []store.Entry) error {
		blocked, err := c.graph.DomainBlocked(ctx, member, schema.Others(page))
		if err != nil {
			return err
		}
		return c.removeSources(ctx, slices.DeleteFunc(slices.Clone(page), func(e store.Entry) bool { return !slices.Contains(blocked, schema.Other(e.Key)) }))
	}
	var err error
	for _, f := range []store.Family{schema.FamilyApplicant, schema.FamilyFollower, schema.FamilyApplied, schema.FamilyFollowing} {
		err = errors.Join(err, c.pages(ctx, schema.RemoteAccounts(f, member, "", chunk), end))
	}
	return err
}

// removeSources undoes actions, given either of their two rows. Fan-out does the rest.
func (c expiry) removeSources(ctx context.Context, actions []store.Entry) error {
	writes := make([]store.Write, len(actions))
	for i, e := range actions {
		source, _, _ := schema.Pair(e.Key)
		writes[i].Mutations = []store.Mutation{{Key: source, Op: store.Remove}}
	}
	return c.writeAll(ctx, writes)
}
