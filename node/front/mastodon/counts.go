package mastodon

import (
	"grapevine/services/content/posts"
	pages "grapevine/services/platform/paging"
	"grapevine/services/social"
)

type accountCounts struct {
	relations social.RelationCounts
	posts     posts.Totals
}

// countsOf returns the counts of users, in order. Those that cannot be read now are zero.
func (c *call) countsOf(users []social.User) ([]accountCounts, error) {
	all, ids := make([]accountCounts, len(users)), make([]string, len(users))
	for i, u := range users {
		ids[i] = u.ID
	}
	totals, err := pages.Reachable(c.ctx, ids, c.f.Posts.TotalsOf)
	var relations []social.RelationCounts
	if err == nil {
		relations, err = pages.Reachable(c.ctx, ids, c.f.Graph.CountsOf)
	}
	for i := 0; i < len(all) && err == nil; i++ {
		all[i] = accountCounts{relations[i], totals[i]}
	}
	return all, unlessUnavailable(err)
}
