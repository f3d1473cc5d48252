package graph

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// kind is a reason why a reader does not see an author's posts. It is recorded in rows of
// the reader's slot that name the author.
type kind uint8

const (
	blocks            kind = iota // one of the two blocks the other
	mutes                         // the reader mutes the author
	notificationMutes             // the reader mutes the author, including notifications
)

// spares reports whether a row with these options does not hide its author. Blocks have no options.
func (k kind) spares(o social.MuteOptions, now time.Time) bool {
	return o.Expired(now) || k == notificationMutes && o.KeepNotifications
}

// keys returns the keys of the rows that may hide an author from a reader.
func (k kind) keys(reader, author string) []store.Key {
	if k != blocks {
		return []store.Key{schema.Mute(reader, author)}
	}
	return []store.Key{schema.Block(reader, author), schema.BlockedBy(reader, author)}
}

// hiddenSet holds the accounts hidden from a reader: all of them, or none if there
// are too many to cache.
type hiddenSet struct {
	blocks, mutes idSet
	limited       map[string]social.MuteOptions // the mutes that have options; these are checked at each use
	many          bool
}

// among returns those of ids that are hidden for a reason.
func (b hiddenSet) among(ids []string, k kind, now func() time.Time) map[string]bool {
	if k == blocks {
		return b.blocks.among(ids)
	}
	found := b.mutes.among(ids)
	for id := range found {
		if k.spares(b.limited[id], now()) {
			delete(found, id)
		}
	}
	return found
}

// maxHidden is the maximum number of rows per family that are cached for a reader. Few readers have
// more, but one may be blocked by thousands.
const maxHidden = 500

func (b hiddenSet) size() int { return len(b.blocks) + len(b.mutes) + 128*len(b.limited) }

// Blocked returns the authors hidden from the reader by a block in either direction, of an account or a domain.
//
// Among members it makes at most one call to the store, like Muted, however many authors there are, and
// none if this node owns the reader's slot and the reader is cached. An empty reader sees
// everybody.
func (s *Service) Blocked(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	blocked, err := s.named(ctx, reader, authors, blocks)
	if err != nil {
		return blocked, err
	}
	separated, err := s.separatedByDomain(ctx, reader, authors)
	if blocked == nil && len(separated) > 0 {
		blocked = map[string]bool{}
	}
	for _, id := range separated {
		blocked[id] = true
	}
	return blocked, err
}

// Muted returns the authors whom the reader mutes.
func (s *Service) Muted(ctx context.Context, reader string, authors []string) (map[string]bool, error) {
	return s.named(ctx, reader, authors, mutes)
}

// MutedNotifications returns the accounts whose notifications the reader mutes.
func (s *Service) MutedNotifications(ctx context.Context, reader string, accounts []string) (map[string]bool, error) {
	return s.named(ctx, reader, accounts, notificationMutes)
}

// Hidden returns the accounts hidden from the reader by a block in either direction and, if muted
// is set, those that the reader mutes. It returns none if there are very many: use Blocked and
// Muted to check individual accounts.
func (s *Service) Hidden(ctx context.Context, reader string, muted bool) ([]string, error) {
	if reader == "" {
		return nil, nil
	}
	b, err := s.hidden.Get(ctx, reader)
	if err != nil || b.many {
		return nil, err
	}
	if muted {
		return sortedUnion(b.blocks.all(), slices.DeleteFunc(b.mutes.all(), func(id string) bool { return b.limited[id].Expired(s.now()) })), nil
	}
	return b.blocks.all(), nil
}

func sortedUnion(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(append(a, b...))))
}

// named returns the authors that the reader's rows of a kind name.
func (s *Service) named(ctx context.Context, reader string, authors []string, k kind) (map[string]bool, error) {
	if reader == "" || len(authors) == 0 {
		return nil, nil
	}
	if s.cache.Tracks(ctx, reader) {
		if b, err := s.hidden.Get(ctx, reader); err != nil || !b.many {
			return b.among(authors, k, s.now), err
		}
	}
	return s.lookUpHidden(ctx, reader, authors, k)
}

// readHidden reads all accounts that are hidden from a reader.
func (s *Service) readHidden(ctx context.Context, reader string) (b hiddenSet, _ error) {
	of := func(family store.Family) store.Range { return schema.Of(family, reader, "", false, maxHidden+1) }
	found, err := s.rows.ScanMany(ctx, of(schema.FamilyBlock), of(schema.FamilyBlockedBy), of(schema.FamilyMute))
	if err != nil {
		return b, fmt.Errorf("read blocks of %s: %w", reader, err)
	}
	if b.many = max(len(found[0]), len(found[1]), len(found[2])) > maxHidden; b.many {
		return b, nil
	}
	b.blocks = newIDSet(sortedUnion(schema.Others(found[0]), schema.Others(found[1])))
	b.mutes = newIDSet(schema.Others(found[2]))
	for _, e := range found[2] {
		if o := schema.MuteOptions(e.Row); o != (social.MuteOptions{}) {
			if b.limited == nil {
				b.limited = map[string]social.MuteOptions{}
			}
			b.limited[strings.Clone(schema.Other(e.Key))] = o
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
		if row.Exists() && !k.spares(schema.MuteOptions(row), s.now()) {
			found[authors[i*len(authors)/len(keys)]] = true
		}
	}
	return found, nil
}
