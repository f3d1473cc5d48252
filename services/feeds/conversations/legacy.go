package conversations

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// This file reads direct posts that were stored under rules version 1, which wrote no rows for
// conversations.

// maxEarlier is the maximum number of posts, and of mentions, that are scanned for direct posts.
const maxEarlier = 1000

// backfill lists the user's direct posts that were delivered by nodes with rules version 1, which
// did not list them. It runs once per account and stores a marker. If it cannot write now, a later
// request retries.
func (s *Service) backfill(ctx context.Context, who social.Identity) error {
	mark := schema.DirectBackfilled(who.User)
	if _, err := s.rows.Get(ctx, mark); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	found, err := s.sent(ctx, who)
	if err != nil {
		return err
	}
	received, err := s.received(ctx, who)
	if err != nil {
		return err
	}
	all := append(append(found, received...), store.Mutation{Key: mark, Op: store.Put})
	for some := range slices.Chunk(all, chunk) {
		if _, err := s.rows.Write(ctx, store.Write{Mutations: some}); err != nil {
			return nil
		}
	}
	return nil
}

// sent returns the mutations that list the direct posts that the user sent.
func (s *Service) sent(ctx context.Context, who social.Identity) (ms []store.Mutation, err error) {
	rows, err := s.rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, who.User, "", true, maxEarlier))
	if err != nil {
		return nil, fmt.Errorf("read posts of %s: %w", who.User, err)
	}
	for _, r := range rows {
		a, err := schema.DecodeAudience(r.Row)
		if err != nil {
			return nil, err
		}
		if a.Visibility == social.Direct && len(a.Mentions) > 0 && !schema.IsGone(r.Row) {
			ms = append(ms, schema.NewDirect(who.User, schema.Other(r.Key), who.User, a.Mentions))
		}
	}
	return ms, nil
}

// received returns the mutations that list the direct posts that mention the user.
func (s *Service) received(ctx context.Context, who social.Identity) (ms []store.Mutation, err error) {
	rows, err := s.rows.Scan(ctx, schema.Of(schema.FamilyMentioned, who.User, "", true, maxEarlier))
	if err != nil {
		return nil, fmt.Errorf("read mentions of %s: %w", who.User, err)
	}
	for some := range slices.Chunk(schema.Others(rows), chunk) {
		posts, err := s.posts.Select(ctx, who, some, social.PostFilter{})
		if err != nil {
			return nil, err
		}
		for _, p := range posts {
			if p != nil && p.Visibility == social.Direct {
				ms = append(ms, schema.NewDirect(who.User, p.ID, p.Author, p.Mentions))
			}
		}
	}
	return s.unlisted(ctx, ms)
}

// unlisted returns the mutations whose rows are missing. Putting an existing row would erase its fields.
func (s *Service) unlisted(ctx context.Context, ms []store.Mutation) (missing []store.Mutation, _ error) {
	if len(ms) == 0 {
		return nil, nil
	}
	keys := make([]store.Key, len(ms))
	for i, m := range ms {
		keys[i] = m.Key
	}
	rows, err := consistency.GetConfirmed(ctx, s.rows, keys...)
	if err != nil {
		return nil, fmt.Errorf("read %d direct posts: %w", len(keys), err)
	}
	for i, m := range ms {
		if !rows[i].Exists() {
			missing = append(missing, m)
		}
	}
	return missing, nil
}
