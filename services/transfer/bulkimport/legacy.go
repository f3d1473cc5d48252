package bulkimport

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/store"
)

// Before 0.7.0, an import could write a reply or a like before its post. Fan-out then took the post for deleted, and
// removed the row that lists them under it. Of most likes it removed the user's own row too. Nothing is left of those,
// and only importing the file again brings them back.

// Relist returns the task that lists imported replies and likes under their posts. It notifies nobody.
func (s *Service) Relist() tasks.Task {
	isAction := func(f store.Family) bool { return f == schema.FamilyAuthorPost || f == schema.FamilyLiked }
	return tasks.SweepOnce("relist_imported", isAction, s.relist)
}

// relist writes only what fan-out would. So if an action is undone meanwhile, its review removes the row again.
func (s *Service) relist(ctx context.Context, page []store.Entry) error {
	listings, err := s.replyListings(ctx, page)
	if err != nil {
		return fmt.Errorf("find imported replies: %w", err)
	}
	missing, err := s.unlisted(ctx, append(listings, likeListings(page)...))
	if err != nil {
		return fmt.Errorf("find the replies and likes that their posts lack: %w", err)
	}
	if err := s.Write(ctx, missing); err != nil {
		return fmt.Errorf("list replies and likes: %w", err)
	}
	return nil
}

// replyListings returns, for each imported reply, the puts of its rows under its parent.
func (s *Service) replyListings(ctx context.Context, page []store.Entry) (listings [][]store.Mutation, _ error) {
	var replies []store.Entry
	var keys []store.Key
	for _, e := range page {
		isPost := e.Key.Family == schema.FamilyAuthorPost && !schema.IsGone(e.Row)
		if isPost && schema.TextOf(e.Row, schema.FieldReplyTo) != "" {
			replies, keys = append(replies, e), append(keys, schema.Post(schema.Other(e.Key)))
		}
	}
	posts, err := s.Read(ctx, keys)
	if err != nil {
		return nil, err
	}
	for i, e := range replies {
		if _, isImported := posts[i].Field(schema.FieldImported); !isImported {
			continue
		}
		links, err := rules.Links(ctx, s.Rows, e)
		if err != nil && !rules.Permanent(err) {
			return nil, err
		}
		links = slices.DeleteFunc(links, func(m store.Mutation) bool {
			return m.Key.Family != schema.FamilyReply && m.Key.Family != schema.FamilyUncounted
		})
		if len(links) > 0 {
			listings = append(listings, links)
		}
	}
	return listings, nil
}

// likeListings returns, for each imported like, the put of its row under the post.
func likeListings(page []store.Entry) (listings [][]store.Mutation) {
	for _, e := range page {
		if first, _ := e.Row.First(); e.Key.Family == schema.FamilyLiked && bytes.Equal(first.Value, schema.Quiet) {
			_, like, _ := schema.Pair(e.Key)
			put := store.Mutation{Key: like, Op: store.Put, Value: schema.EncodeCause(schema.Cause{})}
			listings = append(listings, []store.Mutation{put})
		}
	}
	return listings
}

// unlisted returns the listings whose first row is missing although its post exists, or is only hidden.
func (s *Service) unlisted(ctx context.Context, listings [][]store.Mutation) (missing [][]store.Mutation, _ error) {
	var keys []store.Key
	for _, ms := range listings {
		post := schema.First(ms[0].Key)
		keys = append(keys, ms[0].Key, schema.Post(post), schema.HiddenPost(post))
	}
	rows, err := s.Read(ctx, keys)
	if err != nil {
		return nil, err
	}
	for i, ms := range listings {
		if listed, post := rows[3*i], rows[3*i+1:3*i+3]; !listed.Exists() && slices.ContainsFunc(post, crdt.Row.Exists) {
			missing = append(missing, ms)
		}
	}
	return missing, nil
}
