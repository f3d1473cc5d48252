package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxNamed is the maximum number of accounts that a delivery names.
const maxNamed = 20

// audience names the remote accounts that get an activity. Members among them are skipped.
type audience struct {
	accounts    []string
	followersOf []string
	followeesOf string
	readersOf   string             // a post
	wants       func(account) bool // nil means all
}

// literal returns the delivery of an activity that is sent as it is.
func literal(actor string, activity doc) schema.ActivityDelivery {
	return schema.ActivityDelivery{Actor: actor, Activity: schema.Document(activity)}
}

// deliverTo queues a member's activity for one account.
func (c community) deliverTo(ctx context.Context, to account, actor, topic string, activity doc) error {
	return c.broadcast(ctx, audience{accounts: []string{to.ID}}, topic, literal(actor, activity))
}

// broadcast queues a delivery for each inbox of an audience. It replaces pending ones with the same topic.
func (c community) broadcast(ctx context.Context, to audience, topic string, d schema.ActivityDelivery) error {
	found := inboxes{community: c, wants: to.wants, named: map[string][]string{}}
	if err := found.addAudience(schema.Everyone(ctx), to); err != nil {
		return fmt.Errorf("find the inboxes of an activity: %w", err)
	}
	var err error
	for some := range slices.Chunk(slices.Sorted(maps.Keys(found.named)), chunk) {
		writes := make([]store.Write, len(some))
		for i, inbox := range some {
			if d.Inbox, d.For = inbox, nil; d.Post != "" && len(found.named[inbox]) <= maxNamed {
				d.For = found.named[inbox]
			}
			writes[i].Mutations = []store.Mutation{d.Put(activitypub.Host(inbox), topic)}
		}
		err = cmp.Or(err, c.writeAll(ctx, writes))
	}
	return cmp.Or(err, found.incomplete)
}

// inboxes gathers the inboxes of an audience.
type inboxes struct {
	community
	wants      func(account) bool
	named      map[string][]string // the first accounts behind each inbox
	incomplete error               // an account is missing, and not deleted
}

func (in *inboxes) addAudience(ctx context.Context, to audience) error {
	err := errors.Join(in.addListed(ctx, schema.FamilyFollowing, to.followeesOf), in.addListed(ctx, schema.FamilyRemoteReader, to.readersOf))
	for _, user := range to.followersOf {
		err = errors.Join(err, in.addListed(ctx, schema.FamilyFollower, user))
	}
	for some := range slices.Chunk(to.accounts, chunk) {
		err = errors.Join(err, in.add(ctx, some))
	}
	return err
}

// addListed adds the remote accounts that a family lists under an account or a post, unless that is "".
func (in *inboxes) addListed(ctx context.Context, f store.Family, owner string) error {
	if owner == "" {
		return nil
	}
	return in.pages(ctx, schema.RemoteAccounts(f, owner, "", chunk), func(page []store.Entry) error { return in.add(ctx, schema.Others(page)) })
}

func (in *inboxes) add(ctx context.Context, ids []string) error {
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		keys[i] = schema.User(id)
	}
	rows, err := in.rows.GetMany(ctx, keys)
	if err != nil {
		return err
	}
	for i, id := range ids {
		var a account
		if a.User, a.Actor, err = schema.DecodeRemoteUser(id, rows[i]); !rows[i].Exists() && social.IsRemote(id) {
			if a, err = in.stored(ctx, id); unlessRefused(err) != nil {
				return err
			} else if isUnknown(err) {
				in.incomplete = missing{err}
			}
		}
		if err != nil || in.admit(a.Origin.URI) != nil || in.admit(a.Inbox) != nil || a.Standing.Hidden() || in.wants != nil && !in.wants(a) {
			continue
		}
		if named := in.named[a.Inbox]; len(named) <= maxNamed && !slices.Contains(named, id) {
			in.named[a.Inbox] = append(named, id)
		}
	}
	return nil
}
