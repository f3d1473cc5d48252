package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A remote post shows the totals that its server has reported, plus what members have done since. What other
// remote accounts do is not added, because that server usually knows of it first.

// Reported has the totals that a server reports for its post. One that it does not report is nil.
type Reported struct {
	Likes, Reposts, Replies *int
	// AreFirst is set for those of the post's creation, which must not replace later ones.
	AreFirst bool
}

// next returns the totals of a post after a report.
func (r Reported) next(t schema.PostTotals, here counted) schema.PostTotals {
	t.Likes, t.Reposts, t.Replies = t.Likes.Next(r.Likes, here.MembersLikes), t.Reposts.Next(r.Reposts, here.MembersReposts), *cmp.Or(r.Replies, &t.Replies)
	return t
}

// firstTotals returns the field with the totals of a new post, if it has any.
func (r RemotePost) firstTotals() []store.FieldValue {
	t := r.Reported.next(schema.PostTotals{}, counted{})
	if r.Poll != nil {
		t.Poll = schema.Tally{}.Included(*r.Poll)
	}
	if t == (schema.PostTotals{}) {
		return nil
	}
	return []store.FieldValue{schema.TotalsField(t)}
}

// changedTotals returns the field with the totals of a stored post, if they differ. fields has its other changes.
// Only the post is read with tx, so that a like causes no conflict.
func (s *Service) changedTotals(ctx, tx context.Context, stored social.Post, r RemotePost, fields []store.FieldValue) ([]store.FieldValue, error) {
	rows, err := s.rows.GetMany(tx, []store.Key{schema.Post(stored.ID)})
	if err != nil {
		return nil, fmt.Errorf("read the totals of post %s: %w", stored.ID, err)
	}
	old := schema.TotalsOf[schema.PostTotals](rows[0])
	next := old
	if !r.Reported.AreFirst && r.Reported.next(old, counted{}) != old {
		here, err := consistency.Latest(ctx, func(ctx context.Context) ([]counted, error) { return s.readCounts(ctx, []string{stored.ID}) })
		if err != nil {
			return nil, err
		}
		next = r.Reported.next(old, here[0])
	}
	if r.Poll != nil && slices.ContainsFunc(fields, func(f store.FieldValue) bool { return f.ID == schema.FieldPoll }) {
		votes, err := consistency.Latest(ctx, func(ctx context.Context) (schema.Tally, error) { return s.readTally(ctx, stored.ID) })
		if err != nil {
			return nil, err
		}
		next.Poll = votes.Included(*r.Poll)
	}
	if next == old {
		return nil, nil
	}
	return []store.FieldValue{schema.TotalsField(next)}, nil
}

// withReported raises the counts of a remote post to its totals. Either may be nil.
func withReported(c *counted, t *schema.PostTotals) *counted {
	if c != nil && t != nil {
		c.Likes, c.Reposts, c.Replies = max(c.Likes, t.Likes.Now(c.MembersLikes)), max(c.Reposts, t.Reposts.Now(c.MembersReposts)), max(c.Replies, t.Replies)
	}
	return c
}
