package trends

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// halfLife is the time in which the score of a post halves.
	halfLife = 3 * time.Hour
	// maxCandidates is how many candidates a partition has at most. Then the weaker half is dropped.
	maxCandidates = 128
	// maxTrending is the length of the list of trending posts, before a viewer's blocks and mutes.
	maxTrending = 200
)

// candidate is a post that may trend. A like only increments changes: the post is read and counted
// when a request finds it among the strongest.
type candidate struct {
	id      string
	created time.Time
	count   int // likes and reposts when it was last counted; 0 if it may not trend
	changes int // since then
}

// rank is the logarithm of the score that a post would have had at a fixed time, so it orders
// posts in the same way at any time.
func rank(created time.Time, count int) float64 {
	return 2*math.Log2(float64(count)) + float64(created.UnixMilli())/float64(halfLife.Milliseconds())
}

// strongest sorts candidates by the highest rank that they can have.
func strongest(all []*candidate) []*candidate {
	slices.SortFunc(all, func(a, b *candidate) int {
		return cmp.Or(cmp.Compare(rank(b.created, b.count+b.changes), rank(a.created, a.count+a.changes)), strings.Compare(b.id, a.id))
	})
	return all
}

// touch notes that the likes or reposts of a post have changed, which makes it a candidate.
func (p *part) touch(id string) {
	if p.candidates[id] == nil {
		if len(p.candidates) == maxCandidates {
			for _, weak := range strongest(slices.Collect(maps.Values(p.candidates)))[maxCandidates/2:] {
				delete(p.candidates, weak.id)
			}
		}
		p.candidates[id] = &candidate{id: id, created: timeOf(id)}
	}
	p.candidates[id].changes++
}

// mayTrend reports whether a post and its link may be shown in the trends, given its author's row.
func mayTrend(p *social.Post, author crdt.Row) bool {
	u, err := schema.DecodeUser(p.Author, author)
	return err == nil && u.Discoverable() && u.Origin == nil && u.Standing == "" &&
		p.IsPublic() && p.RepostOf == "" && p.ImportedAt == nil && !p.Sensitive && p.ContentWarning == ""
}

// topPosts returns the strongest posts of some partitions. It counts at most twice as many.
func (c *Counter) topPosts(ctx context.Context, parts []*part) ([]postCount, error) {
	if err := c.recounting.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer c.recounting.Release(1)
	var all []*candidate
	var stale []string
	seen := map[string]int{} // the changes that the recount covers
	now := c.cfg.Now()
	c.mu.Lock()
	for _, p := range parts {
		for _, k := range p.candidates {
			if k.count+k.changes > 0 && now.Sub(k.created) < social.MaxTrendAge {
				all = append(all, k)
			}
		}
	}
	all = strongest(all)[:min(len(all), 2*maxTrending)]
	for _, k := range all {
		if k.changes > 0 {
			stale, seen[k.id] = append(stale, k.id), k.changes
		}
	}
	c.mu.Unlock()

	counts, err := c.recount(ctx, stale)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var top []postCount
	for _, k := range all {
		if changes, recounted := seen[k.id]; recounted {
			k.count, k.changes = counts[k.id], k.changes-changes
		}
		if k.count > 0 {
			top = append(top, postCount{k.id, k.count})
		}
	}
	slices.SortFunc(top, comparePosts)
	return top[:min(len(top), maxTrending)], nil
}

// recount returns the likes and reposts of those posts that may trend, without their authors' own.
func (c *Counter) recount(ctx context.Context, ids []string) (map[string]int, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	shown, err := c.cfg.Views(ctx, social.Identity{}, ids)
	if err != nil {
		return nil, err
	}
	shown = slices.DeleteFunc(slices.Clone(shown), func(p *social.Post) bool { return p == nil || p.ReplyTo != "" })
	var keys []store.Key
	for _, p := range shown {
		keys = append(keys, schema.User(p.Author), schema.Like(p.ID, p.Author), schema.Repost(p.ID, p.Author))
	}
	rows, err := c.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, err
	}
	counts := map[string]int{}
	for i, p := range shown {
		if p.Counts == nil {
			return nil, store.ErrUnavailable
		}
		n := p.Counts.Likes + p.Counts.Reposts
		for _, own := range rows[3*i+1 : 3*i+3] {
			if own.Exists() {
				n--
			}
		}
		if n > 0 && mayTrend(p, rows[3*i]) {
			counts[p.ID] = n
		}
	}
	return counts, nil
}
