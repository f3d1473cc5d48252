package posts

import (
	"context"
	"fmt"
	"math"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The lists of schema.FamilyAuthorLists only spare a page the posts that it cannot show. Select still decides on each.

// allTopics together have every post once.
var allTopics = []schema.Topic{schema.OwnThreads, schema.Reposts, schema.Replies}

// Tolerance returns how many posts of an author a page leaves out before it turns to Lists. A reply counts as no reply for a
// viewer who may not see its parent, which no list can know. So such posts are skipped only among many replies.
func (s *Service) Tolerance(f social.PostFilter) int {
	switch {
	case !s.rows.UsesIndexes():
		return math.MaxInt32
	case f.Replies != nil && !*f.Replies:
		return social.MaxPage
	}
	return social.DefaultPage
}

// Lists returns the names of the lists that have all posts of an author that Select may return. If f has a
// policy for replies, answerable returns the slots of all accounts to which it may allow them.
func (s *Service) Lists(ctx context.Context, viewer social.Identity, author string, f social.PostFilter, answerable func() ([]store.Slot, error)) (lists []string, _ error) {
	if isLeftOut, err := s.leavesOut(ctx, viewer, author, f); isLeftOut || unlessUnavailable(err) != nil {
		return nil, err
	}
	return s.openLists(ctx, viewer, author, f, answerable)
}

// openLists is Lists for an author who is not left out as a whole. It reads only the viewer's rows.
func (s *Service) openLists(
	ctx context.Context, viewer social.Identity, author string, f social.PostFilter,
	answerable func() ([]store.Slot, error),
) (lists []string, _ error) {
	if f.Followed || f.Context == social.InHome {
		hidden, err := s.withRow(ctx, []string{author}, func(id string) store.Key { return schema.HiddenReposts(viewer.User, id) })
		if f.NoReposts = f.NoReposts || hidden[author]; err != nil {
			return nil, err
		}
	}
	topics := topicsFor(f)
	if at := slices.Index(topics, schema.Replies); at >= 0 && author != viewer.User {
		policy, err := s.repliesPolicy(ctx, viewer, f)
		var slots []store.Slot
		if err == nil && policy != social.RepliesAll {
			topics = slices.Delete(topics, at, at+1)
			slots, err = answerable()
		}
		if err != nil {
			return nil, err
		}
		for _, slot := range slots {
			lists = append(lists, schema.Answering(slot))
		}
	}
	if !viewer.Anonymous() {
		lists = append(lists, schema.AddressedTo(viewer.User))
	}
	return append(lists, listsFor(topics, s.reachesFor(ctx, viewer, author, f)...)...), nil
}

// leavesOut reports whether a page has no post of an author, except those that a followed hashtag adds.
func (s *Service) leavesOut(ctx context.Context, viewer social.Identity, author string, f social.PostFilter) (bool, error) {
	switch {
	case f.Author != "" && f.Author != author, f.Local && social.IsRemote(author), f.Remote && !social.IsRemote(author):
		return true, nil
	case author == viewer.User || viewer.Reviewing:
		return false, nil
	}
	isHidden, err := s.hidesAuthor(ctx, viewer, author)
	var muted, exclusive map[string]bool
	if err == nil && f.Unmuted && s.relations != nil {
		muted, err = s.relations.Muted(ctx, viewer.User, []string{author})
	}
	if err == nil && f.Followed {
		exclusive, err = s.exclusiveMembers(ctx, viewer.User)
	}
	return err == nil && (isHidden || muted[author] || exclusive[author]), err
}

// hidesAuthor reports whether moderators or a block hide all posts of an author from the viewer.
func (s *Service) hidesAuthor(ctx context.Context, viewer social.Identity, author string) (bool, error) {
	hidden, err := s.Withheld(ctx, viewer, []string{author})
	if err == nil && !hidden[author] && s.relations != nil {
		hidden, err = s.relations.Blocked(ctx, viewer.User, []string{author})
	}
	return hidden[author], err
}

func topicsFor(f social.PostFilter) (topics []schema.Topic) {
	switch {
	case f.Tag != "":
		topics = []schema.Topic{schema.WithTag(f.Tag)}
	case f.WithMedia:
		topics = []schema.Topic{schema.WithMedia}
	case f.SelfReplies || f.Replies != nil && !*f.Replies:
		topics = []schema.Topic{schema.OwnThreads}
	default:
		topics = []schema.Topic{schema.OwnThreads, schema.Replies}
	}
	if !f.NoReposts && !f.WithMedia && (f.Replies == nil || !*f.Replies) {
		topics = append(topics, schema.Reposts)
	}
	return topics
}

func (s *Service) reachesFor(ctx context.Context, viewer social.Identity, author string, f social.PostFilter) []schema.Reach {
	reaches := []schema.Reach{schema.ForAll}
	if viewer.IsLocal() {
		reaches = append(reaches, schema.ForMembers)
	}
	if viewer.Anonymous() {
		return reaches
	}
	follows, err := s.withRow(ctx, []string{author}, func(id string) store.Key { return schema.Following(viewer.User, id) })
	if author == viewer.User || follows[author] || err != nil { // Select reports the error, if it matters
		reaches = append(reaches, schema.ForFollowers)
	}
	if author == viewer.User && !f.NoDirect {
		reaches = append(reaches, schema.ForAuthor)
	}
	return reaches
}

func listsFor(topics []schema.Topic, reaches ...schema.Reach) (lists []string) {
	for _, t := range topics {
		for _, r := range reaches {
			lists = append(lists, t.For(r))
		}
	}
	return lists
}

// scanLists is paging.Timeline.Scan for the union of some lists of an author.
func (s *Service) scanLists(ctx context.Context, author string, lists []string, after string, older bool, limit int) ([]string, error) {
	if len(lists) == 0 {
		return nil, nil
	}
	ranges := rangesOfLists(author, lists, after, older, limit)
	s.prefetchLists(ctx, ranges)
	found, err := s.rows.ScanMany(ctx, ranges...)
	if err != nil {
		return nil, fmt.Errorf("list posts of %s: %w", author, err)
	}
	ids := schema.Lasts(slices.Concat(found...))
	if slices.Sort(ids); older {
		slices.Reverse(ids)
	}
	ids = slices.Compact(ids)
	return ids[:min(len(ids), limit)], nil
}

func rangesOfLists(author string, lists []string, after string, older bool, limit int) []store.Range {
	ranges := make([]store.Range, len(lists))
	for i, list := range lists {
		ranges[i] = schema.Sublist(schema.FamilyAuthorLists, author, list, after, older, limit)
	}
	return ranges
}

// isSelective reports whether a page of an author's posts should read Lists from the start.
func (s *Service) isSelective(f social.PostFilter) bool {
	return s.rows.UsesIndexes() && (f.Tag != "" || f.WithMedia || f.SelfReplies || f.NoReposts && f.Replies == nil)
}

// pageBy returns a page of an author's posts. Unless f is selective, it begins with the list of all, which is one scan and usually cached.
func (s *Service) pageBy(ctx context.Context, viewer social.Identity, author string, f social.PostFilter, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	tolerance := s.Tolerance(f)
	if s.isSelective(f) {
		tolerance = 0
	}
	page := s.timelineOf(viewer, schema.FamilyAuthorPost, author, f)
	scanAll := page.Scan
	page.Scan = func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
		if tolerance > 0 {
			s.prefetch(ctx, store.ExpandedRead(schema.Of(schema.FamilyAuthorPost, author, after, older, limit)))
			return scanAll(ctx, after, older, limit)
		}
		lists, err := s.Lists(ctx, viewer, author, f, nil)
		if err != nil {
			return nil, err
		}
		return s.scanLists(ctx, author, lists, after, older, limit)
	}
	page.Skipped = func(string) { tolerance-- }
	page.Polled = paging.Polled{Watermarks: s.watermarks, Reader: viewer.User, PartitionOf: s.partitionOf}
	return page.Page(ctx, pageReq)
}
