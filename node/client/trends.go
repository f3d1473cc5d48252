package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

type (
	// TrendingLink is a link that more accounts post than usual.
	TrendingLink = social.TrendingLink
	// TagHistory is the use of a hashtag or a link on each of the last seven days.
	TagHistory = social.TagHistory
	// Trend names a post, a link or a hashtag for moderation.
	Trend = social.Trend
	// TrendKind says which of these a Trend names.
	TrendKind = social.TrendKind
	// RemovedTrend is a trend that a moderator has removed.
	RemovedTrend = social.RemovedTrend
)

// The kinds of trend, and the entries of the audit log about them.
const (
	TrendPost = social.TrendPost
	TrendLink = social.TrendLink
	TrendTag  = social.TrendTag

	ActRemoveTrend  = social.ActRemoveTrend
	ActRestoreTrend = social.ActRestoreTrend
)

// TrendingPosts lists the trending posts, strongest first.
func (c *Client) TrendingPosts(ctx context.Context, page social.PageRequest) (out Gathered[social.Post], err error) {
	return out, c.call(ctx, "GET", "/v1/trends/posts"+pageQuery(page), nil, &out)
}

// TrendingLinks lists the trending links, strongest first.
func (c *Client) TrendingLinks(ctx context.Context, page social.PageRequest) (out Gathered[social.TrendingLink], err error) {
	return out, c.call(ctx, "GET", "/v1/trends/links"+pageQuery(page), nil, &out)
}

// LinkTimeline lists the posts about a trending link, newest first.
func (c *Client) LinkTimeline(ctx context.Context, link string, page social.PageRequest) (out Gathered[social.Post], err error) {
	q := pageValues(page)
	q.Set("url", link)
	return out, c.call(ctx, "GET", "/v1/timelines/link?"+q.Encode(), nil, &out)
}

// RemovedTrends lists what moderators have removed from the trends, all on one page. Like RemoveTrend
// and RestoreTrend, it needs the token of a moderator, an admin or the operator.
func (c *Client) RemovedTrends(ctx context.Context) (social.Page[social.RemovedTrend], error) {
	return list[social.RemovedTrend](ctx, c, moderationPath+"trends", social.PageRequest{})
}

// RemoveTrend keeps a post, link or hashtag out of the trends.
func (c *Client) RemoveTrend(ctx context.Context, in social.Trend) (out social.RemovedTrend, err error) {
	return out, c.call(ctx, "POST", moderationPath+"trends", in, &out)
}

// RestoreTrend undoes RemoveTrend, given the id that it returned.
func (c *Client) RestoreTrend(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", moderationPath+"trends/"+url.PathEscape(id), nil, nil)
}
