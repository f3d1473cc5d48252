package timeline

import (
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxMerged is the maximum number of high-follower authors merged into a home timeline. If a reader
// follows more, those with the oldest accounts are merged.
const maxMerged = 1000

// Home lists the posts of the accounts that who follows, who's own, and the public posts
// with hashtags that who follows.
func (s *Service) Home(ctx context.Context, who social.Identity, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	if who.Anonymous() {
		return social.Page[*social.Post]{}, social.Errorf(social.Unauthenticated, "log in to see your home timeline")
	}
	f.Followed = true
	return s.page(ctx, who, f, pageReq, func(ctx context.Context, u *union) error { return s.home(ctx, who, u) })
}

// home adds the entries that fan-out wrote, the posts of authors with too many followers to write
// to each, and the posts with followed hashtags. If that reaches beyond what is stored, it adds the
// posts of all followed accounts.
func (s *Service) home(ctx context.Context, who social.Identity, u *union) error {
	entries := u.of(schema.FamilyHome, who.User)
	if s.prefetcher != nil {
		s.prefetcher.Prefetch(ctx, append([]store.Read{store.RangeRead(entries)}, schema.ReaderRows(who.User)...))
	}
	if err := s.read(ctx, u, entries); err != nil {
		return err
	}
	authors, err := s.mergedInto(ctx, who.User)
	if err != nil {
		return err
	}
	tags, err := s.posts.FollowedTags(ctx, who)
	if err != nil && !errors.Is(err, store.ErrUnavailable) {
		return err
	}
	lists := u.postsBy(authors)
	for _, tag := range tags {
		lists = append(lists, schema.TaggedWith(tag, u.after, u.older, u.limit))
	}
	if err := s.merge(ctx, u, lists); err != nil || s.retention == nil {
		return err
	}
	// This is read after the entries, because they are removed after it is written.
	stored, err := s.retention.Visit(ctx, who.User)
	if err != nil || stored.CompleteAfter(u.oldest()) {
		return err
	}
	return s.mergeFollowed(ctx, who.User, u)
}

// mergeFollowed adds the posts of a reader and of all accounts that the reader follows.
func (s *Service) mergeFollowed(ctx context.Context, reader string, u *union) error {
	for after, authors := "", []string{reader}; ; authors = nil {
		follows, err := s.scan(ctx, schema.Of(schema.FamilyFollowing, reader, after, false, pageRows))
		if err != nil {
			return err
		}
		if err := s.merge(ctx, u, u.postsBy(append(authors, schema.Others(follows)...))); err != nil || len(follows) < pageRows {
			return err
		}
		after = schema.Other(follows[pageRows-1].Key)
	}
}

// mergedInto returns the high-follower authors whose posts are merged into a reader's home timeline.
// It leaves out authors whom the reader no longer follows, even if fan-out has not processed that yet.
func (s *Service) mergedInto(ctx context.Context, reader string) ([]string, error) {
	entries, err := s.scan(ctx, schema.Of(schema.FamilyMerged, reader, "", false, maxMerged))
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	keys := make([]store.Key, len(entries))
	for i, e := range entries {
		keys[i] = schema.Following(reader, schema.Other(e.Key))
	}
	follows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read follows of %s: %w", reader, err)
	}
	var authors []string
	for i, e := range entries {
		if follows[i].Exists() {
			authors = append(authors, schema.Other(e.Key))
		}
	}
	return authors, nil
}
