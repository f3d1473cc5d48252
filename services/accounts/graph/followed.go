package graph

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// followed holds the accounts that a reader follows: all of them, or none if there are
// too many to cache.
type followed struct {
	ids  idSet
	many bool
}

// maxFollowed is the maximum number of follows cached per reader.
const maxFollowed = 2000

func (f followed) size() int { return len(f.ids) }

// Follows returns the authors whom the reader follows. It costs as much as Blocked.
func (s *Service) Follows(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	if reader == "" || len(authors) == 0 {
		return nil, nil
	}
	f, err := s.cachedFollowed(ctx, reader)
	if err != nil {
		return nil, err
	}
	if f.many {
		return s.lookUpFollowed(ctx, reader, authors)
	}
	return f.ids.among(authors), nil
}

// Followed returns up to limit accounts that the reader follows, those with the oldest
// accounts first. An empty reader follows nobody.
func (s *Service) Followed(ctx context.Context, reader string, limit int) ([]string, error) {
	if reader == "" {
		return nil, nil
	}
	f, err := s.cachedFollowed(ctx, reader)
	if err != nil {
		return nil, err
	}
	if !f.many {
		return f.ids.all()[:min(f.ids.len(), limit)], nil
	}
	var ids []string
	for after := ""; len(ids) < limit; after = ids[len(ids)-1] {
		want := min(limit-len(ids), maxFollowed)
		entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyFollowing, reader, after, false, want))
		if err != nil {
			return nil, fmt.Errorf("read follows of %s: %w", reader, err)
		}
		if ids = append(ids, schema.Others(entries)...); len(entries) < want {
			break
		}
	}
	return ids, nil
}

// cachedFollowed returns a reader's follows, or sets many if they cannot be cached.
func (s *Service) cachedFollowed(ctx context.Context, reader string) (followed, error) {
	if !s.cache.Tracks(ctx, reader) {
		return followed{many: true}, nil
	}
	return s.followed.Get(ctx, reader)
}

func (s *Service) readFollowed(ctx context.Context, reader string) (followed, error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyFollowing, reader, "", false, maxFollowed+1))
	if err != nil {
		return followed{}, fmt.Errorf("read follows of %s: %w", reader, err)
	}
	if len(entries) > maxFollowed {
		return followed{many: true}, nil
	}
	return followed{ids: newIDSet(schema.Others(entries))}, nil
}

// lookUpFollowed looks up only the given authors in the reader's slot.
func (s *Service) lookUpFollowed(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	keys := make([]store.Key, len(authors))
	for i, author := range authors {
		keys[i] = schema.Following(reader, author)
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read follows of %s: %w", reader, err)
	}
	found := map[string]bool{}
	for i, row := range rows {
		found[authors[i]] = row.Exists()
	}
	return found, nil
}
