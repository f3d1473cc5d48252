package graph

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// MaxCount caps the follower and following counts: larger numbers are returned as MaxCount.
const MaxCount = 1_000_000

// counted holds cached counts and the time when they were computed.
type counted struct {
	social.RelationCounts
	hidden   int // rows of suspended accounts
	at       time.Time
	reported schema.AccountTotals // of a remote account
}

func (counted) size() int { return 96 }

// cheap reports whether the counts are quick to recompute.
func (c counted) cheap() bool { return c.Following+c.Followers+c.Friends+c.hidden <= cheapCount }

// Counts up to cheapCount are always current. Larger ones, which few accounts have, may
// be up to costLife old: counting takes about 160 ns per row, so 16 ms for an account
// with 100,000 followers.
const (
	cheapCount = 5000
	costLife   = 10 * time.Second
)

// Counts returns the numbers of followers, accounts followed and friends of a user, without
// suspended accounts. Those of a remote account are at least what its server has reported.
func (s *Service) Counts(ctx context.Context, user string) (social.RelationCounts, error) {
	c, err := s.counts.Get(ctx, user)
	c.Followers, c.Following = max(c.Followers, c.reported.Followers.Now(c.Followers)), max(c.Following, c.reported.Following)
	return c.RelationCounts, err
}

// tolerates reports whether counts that may have changed are recent enough for a request.
func (s *Service) tolerates(ctx context.Context, c counted, _ bool) bool {
	return !c.cheap() && store.RequestOf(ctx).AllowsStale() && s.now().Sub(c.at) < costLife
}

func (s *Service) count(ctx context.Context, user string) (counted, error) {
	c := counted{at: s.now()}
	ranges := []store.Range{
		schema.Of(schema.FamilyFollowing, user, "", false, MaxCount), schema.Of(schema.FamilyFollower, user, "", false, MaxCount),
		schema.Of(schema.FamilyDiscounted, user, "", false, 1),
	}
	rows, err := s.rows.CountMany(ctx, ranges)
	var discounts []store.Key
	if err == nil && rows[2] > 0 {
		discounts, err = lookup.Discounts(ctx, s.rows, user)
	}
	if err != nil {
		return c, fmt.Errorf("count relations of %s: %w", user, err)
	}
	suspended := map[string]bool{}
	for _, k := range discounts {
		suspended[schema.Other(k)] = true
		for i, r := range ranges {
			if r.Family == k.Family && rows[i] > 0 && rows[i] < MaxCount {
				rows[i]--
			}
		}
	}
	c.Following, c.Followers, c.hidden = rows[0], rows[1], len(discounts)
	if c.Friends, err = s.countFriends(ctx, user, c.RelationCounts, suspended); err != nil || !social.IsRemote(user) {
		return c, err
	}
	c.reported, _, err = s.reported(ctx, user)
	return c, err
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
	here, err := consistency.Latest(ctx, func(ctx context.Context) (counted, error) { return s.count(ctx, user) })
	if err != nil {
		return err
	}
	return txn.Run(ctx, user, func(tx context.Context) error {
		old, asked, err := s.reported(tx, user)
		next := schema.AccountTotals{
			Followers: old.Followers.Next(followers, here.Followers), Following: *cmp.Or(following, &old.Following), Posts: *cmp.Or(posts, &old.Posts),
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

// MaxFriendsScanned is the maximum number of rows scanned to count friends.
const MaxFriendsScanned = 10_000

// countFriends scans the accounts that the user follows or the user's followers,
// whichever are fewer, and those with which the user agreed to be friends.
func (s *Service) countFriends(ctx context.Context, user string, c social.RelationCounts, suspended map[string]bool) (int, error) {
	r := friends
	if c.Followers < c.Following {
		r.families = []store.Family{schema.FamilyFollower, schema.FamilyAgreed}
	}
	n := 0
	for after, scanned := "", 0; scanned < MaxFriendsScanned; {
		ids, err := s.candidates(ctx, user, r, after, false, friendsPage)
		if err != nil {
			return n, err
		}
		among, err := s.among(ctx, user, r, ids)
		if err != nil {
			return n, err
		}
		for _, id := range among {
			if !suspended[id] {
				n++
			}
		}
		if len(ids) < friendsPage {
			break
		}
		after, scanned = ids[len(ids)-1], scanned+len(ids)
	}
	return n, nil
}

// friendsPage is the number of rows examined at a time.
const friendsPage = 500
