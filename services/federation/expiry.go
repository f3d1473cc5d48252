package federation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// What other servers send expires, unless a member has interacted with it. It is not deleted: it leaves no
// marker, and is fetched again when somebody needs it.

// expiry removes what has expired, and what rules for domains and suspensions have ended.
type expiry struct {
	*scope
	posts *posts.Service
}

func (c expiry) within(s *scope) expiry {
	c.scope = s
	return c
}

// expireContent removes an account's expired posts, and what is remembered of its old activities.
func (c expiry) expireContent(ctx context.Context, id string) error {
	cutoff := c.cfg.Now().Add(-c.Retention)
	isOld := func(e store.Entry) bool { return e.Row.Time().Time().Before(cutoff) } // by its arrival
	err := c.eachPosts(ctx, schema.Of(schema.FamilyAuthorPost, id, schema.Earliest(cutoff), true, chunk), isOld, func(all []social.Post) error {
		var expired []social.Post
		for _, p := range all {
			if wanted, err := c.isWanted(ctx, p, cutoff); err != nil {
				return err
			} else if !wanted {
				expired = append(expired, p)
			}
		}
		return c.posts.Forget(ctx, expired)
	})
	// A deletion is remembered for as long as its post may still be delivered.
	aliasCutoff := earliest(cutoff, c.cfg.Now().Add(-deletionMemory))
	return errors.Join(err, c.prune(ctx, schema.FamilyAlias, id, func(e store.Entry) (bool, error) {
		return schema.IsLastingAlias(e.Row) || e.Row.Time().Time().After(aliasCutoff), nil
	}), c.prune(ctx, schema.FamilyReceived, id, func(e store.Entry) (bool, error) { return c.isRemembered(ctx, id, e.Row) }))
}

// deletionMemory is longer than any server retries a delivery.
const deletionMemory = 21 * 24 * time.Hour

// prune removes an account's rows of a family, except those to keep.
func (c expiry) prune(ctx context.Context, f store.Family, id string, keep func(store.Entry) (bool, error)) error {
	return c.pages(ctx, schema.Of(f, id, "", false, chunk), func(page []store.Entry) error {
		var ms []store.Mutation
		for _, e := range page {
			if kept, err := keep(e); err != nil {
				return err
			} else if !kept {
				ms = append(ms, schema.RemoveAsRead(e.Key, e.Row))
			}
		}
		if len(ms) == 0 {
			return nil
		}
		return c.write(ctx, ms...)
	})
}

// isRemembered reports whether a schema.Received row is still needed: it is recent, or its activity can be undone.
func (c expiry) isRemembered(ctx context.Context, actor string, row crdt.Row) (bool, error) {
	if c.cfg.Now().Sub(row.Time().Time()) < memory {
		return true, nil
	}
	r, _ := schema.DecodeDocument[received](row)
	effects := map[string][]store.Key{
		"Follow": {schema.Following(actor, r.Target), schema.Applied(actor, r.Target)}, "Block": {schema.Block(actor, r.Target)},
		"Like": {schema.Liked(actor, r.Target)}, "Announce": {schema.Reposted(actor, r.Target), schema.PrivatelyReposted(actor, r.Target)},
	}
	rows, err := c.rows.GetMany(ctx, effects[r.Type])
	return slices.ContainsFunc(rows, crdt.Row.Exists), err
}

