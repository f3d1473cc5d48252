package timeline

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
	"grapevine/store/watermark"
)

// Home lists the posts of the accounts that who follows, who's own, and the public posts
// with hashtags that who follows.
func (s *Service) Home(ctx context.Context, who social.Identity, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	if who.Anonymous() {
		return social.Page[*social.Post]{}, social.Errorf(social.Unauthenticated, "log in to see your home timeline")
	}
	f.Followed = true
	s.prefetchReader(ctx, who.User, min(max(pageReq.Limit, 1), social.MaxPage)+1+paging.Spare)
	depth := watermark.Posts
	if tags, _ := s.posts.FollowedTags(ctx, who); len(tags) > 0 { // home reports the error
		depth = watermark.Derived
	}
	return s.page(ctx, who, f, pageReq, depth, func(ctx context.Context, u *union) error { return s.home(ctx, who, f, u) })
}

// Followed returns the accounts that a reader follows. The caller must not modify them.
func (s *Service) Followed(ctx context.Context, reader string) ([]string, error) {
	v, err := s.views.Get(ctx, reader)
	if err != nil {
		return nil, err
	}
	return v.authors, nil
}

// NewestFollowed returns the ids of the newest posts by a reader and the accounts that the reader
// follows, newest first. Some may be hidden from the reader.
func (s *Service) NewestFollowed(ctx context.Context, reader string, limit int) ([]string, error) {
	u := union{older: true, limit: limit}
	err := s.byAuthors(ctx, s.views, reader, &u)
	return u.ids, err
}

// home adds the posts of a home timeline.
func (s *Service) home(ctx context.Context, who social.Identity, f social.PostFilter, u *union) error {
	views := s.views
	if f.Concise {
		views = s.conciseViews
	}
	if err := s.byAuthors(ctx, views, who.User, u); err != nil {
		return err
	}
	tags, err := s.posts.FollowedTags(ctx, who)
	if err != nil && !errors.Is(err, store.ErrUnavailable) {
		return err
	}
	return s.merge(ctx, u, u.taggedWith(tags))
}

// byAuthors adds the posts of a reader and of the accounts that the reader follows. The follows and
// the reader's own posts are read as the request demands. Those of others may come from caches even
// in a quorum read, which would otherwise ask several nodes about each followed account.
func (s *Service) byAuthors(ctx context.Context, views *memo.Memo[*view], reader string, u *union) error {
	v, err := views.Get(ctx, reader)
	if err != nil {
		return err
	}
	u.home = v
	cached := consistency.Brief(ctx)
	if err := s.byFollowed(cached, v, u); err != nil {
		return err
	}
	if r := store.RequestOf(cached); r != store.RequestOf(ctx) && r.Gaps() > 0 {
		store.RequestOf(ctx).NoteGap()
	}
	gaps := store.RequestOf(ctx).Gaps()
	err = s.mergeAuthors(ctx, u, []string{reader})
	if err == nil && store.RequestOf(ctx).Gaps() > gaps {
		return fmt.Errorf("read the reader's own posts: %w", store.ErrUnavailable)
	}
	return err
}

// selection selects the posts of one page.
type selection struct {
	s      *Service
	viewer social.Identity
	filter social.PostFilter
	// ownErr is set if this is a home timeline, and the reader's own posts cannot be reached. A page would leave them
	// out like any others, and so must fail instead.
	ownErr error
}

// load is Posts.Select.
func (l *selection) load(ctx context.Context, ids []string) ([]*social.Post, error) {
	if l.ownErr != nil {
		return nil, l.ownErr
	}
	posts, err := l.s.posts.Select(ctx, l.viewer, ids, l.filter)
	if !l.filter.Followed || !errors.Is(err, store.ErrUnavailable) || len(ids) != 1 { // it is split and tried again
		return posts, err
	}
	own := schema.User(l.viewer.User)
	if schema.Post(ids[0]).Slot != own.Slot {
		return nil, err
	}
	// If an owner answers, the post needs something else, such as the original of a repost.
	if _, l.ownErr = l.s.rows.GetMany(store.WithSession(ctx, &store.Request{}), []store.Key{own}); l.ownErr != nil {
		return nil, l.ownErr
	}
	return l.s.posts.Select(ctx, l.viewer, ids, l.filter)
}

// byFollowed takes what it can from a view, and merges the rest: pages beyond the view, and the authors
// in partitions whose changes this node is not getting.
func (s *Service) byFollowed(ctx context.Context, v *view, u *union) error {
	if u.narrowing.narrowsAny(v.authors) {
		return s.mergeAuthors(ctx, u, v.authors)
	}
	terms := s.versions.Versions(ctx, v.slots)
	covered, err := s.readView(ctx, v, terms, u)
	if err != nil {
		return err
	}
	return s.mergeAuthors(ctx, u, v.authorsIn(func(group int) bool { return !covered || terms[group] == 0 }))
}

// readView brings a view up to date, and extends it if the page continues from its end. If it then covers
// the page, it adds its ids and reports true.
func (s *Service) readView(ctx context.Context, v *view, terms []uint64, u *union) (covered bool, _ error) {
	select { // concurrent requests wait for one merge
	case v.busy <- struct{}{}:
		defer func() { <-v.busy }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	v.update(terms, &s.arrivals)
	if ids, ok := v.page(u); ok || !v.leadsTo(u) {
		u.addIDs(ids)
		return ok, nil
	}
	more := v.below(u.limit)
	more.isShown = u.isShown && u.older && (u.after == "" || more.after != "") // not if the page is elsewhere
	ctx, tracked := memo.Track(ctx)
	if err := s.mergeAuthors(ctx, &more, v.authorsIn(func(group int) bool { return terms[group] != 0 })); err != nil || !tracked() {
		return false, err // another owner has answered, and may have lacked a post that has already arrived
	}
	v.extend(&more, terms)
	u.hasMergedMany, u.ofView = more.hasMergedMany, more.takePostReads() // with those beyond the page, which come next
	ids, ok := v.page(u)
	u.addIDs(ids)
	return ok, nil
}

// newView reads the follows of a reader.
func (s *Service) newView(ctx context.Context, reader string) (*view, error) {
	var authors []string
	for after := ""; ; after = authors[len(authors)-1] {
		follows, err := s.scan(ctx, schema.Of(schema.FamilyFollowing, reader, after, false, pageRows))
		if err != nil {
			return nil, err
		}
		if authors = append(authors, schema.Others(follows)...); len(follows) < pageRows {
			return viewOf(reader, slices.Clip(authors), s.partitionOf), nil
		}
	}
}

func (s *Service) newConciseView(ctx context.Context, reader string) (*view, error) {
	v, err := s.newView(ctx, reader)
	if err == nil {
		v.answerable = slotsOf(append(v.authors, reader))
	}
	return v, err
}
