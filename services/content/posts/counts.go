package posts

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// streamCountAge is how long live streams share the counts of another node's post. They cannot use subscriptions, so each
// would otherwise ask that node.
const streamCountAge = time.Second

// counted is the counts of a post, and when they were read.
type counted struct {
	schema.PostCounts
	at time.Time
}

func (counted) size() int { return 80 }

func (s *Service) toleratesCounts(ctx context.Context, c counted) bool {
	r := store.RequestOf(ctx)
	return r.AllowsStale() && !r.AllowsSubscriptions() && s.now().Sub(c.at) < streamCountAge
}

func (s *Service) readCounts(ctx context.Context, posts []string) ([]counted, error) {
	ranges, now := make([]store.Range, len(posts)), s.now()
	for i, id := range posts {
		ranges[i] = schema.CountsOfPost(id)
	}
	found, err := s.rows.ScanMany(ctx, ranges...)
	if err != nil {
		return nil, fmt.Errorf("read the counts of %d posts: %w", len(posts), err)
	}
	all := make([]counted, len(posts))
	for i := range all {
		all[i] = counted{schema.DecodePostCounts(found[i]), now}
	}
	return all, nil
}