// isWanted reports whether an old remote post stays: it concerns a member, a member has acted on it, or it was
// reposted, replied to or quoted after the cutoff.
func (c expiry) isWanted(ctx context.Context, p social.Post, cutoff time.Time) (bool, error) {
	if addressesMember(p) {
		return true, nil
	}
	for _, id := range []string{p.RepostOf, p.Quote, p.ReplyTo} {
		if id == "" {
			continue
		}
		rows, err := c.rows.GetMany(ctx, []store.Key{schema.Post(id)})
		if err != nil || rows[0].Exists() && !schema.IsSet(rows[0], schema.FieldOrigin) {
			return true, err
		}
	}
	if p.Pinned {
		if followed, err := c.isFollowed(ctx, p.Author); err != nil || followed {
			return true, err
		}
	}
	of := func(f store.Family, limit int) store.Range { return schema.Of(f, p.ID, "", false, limit) } // members come first
	found, err := c.rows.ScanMany(ctx, of(schema.FamilyLike, 1), of(schema.FamilyBookmark, 1), of(schema.FamilyVote, 1), of(schema.FamilyPrivateRepost, 1),
		of(schema.FamilyRepost, chunk), of(schema.FamilyReply, chunk), of(schema.FamilyQuote, chunk))
	if err != nil {
		return true, fmt.Errorf("read the actions on post %s: %w", p.ID, err)
	}
	return slices.ContainsFunc(found, func(actions []store.Entry) bool {
		return len(actions) == chunk || slices.ContainsFunc(actions, func(e store.Entry) bool {
			return !social.IsRemote(actorIn(e)) || e.Key.Family != schema.FamilyLike && e.Row.Time().Time().After(cutoff)
		})
	}), nil
}

// accountRemoval returns the mutations that remove a remote account, or nil unless it has expired: it has been
// quiet, moderators have not acted on it, and nothing refers to it.
func (c expiry) accountRemoval(ctx context.Context, id string) (ms []store.Mutation, _ error) {
	rows, err := c.rows.GetMany(ctx, []store.Key{schema.User(id), schema.Credential(id)})
	if err != nil || !rows[0].Exists() || c.cfg.Now().Sub(schema.LastFetched(rows[0])) < c.Retention ||
		schema.IsSet(rows[0], schema.FieldSuspended) || schema.IsSet(rows[0], schema.FieldSilenced) || schema.IsSet(rows[0], schema.FieldSensitized) || schema.IsGone(rows[1]) {
		return nil, err
	}
	var ranges []store.Range
	for _, f := range schema.Under(schema.FamilyUser) {
		limit := 1
		if isPartOfProfile(f) {
			limit = chunk
		}
		ranges = append(ranges, schema.Of(f, id, "", false, limit))
	}
	found, err := c.rows.ScanMany(ctx, ranges...)
	if err != nil {
		return nil, fmt.Errorf("read the rows of %s: %w", id, err)
	}
	for _, e := range slices.Concat(found...) {
		switch last, _ := e.Row.Last(); {
		case !isPartOfProfile(e.Key.Family), e.Key.Family == schema.FamilyAlias && len(last.Value) > 0:
			return nil, nil
		case e.Key.Family == schema.FamilyProfilePicture:
			ms = append(ms, schema.EndMedia(e.Key)...)
		default:
			ms = append(ms, schema.RemoveAsRead(e.Key, e.Row))
		}
	}
	if slices.ContainsFunc(found, func(some []store.Entry) bool { return len(some) == chunk }) {
		return ms, nil // the next sweep goes on
	}
	return append(ms, schema.RemoveAsRead(schema.User(id), rows[0]), schema.RemoveAsRead(schema.Credential(id), rows[1])), nil
}

func isPartOfProfile(f store.Family) bool {
	return f == schema.FamilyAlias || f == schema.FamilyProfilePicture || f == schema.FamilyReach
}

// expireAccount removes an account if it has expired. It runs as the account's job, so none of its activities does meanwhile.
func (c expiry) expireAccount(ctx context.Context, id string) error {
	ms, err := c.accountRemoval(ctx, id)
	if err != nil || ms == nil {
		return err
	}
	return c.write(ctx, ms...)
}

// eachPosts visits the posts in a range of author post rows, a page at a time. Unless it is nil, wanted selects rows.
func (c expiry) eachPosts(
	ctx context.Context, r store.Range, wanted func(store.Entry) bool, visit func([]social.Post) error,
) error {
	return c.pages(ctx, r, func(page []store.Entry) error {
		var keys []store.Key
		for _, e := range page {
			if wanted == nil || wanted(e) {
				keys = append(keys, schema.Post(schema.Other(e.Key)))
			}
		}
		rows, err := c.rows.GetMany(ctx, keys)
		if err != nil {
			return fmt.Errorf("read %d posts: %w", len(keys), err)
		}
		var all []social.Post
		for i, row := range rows {
			if p, err := schema.DecodePost(keys[i].Sort, row); err == nil {
				all = append(all, p)
			}
		}
		return visit(all)
	})
}
