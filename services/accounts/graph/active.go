package graph

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits on the search for active members: public posts examined, and their authors.
const (
	activePosts   = 300
	activeMembers = 40
)

// suggestActive returns up to limit active members as suggestions for a user, without those that
// are ranked already. If a cursor's candidate is one of them, it continues after that one.
func (s *Service) suggestActive(ctx context.Context, user string, ranked []candidate, after candidate, limit int) ([]social.Suggestion, error) {
	ids, err := s.active(ctx)
	if err != nil {
		return nil, err
	}
	if after.id != "" && after.count == 0 {
		at := slices.Index(ids, after.id)
		if at < 0 { // starting again could repeat for ever
			return nil, nil
		}
		ids = ids[at+1:]
	}
	var rest []candidate
	for _, id := range ids {
		if id != user && !slices.ContainsFunc(ranked, func(c candidate) bool { return c.id == id }) {
			rest = append(rest, candidate{id: id})
		}
	}
	return s.fill(ctx, user, true, rest, limit)
}

// active returns the authors of the latest public posts, most followed and then oldest first. So posting
// a lot does not put a new account at the top.
func (s *Service) active(ctx context.Context) ([]string, error) {
	ids, err := s.latestAuthors(ctx)
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	counts, err := s.CountsOf(ctx, ids)
	if err != nil {
		return nil, err
	}
	followers := make(map[string]int, len(ids))
	for i, id := range ids {
		followers[id] = counts[i].Followers
	}
	slices.SortFunc(ids, func(a, b string) int { return cmp.Or(cmp.Compare(followers[b], followers[a]), cmp.Compare(a, b)) })
	return ids, nil
}

// latestAuthors returns members who have recently posted in public, each once.
func (s *Service) latestAuthors(ctx context.Context) (authors []string, _ error) {
	posts, _, err := s.rows.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyPost, Reverse: true, Limit: activePosts, Public: true, KeysOnly: true})
	if err != nil {
		return nil, fmt.Errorf("list public posts: %w", err)
	}
	if len(posts) == 0 {
		return nil, nil
	}
	// Only the row names a post's author: the key has a slot, which accounts may share.
	keys := make([]store.Key, len(posts))
	for i, e := range posts {
		keys[i] = schema.Post(schema.First(e.Key))
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read public posts: %w", err)
	}
	for i, row := range rows {
		p, err := schema.DecodePost(schema.First(keys[i]), row)
		isPublic := err == nil && row.Exists() && p.Visibility == social.Public
		if isPublic && len(authors) < activeMembers && !slices.Contains(authors, p.Author) {
			authors = append(authors, p.Author)
		}
	}
	return authors, nil
}
