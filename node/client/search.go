package client

import (
	"context"
	"strconv"
	"time"

	"grapevine/services/social"
)

// SearchPosts finds posts that the client's account may see.
func (c *Client) SearchPosts(ctx context.Context, in social.Search, page social.PageRequest) (out FoundPostPage, err error) {
	in.Type = social.SearchPosts
	return out, c.call(ctx, "GET", searchPath(in, page), nil, &out)
}

// SearchUsers finds users by name prefix.
func (c *Client) SearchUsers(ctx context.Context, in social.Search, page social.PageRequest) (out FoundUserPage, err error) {
	in.Type = social.SearchUsers
	return out, c.call(ctx, "GET", searchPath(in, page), nil, &out)
}

// SearchTags finds hashtags by prefix, those with the most posts first.
func (c *Client) SearchTags(ctx context.Context, in social.Search, page social.PageRequest) (out FoundTagPage, err error) {
	in.Type = social.SearchTags
	return out, c.call(ctx, "GET", searchPath(in, page), nil, &out)
}

func searchPath(in social.Search, page social.PageRequest) string {
	q := pageValues(page)
	for name, value := range map[string]string{
		"q": in.Query, "type": string(in.Type), "sort": string(in.Order), "author": in.Author,
		"tag": in.Tag, "lang": in.Language,
	} {
		if value != "" {
			q.Set(name, value)
		}
	}
	for name, at := range map[string]time.Time{"since": in.Since, "until": in.Until} {
		if !at.IsZero() {
			q.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	return "/v1/search?" + q.Encode()
}

// TrendingTags returns the trending hashtags, strongest first, up to limit; 0 means the
// node's default.
func (c *Client) TrendingTags(ctx context.Context, limit int) (out Trends, err error) {
	path := "/v1/trends/tags"
	if limit != 0 {
		path += "?limit=" + strconv.Itoa(limit)
	}
	return out, c.call(ctx, "GET", path, nil, &out)
}
