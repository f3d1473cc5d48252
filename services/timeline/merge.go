package timeline

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/cache"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits on merging when a timeline is read.
const (
	// maxMerged is the maximum number of authors merged into a home timeline. If a reader follows
	// more high-follower authors, those with the oldest accounts are merged.
	maxMerged = 1000
	// headPosts is how many of an author's newest posts are cached.
	headPosts = 128
	// maxConcurrent is the maximum number of authors that one page reads concurrently.
	maxConcurrent = 16
)

// authorHead is the newest posts of an author, and the version of their rows.
type authorHead struct {
	head
	version uint64
}

// home returns entries of a home timeline: those that fan-out wrote, and the posts of
// authors with too many followers to write to each.
func (s *Service) home(ctx context.Context, reader, after string, older bool, limit int) ([]string, error) {
	ids, err := s.pushed(ctx, reader, after, older, limit)
	if err != nil {
		return nil, err
	}
	authors, err := s.mergedInto(ctx, reader)
	if err != nil || len(authors) == 0 {
		return ids, err
	}
	lists, err := s.byAuthors(ctx, authors, after, older, limit)
	if err != nil {
		return nil, err
	}
	return merge(append(lists, ids), older, limit), nil
}

// withTags merges the posts of the hashtags that who follows into entries of who's home timeline.
func (s *Service) withTags(ctx context.Context, who social.Identity, ids []string, after string, older bool, limit int) ([]string, error) {
	tags, err := s.posts.FollowedTags(ctx, who)
	if len(tags) == 0 && (err == nil || errors.Is(err, store.ErrUnavailable)) {
		return ids, nil
	}
	if err != nil {
		return nil, err
	}
	sources := make([]string, len(tags))
	for i, tag := range tags {
		sources[i] = tagMark + tag
	}
	lists, err := s.byAuthors(ctx, sources, after, older, limit)
	if err != nil {
		return nil, err
	}
	return merge(append(lists, ids), older, limit), nil
}

// tagMark is the prefix of a hashtag that is used in place of an author. Its posts are read, cached
// and merged in the same way.
const tagMark = "#"

// postsOf selects the posts of an author or a hashtag.
func postsOf(source, after string, older bool, limit int) store.Range {
	if tag, ok := strings.CutPrefix(source, tagMark); ok {
		return schema.TaggedWith(tag, after, older, limit)
	}
	return schema.Of(schema.FamilyAuthorPost, source, after, older, limit)
}

// mergedInto returns the authors whose posts are merged into a reader's home timeline. It
// leaves out authors whom the reader no longer follows, even if fan-out has not processed
// that yet.
func (s *Service) mergedInto(ctx context.Context, reader string) ([]string, error) {
	if !s.cachesHome(ctx, reader) {
		return s.readMerged(ctx, reader)
	}
	if authors, ok := s.caches.merged.Get(reader); ok {
		return authors, nil
	}
	drops := s.caches.merged.Drops(reader)
	authors, err := s.readMerged(ctx, reader)
	if err == nil {
		s.caches.merged.Put(reader, authors, drops)
	}
	return authors, err
}

func (s *Service) readMerged(ctx context.Context, reader string) ([]string, error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyMerged, reader, "", false, maxMerged))
	if err != nil {
		return nil, fmt.Errorf("read merged authors for %s: %w", reader, err)
	}
	if len(entries) == 0 {
		return nil, nil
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

// byAuthors returns, for each author, the posts that follow after, as a scan would. It
// leaves out authors whose owners cannot be reached: their posts could not be shown
// either.
func (s *Service) byAuthors(ctx context.Context, authors []string, after string, older bool, limit int) ([][]string, error) {
	if s.subscriptions != nil {
		for _, author := range authors {
			s.subscriptions.Expect(ctx, newestOf(author).Slot)
		}
	}
	lists := make([][]string, len(authors))
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrent)
	for i, author := range authors {
		h, known := s.known(ctx, author)
		if known {
			var ok bool
			if lists[i], ok = h.page(after, older, limit); ok {
				continue
			}
		}
		group.Go(func() (err error) {
			lists[i], err = s.byAuthor(within, author, !known, after, older, limit)
			if errors.Is(err, store.ErrUnavailable) {
				return nil
			}
			return err
		})
	}
	return lists, group.Wait()
}

// newestOf selects the posts of an author or a hashtag that are cached.
func newestOf(source string) store.Range { return postsOf(source, "", true, headPosts) }

// headVersion returns the version of an author's newest posts, and whether this node receives their
// changes.
func (s *Service) headVersion(ctx context.Context, author string) (version uint64, tracked bool) {
	newest := newestOf(author)
	return cache.Track(ctx, s.current, s.subscriptions, newest.Slot, newest.Family)
}

// known returns an author's newest posts from the cache.
func (s *Service) known(ctx context.Context, author string) (head, bool) {
	version, tracked := s.headVersion(ctx, author)
	h, ok := s.caches.authors.Get(author)
	return h.head, ok && tracked && h.version == version
}

// byAuthor reads an author's posts. If fillCache is set, it first reads the newest ones and caches
// them for all readers, provided that this node receives their changes.
func (s *Service) byAuthor(ctx context.Context, author string, fillCache bool, after string, older bool, limit int) ([]string, error) {
	drops := s.caches.authors.Drops(author)
	if version, tracked := s.headVersion(ctx, author); fillCache && tracked {
		ids, err := s.scan(ctx, newestOf(author))
		if err != nil {
			return nil, err
		}
		h := head{ids, headPosts}
		s.caches.authors.Put(author, authorHead{h, version}, drops)
		if ids, ok := h.page(after, older, limit); ok {
			return ids, nil
		}
	}
	return s.scan(ctx, postsOf(author, after, older, limit))
}

// merge returns the first ids of sorted lists, without duplicates: newest first when
// older is set, else oldest first.
func merge(lists [][]string, older bool, limit int) []string {
	var ids []string
	for len(ids) < limit {
		first := ""
		for _, list := range lists {
			if len(list) > 0 && (first == "" || (list[0] > first) == older) {
				first = list[0]
			}
		}
		if first == "" {
			break
		}
		for i, list := range lists {
			if len(list) > 0 && list[0] == first {
				lists[i] = list[1:]
			}
		}
		ids = append(ids, first)
	}
	return ids
}
