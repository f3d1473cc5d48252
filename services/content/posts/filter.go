package posts

import (
	"context"
	"errors"
	"slices"
	"strings"

	"grapevine/services/social"
	"grapevine/store"
)

// Filter validates a filter and normalizes it for Select: the author becomes an id, and
// the tag is folded.
func (s *Service) Filter(ctx context.Context, f social.PostFilter) (social.PostFilter, error) {
	if f.Tag != "" {
		folded, err := foldTag(f.Tag)
		if err != nil {
			return f, err
		}
		f.Tag = folded
	}
	if !f.Since.IsZero() && !f.Until.IsZero() && !f.Since.Before(f.Until) {
		return f, social.InvalidField("until", "must be after since")
	}
	if f.Author != "" {
		id, err := s.users.Resolve(ctx, f.Author)
		if social.KindOf(err) == social.NotFound {
			return f, social.InvalidField("author", "%v", err)
		}
		if err != nil {
			return f, err
		}
		f.Author = id
	}
	return f, nil
}

// Select is like Views, but omits posts that do not match f, which must come from
// Filter. The caller applies f's times, and modifies neither ids nor the result.
func (s *Service) Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error) {
	shown, _, err := s.Fresh(ctx, viewer, ids, f)
	return shown, err
}

// Fresh is like Select, for posts that were just created. absent marks posts that are omitted or
// incomplete because they, their originals or their parents were not found: the owner that was read
// may not have received them yet.
func (s *Service) Fresh(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) (shown []*social.Post, absent []bool, err error) {
	seen, err := s.resolve(ctx, viewer, ids)
	if err != nil {
		return nil, nil, err
	}
	absent = make([]bool, len(ids))
	for i, v := range seen {
		absent[i] = v.absent
	}
	s.prefetchLinks(ctx, viewer, seen)
	if err := s.applyFilter(ctx, viewer, seen, f); err != nil {
		return nil, nil, err
	}
	err = s.findParents(ctx, viewer, seen)
	if err != nil && (f.Replies != nil || !errors.Is(err, store.ErrUnavailable)) {
		return nil, nil, err
	}
	for i, v := range seen {
		absent[i] = absent[i] || v.absent
		if v.view != nil && f.Replies != nil && *f.Replies != (v.original == nil && v.parent != nil || v.post.MissingParent) {
			seen[i] = resolved{}
		}
	}
	if err := unlessUnavailable(s.hideReplies(ctx, viewer, seen, f)); err != nil {
		return nil, nil, err
	}
	shown, err = s.complete(ctx, viewer, seen)
	return shown, absent, err
}

// applyFilter clears the posts that do not match f, as far as that can be determined without their
// parents.
func (s *Service) applyFilter(ctx context.Context, viewer social.Identity, seen []resolved, f social.PostFilter) error {
	if f.Unmuted {
		if err := s.hideMuted(ctx, viewer, seen, f.Context); err != nil {
			return err
		}
	}
	if err := s.hideFiltered(ctx, viewer, seen, contextOf(f)); err != nil {
		return err
	}
	if f.Concise {
		if err := s.applyConcise(ctx, viewer, seen, f); err != nil {
			return err
		}
	}
	if f.Searchable {
		if err := s.hideUnsearchable(ctx, viewer, seen); err != nil {
			return err
		}
	}
	if f.Followed {
		if err := s.hideExclusive(ctx, viewer, seen); err != nil {
			return err
		}
		if err := s.hideStrangers(ctx, viewer, seen); err != nil {
			return err
		}
	}
	if f.Followed || f.Context == social.InHome {
		if err := s.applyFollowOptions(ctx, viewer, seen); err != nil {
			return err
		}
	}
	for i, v := range seen {
		if v.view != nil && !passes(v, f) {
			seen[i] = resolved{}
		}
	}
	return nil
}

// passes reports whether a post matches f, as far as that can be determined without its parent: to
// a viewer who may not see the parent, the post is not a reply.
func passes(v resolved, f social.PostFilter) bool {
	switch {
	case f.Public && (v.post.Visibility != social.Public || v.original != nil),
		f.Searchable && v.post.Visibility == social.Unlisted,
		f.Author != "" && v.post.Author != f.Author,
		f.Local && social.IsRemote(v.post.Author), f.Remote && !social.IsRemote(v.post.Author),
		f.WithMedia && len(v.post.Media) == 0,
		(f.NoDirect || f.Concise && f.List != "") && v.post.Visibility == social.Direct,
		f.NoReposts && v.original != nil,
		slices.ContainsFunc(strings.Fields(f.AllTags), func(tag string) bool { return !slices.Contains(v.subject().post.Tags, tag) }),
		slices.ContainsFunc(strings.Fields(f.NoTags), func(tag string) bool { return slices.Contains(v.subject().post.Tags, tag) }),
		f.Tag != "" && !slices.Contains(v.subject().post.Tags, f.Tag),
		f.Replies != nil && *f.Replies && !v.isReply():
		return false
	}
	return true
}

// Seen reports for each id whether Select would return the post to the viewer, given a filter that
// does not select by replies. It is cheaper than Select.
func (s *Service) Seen(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]bool, error) {
	seen, err := s.resolve(ctx, viewer, ids)
	if err == nil {
		err = s.applyFilter(ctx, viewer, seen, f)
	}
	if err != nil {
		return nil, err
	}
	all := make([]bool, len(ids))
	for i, v := range seen {
		all[i] = v.view != nil
	}
	return all, nil
}
