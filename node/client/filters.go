package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// ContentFilters lists the filters of the client's account, all on one page.
func (c *Client) ContentFilters(ctx context.Context) (social.Page[social.ContentFilter], error) {
	return list[social.ContentFilter](ctx, c, "/v1/filters", social.PageRequest{})
}

// CreateContentFilter creates a filter that hides or covers posts for the client's account.
func (c *Client) CreateContentFilter(ctx context.Context, in social.NewContentFilter) (out social.ContentFilter, err error) {
	return out, c.call(ctx, "POST", "/v1/filters", in, &out, HeaderIdempotency, in.Key)
}

// ContentFilter returns one filter.
func (c *Client) ContentFilter(ctx context.Context, id string) (out social.ContentFilter, err error) {
	return out, c.call(ctx, "GET", filterPath(id), nil, &out)
}

// UpdateContentFilter changes a filter.
func (c *Client) UpdateContentFilter(ctx context.Context, id string, patch social.ContentFilterPatch) (out social.ContentFilter, err error) {
	return out, c.call(ctx, "PATCH", filterPath(id), patch, &out)
}

// DeleteContentFilter deletes a filter.
func (c *Client) DeleteContentFilter(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", filterPath(id), nil, nil)
}

// MuteThread stops notifications about the thread of a post.
func (c *Client) MuteThread(ctx context.Context, id string) error {
	return c.call(ctx, "PUT", postPath(id)+"/mute", nil, nil)
}

// UnmuteThread undoes MuteThread.
func (c *Client) UnmuteThread(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id)+"/mute", nil, nil)
}

func filterPath(id string) string { return "/v1/filters/" + url.PathEscape(id) }
