package changes

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// neverPublic reports whether a deleted post or account was never visible to public-only readers.
func (v *view) neverPublic(k store.Key) (bool, error) {
	if !v.filter.Public || k.Family != schema.FamilyPost && k.Family != schema.FamilyUser {
		return false, nil
	}
	mark, err := v.storeView.Get(schema.NeverPublic(k.Sort))
	return mark.Exists(), err
}

// hides reports whether the reader is public-only and the row is a hidden account or a follow of
// one.
func (v *view) hides(k store.Key, row crdt.Row) (bool, error) {
	if !v.filter.Public || k.Family != schema.FamilyFollowing {
		return k.Family == schema.FamilyUser && v.withholds(row, social.TypeUser), nil
	}
	marker, err := v.storeView.Get(schema.Discounted(schema.Other(k), k))
	return marker.Exists(), err
}

// privateFollow reports whether the reader is public-only and the key is that of a follow by an
// account that hides its follows, or did so when it was deleted.
func (v *view) privateFollow(k store.Key) (bool, error) {
	if !v.filter.Public || k.Family != schema.FamilyFollowing {
		return false, nil
	}
	follower := schema.Account(k)
	account, err := v.parentRow(schema.User(follower))
	if err != nil || account.Exists() {
		return schema.IsSet(account, schema.FieldPrivateFollows), err
	}
	mark, err := v.storeView.Get(schema.NeverPublicFollows(follower))
	return mark.Exists(), err
}

// conceal removes the parent's id from replies, unless the parent is known to be public. The parent
// is in another partition, so the owner that sent the reply could not check it.
func (s *Service) conceal(ctx context.Context, changes []wireChange) error {
	type reply struct {
		social.Post
		line *wireChange
	}
	var replies []reply
	for i, c := range changes {
		if c.Op != social.OpPut || c.Type != social.TypePost {
			continue
		}
		r := reply{line: &changes[i]}
		if err := json.Unmarshal(c.Object, &r.Post); err != nil {
			return fmt.Errorf("post %s: %w", c.ID, err)
		}
		if r.ReplyTo != "" {
			replies = append(replies, r)
		}
	}
	for some := range slices.Chunk(replies, social.DefaultPage) {
		keys := make([]store.Key, len(some))
		for i, r := range some {
			keys[i] = schema.Post(r.ReplyTo)
		}
		rows, err := s.cfg.Rows.GetMany(ctx, keys)
		if err != nil {
			return fmt.Errorf("read parent posts: %w", err)
		}
		for i, r := range some {
			if s.isPublic(ctx, store.Entry{Key: keys[i], Row: rows[i]}) {
				continue
			}
			r.ReplyTo = ""
			if r.line.Object, err = social.JSON(r.Post); err != nil {
				return err
			}
		}
	}
	return nil
}

// isPublic reports whether a post exists and is visible to everyone. A missing post may be new, so
// it is read again from a quorum.
func (s *Service) isPublic(ctx context.Context, post store.Entry) bool {
	if !post.Row.Exists() {
		if rows, err := s.cfg.Rows.GetMany(consistency.Majority(ctx), []store.Key{post.Key}); err == nil {
			post.Row = rows[0]
		}
	}
	p, err := schema.DecodePost(post.Key.Sort, post.Row)
	if err != nil || !p.IsPublic() {
		return false
	}
	author, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.User(p.Author)})
	return err == nil && schema.StandingOf(author[0]) == ""
}
