package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Bookmark bookmarks a post, or the original of a repost, for who. Bookmarks are private.
func (s *Service) Bookmark(ctx context.Context, who social.Identity, id string) error {
	p, err := s.Subject(ctx, who, id)
	if err != nil {
		return err
	}
	return s.markOnce(ctx, schema.Bookmarked(who.User, p.ID))
}

// Unbookmark removes a bookmark, as Unlike does a like.
func (s *Service) Unbookmark(ctx context.Context, who social.Identity, id string) error {
	return s.unmark(ctx, who, id, schema.Bookmarked)
}

// Bookmarks lists the posts that who has bookmarked and may still see, newest post first.
func (s *Service) Bookmarks(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return s.listed(ctx, who, schema.FamilyBookmarked, who.User, social.PostFilter{}, pageReq)
}

// Liked lists the posts that who likes and may still see, newest post first.
func (s *Service) Liked(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return s.listed(ctx, who, schema.FamilyLiked, who.User, social.PostFilter{}, pageReq)
}

// Pinned lists the posts that the user of a ref has pinned and the viewer may see, newest first. With
// f.Concise, a page that has them all begins with the one that was pinned last.
func (s *Service) Pinned(ctx context.Context, viewer social.Identity, ref string, f social.PostFilter, pageReq social.PageRequest) (page social.Page[*social.Post], err error) {
	if f, err = s.Filter(ctx, f); err != nil {
		return page, err
	}
	user, err := s.users.Resolve(ctx, ref)
	if err != nil {
		return page, err
	}
	page, err = s.listed(ctx, viewer, schema.FamilyPinned, user, f, pageReq)
	if err != nil || !f.Concise || len(page.Items) < 2 || pageReq.Cursor != "" || page.Next != "" {
		return page, err
	}
	pins, err := s.rows.Scan(ctx, schema.Of(schema.FamilyPinned, user, "", true, social.MaxPage))
	if err != nil {
		return page, fmt.Errorf("list pins of %s: %w", user, err)
	}
	pinned := map[string]string{}
	for _, e := range pins {
		pinned[schema.Other(e.Key)] = schema.Position(e)
	}
	slices.SortStableFunc(page.Items, func(a, b *social.Post) int { return cmp.Compare(pinned[b.ID], pinned[a.ID]) })
	return page, nil
}

// Quotes lists the posts that quote a post and that the viewer may see, newest first.
func (s *Service) Quotes(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	v, err := s.confirmed(ctx, viewer, id)
	if err != nil {
		return social.Page[*social.Post]{}, err
	}
	return s.listed(ctx, viewer, schema.FamilyQuote, v.subject().post.ID, social.PostFilter{Unmuted: true, Context: social.InThread}, pageReq)
}

// Pin shows a post of who at the top of the profile. It fails with Conflict beyond social.MaxPins.
func (s *Service) Pin(ctx context.Context, who social.Identity, id string) error {
	return s.changeOwn(ctx, who, id, func(tx context.Context, p social.Post) error {
		if p.RepostOf != "" || p.Visibility == social.Direct {
			return social.Errorf(social.Conflict, "reposts and direct posts cannot be pinned")
		}
		pins, err := s.rows.Scan(tx, schema.Of(schema.FamilyPinned, who.User, "", false, social.MaxPage))
		if err != nil {
			return fmt.Errorf("list pins of %s: %w", who.User, err)
		}
		pinned, err := s.load(tx, schema.Others(pins)) // after a split, a pin can outlive its post
		if err != nil {
			return err
		}
		if len(slices.DeleteFunc(pinned, func(v *view) bool { return v == nil })) >= social.MaxPins && !p.Pinned {
			return social.Errorf(social.Conflict, "you have pinned %d posts; unpin one first", social.MaxPins).
				WithCode(social.CodeLimitReached)
		}
		return s.pin(tx, p, store.Put)
	})
}

// Unpin undoes Pin.
func (s *Service) Unpin(ctx context.Context, who social.Identity, id string) error {
	p, err := s.own(ctx, who, id)
	if err != nil {
		return err
	}
	return s.pin(ctx, p, store.Remove)
}

func (s *Service) pin(ctx context.Context, p social.Post, op store.Op) error {
	ms := schema.ChangePost(p, schema.Flag(schema.FieldPinned, op == store.Put))
	return s.mark(ctx, append(ms, store.Mutation{Key: schema.Pinned(p.Author, p.ID), Op: op})...)
}

// listed returns a page of the posts referenced by a family's rows under a user or post, newest
// first.
func (s *Service) listed(ctx context.Context, viewer social.Identity, family store.Family, user string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	return s.timelineOf(viewer, family, user, f).Page(ctx, pageReq)
}

func (s *Service) timelineOf(viewer social.Identity, family store.Family, user string, f social.PostFilter) paging.Timeline[*social.Post] {
	return paging.Timeline[*social.Post]{
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			entries, err := s.rows.Scan(ctx, schema.Of(family, user, after, older, limit))
			if err != nil {
				return nil, fmt.Errorf("list posts of %s: %w", user, err)
			}
			return schema.Others(entries), nil
		},
		Load: func(ctx context.Context, ids []string) ([]*social.Post, error) {
			return s.Select(ctx, viewer, ids, f)
		},
		Hidden: func(shown *social.Post) bool { return shown == nil },
		Since:  f.Since, Until: f.Until,
	}
}
