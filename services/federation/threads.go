package federation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits of what is fetched unasked.
const (
	maxDepth   = 20 // posts above a post, and posts that these quote
	maxReplies = 50 // below a post that a member opens
	// referenceTimeout is how long a post or an activity waits for a post that it refers to.
	referenceTimeout = 5 * time.Second
)

// parentOf returns the post that a remote post replies to, or the zero post.
func (c remotePosts) parentOf(
	ctx context.Context, o *activitypub.Object, author account, depth int,
) (social.Post, error) {
	if o.InReplyTo == "" || o.InReplyTo == o.ID {
		return social.Post{}, nil
	}
	parent, err := c.referred(ctx, o.InReplyTo, depth+1)
	if err == nil && parent.Origin == nil {
		_, err = c.posts.Subject(ctx, as(author.ID), parent.ID) // only its own server knows who may see a remote one
	}
	if err != nil {
		return social.Post{}, err
	}
	return parent, nil
}

// referred returns the post that another post or an activity refers to. Unless that is stored, it is
// fetched briefly.
func (c remotePosts) referred(ctx context.Context, uri string, depth int) (social.Post, error) {
	p, mayFetch, err := c.admittedPost(ctx, uri)
	if !mayFetch || depth > maxDepth {
		return p, err
	}
	p, _, err = c.briefly(ctx, referenceTimeout).refreshPost(ctx, uri, depth)
	return p, err
}

// awaitParent lists a reply whose parent is missing, so that the two are joined if it arrives.
func (c remotePosts) awaitParent(ctx context.Context, reply social.Post, parent string, retry bool, depth int) error {
	if c.admit(parent) != nil {
		return nil
	}
	var fetch []store.Mutation
	if retry && depth < maxDepth {
		fetch = append(fetch, job{Actor: reply.Author, Kind: schema.FetchPost, Subject: parent, Depth: depth + 1}.Put())
	}
	alias := schema.Awaited(reply.Author, parent)
	rows, err := c.rows.GetMany(ctx, []store.Key{alias})
	if err != nil || len(rows[0].Births) >= maxReplies {
		return err
	}
	listed := c.write(ctx, append(fetch, schema.AddBirth(alias, []byte(reply.ID)))...)
	if err := errors.Join(listed, c.writeSerially(ctx, schema.IndexAlias(alias))); err != nil {
		return err
	}
	p, err := c.posts.ByURI(ctx, parent) // it may have arrived meanwhile
	if err != nil {
		return unlessRefused(err)
	}
	return c.adoptReplies(ctx, p, p.CreatedAt)
}

// adoptReplies joins a remote post with the replies that arrived before it.
func (c remotePosts) adoptReplies(ctx context.Context, parent social.Post, published time.Time) error {
	if err := c.adopt(ctx, parent, schema.Awaited(parent.Author, parent.Origin.URI)); err != nil {
		return err
	}
	return c.adoptLegacyReplies(ctx, parent, published)
}

// adopt joins a post with the replies in all aliases that have the identifier of one.
func (c remotePosts) adopt(ctx context.Context, parent social.Post, like store.Key) error {
	waiting, err := txn.ScanSerial(ctx, c.rows, schema.SameAliases(like, maxReplies))
	if err != nil {
		return fmt.Errorf("read the replies that wait for post %s: %w", parent.ID, err)
	}
	for _, listed := range waiting {
		alias, _, _ := schema.Pair(listed.Key)
		rows, err := consistency.GetConfirmed(ctx, c.rows, alias)
		if err != nil {
			return fmt.Errorf("read the replies of %s that wait: %w", schema.First(alias), err)
		}
		for _, reply := range rows[0].Births {
			if err := unlessRefused(c.posts.SetParent(ctx, string(reply.Value), parent.ID)); err != nil {
				return err
			}
		}
		if err := c.write(ctx, schema.RemoveAsRead(alias, rows[0])); err != nil {
			return err
		}
	}
	return nil
}

// skipped drops the error of one of many posts, unless it is a failure of the cluster.
func skipped(err error) error {
	if isUnreachable(err) {
		return nil
	}
	return unlessRefused(err)
}

// withinJob gives a job that fetches many posts half of its time, and counts it as done when that is over.
func withinJob(ctx context.Context, fetch func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, jobTimeout/2)
	defer cancel()
	if err := fetch(limited); limited.Err() == nil {
		return err
	}
	return ctx.Err()
}

// fetchThread brings a post up to date, and fetches the replies below it, nearest first.
func (c remotePosts) fetchThread(ctx context.Context, uri string) error {
	_, root, err := c.refreshPost(ctx, uri, 0)
	if err != nil {
		return err
	}
	return withinJob(ctx, func(ctx context.Context) error {
		parents, seen := []*activitypub.Object{root}, map[string]bool{root.ID: true}
		for i := 0; i < len(parents) && len(seen) <= maxReplies; i++ {
			room := 1 + maxReplies - len(seen)
			err := c.fetcher.items(ctx, parents[i].Replies, parents[i].ID, room, func(item *activitypub.Object) error {
				if seen[item.ID] {
					return nil
				}
				seen[item.ID] = true
				_, reply, err := c.refreshPost(ctx, item.ID, maxDepth)
				if err == nil {
					parents = append(parents, reply)
				}
				return skipped(err)
			})
			if err = skipped(err); err != nil {
				return err
			}
		}
		return nil
	})
}
