// Package lookup has the reads that several services share.
package lookup

import (
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Filters reads all filters of a user.
func Filters(ctx context.Context, rows store.Rows, user string) (schema.Filters, error) {
	account, err := rows.GetMany(ctx, []store.Key{schema.User(user)})
	var parts []store.Entry
	if err == nil {
		parts, err = rows.Scan(ctx, schema.FilterRows(user))
	}
	if err != nil {
		return schema.Filters{}, fmt.Errorf("read filters of %s: %w", user, err)
	}
	return schema.DecodeFilters(user, account[0], parts)
}

// ForgetSender returns the mutations that make a user's notification policy treat a sender as
// unknown again: they end its acceptance, and dismiss the notifications that were filtered.
func ForgetSender(ctx context.Context, rows store.Rows, user, sender string) (ms []store.Mutation, _ error) {
	found, err := rows.GetMany(ctx, []store.Key{schema.NotificationPolicy(user), schema.AcceptedSender(user, sender)})
	if err != nil {
		return nil, fmt.Errorf("read the notification policy of %s: %w", user, err)
	}
	if found[1].Exists() {
		ms = append(ms, store.Mutation{Key: schema.AcceptedSender(user, sender), Op: store.Remove})
	}
	if !found[0].Exists() {
		return ms, nil
	}
	inbox, err := rows.Scan(ctx, schema.Of(schema.FamilyNotification, user, "", true, social.MaxNotifications))
	if err != nil {
		return nil, fmt.Errorf("read notifications of %s: %w", user, err)
	}
	for _, e := range inbox {
		if n, err := schema.DecodeNotification(e.Row); err == nil && n.Actor == sender && schema.IsSet(e.Row, schema.FieldFiltered) && !schema.IsSet(e.Row, schema.FieldDismissed) {
			ms = append(ms, schema.Dismissal(e.Key))
		}
	}
	return ms, nil
}

// AcceptedSenders returns those of the senders that a user has accepted. It reads nothing if there are none.
func AcceptedSenders(ctx context.Context, rows store.Rows, user string, senders []string) (map[string]bool, error) {
	if len(senders) == 0 {
		return nil, nil
	}
	keys := make([]store.Key, len(senders))
	for i, sender := range senders {
		keys[i] = schema.AcceptedSender(user, sender)
	}
	found, err := rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the accepted senders of %s: %w", user, err)
	}
	accepted := map[string]bool{}
	for i, sender := range senders {
		accepted[sender] = found[i].Exists()
	}
	return accepted, nil
}

// CountServers sets the follows and the backlog of servers.
func CountServers(ctx context.Context, rows store.Rows, servers []social.Server) error {
	for some := range slices.Chunk(servers, 100) {
		var ranges []store.Range
		for _, s := range some {
			ranges = append(ranges, schema.ServerCounts(s.Host)...)
		}
		counts, err := rows.CountMany(ctx, ranges)
		if err != nil {
			return fmt.Errorf("count the follows and deliveries of servers: %w", err)
		}
		for i := range some {
			some[i].Followers, some[i].Following, some[i].Backlog = counts[3*i], counts[3*i+1], counts[3*i+2]
		}
	}
	return nil
}

// affectedChunk is the maximum number of keys that VisitAffectedPosts passes at once.
const affectedChunk = 500

// VisitAffectedPosts visits the keys of the posts whose discoverability is affected by a
// ReachChanged row.
func VisitAffectedPosts(ctx context.Context, rows store.Rows, reach store.Key, visit func(context.Context, []store.Key) error) error {
	user, what, _ := schema.Split(reach)
	for after, more := "", what != schema.ReachLock && what != schema.ReachFollows; more; {
		entries, err := rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, user, after, false, affectedChunk))
		if err != nil {
			return fmt.Errorf("list posts of %s: %w", user, err)
		}
		keys := make([]store.Key, len(entries))
		for i, id := range schema.Others(entries) {
			keys[i], after = schema.Post(id), id
		}
		if err := visit(ctx, keys); err != nil {
			return err
		}
		more = len(entries) == affectedChunk
	}
	return nil
}

// Authors returns the user rows of the authors of posts, by id.
func Authors(ctx context.Context, rows store.Rows, posts []social.Post) (map[string]*crdt.Row, error) {
	if len(posts) == 0 {
		return nil, nil
	}
	authors, keys := make(map[string]*crdt.Row, len(posts)), make([]store.Key, 0, len(posts))
	for i := range posts {
		author := posts[i].Author
		if _, wanted := authors[author]; !wanted {
			authors[author], keys = nil, append(keys, schema.User(author))
		}
	}
	found, err := rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d authors: %w", len(keys), err)
	}
	for i, k := range keys {
		authors[k.Sort] = &found[i]
	}
	return authors, nil
}

// RemovedTrends returns all removed trends.
func RemovedTrends(ctx context.Context, rows store.Rows) ([]social.RemovedTrend, error) {
	entries, err := rows.Scan(ctx, schema.Of(schema.FamilyRemovedTrend, social.Operators, "", false, 2*social.MaxRemovedTrends)) // both sides of a split may add some
	if err != nil {
		return nil, fmt.Errorf("read the removed trends: %w", err)
	}
	all := make([]social.RemovedTrend, len(entries))
	for i, e := range entries {
		if all[i], err = schema.DecodeDocument[social.RemovedTrend](e.Row); err != nil {
			return nil, err
		}
	}
	return all, nil
}
