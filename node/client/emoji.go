package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
)

type (
	// Emoji is a custom emoji.
	Emoji = social.Emoji
	// EmojiPatch changes the settings of a custom emoji.
	EmojiPatch = social.EmojiPatch
)

// The entries of the audit log for custom emoji.
const (
	ActSetEmoji    = social.ActSetEmoji
	ActRemoveEmoji = social.ActRemoveEmoji
)

// Emoji lists all custom emoji. It needs no token.
func (c *Client) Emoji(ctx context.Context) (social.Page[social.Emoji], error) {
	return list[social.Emoji](ctx, c, "/v1/emoji", social.PageRequest{})
}

// PutEmoji adds a custom emoji, or replaces its image. It needs an admin's or the operator's token.
func (c *Client) PutEmoji(ctx context.Context, shortcode string, image io.Reader) (social.Emoji, error) {
	return upload[social.Emoji](ctx, c, http.MethodPut, emojiPath(shortcode), image)
}

// UpdateEmoji changes the settings of a custom emoji.
func (c *Client) UpdateEmoji(ctx context.Context, shortcode string, patch social.EmojiPatch) (out social.Emoji, err error) {
	return out, c.call(ctx, "PATCH", emojiPath(shortcode), patch, &out)
}

// RemoveEmoji removes a custom emoji.
func (c *Client) RemoveEmoji(ctx context.Context, shortcode string) error {
	return c.call(ctx, "DELETE", emojiPath(shortcode), nil, nil)
}

func emojiPath(shortcode string) string { return "/v1/emoji/" + url.PathEscape(shortcode) }
