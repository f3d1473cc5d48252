package moderation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A subscription keeps the entries of its list as they were last applied. A download is not kept: a preview names it
// by a hash, and applying downloads it again.

const (
	// checkInterval is the time between two checks of a list.
	checkInterval = time.Hour
	// applyTimeout limits the writes of one change, which go on if the client leaves.
	applyTimeout = 2 * time.Minute
)

type subscription = schema.Blocklist

// subscriptions returns the subscriptions, oldest first.
func (s *Service) subscriptions(ctx context.Context) ([]subscription, error) {
	entries, err := txn.Result(ctx, social.Operators, func(tx context.Context) ([]store.Entry, error) { return s.Rows.Scan(tx, schema.Blocklists()) })
	if err != nil {
		return nil, fmt.Errorf("read the subscriptions to block lists: %w", err)
	}
	all := make([]subscription, len(entries))
	for i, e := range entries {
		if all[i], err = schema.DecodeDocument[subscription](e.Row); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// subscription returns a subscription, or NotFound.
func (s *Service) subscription(ctx context.Context, id string) (subscription, error) {
	all, err := s.subscriptions(ctx)
	if i := slices.IndexFunc(all, func(sub subscription) bool { return sub.ID == id }); i >= 0 {
		return all[i], nil
	}
	return subscription{}, cmp.Or(err, error(social.Errorf(social.NotFound, "there is no subscription %.40q", id)))
}

// changeSubscription stores what change makes of a subscription. Its entry for the audit log may be zero.
func (s *Service) changeSubscription(ctx context.Context, id string, change func(*subscription) (social.Action, error)) (subscription, error) {
	return txn.Result(ctx, social.Operators, func(tx context.Context) (subscription, error) {
		sub, err := s.subscription(tx, id)
		if err != nil {
			return sub, err
		}
		switch entry, err := change(&sub); {
		case err != nil:
			return sub, err
		case entry.ID != "":
			return sub, s.commit(tx, entry, sub.Put())
		}
		_, err = s.Rows.Write(tx, store.Write{Mutations: []store.Mutation{sub.Put()}})
		return sub, err
	})
}

// BlocklistSubscriptions lists the subscriptions to block lists, oldest first.
func (s *Service) BlocklistSubscriptions(ctx context.Context, who social.Identity) ([]social.BlocklistSubscription, error) {
	rules, err := s.DomainRules(ctx, who)
	if err != nil {
		return nil, err
	}
	stored, err := s.subscriptions(ctx)
	all := make([]social.BlocklistSubscription, len(stored))
	for i, sub := range stored {
		all[i] = withRules(sub, rules)
	}
	return all, err
}

// withRules counts a subscription's rules. The number is not stored, because moderators take rules over.
func withRules(sub subscription, rules []social.DomainRule) social.BlocklistSubscription {
	for _, r := range rules {
		if r.Subscription == sub.ID {
			sub.Rules++
		}
	}
	if sub.Ending {
		sub.LastError = errEnding.Error()
	}
	return sub.BlocklistSubscription
}

// counted is withRules for the rules as they are now.
func (s *Service) counted(ctx context.Context, sub subscription) (social.BlocklistSubscription, error) {
	rules, err := txn.Result(ctx, social.Operators, s.Policy.DomainRules)
	return withRules(sub, rules), err
}

var errEnding = social.Errorf(social.Conflict, "the subscription is being ended; if that was interrupted, unsubscribe again")

// SubscribeToBlocklist adds a subscription, as an admin, and returns its first preview. No rule changes until that is
// applied. It waits a few seconds for the list, and fails with Invalid if that cannot be used.
func (s *Service) SubscribeToBlocklist(ctx context.Context, who social.Identity, n social.NewBlocklistSubscription) (none social.BlocklistPreview, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	switch n.URL = strings.TrimSpace(n.URL); {
	case err != nil:
		return none, err
	case activitypub.Host(n.URL) == "":
		return none, social.InvalidField("url", "must be an https URL without a password, such as https://lists.example/blocks.csv")
	}
	var sub subscription
	sub.ID, sub.NewBlocklistSubscription = s.newID(social.Operators), n
	p, err := s.planDownload(ctx, sub)
	if failure, ok := errors.AsType[unusable](err); ok {
		err = social.InvalidField("url", "does not lead to a block list: %s", failure)
	}
	if err != nil {
		return none, err
	}
	sub.CreatedAt, sub.CheckedAt, sub.Waiting = social.TimeOf(sub.ID), social.TimeOf(sub.ID), p.Changes()
	preview, err := s.preview(ctx, sub, p)
	if err != nil {
		return none, err
	}
	return preview, txn.Run(ctx, social.Operators, func(tx context.Context) error {
		switch all, err := s.subscriptions(tx); {
		case err != nil:
			return err
		case slices.ContainsFunc(all, func(other subscription) bool { return other.URL == n.URL }):
			return social.Errorf(social.Conflict, "the community already subscribes to this list; preview its changes instead")
		case len(all) >= social.MaxBlocklistSubscriptions:
			return social.Errorf(social.Conflict,
				"the limit is %d subscriptions; end one first", social.MaxBlocklistSubscriptions).WithCode(social.CodeLimitReached)
		}
		return s.commit(tx, s.entry(by, social.ActSubscribeBlocklist, social.Operators, n.URL+" "+describeMode(n.Automatic)), sub.Put())
	})
}

func describeMode(automatic bool) string {
	if automatic {
		return "Changes apply automatically."
	}
	return "Changes wait for review."
}

// SetBlocklistMode sets whether a subscription's changes apply automatically, as an admin.
func (s *Service) SetBlocklistMode(ctx context.Context, who social.Identity, id string, mode social.BlocklistMode) (none social.BlocklistSubscription, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return none, err
	}
	sub, err := s.changeSubscription(ctx, id, func(sub *subscription) (social.Action, error) {
		sub.Automatic = mode.Automatic
		return s.entry(by, social.ActChangeBlocklist, social.Operators, sub.URL+" "+describeMode(mode.Automatic)), nil
	})
	if err != nil {
		return none, err
	}
	return s.counted(ctx, sub)
}

// PreviewBlocklist downloads a subscription's list, as an admin, and says what applying it would change. It fails
// with Conflict if the list cannot be used at present.
func (s *Service) PreviewBlocklist(ctx context.Context, who social.Identity, id string) (none social.BlocklistPreview, _ error) {
	if err := s.CheckAdmin(ctx, who); err != nil {
		return none, err
	}
	sub, p, err := s.check(ctx, id)
	if err != nil {
		return none, err
	}
	return s.preview(ctx, sub, p)
}

func (s *Service) preview(ctx context.Context, sub subscription, p plan) (_ social.BlocklistPreview, err error) {
	rules := slices.Clone(p.Add)
	for _, change := range p.Change {
		rules = append(rules, change.To)
	}
	var cut []social.Server
	if len(rules) > 0 {
		p.Impact, cut, err = s.impactByServer(ctx, rules...)
	}
	p.Servers = append(p.Servers, slices.DeleteFunc(cut, func(server social.Server) bool { return server.Followers+server.Following == 0 })...)
	if err == nil {
		p.Subscription, err = s.counted(ctx, sub)
	}
	return p.BlocklistPreview, err
}

// ApplyBlocklist makes the changes of a preview, as an admin. It fails with Conflict if they would now be others,
// or the list has changed in any way.
func (s *Service) ApplyBlocklist(ctx context.Context, who social.Identity, id string, approval social.BlocklistApproval) (none social.BlocklistSubscription, _ error) {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return none, err
	}
	sub, p, err := s.check(ctx, id)
	switch {
	case err != nil:
		return none, err
	case p.Token != approval.Token:
		return none, &social.Error{
			Kind: social.Conflict, Code: social.CodePreviewOutdated, Field: "token",
			Detail: "the list or the rules have changed since that preview, so nothing was applied; preview the list again",
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), applyTimeout)
	defer cancel()
	if sub, err = s.apply(ctx, by, sub, p); err != nil {
		return none, err
	}
	return s.counted(ctx, sub)
}

