package posts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Repost shares a public or unlisted post, or the original of a repost, with who's followers. A
// repost is a post by who, recorded in a Reposted row. Repeating it has no effect.
func (s *Service) Repost(ctx context.Context, who social.Identity, id string) error {
	original, err := s.Subject(ctx, who, id)
	if err != nil {
		return err
	}
	if !original.Visibility.Open() {
		return social.Errorf(social.Forbidden, "only public and unlisted posts can be reposted")
	}
	now := s.now()
	slot, _ := social.SlotOf(who.User)
	p := social.Post{
		ID: social.OrderedID(slot, now), Author: who.User, Visibility: social.Public,
		CreatedAt: now.UTC().Truncate(time.Millisecond), RepostOf: original.ID,
	}
	err = s.mark(ctx, append(creation(p, "").Mutations, store.Mutation{
		Key: schema.Reposted(who.User, original.ID), Op: store.Put, If: store.IfAbsent, Value: []byte(p.ID),
	})...)
	if errors.Is(err, store.ErrExists) {
		return nil
	}
	return err
}

// RepostOf returns who's repost of a post, or NotFound.
func (s *Service) RepostOf(ctx context.Context, who social.Identity, original string) (*social.Post, error) {
	row, err := s.rows.Get(ctx, schema.Reposted(who.User, original))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, fmt.Errorf("read repost of %s: %w", original, err)
	}
	birth, _ := row.Last()
	return s.View(ctx, who, string(birth.Value))
}

// Unrepost removes who's repost of a post. Like Unlike, it also works if who may no
// longer see the post.
func (s *Service) Unrepost(ctx context.Context, who social.Identity, id string) error {
	id, unseen, err := s.marked(ctx, who, id)
	if err != nil {
		return err
	}
	if err := s.removeReposts(ctx, who, id); err != nil {
		return err
	}
	return unseen
}

// removeReposts removes all of who's reposts of a post; there are two if both sides of a network
// split created one. It also removes the reposts in further.
func (s *Service) removeReposts(ctx context.Context, who social.Identity, original string, further ...string) error {
	key := schema.Reposted(who.User, original)
	row, err := s.rows.Get(ctx, key)
	if errors.Is(err, store.ErrNotFound) {
		row, err = s.rows.Get(schema.Majority(ctx), key)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrUnavailable) {
		return fmt.Errorf("read repost of %s: %w", original, err)
	}
	ms := schema.RepostRemoval(who.User, original, row)
	for _, id := range further {
		if !slices.ContainsFunc(row.Births, func(b crdt.Birth) bool { return string(b.Value) == id }) {
			ms = append(ms, schema.PostRemoval(who.User, id)...)
		}
	}
	if err := schema.WriteEverywhere(ctx, s.rows, store.Write{Serial: true, Mutations: ms}); err != nil {
		return fmt.Errorf("remove repost of %s: %w", original, err)
	}
	return nil
}
