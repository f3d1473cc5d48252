// Package timeline builds pages of posts by many authors: home timelines, mentions, the posts of a
// list's members, the posts with a hashtag, and all public posts. Each is a list of references,
// newest first, which services/content/posts turns into posts. Home timelines and lists are not stored:
// they are merged from the authors' own lists. The top of a home timeline is then kept in memory, as a
// view that the change stream extends. DESIGN.md explains why a view has no holes.
package timeline

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
	"grapevine/store/watermark"
)

// Posts turns references into posts.
type Posts interface {
	// Filter checks a filter and returns it in the form that Select accepts.
	Filter(ctx context.Context, f social.PostFilter) (social.PostFilter, error)
	// Select returns posts in a slice as long as ids. It returns nil for a post
	// that does not exist, that the viewer may not see, or that the filter excludes.
	Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error)
	// Originals returns ids with each repost replaced by the post that it reposts.
	Originals(ctx context.Context, ids []string) ([]string, error)
	// FollowedTags returns the hashtags that the user follows.
	FollowedTags(ctx context.Context, who social.Identity) ([]string, error)
}

// Config is what the service needs.
type Config struct {
	Rows  store.Rows
	Posts Posts
	// Cache holds the views of home timelines; nil means that each page is merged. Versions is its store.
	Cache    *memo.Cache
	Versions memo.Versions
	// PartitionOf returns the partition of a slot.
	PartitionOf func(store.Slot) store.Partition
	// Prefetcher, which may be nil, fetches the rows of a page with one request per owner.
	Prefetcher store.Prefetcher
	// Watermarks, which may be nil, bound the pages.
	Watermarks *watermark.Watermarks
	// HasFederated reports whether there may be posts of other servers. Nil means never.
	HasFederated func(context.Context) bool
}

// Service builds timelines. It is safe for concurrent use.
type Service struct {
	rows        store.Rows
	posts       Posts
	versions    memo.Versions
	partitionOf func(store.Slot) store.Partition
	views       *memo.Memo[*view]
	arrivals    arrivals
	watermarks  *watermark.Watermarks
	prefetcher  store.Prefetcher // may be nil

	hasFederated func(context.Context) bool // may be nil
}

// New returns the service. Its Listen must get the change stream.
func New(cfg Config) *Service {
	s := &Service{
		rows: cfg.Rows, posts: cfg.Posts, versions: cfg.Versions, partitionOf: cfg.PartitionOf, prefetcher: cfg.Prefetcher, hasFederated: cfg.HasFederated,
		watermarks: cfg.Watermarks,
	}
	s.views = memo.New(cfg.Cache, memo.Func[*view]{Name: "homes", Compute: memo.Each(s.newView), Size: (*view).size})
	return s
}

// Mentions lists the posts that mention who, as far as who may see them.
func (s *Service) Mentions(ctx context.Context, who social.Identity, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	if who.Anonymous() {
		return social.Page[*social.Post]{}, social.Errorf(social.Unauthenticated, "log in to see your mentions")
	}
	f.Context = social.InNotifications
	return s.page(ctx, who, f, pageReq, watermark.Derived, func(ctx context.Context, u *union) error {
		return s.read(ctx, u, u.of(schema.FamilyMentioned, who.User))
	})
}

// Tagged lists the public posts that have a hashtag, in any of its spellings.
func (s *Service) Tagged(ctx context.Context, viewer social.Identity, tag string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	forms := text.Spellings(tag)
	if len(forms) == 0 {
		return social.Page[*social.Post]{}, social.InvalidField("tag", "must be letters, digits and _ in any script, not only digits, and at most %d characters", social.MaxTag)
	}
	f.Tag, f.Public = forms[0], true
	return s.page(ctx, viewer, f, pageReq, watermark.Derived, func(ctx context.Context, u *union) error {
		lists := make([]store.Range, len(forms))
		for i, form := range forms {
			lists[i] = schema.TaggedWith(form, u.after, u.older, u.limit)
		}
		return s.read(ctx, u, lists...)
	})
}

// read adds lists to a union. Unlike merge, it fails if one cannot be reached.
func (s *Service) read(ctx context.Context, u *union, lists ...store.Range) error {
	for _, list := range lists {
		entries, err := s.scan(ctx, list)
		if err != nil {
			return err
		}
		u.add(entries)
	}
	return nil
}

func (s *Service) scan(ctx context.Context, r store.Range) ([]store.Entry, error) {
	entries, err := s.rows.Scan(ctx, r)
	if err != nil {
		return nil, fmt.Errorf("read timeline %s: %w", r.Prefix, err)
	}
	return entries, nil
}

