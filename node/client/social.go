package client

import (
	"context"
	"errors"
	"net/url"
	"strings"

	"grapevine/services/social"
)

// SignUp creates an account and logs it in. It does not change the client's token; to use
// the new one, derive a client with WithToken.
func (c *Client) SignUp(ctx context.Context, in SignUp) (out SignedUp, err error) {
	return out, c.call(ctx, "POST", "/v1/users", in, &out, HeaderIdempotency, in.Key)
}

// SetPassword changes the password of the client's own account and ends all its sessions,
// including the client's.
func (c *Client) SetPassword(ctx context.Context, ref string, in NewPassword) error {
	return c.call(ctx, "PUT", userPath(ref)+"/password", in, nil)
}

// Account returns an account by its id or @name, with its counts, and the client's own also with its notices.
func (c *Client) Account(ctx context.Context, ref string) (out Account, err error) {
	return out, c.call(ctx, "GET", userPath(ref), nil, &out)
}

// DismissNotice removes a notice from the client's own account.
func (c *Client) DismissNotice(ctx context.Context, ref, notice string) error {
	return c.call(ctx, "DELETE", userPath(ref)+"/notices/"+url.PathEscape(notice), nil, nil)
}

// Users lists all accounts.
func (c *Client) Users(ctx context.Context, page social.PageRequest) (out UsersPage, err error) {
	return out, c.call(ctx, "GET", "/v1/users"+pageQuery(page), nil, &out)
}

// UsersByID returns the accounts of up to 100 ids, in their order, without those that do
// not exist.
func (c *Client) UsersByID(ctx context.Context, ids ...string) ([]social.User, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	var page UsersPage
	err := c.call(ctx, "GET", "/v1/users?ids="+url.QueryEscape(strings.Join(ids, ",")), nil, &page)
	return page.Items, err
}

// UpdateUser changes the client's own account.
func (c *Client) UpdateUser(ctx context.Context, ref string, in UserPatch) (out social.User, err error) {
	return out, c.call(ctx, "PATCH", userPath(ref), in, &out)
}

// DeleteUser deletes the client's own account, if the password is right.
func (c *Client) DeleteUser(ctx context.Context, ref, password string) error {
	return c.call(ctx, "DELETE", userPath(ref), Proof{Password: password}, nil)
}

// ErrHeld is returned by Post if the post is held for moderation. Do not send it again.
var ErrHeld = errors.New("client: the post is held until a moderator approves it")

// Post publishes a post.
func (c *Client) Post(ctx context.Context, in NewPost) (social.Post, error) {
	var out struct {
		social.Post
		Queue string `json:"queue"`
	}
	err := c.call(ctx, "POST", "/v1/posts", in, &out, HeaderIdempotency, in.Key)
	if out.Queue == social.HeldQueue {
		return social.Post{}, ErrHeld
	}
	return out.Post, err
}

// GetPost returns a post.
func (c *Client) GetPost(ctx context.Context, id string) (out social.Post, err error) {
	return out, c.call(ctx, "GET", postPath(id), nil, &out)
}

// EditPost changes the text or the media of a post of the client's own account.
func (c *Client) EditPost(ctx context.Context, id string, in PostPatch) (out social.Post, err error) {
	return out, c.call(ctx, "PATCH", postPath(id), in, &out)
}

// DeletePost deletes a post of the client's own account.
func (c *Client) DeletePost(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id), nil, nil)
}

func userPath(ref string) string { return "/v1/users/" + url.PathEscape(ref) }
func postPath(id string) string  { return "/v1/posts/" + url.PathEscape(id) }

func pageQuery(page social.PageRequest) string { return postQuery(page, nil) }

// PostsByID returns up to 100 posts in the order of ids, without those that are deleted or hidden from the client.
func (c *Client) PostsByID(ctx context.Context, ids ...string) ([]social.Post, error) {
	var page social.Page[social.Post]
	err := c.call(ctx, "GET", "/v1/posts?ids="+url.QueryEscape(strings.Join(ids, ",")), nil, &page)
	return page.Items, err
}

// WithAncestors returns several posts, and those above them in their threads.
func (c *Client) WithAncestors(ctx context.Context, ids ...string) (out social.Page[social.Post], err error) {
	return out, c.call(ctx, "GET", "/v1/timelines/context?ids="+url.QueryEscape(strings.Join(ids, ",")), nil, &out)
}

// ConfirmDeletion deletes the account if the password is right.
func (c *Client) ConfirmDeletion(ctx context.Context, password string) error {
	return c.call(ctx, "POST", userPath(Me)+"/deletion", Proof{Password: password}, nil)
}
