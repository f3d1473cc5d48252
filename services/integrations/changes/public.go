package changes

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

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

// conceal keeps changes from naming a post that is not public. That post is in another partition, so the owner that
// sent them could not check it.
func (s *Service) conceal(ctx context.Context, changes []wireChange) ([]wireChange, error) {
	if err := s.concealParents(ctx, changes); err != nil {
		return nil, err
	}
	var reposted []string
	for _, c := range changes {
		if post := repostedIn(c); post != "" {
			reposted = append(reposted, post)
		}
	}
	private, err := s.privateAmong(ctx, slices.Compact(slices.Sorted(slices.Values(reposted))))
	return slices.DeleteFunc(changes, func(c wireChange) bool { return private[repostedIn(c)] }), err
}

// repostedIn returns the post that a repost or its deletion names, and "" for any other change.
func repostedIn(c wireChange) string {
	if c.Type != social.TypeRepost {
		return ""
	}
	_, post, _ := strings.Cut(c.ID, "/")
	return post
}

// privateAmong returns which of some posts are not public, or were not when they were deleted.
func (s *Service) privateAmong(ctx context.Context, posts []string) (map[string]bool, error) {
	private := map[string]bool{}
	for some := range slices.Chunk(posts, social.DefaultPage) {
		unknown, err := s.readPrivacy(ctx, some, private)
		if err == nil && len(unknown) > 0 { // they may be new
			_, err = s.readPrivacy(consistency.Majority(ctx), unknown, private)
		}
		if err != nil {
			return nil, fmt.Errorf("read reposted posts: %w", err)
		}
	}
	return private, nil
}

// readPrivacy records in private which posts are so, and returns those of which it finds no trace.
func (s *Service) readPrivacy(ctx context.Context, posts []string, private map[string]bool) ([]string, error) {
	var keys []store.Key
	for _, id := range posts {
		keys = append(keys, schema.Post(id), schema.NeverPublic(id))
	}
	rows, err := s.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, err
	}
	var unknown []string
	for i, id := range posts {
		switch post, neverPublic := rows[2*i], rows[2*i+1]; {
		case post.Exists():
			p, malformed := schema.DecodePost(id, post)
			private[id] = malformed != nil || !p.IsPublic()
		case neverPublic.Exists():
			private[id] = true
		default:
			unknown = append(unknown, id)
		}
	}
	return unknown, nil
}

// concealParents removes the parent's id from replies, unless the parent is known to be public.
func (s *Service) concealParents(ctx context.Context, changes []wireChange) error {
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
