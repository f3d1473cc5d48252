package posts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/cache"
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
	// version is the version of the rows if tracked is set, which means that this node receives
	// their changes. The cache does not compare it, since large counts are valid for countAge
	// regardless.
	version uint64
	tracked bool
}

func (c counted) small() bool { return max(c.Likes, c.Reposts, c.Replies, c.hidden) <= countSmall }

// shown returns the counts for readers, nil if they are unknown.
func (c *counted) shown() *social.PostCounts {
	if c == nil {
		return nil
	}
	return new(c.PostCounts) // a copy, which does not keep the counts of the whole page in memory
}

// countedBytes estimates the size of a cache entry.
const countedBytes = 160

func weighCount(string, counted) uint32 { return countedBytes }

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
	keys, err := schema.Discounts(ctx, s.rows, post)
	for _, k := range keys {
		if i := slices.Index(countedKinds[:], k.Family); i >= 0 && rows[i] > 0 && rows[i] < social.MaxCount {
			rows[i]--
		}
	}
	return err
}

// counts returns the counts of posts. Those that are not cached are computed in one read.
func (s *Service) counts(ctx context.Context, posts []*view) ([]counted, error) {
	all, now := make([]counted, len(posts)), s.now()
	var wanted []int
	for i, v := range posts {
		c, ok := s.tallies.Get(v.post.ID)
		if ok && s.fresh(ctx, v.slot, c, now) {
			all[i] = c
			continue
		}
		wanted = append(wanted, i)
	}
	if len(wanted) == 0 {
		return all, nil
	}
	return all, s.count(ctx, posts, wanted, all, now)
}

// fresh reports whether cached counts may be served.
func (s *Service) fresh(ctx context.Context, slot store.Slot, c counted, now time.Time) bool {
	r := store.RequestOf(ctx)
	if !c.small() {
		return r.AllowsStale() && now.Sub(c.at) < countAge
	}
	if version, tracked := s.countVersion(ctx, slot); tracked {
		return c.tracked && c.version == version
	}
	return r.AllowsStale() && !r.AllowsSubscriptions() && now.Sub(c.at) < streamCountAge
}

// countVersion returns the version of a slot's counted rows, and whether this node receives their
// changes.
func (s *Service) countVersion(ctx context.Context, slot store.Slot) (version uint64, tracked bool) {
	return cache.Track(ctx, s.current, s.subscriptions, slot, countedKinds[:]...)
}

// count computes and caches the counts of the posts at the indexes in wanted.
func (s *Service) count(ctx context.Context, posts []*view, wanted []int, all []counted, now time.Time) error {
	drops, versions, tracked := make([]uint64, len(wanted)), make([]uint64, len(wanted)), make([]bool, len(wanted))
	ranges := make([]store.Range, 0, len(countedKinds)*len(wanted))
	for n, i := range wanted {
		id := posts[i].post.ID
		drops[n] = s.tallies.Drops(id)
		versions[n], tracked[n] = s.countVersion(ctx, posts[i].slot)
		for _, family := range countedKinds {
			ranges = append(ranges, schema.Of(family, id, "", false, social.MaxCount))
		}
	}
	counts, err := s.rows.CountMany(ctx, ranges)
	if err != nil {
		return fmt.Errorf("count interactions with %d posts: %w", len(wanted), err)
	}
	for n, i := range wanted {
		rows := counts[len(countedKinds)*n:]
		if err := s.discount(ctx, posts[i].post.ID, rows); err != nil {
			return err
		}
		all[i] = tally(rows, now)
		all[i].version, all[i].tracked = versions[n], tracked[n]
		s.tallies.Put(posts[i].post.ID, all[i], drops[n])
	}
	return nil
}

// recount drops the cached counts of a post, unless they are large and expire by age.
func (s *Service) recount(post string) {
	if c, ok := s.tallies.Get(post); !ok || c.small() {
		s.tallies.Drop(post)
	}
}