// Public lists all public posts except reposts, and returns how many partitions answered:
// posts of the others are missing.
func (s *Service) Public(ctx context.Context, viewer social.Identity, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error) {
	var coverage store.Coverage
	f.Public = true
	page, err := s.page(ctx, viewer, f, pageReq, watermark.Posts, func(ctx context.Context, u *union) error {
		for _, index := range s.publicIndexes(ctx, f, u) {
			entries, c, err := s.rows.ScanIndex(ctx, index)
			if err != nil {
				return fmt.Errorf("read public posts: %w", err)
			}
			if coverage.Asked == 0 || c.Answered < coverage.Answered {
				coverage = c // the lowest coverage among the page's scans
			}
			u.ids = slices.Grow(u.ids, len(entries))
			for _, e := range entries {
				u.ids = append(u.ids, schema.First(e.Key))
			}
		}
		if slices.Sort(u.ids); u.older {
			slices.Reverse(u.ids)
		}
		u.ids = u.ids[:min(len(u.ids), u.limit)]
		return nil
	})
	return page, coverage, err
}

// publicIndexes returns the scans for public posts: of members, of other servers, or both.
func (s *Service) publicIndexes(ctx context.Context, f social.PostFilter, u *union) (all []store.IndexRange) {
	r := store.IndexRange{Family: schema.FamilyPost, After: u.after, Reverse: u.older, Limit: u.limit, Public: true, KeysOnly: true}
	if !f.Remote {
		all = append(all, r)
	}
	if f.Remote || !f.Local && s.hasFederated != nil && s.hasFederated(ctx) {
		if r.Family, r.Public = schema.FamilyRemotePublic, false; r.After != "" {
			r.After = schema.RemotePublic(r.After).Sort
		}
		all = append(all, r)
	}
	return all
}

// Newest returns the first page of the timeline that f selects: home, a list, a hashtag or all public
// posts.
func (s *Service) Newest(ctx context.Context, viewer social.Identity, f social.PostFilter, limit int) (social.Page[*social.Post], error) {
	pageReq := social.PageRequest{Limit: limit}
	switch {
	case f.Followed:
		return s.Home(ctx, viewer, f, pageReq)
	case f.List != "":
		return s.List(ctx, viewer, f.List, f, pageReq)
	case f.Tag != "":
		return s.Tagged(ctx, viewer, f.Tag, f, pageReq)
	}
	page, _, err := s.Public(ctx, viewer, f, pageReq)
	return page, err
}

// entries adds the ids of a timeline's posts to a union.
type entries func(context.Context, *union) error

// entriesOf returns the entries of the home timeline if f.Followed is set, and otherwise those of f.List.
func (s *Service) entriesOf(ctx context.Context, who social.Identity, f social.PostFilter) (entries, error) {
	if f.Followed {
		return func(ctx context.Context, u *union) error { return s.home(ctx, who, u) }, nil
	}
	members, err := s.members(ctx, who.User, f.List)
	return func(ctx context.Context, u *union) error { return s.merge(ctx, u, u.postsBy(members)) }, err
}

// page returns a page of the posts whose ids fill adds to a union.
func (s *Service) page(ctx context.Context, viewer social.Identity, f social.PostFilter, pageReq social.PageRequest, depth watermark.Depth, fill entries) (social.Page[*social.Post], error) {
	f.Unmuted = true
	f, err := s.posts.Filter(ctx, f)
	if err != nil {
		return social.Page[*social.Post]{}, err
	}
	return paging.Timeline[*social.Post]{
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			u := union{after: after, older: older, limit: limit}
			err := fill(ctx, &u)
			return u.ids, err
		},
		Load: func(ctx context.Context, ids []string) ([]*social.Post, error) {
			posts, err := s.posts.Select(ctx, viewer, ids, f)
			if err != nil || !f.Concise {
				return posts, err
			}
			repeats, err := s.repeats(ctx, viewer, f, fill, ids, posts)
			if len(repeats) > 0 {
				posts = slices.Clone(posts)
			}
			for _, id := range repeats {
				posts[slices.Index(ids, id)] = nil
			}
			return posts, err
		},
		Hidden: func(post *social.Post) bool { return post == nil },
		Since:  f.Since, Until: f.Until,
		Polled: paging.Polled{Watermarks: s.watermarks, Depth: depth, Reader: viewer.User, PartitionOf: s.partitionOf},
	}.Page(ctx, pageReq)
}
