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
	// IsPending is set for a remote account that is so new that its server's numbers are still to come.
	IsPending bool
}

// Shown returns the number on the account's profile.
func (t Totals) Shown() int { return max(t.Open, t.Reported) }

// reportTime is the time within which the numbers of a new remote account are usually fetched.
const reportTime = 30 * time.Second

// maxExamined is the maximum number of posts whose visibility Totals reads. Older ones, up to
// social.MaxCount, are counted by their owner, and are all treated as open.
const maxExamined = 1000

// Totals returns the totals of an author, given by id. It is not cached.
func (s *Service) Totals(ctx context.Context, author string) (t Totals, _ error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyAuthorPost, author, "", true, maxExamined))
	if err == nil && len(entries) == maxExamined {
		t.Open, err = s.rows.Count(ctx, schema.Of(schema.FamilyAuthorPost, author, schema.Other(entries[maxExamined-1].Key), true, social.MaxCount))
	}
	if err != nil {
		return Totals{}, fmt.Errorf("count posts of %s: %w", author, err)
	}
	for _, e := range entries {
		if schema.IsGone(e.Row) {
			continue
		}
		switch audience, err := schema.DecodeAudience(e.Row); {
		case err != nil:
			return Totals{}, err
		case audience.Visibility == social.Followers:
			t.Followers++
		case audience.Visibility.Open():
			if t.Open++; t.Latest.IsZero() {
				t.Latest = social.TimeOf(schema.Other(e.Key))
			}
		}
	}
	if !social.IsRemote(author) {
		return t, nil
	}
	rows, err := s.rows.GetMany(ctx, []store.Key{schema.User(author)})
	if err != nil {
		return Totals{}, fmt.Errorf("read the totals of %s: %w", author, err)
	}
	t.Reported = schema.TotalsOf[schema.AccountTotals](rows[0]).Posts
	t.IsPending = !schema.IsSet(rows[0], schema.FieldTotals) && s.now().Sub(schema.FirstSeen(rows[0])) < reportTime
	return t, nil
}
