package search

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/scatter"
	"grapevine/services/social"
	"grapevine/store"
)

// maxExamined is the maximum number of hits examined for one page.
const maxExamined = 2000

// find fills a page with the items that load returns for hits. load returns nil for an item that
// must not be shown. The page's cursor refers to its last item. If the page ends early, because
// maxExamined hits in a row cannot be shown, it refers to the last of those hits.
func find[T any](ctx context.Context, s *Service, w params, aud audience, pageReq social.PageRequest, parsed func(*text.Query), load func(context.Context, []string) ([]*T, error)) (social.Page[T], store.Coverage, error) {
	defer s.metrics.time(w.Type)()
	page := social.Page[T]{Items: []T{}}
	scan, limit, err := s.begin(ctx, w, pageReq, parsed)
	if err != nil {
		return page, store.Coverage{}, err
	}
	if scan == nil {
		return page, s.fullCoverage(), nil
	}
	scan.audience = aud
	var last text.Hit // the last hit shown
	for examined := 0; examined < maxExamined; {
		hits, err := scan.next(ctx, limit+1)
		if err != nil {
			return page, scan.coverage, err
		}
		items, err := paging.Reachable(ctx, idsOf(hits), load)
		if err != nil {
			return page, scan.coverage, err
		}
		for i, item := range items {
			if item == nil {
				continue
			}
			if len(page.Items) == limit {
				page.Next = scan.at(last)
				return page, scan.coverage, nil
			}
			page.Items = append(page.Items, *item)
			last = hits[i]
		}
		if len(hits) <= limit {
			return page, scan.coverage, nil
		}
		scan.after = &hits[len(hits)-1]
		examined += len(hits)
	}
	page.Next = scan.at(*scan.after)
	return page, scan.coverage, nil
}

func idsOf(hits []text.Hit) []string {
	ids := make([]string, len(hits))
	for i, h := range hits {
		ids[i] = h.ID
	}
	return ids
}

// scan iterates over the merged hits of all nodes.
type scan struct {
	s        *Service
	params   params
	audience audience
	stats    text.Statistics
	after    *text.Hit
	coverage store.Coverage
}

// begin validates the query and the cursor of a search. On the first page, it gathers the ranking
// statistics. It returns nil if the query has no search terms.
func (s *Service) begin(ctx context.Context, w params, pageReq social.PageRequest, parsed func(*text.Query)) (*scan, int, error) {
	limit, cursor, err := verify(pageReq)
	if err != nil {
		return nil, 0, err
	}
	q, err := w.parse()
	if err != nil || q == nil {
		return nil, 0, err
	}
	parsed(q)
	sc := &scan{s: s, params: w}
	at, err := parseCursor(cursor, w.Type, q.Leafs())
	if err != nil {
		return nil, 0, err
	}
	switch {
	case at != nil:
		sc.stats, sc.after = at.Stats, &text.Hit{Score: at.Score, ID: at.ID}
	case w.Newest || w.Type == social.SearchUsers:
		sc.stats.Found = make([]uint64, q.Leafs()) // unused by this order
	default:
		sc.stats, err = s.statistics(ctx, w, q.Keys())
	}
	return sc, limit, err
}

// statistics returns the totals that ranking needs. If one node has all partitions, they are not
// cached, so that all such nodes rank identically.
func (s *Service) statistics(ctx context.Context, w params, keys []string) (text.Statistics, error) {
	if stats, known := s.common.get(keys); known {
		return stats, nil
	}
	stats, nodes := text.Statistics{Found: make([]uint64, len(keys))}, 0
	coverage, err := s.gather(ctx, "", &request{Step: stepCount, Params: w}, func(a answer) {
		stats.Add(a.Stats)
		nodes++
	})
	if err == nil && nodes > 1 && coverage.Answered == coverage.Asked {
		s.common.put(keys, stats)
	}
	return stats, err
}

// verify validates a page request and returns its limit and cursor. The cursor's format differs from that of
// other lists.
func verify(pageReq social.PageRequest) (int, string, error) {
	plain, err := paging.Verify(social.PageRequest{Limit: pageReq.Limit})
	return plain.Limit, pageReq.Cursor, err
}

// at returns the cursor of the page that begins after a hit.
func (sc *scan) at(h text.Hit) string {
	return pageCursor{Score: h.Score, ID: h.ID, Stats: sc.stats}.String()
}

// next returns up to limit further hits. The scan's coverage is the worst of all calls.
//
// This node searches first, which takes no round trip, and the others only for hits that beat its own.
func (sc *scan) next(ctx context.Context, limit int) ([]text.Hit, error) {
	var all []text.Hit
	r := &request{Step: stepFind, Params: sc.params, Stats: sc.stats, After: sc.after, Limit: limit, audience: sc.audience}
	coverage, err := sc.s.gather(ctx, sc.s.cfg.Self, r, func(a answer) {
		all = append(all, a.Hits...)
		slices.SortFunc(all, text.Compare)
		all = slices.CompactFunc(all, func(a, b text.Hit) bool { return a.ID == b.ID })
		if len(all) >= limit {
			last := all[limit-1]
			all, r.Before = all[:limit], &last
		}
	})
	if err != nil {
		return nil, err
	}
	if sc.coverage.Asked == 0 || coverage.Answered < sc.coverage.Answered {
		sc.coverage = coverage
	}
	return all, nil
}

// gather queries each partition once, on a node that serves it, and reports how many answered. It
// fails only if none did. The node first, if any, is asked before the others; take may change the request.
func (s *Service) gather(ctx context.Context, first string, r *request, take func(answer)) (store.Coverage, error) {
	ask := func(ctx context.Context, node string, partitions []store.Partition) (answer, []store.Partition, error) {
		a, err := s.askOne(ctx, node, *r, partitions)
		return a, a.Unanswered, err
	}
	coverage, err := scatter.GatherAfter(ctx, first, s.cfg.Nodes, ask, take)
	s.metrics.unanswered.Add(float64(coverage.Asked - coverage.Answered))
	if errors.Is(err, store.ErrUnavailable) {
		err = fmt.Errorf("search: %w", err)
	}
	return coverage, err
}

func (s *Service) askOne(ctx context.Context, node string, r request, partitions []store.Partition) (a answer, err error) {
	r.Partitions = partitions
	encoded, err := cbor.Marshal(r)
	if err != nil {
		return a, err
	}
	reply, err := s.cfg.Nodes.Ask(ctx, node, encoded)
	if err == nil {
		err = bounded.Unmarshal(reply, &a)
	}
	if err == nil {
		err = a.verify(r)
	}
	if err != nil {
		return a, fmt.Errorf("search on %s: %w", node, err)
	}
	return a, nil
}
