package users

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// reclaimPage is the number of accounts that LostClaims reads at once.
const reclaimPage = 5000

// LostClaims returns the mutations that give the remaining members their usernames back, where the claims were in
// lost partitions. It fails unless all other partitions answer.
func (s *Service) LostClaims(ctx context.Context, lost int, isLost func(store.Slot) bool) ([]store.Mutation, error) {
	var claims []store.Mutation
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
				claims = append(claims, store.Mutation{Key: name, Op: store.Put, Value: []byte(u.ID)})
			}
		}
		if len(entries) < reclaimPage {
			return claims, nil
		}
		members.After = entries[len(entries)-1].Key.Sort
	}
}
