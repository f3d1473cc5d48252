package federation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A server keeps what it was sent, also once nobody there follows the member. So inboxes are recorded, and
// get the member's deletions, and changes of the profile's limits.

// recordReached records the inboxes that a member's activity is about to be queued for.
func (c broadcaster) recordReached(ctx context.Context, member string, inboxes []string) error {
	keys, puts := []store.Key{schema.User(member)}, make([]store.Mutation, len(inboxes))
	for i, inbox := range inboxes {
		puts[i] = schema.Reached(member, inbox)
		keys = append(keys, puts[i].Key)
	}
	rows, err := c.rows.GetMany(store.WithRequest(ctx, nil), keys) // one owner will do for the rows that it has
	if err != nil || slices.ContainsFunc(rows, func(row crdt.Row) bool { return !row.Exists() }) {
		rows, err = c.rows.GetMany(ctx, keys)
	}
	if err != nil {
		return fmt.Errorf("read the inboxes that %s has reached: %w", member, err)
	}
	var writes []store.Write
	for i, put := range puts {
		if rows[0].Exists() && !rows[i+1].Exists() {
			writes = append(writes, store.Write{Mutations: []store.Mutation{put}})
		}
	}
	return c.writeAll(ctx, writes)
}

// eachSent visits the sent rows in a range.
func (c *scope) eachSent(ctx context.Context, r store.Range, visit func(store.Entry, sent) error) error {
	return c.pages(ctx, r, func(page []store.Entry) (err error) {
		for _, e := range page {
			if s, malformed := schema.DecodeDocument[sent](e.Row); malformed == nil {
				err = errors.Join(err, visit(e, s))
			}
		}
		return err
	})
}

// formerFollowers returns the servers on which an account has stopped following a member since a post was
// made: the inbox of each, and that account.
func (c broadcaster) formerFollowers(ctx context.Context, member, post string) (inboxes, accounts []string, _ error) {
	err := c.eachSent(ctx, schema.FormerFollowers(member, chunk), func(e store.Entry, s sent) error {
		if post <= s.ID || !e.Row.Time().Time().Before(social.TimeOf(post)) {
			inboxes, accounts = append(inboxes, s.Inbox), append(accounts, s.To...)
		}
		return nil
	})
	return inboxes, accounts, err
}

// addHolders adds every server that is known to have something of a member, unless that is "".
func (in *inboxes) addHolders(ctx context.Context, member string) error {
	if member == "" {
		return nil
	}
	in.reach = toSuspended
	known := map[string]bool{}
	err := in.eachSent(ctx, schema.Of(schema.FamilySent, member, "", false, chunk), func(_ store.Entry, s sent) error {
		in.addInbox(s.Inbox)
		for _, id := range s.To {
			known[id] = true
		}
		return nil
	})
	err = errors.Join(err, in.pages(ctx, schema.Of(schema.FamilyAuthorPost, member, "", false, chunk), func(page []store.Entry) error {
		ranges := make([]store.Range, len(page))
		for i, post := range schema.Others(page) {
			ranges[i] = schema.RemoteAccounts(schema.FamilyRemoteReader, post, "", chunk)
		}
		found, err := in.rows.ScanMany(ctx, ranges...)
		for i, readers := range found {
			for _, id := range schema.Others(readers) {
				known[id] = true
			}
			if len(readers) == chunk {
				err = errors.Join(err, in.addListed(ctx, schema.FamilyRemoteReader, schema.Other(page[i].Key)))
			}
		}
		return err
	}))
	for _, f := range []store.Family{schema.FamilyFollower, schema.FamilyFollowing, schema.FamilyApplicant} {
		err = errors.Join(err, in.addListed(ctx, f, member))
	}
	err = errors.Join(err, in.add(ctx, slices.Collect(maps.Keys(known))))
	in.incomplete = nil // accounts of long ago may have expired
	return err
}
