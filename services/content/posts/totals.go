package posts

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Totals counts an account's posts and reposts. Direct posts are not counted.
type Totals struct {
	Open      int       // public and unlisted
	Followers int       // for followers only
	Latest    time.Time // of the newest open one; zero if there is none

	Reported int // by the server of a remote account
}

// Shown returns the number on the account's profile.
func (t Totals) Shown() int { return max(t.Open, t.Reported) }

func (Totals) size() int { return 48 }

// Totals returns the totals of an author, given by id.
func (s *Service) Totals(ctx context.Context, author string) (Totals, error) {
	return s.totals.Get(ctx, author)
}

// TotalsOf is Totals for several authors.
func (s *Service) TotalsOf(ctx context.Context, authors []string) ([]Totals, error) {
	return s.totals.GetMany(ctx, authors)
}

func (s *Service) readTotals(ctx context.Context, authors []string) ([]Totals, error) {
	var keys []store.Key
	var lists []store.Range
	var reads []store.Read
	for _, id := range authors {
		counts, newest := schema.CountsOfAccount(id), schema.NewestPostOf(id)
		keys, lists = append(keys, counts, schema.User(id)), append(lists, newest)
		reads = append(reads, store.RowRead(counts), store.RangeRead(newest))
	}
	s.prefetch(ctx, reads...)
	rows, err := s.rows.GetMany(ctx, keys)
	var newest [][]store.Entry
	if err == nil {
		newest, err = s.rows.ScanMany(ctx, lists...)
	}
	all := make([]Totals, len(authors))
	for i := 0; i < len(all) && err == nil; i++ {
		counts := schema.DecodeAccountCounts(rows[2*i])
		all[i] = Totals{counts.OpenPosts, counts.FollowersPosts, latestOpen(newest[i]), schema.TotalsOf[schema.AccountTotals](rows[2*i+1]).Posts}
		if all[i].Open > 0 && all[i].Latest.IsZero() {
			all[i].Latest, err = s.latestIn(ctx, authors[i], allTopics...)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the totals of %d accounts: %w", len(authors), err)
	}
	return all, nil
}

// latestOpen returns the time of the first of some author post rows if it is open, as it usually is.
func latestOpen(listed []store.Entry) (at time.Time) {
	if len(listed) > 0 && !schema.IsGone(listed[0].Row) {
		if audience, _ := schema.DecodeAudience(listed[0].Row); audience.Visibility.Open() {
			at = social.TimeOf(schema.Other(listed[0].Key))
		}
	}
	return at
}

// latestIn returns the time of an author's newest open post with one of some topics, or the zero time.
func (s *Service) latestIn(ctx context.Context, author string, topics ...schema.Topic) (time.Time, error) {
	ids, err := s.scanLists(ctx, author, listsFor(topics, schema.ForAll, schema.ForMembers), "", true, 1)
	if len(ids) == 0 {
		return time.Time{}, err
	}
	return social.TimeOf(ids[0]), nil
}
