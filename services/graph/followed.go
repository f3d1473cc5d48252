package graph

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// followed holds the accounts that a reader follows: all of them, or none if there are
// too many to cache.
type followed struct {
	ids  map[string]struct{}
	many bool
}

// maxFollowed is the maximum number of follows cached per reader.
const maxFollowed = 2000

func weighFollowed(_ string, f followed) uint32 {
	return uint32(entryOverhead + accountBytes*len(f.ids))
}

// Follows returns the authors whom the reader follows. It costs as much as Blocked.
func (s *Service) Follows(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	if reader == "" || len(authors) == 0 {
		return nil, nil
	}
	f := followed{many: true}
	if s.caches(ctx, reader) {
		var err error
		if f, err = s.allFollowed(ctx, reader); err != nil {
			return nil, err
		}
	}
	if f.many {
		return s.lookUpFollowed(ctx, reader, authors)
	}
	found := make(map[string]bool, len(authors))
	for _, author := range authors {
		if _, follows := f.ids[author]; follows {
			found[author] = true
		}
	}
	return found, nil
}

// Followed returns up to limit accounts that the reader follows, those with the oldest
// accounts first. An empty reader follows nobody.
func (s *Service) Followed(ctx context.Context, reader string, limit int) ([]string, error) {
	if reader == "" {
		return nil, nil
	}
	if s.caches(ctx, reader) {
		f, err := s.allFollowed(ctx, reader)
		if err != nil {
			return nil, err
		}
		if !f.many {
			ids := slices.Sorted(maps.Keys(f.ids))
			return ids[:min(len(ids), limit)], nil
		}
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

func (s *Service) allFollowed(ctx context.Context, reader string) (followed, error) {
	if f, ok := s.followed.Get(reader); ok {
		return f, nil
	}
	drops := s.followed.Drops(reader)
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyFollowing, reader, "", false, maxFollowed+1))
	if err != nil {
		return followed{}, fmt.Errorf("read follows of %s: %w", reader, err)
	}
	f := followed{many: len(entries) > maxFollowed}
	if !f.many {
		f.ids = make(map[string]struct{}, len(entries))
		for _, id := range schema.Others(entries) {
			f.ids[id] = struct{}{}
		}
	}
	s.followed.Put(reader, f, drops)
	return f, nil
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
