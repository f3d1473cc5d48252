// Package timeline builds pages of posts by many authors: home timelines, mentions, the posts of a
// list's members, the posts with a hashtag, and all public posts. Each is a list of references,
// newest first, which services/content/posts turns into posts. Home timelines and lists are not stored:
// they are merged from the authors' own lists. The top of a home timeline is then kept in memory, as a
// view that the change stream extends. DESIGN.md explains why a view has no holes.
package timeline

import (
	"cmp"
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
	// Lists returns the names of those lists of an author that have all posts that Select may return.
	Lists(ctx context.Context, viewer social.Identity, author string, f social.PostFilter, answerable func() ([]store.Slot, error)) ([]string, error)
	// Tolerance returns how many posts of an author a page leaves out before it turns to Lists.
	Tolerance(f social.PostFilter) int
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
	rows         store.Rows
	posts        Posts
	versions     memo.Versions
	partitionOf  func(store.Slot) store.Partition
	views        *memo.Memo[*view]
	conciseViews *memo.Memo[*view]
	arrivals     arrivals
	watermarks   *watermark.Watermarks
	prefetcher   store.Prefetcher // may be nil

	hasFederated func(context.Context) bool // may be nil
}

// New returns the service. Its Listen must get the change stream.
func New(cfg Config) *Service {
	s := &Service{
		rows: cfg.Rows, posts: cfg.Posts, versions: cfg.Versions, partitionOf: cfg.PartitionOf, prefetcher: cfg.Prefetcher, hasFederated: cfg.HasFederated,
		watermarks: cfg.Watermarks,
	}
	s.views = memo.New(cfg.Cache, memo.Func[*view]{Name: "homes", Compute: memo.Each(s.newView), Size: (*view).size})
	s.conciseViews = memo.New(cfg.Cache, memo.Func[*view]{Name: "concise_homes", Compute: memo.Each(s.newConciseView), Size: (*view).size})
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
		return s.read(ctx, u, u.taggedWith(forms)...)
	})
}

// read adds lists to a union. Unlike merge, it fails if one cannot be reached.
func (s *Service) read(ctx context.Context, u *union, lists ...store.Range) error {
	for _, list := range lists {
		entries, err := s.scan(ctx, list)
		if err != nil {
			return err
		}
		u.add(entries, 0)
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
	f, err := s.posts.Filter(ctx, f)
	if f.Public = true; err != nil {
		return social.Page[*social.Post]{}, coverage, err
	}
	depth := watermark.Posts
	if f.Tag != "" {
		depth = watermark.Derived
	}
	page, err := s.page(ctx, viewer, f, pageReq, depth, func(ctx context.Context, u *union) error {
		switch {
		case u.narrowing.isCrowded() && f.Author != "":
			return s.mergeAuthors(ctx, u, []string{f.Author})
		case u.narrowing.isCrowded() && f.Tag != "":
			return s.merge(ctx, u, u.taggedWith(text.Spellings(f.Tag)))
		}
		for _, remote := range []bool{false, true} {
			if remote != f.Remote && (f.Remote || f.Local || s.hasFederated == nil || !s.hasFederated(ctx)) {
				continue
			}
			ids, err := s.scanPublic(ctx, f, remote, u, &coverage)
			if err != nil {
				return err
			}
			u.addIDs(ids)
		}
		return nil
	})
	return page, coverage, err
}

// scanPublic returns the public posts of members or of other servers that a union could use. It keeps the lowest coverage in least.
func (s *Service) scanPublic(ctx context.Context, f social.PostFilter, remote bool, u *union, least *store.Coverage) (ids []string, _ error) {
	withoutReplies := f.Concise && f.Tag == "" || f.Replies != nil && !*f.Replies && u.narrowing.isCrowded()
	if (f.WithMedia || withoutReplies) && s.rows.UsesIndexes() {
		list := schema.PublicList(schema.OwnThreads, remote)
		if f.WithMedia {
			list = schema.PublicList(schema.WithMedia, remote)
		}
		entries, err := paging.ScanPrefix(ctx, s.rows, list, u.after, u.older, u.limit, least)
		return schema.Lasts(entries), err
	}
	r := store.IndexRange{Family: schema.FamilyPost, After: u.after, Reverse: u.older, Limit: u.limit, Public: true, KeysOnly: true}
	if remote {
		if r.Family, r.Public = schema.FamilyRemotePublic, false; r.After != "" {
			r.After = schema.RemotePublic(r.After).Sort
		}
	}
	entries, coverage, err := s.rows.ScanIndex(ctx, r)
	if err != nil {
		return nil, fmt.Errorf("read public posts: %w", err)
	}
	least.Lower(coverage)
	for _, e := range entries {
		ids = append(ids, schema.First(e.Key))
	}
	return ids, nil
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
		return func(ctx context.Context, u *union) error { return s.home(ctx, who, f, u) }, nil
	}
	members, err := s.members(ctx, who.User, f.List)
	return func(ctx context.Context, u *union) error { return s.mergeAuthors(ctx, u, members) }, err
}

// page returns a page of the posts whose ids fill adds to a union.
func (s *Service) page(ctx context.Context, viewer social.Identity, f social.PostFilter, pageReq social.PageRequest, depth watermark.Depth, fill entries) (social.Page[*social.Post], error) {
	f.Unmuted = true
	f, err := s.posts.Filter(ctx, f)
	if err != nil {
		return social.Page[*social.Post]{}, err
	}
	narrowing := s.newNarrowing(ctx, viewer, f)
	selected := &selection{s: s, viewer: viewer, filter: f}
	page, err := paging.Timeline[*social.Post]{
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			u := union{after: after, older: older, limit: limit, narrowing: narrowing, isShown: true}
			if err := fill(ctx, &u); err != nil {
				return nil, err
			}
			s.prefetchPosts(ctx, &u)
			return u.ids, nil
		},
		Load: func(ctx context.Context, ids []string) ([]*social.Post, error) {
			posts, err := selected.load(ctx, ids)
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
		Hidden:  func(post *social.Post) bool { return post == nil },
		Skipped: narrowing.skip,
		Since:   f.Since, Until: f.Until,
		Polled: paging.Polled{Watermarks: s.watermarks, Depth: depth, Reader: viewer.User, PartitionOf: s.partitionOf},
	}.Page(ctx, pageReq)
	return page, cmp.Or(selected.ownErr, err)
}