// check downloads a subscription's list, and records the outcome.
func (s *Service) check(ctx context.Context, id string) (sub subscription, p plan, _ error) {
	sub, err := s.subscription(ctx, id)
	if err == nil && sub.Ending {
		err = errEnding
	}
	if err != nil {
		return sub, p, err
	}
	p, err = s.planDownload(ctx, sub)
	failure, failed := errors.AsType[unusable](err)
	if err != nil && !failed {
		return sub, p, err
	}
	sub, err = s.changeSubscription(ctx, id, func(sub *subscription) (none social.Action, _ error) {
		if sub.CheckedAt, sub.LastError = s.Now().UTC(), string(failure); !failed {
			sub.Waiting = p.Changes()
		}
		if sub.Automatic && p.shrinks {
			sub.LastError = "the list has lost more than half of its entries, so its changes wait for review"
		}
		return none, nil
	})
	if err == nil && failed {
		err = social.Errorf(social.Conflict, "the list cannot be used, so its rules stay as they are: %s", failure)
	}
	return sub, p, err
}

// apply makes the changes of a plan.
func (s *Service) apply(ctx context.Context, by staff, sub subscription, p plan) (subscription, error) {
	var entry social.Action
	if p.Changes() > 0 {
		details := fmt.Sprintf("%s Rules added: %d. Changed: %d. Lifted: %d.", sub.URL, len(p.Add), len(p.Change), len(p.Lift))
		entry = s.entry(by, social.ActApplyBlocklist, social.Operators, details)
	}
	if err := s.writeSteps(ctx, sub, entry, p.steps); err != nil {
		return sub, err
	}
	return s.changeSubscription(ctx, sub.ID, func(sub *subscription) (none social.Action, _ error) {
		sub.AppliedAt, sub.Waiting, sub.LastError = s.Now().UTC(), 0, ""
		return none, nil
	})
}

