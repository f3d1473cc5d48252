package mastodon

import (
	"time"

	"grapevine/services/platform/cache"
	"grapevine/services/social"
)

// Every status contains its author's counts, which apps show only on a profile. Counting for each
// page would cost more than the page, so lists use counts that are up to countAge old.
const (
	countAge        = 30 * time.Second
	countCacheBytes = 4 << 20
	countEntryBytes = 192
)

type accountCounts struct {
	followers, following, statuses int
	at                             time.Time
}

func newCountCache() (*cache.Cache[accountCounts], error) {
	return cache.New(countCacheBytes, func(string, accountCounts) uint32 { return countEntryBytes })
}

// countsOf returns the counts of users, in their order.
func (c *call) countsOf(users []social.User) ([]accountCounts, error) {
	all, now := make([]accountCounts, len(users)), c.f.Now()
	for i, u := range users {
		if all[i], _ = c.f.counts.Get(u.ID); now.Sub(all[i].at) < countAge {
			continue
		}
		drops := c.f.counts.Drops(u.ID)
		n, err := c.f.Graph.Counts(c.ctx, u.ID)
		if err != nil {
			return all, unlessUnavailable(err)
		}
		all[i] = accountCounts{followers: n.Followers, following: n.Following, at: now}
		c.f.counts.Put(u.ID, all[i], drops)
	}
	return all, nil
}
