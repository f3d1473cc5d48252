package users

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// reclaimPage is the number of accounts that LostClaims reads at once.
	reclaimPage = 5000
	// formerPage is the number of accounts whose former names it reads at once.
	formerPage = 100
)

// LostClaims returns the mutations that give the remaining members their usernames and former names back, where the
// claims were in lost partitions. It fails unless all other partitions answer.
func (s *Service) LostClaims(ctx context.Context, lost int, isLost func(store.Slot) bool) ([]store.Mutation, error) {
	claims := map[string]store.Mutation{} // by name
	members := store.IndexRange{Family: schema.FamilyUser, After: social.RemotePrefix, Reverse: true, Limit: reclaimPage}
	for {
		entries, coverage, err := s.rows.ScanIndex(ctx, members)
		switch {
		case lost == coverage.Asked: // no account remains
			return nil, nil
		case err != nil:
			return nil, fmt.Errorf("list members: %w", err)
		case coverage.Answered+lost < coverage.Asked:
			return nil, fmt.Errorf("list members: %w", store.ErrUnavailable)
		}
		for _, e := range entries {
			u, err := schema.DecodeUser(e.Key.Sort, e.Row)
			if name := schema.Name(u.Name()); err == nil && isLost(name.Slot) { // one that is malformed has no name
				claims[name.Sort] = store.Mutation{Key: name, Op: store.Put, Value: []byte(u.ID)}
			}
		}
		former, err := s.formerNamesOf(ctx, entries)
		if err != nil {
			return nil, err
		}
		for _, e := range former {
			// An account may have lost the name after a split. So this claim yields to any other, and ends none.
			name, user := schema.Name(schema.Other(e.Key)), schema.First(e.Key)
			if _, isClaimed := claims[name.Sort]; !isClaimed && isLost(name.Slot) {
				claims[name.Sort] = store.Mutation{Key: name, Op: store.Put, Value: []byte(user), Ends: []causal.Dot{}}
			}
		}
		if len(entries) < reclaimPage {
			return slices.Collect(maps.Values(claims)), nil
		}
		members.After = entries[len(entries)-1].Key.Sort
	}
}

// formerNamesOf returns the rows of the former names of some accounts.
func (s *Service) formerNamesOf(ctx context.Context, accounts []store.Entry) (all []store.Entry, _ error) {
	for some := range slices.Chunk(accounts, formerPage) {
		ranges := make([]store.Range, len(some))
		for i, e := range some {
			ranges[i] = formerNames(e.Key.Sort)
		}
		found, err := s.rows.ScanMany(ctx, ranges...)
		if err != nil {
			return nil, fmt.Errorf("list former names: %w", err)
		}
		all = append(all, slices.Concat(found...)...)
	}
	return all, nil
}