// UnsubscribeFromBlocklist ends a subscription, as an admin. With lift, its rules are removed, except for domains
// that another list names. Otherwise they stay, as if set by hand.
func (s *Service) UnsubscribeFromBlocklist(ctx context.Context, who social.Identity, id string, lift bool) error {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), applyTimeout)
	defer cancel()
	sub, err := s.changeSubscription(ctx, id, func(sub *subscription) (none social.Action, _ error) {
		sub.Ending = true
		return none, nil
	})
	if err != nil {
		return err
	}
	now, err := s.readLists(ctx)
	if err != nil {
		return err
	}
	p := now.plan(id, nil)
	details := fmt.Sprintf("%s Rules changed: %d. Lifted: %d.", sub.URL, len(p.Change), len(p.Lift))
	if !lift {
		p.steps, details = now.handOver(id), sub.URL+" Its rules were kept."
	}
	if err := s.writeSteps(ctx, sub, social.Action{}, p.steps); err != nil {
		return err
	}
	return txn.Run(ctx, social.Operators, func(tx context.Context) error {
		if _, err := s.subscription(tx, id); err != nil {
			return err
		}
		return s.commit(tx, s.entry(by, social.ActUnsubscribeBlocklist, social.Operators, details), store.Mutation{Key: sub.Key(), Op: store.Remove})
	})
}

// overrule returns the mutations that keep the lists from making a domain's rule again, for as long as they name it.
func (s *Service) overrule(ctx context.Context, domain string) (ms []store.Mutation, _ error) {
	all, err := s.subscriptions(ctx)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	keys := make([]store.Key, len(all))
	for i, sub := range all {
		keys[i] = listEntry{List: sub.ID, Domain: domain}.Key()
	}
	rows, err := txn.Get(ctx, s.Rows, keys...)
	for _, row := range rows {
		if e, missing := schema.DecodeDocument[listEntry](row); missing == nil {
			e.Overruled = true
			ms = append(ms, e.Put())
		}
	}
	return ms, err
}

// checkBlocklists checks the lists that are due.
func (s *Service) checkBlocklists(ctx context.Context) error {
	entries, err := s.Rows.Scan(ctx, schema.Blocklists())
	for _, e := range entries {
		if sub, malformed := schema.DecodeDocument[subscription](e.Row); malformed == nil && s.isDue(sub) {
			err = errors.Join(err, s.checkOnSchedule(store.WithRequest(ctx, &store.Request{}), sub))
		}
	}
	return err
}

func (s *Service) isDue(sub subscription) bool {
	return !sub.Ending && s.Now().Sub(sub.CheckedAt).Abs() >= checkInterval
}

var errNotDue = errors.New("another node has checked the list")

// checkOnSchedule checks a list, and applies its changes if they need no review.
func (s *Service) checkOnSchedule(ctx context.Context, sub subscription) error {
	ctx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	if _, err := s.Rows.GetMany(consistency.Majority(ctx), []store.Key{sub.Key()}); err != nil {
		return nil // on the smaller side of a split, moderators may be setting rules unseen
	}
	_, err := s.changeSubscription(ctx, sub.ID, func(sub *subscription) (none social.Action, _ error) { // claims the check
		if !s.isDue(*sub) {
			return none, errNotDue
		}
		sub.CheckedAt = s.Now().UTC()
		return none, nil
	})
	var p plan
	if err == nil {
		sub, p, err = s.check(ctx, sub.ID)
	}
	if err == nil && sub.Automatic && !sub.AppliedAt.IsZero() && !p.shrinks && len(p.steps) > 0 {
		_, err = s.apply(ctx, operator, sub, p)
	}
	if kind := social.KindOf(err); errors.Is(err, errNotDue) || kind == social.Conflict || kind == social.NotFound {
		return nil // the listing has the error, or the changes that still wait
	}
	return err
}
