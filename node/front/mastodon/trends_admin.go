package mastodon

import (
	"slices"

	"grapevine/services/social"
)

// Everything may trend until a moderator rejects it, so nothing requires review. The lists include what
// was rejected, so that it can be approved again.
func (f *Front) adminTrendRoutes() {
	for _, r := range []struct {
		name string
		list func(c *call, removed removedTrends) (any, error)
		find func(c *call, trendable bool) (social.Trend, any, error)
	}{
		{"statuses", (*call).adminTrendingStatuses, (*call).adminTrendingStatus},
		{"links", (*call).adminTrendingLinks, (*call).adminTrendingLink},
		{"tags", (*call).adminTrendingTags, (*call).adminTrendingTag},
	} {
		path := "/api/v1/admin/trends/" + r.name
		f.handle("GET "+path, member, "admin:read", f.withRemovedTrends(r.list))
		for verb, trendable := range map[string]bool{"approve": true, "reject": false} {
			f.handle("POST "+path+"/{id}/"+verb, member, "admin:write", f.withRemovedTrends(func(c *call, removed removedTrends) (any, error) {
				t, reply, err := r.find(c, trendable)
				switch {
				case err != nil:
				case !trendable:
					_, err = f.Moderation.RemoveTrend(c.ctx, c.who, t)
				case !removed.review(t.Kind, t.Subject).Trendable:
					err = f.Moderation.RestoreTrend(c.ctx, c.who, social.TrendID(t.Kind, t.Subject))
				}
				return reply, err
			}))
		}
	}
	f.handle("GET /api/v1/admin/trends/links/publishers", member, "admin:read", f.withRemovedTrends(func(*call, removedTrends) (any, error) {
		return none{}, nil // links are reviewed one by one
	}))
}

type removedTrends []social.RemovedTrend

// withRemovedTrends returns a handler that only moderators get past.
func (f *Front) withRemovedTrends(serve func(*call, removedTrends) (any, error)) handler {
	return func(c *call) (any, error) {
		removed, err := f.Moderation.RemovedTrends(c.ctx, c.who)
		if err != nil {
			return nil, err
		}
		return serve(c, removed)
	}
}

// trendReview is what the admin API adds to a trend.
type trendReview struct {
	Trendable      bool `json:"trendable"`
	RequiresReview bool `json:"requires_review"`
}

func (r removedTrends) review(kind social.TrendKind, subject string) trendReview {
	return trendReview{Trendable: !slices.ContainsFunc(r, func(t social.RemovedTrend) bool { return t.Kind == kind && t.Subject == subject })}
}

type reviewedStatus struct {
	*status
	trendReview
}

type reviewedLink struct {
	ID string `json:"id"`
	trendingLink
	trendReview
}

// reviewedTag is Mastodon's Admin::Tag.
type reviewedTag struct {
	tag
	trendReview
	Usable bool `json:"usable"`
}

func (c *call) adminTrendingStatuses(removed removedTrends) (any, error) {
	posts, err := c.trendingPosts(c.f.Trends.Unmoderated(), social.Identity{}) // despite the moderator's own blocks
	if err != nil {
		return nil, err
	}
	statuses, err := c.statuses(posts)
	all := make([]reviewedStatus, len(statuses))
	for i, s := range statuses {
		all[i] = reviewedStatus{s, removed.review(social.TrendPost, s.ID)}
	}
	return all, err
}

func (c *call) adminTrendingLinks(removed removedTrends) (any, error) {
	links, err := c.trendingLinks(c.f.Trends.Unmoderated(), social.Identity{})
	all := make([]reviewedLink, len(links))
	for i, l := range links {
		all[i] = reviewedLink{social.TrendID(social.TrendLink, l.URL), l, removed.review(social.TrendLink, l.URL)}
	}
	return all, err
}

func (c *call) adminTrendingTags(removed removedTrends) (any, error) {
	tags, err := c.trendingTags(c.f.Trends.Unmoderated())
	all := make([]reviewedTag, len(tags))
	for i, t := range tags {
		all[i] = reviewedTag{t, removed.review(social.TrendTag, t.Name), true}
	}
	return all, err
}

// The following return the trend in the path, and its entity after the review.

func (c *call) adminTrendingStatus(trendable bool) (social.Trend, any, error) {
	p, err := c.f.Posts.View(c.ctx, social.Identity{}, c.id())
	if err != nil {
		return social.Trend{}, nil, err
	}
	if p.Reposted != nil {
		p = p.Reposted
	}
	s, err := c.status(p)
	return social.Trend{Kind: social.TrendPost, Subject: p.ID}, reviewedStatus{s, trendReview{Trendable: trendable}}, err
}

func (c *call) adminTrendingLink(trendable bool) (social.Trend, any, error) {
	links, _, err := c.f.Trends.Unmoderated().Links(c.ctx, social.Identity{}, social.PageRequest{Limit: social.MaxPage})
	if err != nil {
		return social.Trend{}, nil, err
	}
	for _, l := range links.Items {
		if social.TrendID(social.TrendLink, l.Card.URL) == c.id() {
			return social.Trend{Kind: social.TrendLink, Subject: l.Card.URL}, reviewedLink{c.id(), c.trendingLink(l), trendReview{Trendable: trendable}}, nil
		}
	}
	return social.Trend{}, nil, social.Errorf(social.NotFound, "there is no trending link %.40q", c.id())
}

func (c *call) adminTrendingTag(trendable bool) (social.Trend, any, error) {
	name := social.FoldTag(c.id())
	if name == "" {
		return social.Trend{}, nil, social.Errorf(social.NotFound, "%.70q is not a hashtag", c.id())
	}
	tags, err := c.tags([]string{name})
	if err != nil {
		return social.Trend{}, nil, err
	}
	return social.Trend{Kind: social.TrendTag, Subject: name}, reviewedTag{tags[0], trendReview{Trendable: trendable}, true}, nil
}
