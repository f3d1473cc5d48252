package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Get returns a post that the viewer may see.
func (s *Service) Get(ctx context.Context, viewer social.Identity, id string) (social.Post, error) {
	v, err := s.resolveOne(ctx, viewer, id)
	if err != nil {
		return social.Post{}, err
	}
	return s.single(ctx, viewer, v.post)
}

// View returns a post as the viewer sees it, with counts and the viewer's marks, or NotFound.
// Absence is confirmed by a majority, since a client may learn of a post before all owners have it.
func (s *Service) View(ctx context.Context, viewer social.Identity, id string) (*social.Post, error) {
	v, err := s.confirmed(ctx, viewer, id)
	if social.KindOf(err) == social.NotFound {
		if viewer = s.reviewer(ctx, viewer); viewer.Reviewing {
			v, err = s.resolveOne(ctx, viewer, id)
		}
	}
	if err != nil {
		return nil, err
	}
	shown, err := s.show(ctx, viewer, []resolved{v})
	if err != nil {
		return nil, err
	}
	if p := &v.subject().post; p.Origin != nil && s.federation != nil {
		s.federation.RefreshPost(viewer, p)
	}
	return shown[0], nil
}

// Views is View for several posts, in the order of ids. An entry is nil if the post does not
// exist or the viewer may not see it.
func (s *Service) Views(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error) {
	seen, err := s.resolve(ctx, viewer, ids)
	if err != nil {
		return nil, err
	}
	return s.show(ctx, viewer, seen)
}

// ByAuthor lists the posts of the user that ref names, newest first. It omits
// posts that the viewer may not see or that do not match f.
func (s *Service) ByAuthor(ctx context.Context, viewer social.Identity, ref string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	none := social.Page[*social.Post]{}
	f, err := s.Filter(ctx, f)
	if err != nil {
		return none, err
	}
	viewer, f.Context = s.reviewer(ctx, viewer), social.InAccount
	s.prefetchProfile(ctx, viewer, ref, f, pageReq)
	author, err := s.author(ctx, viewer, ref)
	if err != nil {
		return none, err
	}
	return s.pageBy(ctx, viewer, author, f, pageReq)
}

// resolveOne returns a post as the viewer sees it, or NotFound.
func (s *Service) resolveOne(ctx context.Context, viewer social.Identity, id string) (resolved, error) {
	if _, ok := social.SlotOf(id); !ok {
		return resolved{}, noPost(id)
	}
	return orMerged(ctx, s, id, func(id string) (resolved, error) {
		seen, err := s.resolve(ctx, viewer, []string{id})
		if err != nil || seen[0].view == nil {
			return resolved{}, cmp.Or(err, noPost(id))
		}
		return seen[0], nil
	})
}

// one returns the view of a post, or NotFound if it does not exist or the viewer may not
// see it.
func (s *Service) one(ctx context.Context, viewer social.Identity, id string) (*view, error) {
	if _, ok := social.SlotOf(id); !ok {
		return nil, noPost(id)
	}
	return orMerged(ctx, s, id, func(id string) (*view, error) {
		views, _, err := s.visible(ctx, viewer, []string{id})
		if err != nil || views[0] == nil {
			return nil, cmp.Or(err, noPost(id))
		}
		return views[0], nil
	})
}

// visible returns the views of posts. A view is nil if the post does not exist, which
// absent reports, or if the viewer may not see it.
func (s *Service) visible(ctx context.Context, viewer social.Identity, ids []string) (views []*view, absent []bool, err error) {
	views, err = s.load(ctx, ids)
	if err != nil {
		return nil, nil, err
	}
	absent = make([]bool, len(ids))
	for i, v := range views {
		absent[i] = v == nil
	}
	return views, absent, s.hide(ctx, viewer, views)
}

// hide clears the views of posts that a viewer may not see.
func (s *Service) hide(ctx context.Context, viewer social.Identity, views []*view) error {
	var authors []string // of followers-only posts
	for i, v := range views {
		switch {
		case v != nil && v.post.LocalOnly && !viewer.IsLocal():
			views[i] = nil
		case v == nil || v.post.Visibility.Open() || isFor(v.post, viewer):
		case v.post.Visibility == social.Followers && !viewer.Anonymous():
			if !slices.Contains(authors, v.post.Author) {
				authors = append(authors, v.post.Author)
			}
		default:
			views[i] = nil
		}
	}
	if len(authors) > 0 {
		if err := s.hideUnfollowed(ctx, viewer, views, authors); err != nil {
			return err
		}
	}
	authors = authorsOf(viewer, views)
	if viewer.Reviewing {
		return s.hideFromReviewer(ctx, viewer, views, authors)
	}
	withheld, err := s.Withheld(ctx, viewer, authors)
	if err != nil {
		return err
	}
	for i, v := range views {
		if v != nil && withheld[v.post.Author] {
			views[i] = nil
		}
	}
	return s.hideBlocked(ctx, viewer, views, authors)
}

// isFor reports whether the viewer is the author or a recipient of a post.
func isFor(p social.Post, viewer social.Identity) bool {
	return !viewer.Anonymous() && (p.Author == viewer.User || slices.Contains(p.Recipients(), viewer.User))
}

// hideUnfollowed clears the views of followers-only posts whose author the viewer does
// not follow.
func (s *Service) hideUnfollowed(ctx context.Context, viewer social.Identity, views []*view, authors []string) error {
	keys := make([]store.Key, len(authors))
	for i, author := range authors {
		keys[i] = schema.Following(viewer.User, author)
	}
	follows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read follows of %s: %w", viewer.User, err)
	}
	for i, v := range views {
		if v == nil || v.post.Visibility != social.Followers || isFor(v.post, viewer) {
			continue
		}
		if !follows[slices.Index(authors, v.post.Author)].Exists() {
			views[i] = nil
		}
	}
	return nil
}
