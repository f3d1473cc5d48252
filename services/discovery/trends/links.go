package trends

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
	"grapevine/store"
)

// Links lists the trending links, strongest first, and returns how many partitions were counted. Each
// has the card of the newest post that the viewer may see and does not mute, and is omitted without one.
func (s *Service) Links(ctx context.Context, viewer social.Identity, pageReq social.PageRequest) (social.Page[social.TrendingLink], store.Coverage, error) {
	top, coverage, err := s.top(ctx, linkCounts)
	if err != nil {
		return social.Page[social.TrendingLink]{}, coverage, fmt.Errorf("trending links: %w", err)
	}
	page, err := pageByRank(top, pageReq, func(some []tagCount) ([]social.TrendingLink, error) { return s.withCards(ctx, viewer, some) })
	return page, coverage, err
}

// withCards returns those links that a viewer sees in a post.
func (s *Service) withCards(ctx context.Context, viewer social.Identity, counts []tagCount) (links []social.TrendingLink, _ error) {
	ids := make([]string, len(counts))
	for i, t := range counts {
		ids[i] = t.Newest
	}
	newest, err := s.visibleTo(viewer)(ctx, ids)
	if err != nil {
		return nil, err
	}
	for i, t := range counts {
		posts := newest[i : i+1]
		if linkOf(posts[0]) != t.Tag && t.Authors > 1 {
			others, _, _, err := s.linking(ctx, viewer, t.Tag, social.PageRequest{Limit: 1})
			if err != nil {
				return nil, err
			}
			posts = others.Items
		}
		if len(posts) > 0 && linkOf(posts[0]) == t.Tag {
			links = append(links, social.TrendingLink{Card: *posts[0].Card, Posts: t.Posts, Authors: t.Authors, History: t.history()})
		}
	}
	return links, nil
}

// linkOf returns the name under which the card of a post is counted, or "". p may be nil.
func linkOf(p *social.Post) string {
	if p == nil || p.Card == nil {
		return ""
	}
	return social.TrendID(social.TrendLink, p.Card.URL)
}

// Linking lists the posts of the last seven days that count towards a link, newest first, and returns
// how many partitions answered. It fails with NotFound if there are none, or if the link is removed.
func (s *Service) Linking(ctx context.Context, viewer social.Identity, url string, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error) {
	if url == "" {
		return social.Page[*social.Post]{}, store.Coverage{}, social.InvalidField("url", "is required")
	}
	link := social.TrendID(social.TrendLink, url)
	page, known, coverage, err := s.linking(ctx, viewer, link, pageReq)
	if err == nil && (!known && coverage.Answered == coverage.Asked || s.removed(ctx)[link]) {
		return social.Page[*social.Post]{}, coverage, social.Errorf(social.NotFound, "%.200q is not a trending link", url)
	}
	return page, coverage, err
}

// linking returns a page of the posts whose linkOf is link. known reports whether any post has it.
func (s *Service) linking(ctx context.Context, viewer social.Identity, link string, pageReq social.PageRequest) (page social.Page[*social.Post], known bool, least store.Coverage, err error) {
	page, err = paging.Timeline[*social.Post]{
		Scan: func(ctx context.Context, after string, older bool, limit int) (ids []string, _ error) {
			r := request{Kind: linkPosts, Tags: []string{link}, After: after, Older: older, Limit: limit}
			coverage, err := s.query(ctx, r, func(a answer) {
				known = known || a.More
				for _, p := range a.Posts {
					ids = append(ids, p.ID)
				}
			})
			if least.Asked == 0 || coverage.Answered < least.Answered {
				least = coverage
			}
			return r.next(ids), err
		},
		Load: s.visibleTo(viewer), Hidden: func(p *social.Post) bool { return linkOf(p) != link },
	}.Page(ctx, pageReq)
	return page, known, least, err
}

// next returns the ids that a linkPosts request selects, in its order.
func (r request) next(ids []string) []string {
	ids = slices.DeleteFunc(ids, func(id string) bool { return id == r.After || r.After != "" && id < r.After != r.Older })
	if slices.Sort(ids); r.Older {
		slices.Reverse(ids)
	}
	return ids[:min(len(ids), max(r.Limit, 0))]
}

// linking answers a linkPosts request, and reports whether any post has the link.
func (c *Counter) linking(parts []*part, r request) (posts []postCount, known bool) {
	var ids []string
	c.mu.Lock()
	for _, p := range parts {
		for id, u := range p.uses {
			if u.link != "" && slices.Contains(r.Tags, u.link) {
				ids = append(ids, id)
			}
		}
	}
	c.mu.Unlock()
	for _, id := range r.next(ids) {
		posts = append(posts, postCount{ID: id})
	}
	return posts, len(ids) > 0
}
