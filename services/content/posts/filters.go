package posts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// viewerFilters holds a viewer's filters and muted threads.
type viewerFilters struct {
	user    string
	filters []compiledFilter
	threads map[string]time.Time // when each was muted
	bySlot  map[uint16][]string  // the same threads
}

// compiledFilter is a filter that is prepared for matching.
type compiledFilter struct {
	social.ContentFilter
	keywords text.Keywords
}

func (sc viewerFilters) size() int {
	entries := len(sc.threads)
	for _, f := range sc.filters {
		entries += 2 + 2*len(f.Keywords) + len(f.Posts)
	}
	return 200 * entries
}

// filtersOf returns a viewer's filters and muted threads. The viewer's account records whether there are any, so
// most viewers need no extra read.
func (s *Service) filtersOf(ctx context.Context, viewer social.Identity) (viewerFilters, error) {
	if viewer.Anonymous() {
		return viewerFilters{}, nil
	}
	self, err := s.self(ctx, viewer)
	if err != nil {
		return viewerFilters{}, err
	}
	return s.filtersFor(ctx, viewer, self)
}

// filtersFor is filtersOf for a caller that has read the viewer's account.
func (s *Service) filtersFor(ctx context.Context, viewer social.Identity, self account) (viewerFilters, error) {
	if !self.filters {
		return viewerFilters{}, nil
	}
	return s.filters.Get(ctx, viewer.User)
}

func (s *Service) readFilters(ctx context.Context, user string) (viewerFilters, error) {
	found := viewerFilters{user: user, threads: map[string]time.Time{}, bySlot: map[uint16][]string{}}
	stored, err := lookup.Filters(ctx, s.rows, user)
	if err != nil {
		return found, err
	}
	for _, f := range stored.All {
		prepared := compiledFilter{ContentFilter: f}
		for _, k := range f.Keywords {
			prepared.keywords.Add(k.Keyword, k.WholeWord)
		}
		found.filters = append(found.filters, prepared)
	}
	muted, err := s.rows.Scan(ctx, schema.Of(schema.FamilyMutedThread, user, "", true, social.MaxMutedThreads))
	if err != nil {
		return found, fmt.Errorf("read muted threads of %s: %w", user, err)
	}
	for _, e := range muted {
		first, _ := e.Row.First()
		thread := schema.Other(e.Key)
		slot, _ := social.SlotOf(thread)
		found.threads[thread], found.bySlot[slot] = first.Time.Time(), append(found.bySlot[slot], thread)
	}
	return found, nil
}

// active returns the filters that are in effect in a context.
func (sc viewerFilters) active(in social.FilterContext, now time.Time) []compiledFilter {
	return slices.DeleteFunc(slices.Clone(sc.filters), func(f compiledFilter) bool { return !f.Applies(in, now) })
}

// contextOf returns the context of the list that f selects, "" if no filter hides posts from it.
func contextOf(f social.PostFilter) social.FilterContext {
	switch {
	case f.Context != "" || !f.Unmuted:
		return f.Context
	case f.Followed:
		return social.InHome
	}
	return social.InPublic
}

// matches returns the filters that match a post, or the post that it quotes. Keywords do not match
// the viewer's own posts.
func matches(filters []compiledFilter, viewer social.Identity, post, quoted *view) (all []social.FilterMatch) {
	if len(filters) == 0 {
		return nil
	}
	var texts []string
	if post.post.Author != viewer.User {
		if texts = post.post.Texts(); quoted != nil && quoted.post.Author != viewer.User {
			texts = append(texts, quoted.post.Texts()...)
		}
	}
	content := text.NewSearchable(texts...)
	for _, f := range filters {
		m := social.FilterMatch{Filter: f.FilterRule, Keywords: f.keywords.In(content)}
		if slices.ContainsFunc(f.Posts, func(p social.FilteredPost) bool { return post.hasID(p.Post) }) {
			m.Posts = []string{post.post.ID}
		}
		if len(m.Keywords)+len(m.Posts) > 0 {
			all = append(all, m)
		}
	}
	return all
}

// hideFiltered clears the posts that one of the viewer's filters hides in a context, and records the
// context in the others.
func (s *Service) hideFiltered(ctx context.Context, viewer social.Identity, seen []resolved, in social.FilterContext) error {
	if in == "" {
		return nil
	}
	sc, err := s.filtersOf(ctx, viewer)
	if err != nil || len(sc.filters) == 0 {
		return err
	}
	quotes := make([]string, len(seen))
	for i, v := range seen {
		if seen[i].in = in; v.view != nil {
			quotes[i] = v.subject().post.Quote
		}
	}
	hiding := slices.DeleteFunc(sc.active(in, s.now()), func(f compiledFilter) bool { return f.Action != social.FilterHide })
	if len(hiding) == 0 {
		return nil
	}
	quoted, _, err := s.visible(ctx, viewer, quotes)
	if errors.Is(err, store.ErrUnavailable) {
		quoted, err = make([]*view, len(seen)), nil
	}
	if err != nil {
		return err
	}
	for i, v := range seen {
		if v.view != nil && len(matches(hiding, viewer, v.subject(), quoted[i])) > 0 {
			seen[i] = resolved{}
		}
	}
	return nil
}

// annotate records which of the viewer's filters match each post, whether its thread is muted, and
// whether the viewer has reposted it privately.
func (s *Service) annotate(ctx context.Context, viewer social.Identity, seen []resolved) error {
	if viewer.Anonymous() {
		return nil
	}
	self, err := s.self(ctx, viewer)
	if err == nil && self.reposts {
		err = s.markPrivateReposts(ctx, viewer, seen)
	}
	if err != nil {
		return err
	}
	sc, err := s.filtersFor(ctx, viewer, self)
	if err != nil || len(sc.filters)+len(sc.threads) == 0 {
		return err
	}
	subjects := make([]*view, len(seen))
	for i, v := range seen {
		subjects[i] = v.subject()
	}
	muted, err := s.mutedSince(ctx, sc, subjects)
	for i, v := range seen {
		if v.view != nil {
			seen[i].filtered, seen[i].muted = matches(sc.active(v.in, s.now()), viewer, v.subject(), v.quoted), !muted[i].IsZero()
		}
	}
	return err
}
