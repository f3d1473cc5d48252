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
func (r Reported) next(t schema.PostTotals, members byMembers) schema.PostTotals {
	t.Likes, t.Reposts, t.Replies = t.Likes.Next(r.Likes, members.likes), t.Reposts.Next(r.Reposts, members.reposts), *cmp.Or(r.Replies, &t.Replies)
	return t
}

// firstTotals returns the field with the totals of a new post, if it has any.
func (r RemotePost) firstTotals() []store.FieldValue {
	t := r.Reported.next(schema.PostTotals{}, byMembers{})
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
	if !r.Reported.AreFirst && r.Reported.next(old, byMembers{}) != old {
		members, err := consistency.Latest(ctx, func(ctx context.Context) ([]byMembers, error) { return s.countMembers(ctx, []string{stored.ID}) })
		if err != nil {
			return nil, err
		}
		next = r.Reported.next(old, members[0])
	}
	if r.Poll != nil && slices.ContainsFunc(fields, func(f store.FieldValue) bool { return f.ID == schema.FieldPoll }) {
		votes, err := consistency.Latest(ctx, func(ctx context.Context) (result, error) { return s.countVotes(ctx, stored.ID) })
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

// byMembers counts the likes and reposts of members alone.
type byMembers struct{ likes, reposts int }

func (byMembers) size() int { return 16 }

func (s *Service) countMembers(ctx context.Context, posts []string) ([]byMembers, error) {
	var ranges []store.Range
	for _, id := range posts {
		ranges = append(ranges, schema.Members(schema.FamilyLike, id), schema.Members(schema.FamilyRepost, id))
	}
	counts, err := s.rows.CountMany(ctx, ranges)
	if err != nil {
		return nil, fmt.Errorf("count members' interactions with %d posts: %w", len(posts), err)
	}
	all := make([]byMembers, len(posts))
	for i := range all {
		all[i] = byMembers{counts[2*i], counts[2*i+1]}
	}
	return all, nil
}

// addReported raises the counts of remote posts to their totals. It reads only for those that somebody here has
// liked or reposted.
func (s *Service) addReported(ctx context.Context, seen []resolved, counts []counted) error {
	if counts == nil {
		return nil
	}
	var marked []string
	each := func(visit func(*view, *counted)) {
		next := 0
		for _, v := range seen {
			if v.view == nil {
				continue
			}
			if next++; v.subject().totals != nil {
				visit(v.subject(), &counts[next-1])
			}
		}
	}
	each(func(v *view, c *counted) {
		if c.Likes+c.Reposts > 0 {
			marked = append(marked, v.post.ID)
		}
	})
	var found []byMembers
	if len(marked) > 0 {
		var err error
		if found, err = optional(s.members.GetMany(ctx, marked)); err != nil {
			return err
		}
	}
	each(func(v *view, c *counted) {
		var members byMembers
		if c.Likes+c.Reposts > 0 && len(found) > 0 {
			members, found = found[0], found[1:]
		}
		c.Likes, c.Reposts = max(c.Likes, v.totals.Likes.Now(members.likes)), max(c.Reposts, v.totals.Reposts.Now(members.reposts))
		c.Replies = max(c.Replies, v.totals.Replies)
	})
	return nil
}
