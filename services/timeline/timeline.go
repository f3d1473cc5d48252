// Package timeline builds pages of posts by many authors: home timelines, mentions, the posts of a
// list's members, the posts with a hashtag, and all public posts. Each is a list of references,
// newest first, which services/posts turns into posts. Fan-out writes the entries of home
// timelines, except for posts by authors with very many followers. Those are merged in from the
// authors' own lists when a home timeline is read, as are the posts of a list's members.
package timeline

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/cache"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Posts turns references into posts.
type Posts interface {
	// Filter checks a filter and returns it in the form that Select accepts.
	Filter(ctx context.Context, f social.PostFilter) (social.PostFilter, error)
	// Select returns posts in a slice as long as ids. It returns nil for a post
	// that does not exist, that the viewer may not see, or that the filter excludes.
	Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error)
	// FollowedTags returns the hashtags that the user follows.
	FollowedTags(ctx context.Context, who social.Identity) ([]string, error)
}

// Config is what the service needs.
type Config struct {
	Rows  store.Rows
	Posts Posts
	// Current reports whether this node owns a slot and has applied all writes of ctx's
	// session there, so that Invalidate was called for every change. Nil means never;
	// then nothing is cached.
	Current func(ctx context.Context, slot store.Slot) bool
	// Subscriptions, which may be nil, lets homes and authors in other slots be cached too.
	Subscriptions store.Subscriptions
	// CacheBytes is the maximum size of each cache: of the newest home entries, and of the newest
	// posts of merged authors. 0 means 16 MiB.
	CacheBytes uint64
}

// Service builds timelines. It is safe for concurrent use.
type Service struct {
	rows          store.Rows
	posts         Posts
	current       func(context.Context, store.Slot) bool
	caches        caches
	subscriptions store.Subscriptions // may be nil
}

const defaultCache = 16 << 20

// New returns the service. It fails only if a limit in cfg is out of range.
func New(cfg Config) (*Service, error) {
	if cfg.Current == nil {
		cfg.Current = func(context.Context, store.Slot) bool { return false }
	}
	if cfg.CacheBytes == 0 {
		cfg.CacheBytes = defaultCache
	}
	kept, err := newCaches(cfg.CacheBytes)
	if err != nil {
		return nil, fmt.Errorf("create timeline caches: %w", err)
	}
	kept.homes.Subscribe(cfg.Subscriptions, schema.FamilyHome)
	kept.merged.Subscribe(cfg.Subscriptions, schema.FamilyMerged, schema.FamilyFollowing)
	return &Service{rows: cfg.Rows, posts: cfg.Posts, current: cfg.Current, caches: kept, subscriptions: cfg.Subscriptions}, nil
}

// Home lists the posts of the accounts that who follows, who's own, and the public posts
// with hashtags that who follows.
func (s *Service) Home(ctx context.Context, who social.Identity, f social.PostFilter, cut social.PageRequest) (social.Page[*social.Post], error) {
	if who.Anonymous() {
		return social.Page[*social.Post]{}, social.Errorf(social.Unauthenticated, "log in to see your home timeline")
	}
	f.Followed = true
	return s.page(ctx, who, f, cut, func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
		ids, err := s.home(ctx, who.User, after, older, limit)
		if err != nil {
			return nil, err
		}
		return s.withTags(ctx, who, ids, after, older, limit)
	})
}

func (s *Service) scanHome(ctx context.Context, reader, after string, older bool, limit int) ([]string, error) {
	entries := schema.Of(schema.FamilyHome, reader, after, older, limit)
	if s.subscriptions != nil && !s.current(ctx, entries.Slot) {
		s.subscriptions.Prefetch(ctx, append([]store.Read{store.RangeRead(entries)}, schema.ReaderRows(reader)...))
	}
	return s.scan(ctx, entries)
}

// Mentions lists the posts that mention who, as far as who may see them.
func (s *Service) Mentions(ctx context.Context, who social.Identity, f social.PostFilter, cut social.PageRequest) (social.Page[*social.Post], error) {
	if who.Anonymous() {
		return social.Page[*social.Post]{}, social.Errorf(social.Unauthenticated, "log in to see your mentions")
	}
	f.Context = social.InNotifications
	return s.page(ctx, who, f, cut, func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
		return s.scan(ctx, schema.Of(schema.FamilyMentioned, who.User, after, older, limit))
	})
}

// Tagged lists the public posts that have a hashtag, in any of its spellings.
func (s *Service) Tagged(ctx context.Context, viewer social.Identity, tag string, f social.PostFilter, cut social.PageRequest) (social.Page[*social.Post], error) {
	forms := text.Spellings(tag)
	if len(forms) == 0 {
		return social.Page[*social.Post]{}, social.InvalidField("tag", "must be letters, digits and _ in any script, not only digits, and at most %d characters", social.MaxTag)
	}
	f.Tag, f.Public = forms[0], true
	return s.page(ctx, viewer, f, cut, func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
		lists := make([][]string, len(forms))
		group, within := errgroup.WithContext(ctx)
		for i, form := range forms {
			group.Go(func() (err error) {
				lists[i], err = s.scan(within, schema.TaggedWith(form, after, older, limit))
				return err
			})
		}
		if err := group.Wait(); err != nil || len(lists) == 1 {
			return lists[0], err
		}
		return merge(lists, older, limit), nil
	})
}

func (s *Service) scan(ctx context.Context, r store.Range) ([]string, error) {
	entries, err := s.rows.Scan(ctx, r)
	if err != nil {
		return nil, fmt.Errorf("read timeline %s: %w", r.Prefix, err)
	}
	return schema.Others(entries), nil
}

// Public lists all public posts except reposts, and returns how many partitions answered:
// posts of the others are missing.
func (s *Service) Public(ctx context.Context, viewer social.Identity, f social.PostFilter, cut social.PageRequest) (social.Page[*social.Post], store.Coverage, error) {
	var coverage store.Coverage
	f.Public = true
	page, err := s.page(ctx, viewer, f, cut, func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
		entries, c, err := s.rows.ScanIndex(ctx, store.IndexRange{
			Family: schema.FamilyPost, After: after, Reverse: older, Limit: limit, Public: true, KeysOnly: true,
		})
		if err != nil {
			return nil, fmt.Errorf("read public posts: %w", err)
		}
		if coverage.Asked == 0 || c.Answered < coverage.Answered {
			coverage = c // the lowest coverage among the page's scans
		}
		ids := make([]string, len(entries))
		for i, e := range entries {
			ids[i] = e.Key.Sort
		}
		return ids, nil
	})
	return page, coverage, err
}

type scan = func(ctx context.Context, after string, older bool, limit int) ([]string, error)

func (s *Service) page(ctx context.Context, viewer social.Identity, f social.PostFilter, cut social.PageRequest, ids scan) (social.Page[*social.Post], error) {
	f.Unmuted = true
	f, err := s.posts.Filter(ctx, f)
	if err != nil {
		return social.Page[*social.Post]{}, err
	}
	return schema.Timeline[*social.Post]{
		Scan: ids,
		Load: func(ctx context.Context, ids []string) ([]*social.Post, error) {
			return s.posts.Select(ctx, viewer, ids, f)
		},
		Hidden: func(post *social.Post) bool { return post == nil },
		Since:  f.Since, Until: f.Until,
	}.Page(ctx, cut)
}

// Caches returns the service's caches by their names in the metrics.
func (s *Service) Caches() map[string]cache.Measured {
	return map[string]cache.Measured{"home_pages": s.caches.homes, "merged_authors": s.caches.merged, "author_pages": s.caches.authors}
}
