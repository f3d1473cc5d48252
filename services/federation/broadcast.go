package federation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxNamed is the maximum number of accounts that a delivery names.
const maxNamed = 20

// audience names the remote accounts that get an activity. Members among them are skipped.
type audience struct {
	accounts    []string
	inboxes     []string // whoever is behind them
	followersOf []string
	followeesOf string
	readersOf   string             // a post
	holdersOf   string             // a member, of whom they were sent anything
	wants       func(account) bool // nil means all
	mayLag      bool               // it may lack followers of the last second, so caches will do
}

// reach says which accounts an activity may be sent to. Whoever has got something must learn that it has ended.
type reach int

const (
	toVisible   reach = iota
	toSuspended       // also those that are suspended
	toAll             // also those that moderators have deleted, and suspended domains
)

// retracts reports whether an activity with this reach takes something back.
func (r reach) retracts() bool { return r != toVisible }

func reachOf(d schema.ActivityDelivery) reach {
	var a struct {
		Type   string
		Object struct{ Type string }
	}
	_ = json.Unmarshal(d.Activity, &a) // a post has none, and the object may be a URI
	switch {
	case (a.Type == "Reject" || a.Type == "Undo") && a.Object.Type == "Follow":
		return toAll
	case a.Type == "Reject" || a.Type == "Undo" || a.Type == "Delete":
		return toSuspended
	}
	return toVisible
}

// admitFor is admit for the recipient of an activity.
func (c *scope) admitFor(r reach, uri string) error {
	err := c.admit(uri)
	if r == toAll && social.KindOf(err) == social.Forbidden && c.RuleFor(activitypub.Host(uri)).Action == social.DomainSuspend {
		return nil
	}
	return err
}

// isHeld reports whether an activity for an inbox waits until the community federates with its server again.
func (c *scope) isHeld(r reach, inbox string) bool {
	return r.retracts() && social.KindOf(c.admitFor(r, inbox)) == social.Forbidden
}

// mayQueue reports whether an activity is queued for an actor's inbox.
func (c *scope) mayQueue(r reach, actor, inbox string) bool {
	return c.isHeld(r, inbox) || c.admitFor(r, actor) == nil && c.admitFor(r, inbox) == nil
}

// literal returns the delivery of an activity that is sent as it is.
func literal(actor string, activity doc) schema.ActivityDelivery {
	return schema.ActivityDelivery{Actor: actor, Activity: schema.Document(activity)}
}

// broadcaster queues the deliveries of an activity, and keeps the records of who was sent what.
type broadcaster struct{ *scope }

// deliverTo queues a member's activity for one account.
func (c broadcaster) deliverTo(ctx context.Context, to account, actor, topic string, activity doc) error {
	return c.broadcast(ctx, audience{accounts: []string{to.ID}}, topic, literal(actor, activity))
}

// broadcast queues a delivery for each inbox of an audience. It replaces pending ones with the same topic.
func (c broadcaster) broadcast(ctx context.Context, to audience, topic string, d schema.ActivityDelivery) error {
	found, err := c.inboxesOf(ctx, to, reachOf(d))
	if err != nil {
		return err
	}
	for some := range slices.Chunk(slices.Sorted(maps.Keys(found.named)), chunk) {
		// What is passed on to a member's own followers gives their servers nothing new of that member.
		if d.Forwards == "" || len(to.followersOf) > 1 {
			if err := c.recordReached(ctx, d.Actor, some); err != nil {
				return err
			}
		}
		writes := make([]store.Write, len(some))
		for i, inbox := range some {
			d.Inbox, d.For = inbox, found.named[inbox]
			writes[i].Mutations = []store.Mutation{d.Put(activitypub.Host(inbox), topic)}
		}
		err = cmp.Or(err, c.writeAll(ctx, writes))
	}
	return cmp.Or(err, found.incomplete)
}

// inboxes gathers the inboxes of an audience.
type inboxes struct {
	*scope
	reach      reach
	wants      func(account) bool
	named      map[string][]string // the first accounts behind each inbox
	incomplete error               // an account is missing, and not deleted
}

func (c broadcaster) inboxesOf(ctx context.Context, to audience, r reach) (*inboxes, error) {
	ctx, in := consistency.Everyone(ctx), &inboxes{scope: c.scope, reach: r, wants: to.wants, named: map[string][]string{}}
	if to.mayLag {
		ctx = c.cached(ctx)
	}
	err := errors.Join(
		in.addListed(ctx, schema.FamilyFollowing, to.followeesOf), in.addListed(ctx, schema.FamilyRemoteReader, to.readersOf), in.addHolders(ctx, to.holdersOf))
	for _, user := range to.followersOf {
		err = errors.Join(err, in.addListed(ctx, schema.FamilyFollower, user))
	}
	if err = errors.Join(err, in.add(ctx, to.accounts)); err != nil {
		return nil, fmt.Errorf("find the inboxes of an activity: %w", err)
	}
	for _, inbox := range to.inboxes {
		in.addInbox(inbox)
	}
	return in, nil
}

func (in *inboxes) addInbox(inbox string) {
	if _, known := in.named[inbox]; !known && in.mayQueue(in.reach, inbox, inbox) {
		in.named[inbox] = nil
	}
}

// addListed adds the remote accounts that a family lists under an account or a post, unless that is "".
func (in *inboxes) addListed(ctx context.Context, f store.Family, owner string) error {
	if owner == "" {
		return nil
	}
	return in.pages(ctx, schema.RemoteAccounts(f, owner, "", chunk), func(page []store.Entry) error { return in.add(ctx, schema.Others(page)) })
}

func (in *inboxes) add(ctx context.Context, ids []string) error {
	err := in.eachAccount(ctx, ids, func(a account) {
		hidden := a.Standing.Hidden() && in.reach == toVisible || a.isDeleted && in.reach != toAll
		if hidden || !in.mayQueue(in.reach, a.Origin.URI, a.Inbox) || in.wants != nil && !in.wants(a) {
			return
		}
		if named := in.named[a.Inbox]; len(named) < maxNamed && !slices.Contains(named, a.ID) {
			in.named[a.Inbox] = append(named, a.ID)
		}
	})
	if _, ok := errors.AsType[missing](err); ok {
		in.incomplete, err = err, nil
	}
	return err
}
