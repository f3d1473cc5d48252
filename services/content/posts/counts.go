package posts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Likes, reposts and replies are counted in the post's slot. Counts up to countSmall stay cached until
// one changes. Larger counts would be recomputed after each of many likes, so they may be up to countAge old.
// Streams cannot use subscriptions, and share small counts of other nodes' posts for streamCountAge.
const (
	countSmall     = 1000
	countAge       = 5 * time.Second
	streamCountAge = time.Second
)

// counted is a cached count.
type counted struct {
	social.PostCounts
	hidden int // replies that are not public, and rows of hidden accounts
	at     time.Time
}

func (c counted) small() bool {
	return max(c.Likes, c.Reposts, c.Replies, c.Quotes, c.hidden) <= countSmall
}

func (counted) size() int { return 72 }

// countedKinds are the families of counted rows under a post.
var countedKinds = [...]store.Family{schema.FamilyLike, schema.FamilyRepost, schema.FamilyReply, schema.FamilyUncounted, schema.FamilyDiscounted}

// tally turns the numbers of rows, in the order of countedKinds, into counts. All readers
// see the same counts, so these exclude replies that are not public. If the number of
// replies was cut off at MaxCount, it is left as it is.
func tally(rows []int, at time.Time) counted {
	c := counted{PostCounts: social.PostCounts{Likes: rows[0], Reposts: rows[1], Replies: rows[2]}, hidden: rows[3] + rows[4], at: at}
	if c.Replies < social.MaxCount {
		c.Replies = max(0, c.Replies-rows[3])
	}
	return c
}

// discount subtracts the rows of hidden accounts from the row counts, which are in the order of
// countedKinds.
func (s *Service) discount(ctx context.Context, post string, rows []int) error {
	if rows[len(countedKinds)-1] == 0 {
		return nil
	}
	keys, err := lookup.Discounts(ctx, s.rows, post)
	for _, k := range keys {
		if i := slices.Index(countedKinds[:], k.Family); i >= 0 && rows[i] > 0 && rows[i] < social.MaxCount {
			rows[i]--
		}
	}
	return err
}

// toleratesCounts reports whether counts that may have changed are recent enough for a request.
func (s *Service) toleratesCounts(ctx context.Context, c counted, unknown bool) bool {
	r := store.RequestOf(ctx)
	if !c.small() {
		return r.AllowsStale() && s.now().Sub(c.at) < countAge
	}
	return unknown && r.AllowsStale() && !r.AllowsSubscriptions() && s.now().Sub(c.at) < streamCountAge
}

// count computes the counts of posts in one read.
func (s *Service) count(ctx context.Context, posts []string) ([]counted, error) {
	ranges, now := make([]store.Range, 0, len(countedKinds)*len(posts)), s.now()
	for _, id := range posts {
		for _, family := range countedKinds {
			ranges = append(ranges, schema.Of(family, id, "", false, social.MaxCount))
		}
	}
	counts, err := s.rows.CountMany(ctx, ranges)
	if err != nil {
		return nil, fmt.Errorf("count interactions with %d posts: %w", len(posts), err)
	}
	all := make([]counted, len(posts))
	for i, id := range posts {
		rows := counts[len(countedKinds)*i:]
		if err := s.discount(ctx, id, rows); err != nil {
			return nil, err
		}
		all[i] = tally(rows, now)
	}
	return all, nil
}
