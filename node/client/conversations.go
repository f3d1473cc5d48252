package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// Conversations lists the conversations of the client's account, those with the newest
// posts first.
func (c *Client) Conversations(ctx context.Context, page social.PageRequest) (ConversationPage, error) {
	return list[social.Conversation[*social.Post]](ctx, c, "/v1/conversations", page)
}

// ConversationPosts lists the posts of a conversation, newest first.
func (c *Client) ConversationPosts(ctx context.Context, id string, page social.PageRequest) (social.Page[social.Post], error) {
	return list[social.Post](ctx, c, conversationPath(id)+"/posts", page)
}

// ReadConversation marks a conversation as read up to a post; "" means the newest.
func (c *Client) ReadConversation(ctx context.Context, id, upTo string) error {
	path := conversationPath(id) + "/read"
	if upTo != "" {
		path += "?" + url.Values{"up_to": {upTo}}.Encode()
	}
	return c.call(ctx, "POST", path, nil, nil)
}

// UnreadConversations counts the unread conversations of the client's account, up to 100.
func (c *Client) UnreadConversations(ctx context.Context) (out Unread, err error) {
	return out, c.call(ctx, "GET", "/v1/conversations/unread", nil, &out)
}

// HideConversation removes a conversation from the list until it has a new post.
func (c *Client) HideConversation(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", conversationPath(id), nil, nil)
}

func conversationPath(id string) string { return "/v1/conversations/" + url.PathEscape(id) }
