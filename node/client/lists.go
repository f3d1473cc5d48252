package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

type (
	// ListPatch changes the title or settings of a list.
	ListPatch = social.ListPatch
	// RepliesPolicy says which replies a list shows.
	RepliesPolicy = social.RepliesPolicy
)

// The replies policies of lists.
const (
	RepliesAll      = social.RepliesAll
	RepliesFollowed = social.RepliesFollowed
	RepliesList     = social.RepliesList
	RepliesNone     = social.RepliesNone
)

// CreateList creates a list of accounts.
func (c *Client) CreateList(ctx context.Context, in NewList) (out social.List, err error) {
	return out, c.call(ctx, "POST", "/v1/lists", in, &out, HeaderIdempotency, in.Key)
}

// Lists returns the lists of the client's own account.
func (c *Client) Lists(ctx context.Context, page social.PageRequest) (social.Page[social.List], error) {
	return list[social.List](ctx, c, "/v1/lists", page)
}

// GetList returns a list of the client's own account.
func (c *Client) GetList(ctx context.Context, id string) (out social.List, err error) {
	return out, c.call(ctx, "GET", listPath(id), nil, &out)
}

// UpdateList changes the title or settings of a list of the client's own account.
func (c *Client) UpdateList(ctx context.Context, id string, patch ListPatch) (out social.List, err error) {
	return out, c.call(ctx, "PATCH", listPath(id), patch, &out)
}

// DeleteList deletes a list of the client's own account.
func (c *Client) DeleteList(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", listPath(id), nil, nil)
}

// ListMembers lists the accounts in a list of the client's own account.
func (c *Client) ListMembers(ctx context.Context, id string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, listPath(id)+"/members", page)
}

// AddToList adds an account to a list of the client's own account.
func (c *Client) AddToList(ctx context.Context, id, ref string) error {
	return c.call(ctx, "PUT", listPath(id)+"/members/"+url.PathEscape(ref), nil, nil)
}

// RemoveFromList removes an account from a list of the client's own account.
func (c *Client) RemoveFromList(ctx context.Context, id, ref string) error {
	return c.call(ctx, "DELETE", listPath(id)+"/members/"+url.PathEscape(ref), nil, nil)
}

// ListTimeline lists the posts of the accounts in a list of the client's own account.
func (c *Client) ListTimeline(ctx context.Context, id string, page social.PageRequest, only ...social.PostFilter) (social.Page[social.Post], error) {
	return listPosts(ctx, c, "/v1/timelines/lists/"+url.PathEscape(id), page, only)
}

func listPath(id string) string { return "/v1/lists/" + url.PathEscape(id) }
