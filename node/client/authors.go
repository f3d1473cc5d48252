package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// The types with which authors decide on their threads and their old posts.

type (
	ReplyPolicy    = social.ReplyPolicy
	NewReplyPolicy = social.NewReplyPolicy
	AutoDelete     = social.AutoDelete
)

// The values of ReplyPolicy.
const (
	ReplyAnyone    = social.ReplyAnyone
	ReplyFollowers = social.ReplyFollowers
	ReplyMentioned = social.ReplyMentioned
)

// SetReplyPolicy changes who may reply to a post of the client's account.
func (c *Client) SetReplyPolicy(ctx context.Context, id string, policy ReplyPolicy) error {
	return c.call(ctx, "PUT", postPath(id)+"/reply-policy", NewReplyPolicy{ReplyPolicy: policy}, nil)
}

// HideReply hides a reply to a post, or in a thread, of the client's account.
func (c *Client) HideReply(ctx context.Context, id string) error {
	return c.call(ctx, "PUT", postPath(id)+"/hidden", nil, nil)
}

// UnhideReply undoes HideReply.
func (c *Client) UnhideReply(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id)+"/hidden", nil, nil)
}

// AutoDelete returns which posts of the client's account are deleted automatically.
func (c *Client) AutoDelete(ctx context.Context) (out AutoDelete, err error) {
	return out, c.call(ctx, "GET", "/v1/auto-delete", nil, &out)
}

// SetAutoDelete replaces that.
func (c *Client) SetAutoDelete(ctx context.Context, in AutoDelete) error {
	return c.call(ctx, "PUT", "/v1/auto-delete", in, nil)
}

// CountAutoDelete returns how many posts of the client's account a rule would delete now.
func (c *Client) CountAutoDelete(ctx context.Context, in AutoDelete) (posts int, _ error) {
	for after := ""; ; {
		var out social.AutoDeleteCount
		err := c.call(ctx, "POST", "/v1/auto-delete/count?after="+url.QueryEscape(after), in, &out)
		if posts, after = posts+out.Posts, out.Next; err != nil || after == "" {
			return posts, err
		}
	}
}
