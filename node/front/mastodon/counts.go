package mastodon

import (
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/services/content/posts"
	"grapevine/services/social"
	"grapevine/store/memo"
)

// Every status contains its author's counts, which apps show only on a profile. Counting for each
// page would cost more than the page itself, so lists use cached counts. These are up to countAge
// old, plus a second for each post that had to be examined, up to maxCountAge.
const (
	countAge     = time.Minute
	maxCountAge  = 10 * time.Minute
	countsAtOnce = 8
)

type accountCounts struct {
	relations social.RelationCounts
	posts     posts.Totals
	expires   time.Time
}

func newCountCache(c *memo.Cache) memo.Table[accountCounts] {
	return memo.NewTable(c, "account_counts", func(accountCounts) int { return 112 })
}

// countsOf returns the counts of users, in order. Counts that cannot be read now are stale or zero.
func (c *call) countsOf(users []social.User) ([]accountCounts, error) {
	all, now := make([]accountCounts, len(users)), c.f.Now()
	var group errgroup.Group
	group.SetLimit(countsAtOnce)
	for i, u := range users {
		if all[i], _ = c.f.counts.Get(u.ID); now.After(all[i].expires) {
			group.Go(func() error { return unlessUnavailable(c.count(u.ID, &all[i])) })
		}
	}
	return all, group.Wait()
}

// count sets into to the current counts of a user, and caches them.
func (c *call) count(user string, into *accountCounts) (err error) {
	var n accountCounts
	if n.relations, err = c.f.Graph.Counts(c.ctx, user); err != nil {
		return err
	}
	if n.posts, err = c.f.Posts.Totals(c.ctx, user); err != nil {
		return err
	}
	n.expires = c.f.Now().Add(min(countAge+time.Duration(n.posts.Open)*time.Second, maxCountAge))
	if n.posts.IsPending {
		n.expires = c.f.Now().Add(time.Second)
	}
	c.f.counts.Put(user, n)
	*into = n
	return nil
}
