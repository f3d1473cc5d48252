package graph

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// MaxPathEdges is the maximum number of follows examined from each end of a path, and pathAtOnce
// the number of accounts whose follows are read concurrently.
const (
	MaxPathEdges = 200_000
	pathAtOnce   = 16
	pathPage     = 1000
	pathDetours  = 4 // maximum searches for one path
)

// Path returns a shortest chain of follows from one user to another, both included: each follows
// the next. It searches breadth first from both ends, up to social.MaxPathSteps follows. An end
// with more than MaxPathEdges follows to examine is abandoned, and the search continues from the
// other end. So a path that is found is always a shortest one, and NotFound means that there is
// none within these limits. No path has an account that hides its follows from the viewer.
func (s *Service) Path(ctx context.Context, viewer social.Identity, ref, other string) ([]social.User, error) {
	from, err := s.users.Resolve(ctx, ref)
	if err != nil {
		return nil, err
	}
	to, err := s.users.Resolve(ctx, other)
	if err != nil {
		return nil, err
	}
	if hidden, err := s.hidesFollows(ctx, viewer, from, to); err != nil || hidden {
		return nil, cmp.Or(err, errNoPath)
	}
	// Few accounts are private, suspended or just deleted, so only those on a path are looked up.
	unusable := func(u social.User) bool { return u.ID == "" || u.HidesFollowsFrom(viewer.User) }
	avoided := map[string]bool{}
	for range pathDetours {
		ids, err := s.search(ctx, newSearchEnd(schema.FamilyFollowing, from, avoided), newSearchEnd(schema.FamilyFollower, to, avoided))
		if err != nil {
			return nil, err
		}
		if len(ids) == 0 {
			break
		}
		users, err := s.load(ctx, ids, ids)
		if err != nil || !slices.ContainsFunc(users, unusable) {
			return users, err
		}
		for i, u := range users {
			avoided[ids[i]] = unusable(u)
		}
	}
	return nil, errNoPath
}

var errNoPath error = social.Errorf(social.NotFound,
	"no path of at most %d follows was found after examining up to %d follows from each end", social.MaxPathSteps, MaxPathEdges)

// searchEnd is the state of the search from one end.
type searchEnd struct {
	family   store.Family
	previous map[string]string // account reached → the one before it
	frontier []string          // the accounts reached in the last step
	avoided  map[string]bool
	edges    atomic.Int64 // follows examined
	stuck    bool         // nothing is left to search, or too much
}

func newSearchEnd(f store.Family, end string, avoided map[string]bool) *searchEnd {
	return &searchEnd{family: f, avoided: avoided, previous: map[string]string{end: ""}, frontier: []string{end}}
}

// search advances the end with the smaller frontier until the two meet.
func (s *Service) search(ctx context.Context, from, to *searchEnd) ([]string, error) {
	if _, same := to.previous[from.frontier[0]]; same {
		return from.frontier, nil
	}
	for steps := 0; steps < social.MaxPathSteps && !(from.stuck && to.stuck); {
		near, far := from, to
		if from.stuck || !to.stuck && len(to.frontier) < len(from.frontier) {
			near, far = to, from
		}
		if err := s.step(ctx, near); err != nil {
			return nil, err
		}
		if near.stuck {
			continue
		}
		steps++
		for _, id := range near.frontier {
			if _, met := far.previous[id]; met {
				return join(from, to, id), nil
			}
		}
	}
	return nil, nil
}

// step replaces the frontier by its unvisited neighbours, in order. Beyond MaxPathEdges
// it marks the end as stuck instead.
func (s *Service) step(ctx context.Context, r *searchEnd) error {
	previous := map[string]string{}
	var next []string
	for chunk := range slices.Chunk(r.frontier, pathAtOnce) {
		found := make([][]string, len(chunk))
		group, ctx := errgroup.WithContext(ctx)
		for i, id := range chunk {
			group.Go(func() (err error) {
				found[i], err = s.edges(ctx, r, id)
				return err
			})
		}
		if err := group.Wait(); err != nil {
			return err
		}
		if r.edges.Load() > MaxPathEdges {
			r.stuck = true
			return nil
		}
		for i, ids := range found {
			for _, id := range ids {
				_, old := r.previous[id]
				if _, known := previous[id]; !old && !known && !r.avoided[id] {
					previous[id] = chunk[i]
					next = append(next, id)
				}
			}
		}
	}
	maps.Copy(r.previous, previous)
	r.frontier, r.stuck = next, len(next) == 0
	return nil
}

// edges returns all neighbours of an account. It stops early once MaxPathEdges is
// exceeded.
func (s *Service) edges(ctx context.Context, r *searchEnd, id string) ([]string, error) {
	var ids []string
	for after := ""; r.edges.Load() <= MaxPathEdges; {
		entries, err := s.rows.Scan(ctx, schema.Of(r.family, id, after, false, pathPage))
		if err != nil {
			return nil, fmt.Errorf("read follows of %s: %w", id, err)
		}
		r.edges.Add(int64(len(entries)))
		ids = append(ids, schema.Others(entries)...)
		if len(entries) < pathPage {
			break
		}
		after = ids[len(ids)-1]
	}
	return ids, nil
}

// join returns the path through an account that both ends reached.
func join(from, to *searchEnd, met string) []string {
	var path []string
	for id := met; id != ""; id = from.previous[id] {
		path = append(path, id)
	}
	slices.Reverse(path)
	for id := to.previous[met]; id != ""; id = to.previous[id] {
		path = append(path, id)
	}
	return path
}
