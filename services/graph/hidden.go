package graph

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// kind is a reason why a reader does not see an author's posts. It is recorded in rows of
// the reader's slot that name the author.
type kind uint8

const (
	blocks kind = iota // one of the two blocks the other
	mutes              // the reader mutes the author
	kinds
)

// keys returns the keys of the rows that may hide an author from a reader.
func (k kind) keys(reader, author string) []store.Key {
	if k == mutes {
		return []store.Key{schema.Mute(reader, author)}
	}
	return []store.Key{schema.Block(reader, author), schema.BlockedBy(reader, author)}
}

// hiddenSet holds the accounts hidden from a reader, by kind: all of them, or none if there
// are too many to cache.
type hiddenSet struct {
	ids  [kinds]map[string]struct{}
	many bool
}

// maxHidden is the maximum number of rows per family that are cached for a reader. Few readers have
// more, but one may be blocked by thousands.
const maxHidden = 500

// entryOverhead and accountBytes estimate the size of a cache entry and of each account
// in it.
const (
	entryOverhead = 192
	accountBytes  = 64
)

func weighHidden(_ string, b hiddenSet) uint32 {
	return uint32(entryOverhead + accountBytes*(len(b.ids[blocks])+len(b.ids[mutes])))
}

// Blocked returns the authors hidden from the reader by a block in either direction.
//
// Like Muted, it makes at most one call to the store, however many authors there are, and
// none if this node owns the reader's slot and the reader is cached. An empty reader sees
// everybody.
func (s *Service) Blocked(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	return s.named(ctx, reader, authors, blocks)
}

// Muted returns the authors whom the reader mutes.
func (s *Service) Muted(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	return s.named(ctx, reader, authors, mutes)
}

// Hidden returns the accounts hidden from the reader by a block in either direction and, if muted
// is set, those that the reader mutes. It returns none if there are very many: use Blocked and
// Muted to check individual accounts.
func (s *Service) Hidden(ctx context.Context, reader string, muted bool) ([]string, error) {
	if reader == "" {
		return nil, nil
	}
	b, err := s.hidden(ctx, reader)
	if err != nil || b.many {
		return nil, err
	}
	ids := maps.Clone(b.ids[blocks])
	if muted {
		maps.Copy(ids, b.ids[mutes])
	}
	return slices.Sorted(maps.Keys(ids)), nil
}

// hidden returns all accounts that are hidden from a reader, from the cache if this node receives
// invalidations for them.
func (s *Service) hidden(ctx context.Context, reader string) (hiddenSet, error) {
	if !s.caches(ctx, reader) {
		return s.allHidden(ctx, reader)
	}
	if b, ok := s.hiddenCache.Get(reader); ok {
		return b, nil
	}
	drops := s.hiddenCache.Drops(reader)
	b, err := s.allHidden(ctx, reader)
	if err == nil {
		s.hiddenCache.Put(reader, b, drops)
	}
	return b, err
}

// named returns the authors that the reader's rows of a kind name.
func (s *Service) named(ctx context.Context, reader string, authors []string, k kind) (map[string]bool, error) {
	if reader == "" || len(authors) == 0 {
		return nil, nil
	}
	if !s.caches(ctx, reader) {
		return s.lookUpHidden(ctx, reader, authors, k)
	}
	b, err := s.hidden(ctx, reader)
	if err != nil {
		return nil, err
	}
	if b.many {
		return s.lookUpHidden(ctx, reader, authors, k)
	}
	if len(b.ids[k]) == 0 {
		return nil, nil
	}
	found := map[string]bool{}
	for _, author := range authors {
		if _, ok := b.ids[k][author]; ok {
			found[author] = true
		}
	}
	return found, nil
}

// allHidden reads all accounts that are hidden from a reader.
func (s *Service) allHidden(ctx context.Context, reader string) (hiddenSet, error) {
	of := func(family store.Family) store.Range { return schema.Of(family, reader, "", false, maxHidden+1) }
	found, err := schema.ScanEach(ctx, s.rows, of(schema.FamilyBlock), of(schema.FamilyBlockedBy), of(schema.FamilyMute))
	if err != nil {
		return hiddenSet{}, fmt.Errorf("read blocks of %s: %w", reader, err)
	}
	b := hiddenSet{ids: [kinds]map[string]struct{}{{}, {}}}
	for i, k := range [...]kind{blocks, blocks, mutes} {
		if len(found[i]) > maxHidden {
			return hiddenSet{many: true}, nil
		}
		for _, id := range schema.Others(found[i]) {
			b.ids[k][id] = struct{}{}
		}
	}
	return b, nil
}

// lookUpHidden looks up only the given authors in the reader's slot.
func (s *Service) lookUpHidden(ctx context.Context, reader string, authors []string, k kind) (map[string]bool, error) {
	var keys []store.Key
	for _, author := range authors {
		keys = append(keys, k.keys(reader, author)...)
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read blocks of %s: %w", reader, err)
	}
	found := map[string]bool{}
	for i, row := range rows {
		if row.Exists() {
			found[authors[i*len(authors)/len(keys)]] = true
		}
	}
	return found, nil
}
