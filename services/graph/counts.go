package graph

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// MaxCount caps the follower and following counts: larger numbers are returned as MaxCount.
const MaxCount = 1_000_000

// counted holds cached counts and the time when they were computed.
type counted struct {
	social.RelationCounts
	hidden int // rows of suspended accounts
	at     time.Time
}

func (counted) size() int { return 64 }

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
// suspended accounts.
func (s *Service) Counts(ctx context.Context, user string) (social.RelationCounts, error) {
	c, err := s.counts.Get(ctx, user)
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
	c.Friends, err = s.countFriends(ctx, user, c.RelationCounts, suspended)
	return c, err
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
