package graph

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Counts returns the numbers of followers, accounts followed and friends of a user, without
// suspended accounts. Those of a remote account are at least what its server has reported.
func (s *Service) Counts(ctx context.Context, user string) (social.RelationCounts, error) {
	return s.counts.Get(ctx, user)
}

// CountsOf is Counts for several users.
func (s *Service) CountsOf(ctx context.Context, users []string) ([]social.RelationCounts, error) {
	return s.counts.GetMany(ctx, users)
}

func (s *Service) readCounts(ctx context.Context, users []string) ([]social.RelationCounts, error) {
	keys := make([]store.Key, 0, 2*len(users))
	for _, id := range users {
		keys = append(keys, schema.CountsOfAccount(id), schema.User(id))
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the counts of %d accounts: %w", len(users), err)
	}
	all := make([]social.RelationCounts, len(users))
	for i := range all {
		c, reported := schema.DecodeAccountCounts(rows[2*i]).RelationCounts, schema.TotalsOf[schema.AccountTotals](rows[2*i+1])
		c.Followers, c.Following = max(c.Followers, reported.Followers.Now(c.Followers)), max(c.Following, reported.Following)
		all[i] = c
	}
	return all, nil
}

// reported returns the totals that a remote account's server has reported, and whether it was ever asked.
func (s *Service) reported(ctx context.Context, user string) (schema.AccountTotals, bool, error) {
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.User(user)})
	if err != nil {
		return schema.AccountTotals{}, false, fmt.Errorf("read the totals of %s: %w", user, err)
	}
	return schema.TotalsOf[schema.AccountTotals](rows[0]), schema.IsSet(rows[0], schema.FieldTotals), nil
}

// SetReported records the numbers that a remote account's server has reported. One that is nil stays as it was.
func (s *Service) SetReported(ctx context.Context, user string, followers, following, posts *int) error {
	here, err := consistency.Latest(ctx, func(ctx context.Context) ([]crdt.Row, error) {
		return s.rows.GetMany(ctx, []store.Key{schema.CountsOfAccount(user)})
	})
	if err != nil {
		return err
	}
	return txn.Run(ctx, user, func(tx context.Context) error {
		old, asked, err := s.reported(tx, user)
		next := schema.AccountTotals{
			Followers: old.Followers.Next(followers, schema.DecodeAccountCounts(here[0]).Followers), Following: *cmp.Or(following, &old.Following), Posts: *cmp.Or(posts, &old.Posts),
		}
		if err != nil || asked && next == old {
			return err
		}
		_, err = s.rows.Write(tx, store.Write{Mutations: []store.Mutation{schema.Set(schema.User(user), schema.TotalsField(next))}})
		if err != nil && !errors.Is(err, store.ErrNotFound) { // it may have been deleted meanwhile
			return fmt.Errorf("write the totals of %s: %w", user, err)
		}
		return nil
	})
}
