package node

import (
	"context"
	"encoding/json"

	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/notify"
	"grapevine/services/moderation"
	"grapevine/services/social"
)

// content implements webhooks.Content. Webhook bodies use the JSON of /v1.
type content struct {
	inbox      *notify.Service
	posts      *posts.Service
	signer     *media.Signer
	moderators *moderation.Service
}

// Notifications implements webhooks.Content.
func (c content) Notifications(ctx context.Context, who social.Identity, ids []string) ([]json.RawMessage, error) {
	return c.signed(encodeEach(c.inbox.Notifications(ctx, who, ids)))
}

// Messages implements webhooks.Content.
func (c content) Messages(ctx context.Context, who social.Identity, channel string, ids []string) ([]json.RawMessage, error) {
	return c.signed(encodeEach(c.inbox.Messages(ctx, who, channel, ids)))
}

// Public implements webhooks.Content.
func (c content) Public(ctx context.Context, user string, ids []string) ([]json.RawMessage, error) {
	return c.signed(encodeEach(c.inbox.Public(ctx, user, ids)))
}

// Select implements webhooks.Content.
func (c content) Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]json.RawMessage, error) {
	return c.signed(encodeEach(c.posts.Select(ctx, viewer, ids, f)))
}

// Cases implements webhooks.Content.
func (c content) Cases(ctx context.Context, who social.Identity, event string, ids []string) ([]json.RawMessage, error) {
	if event == social.ReportCreated {
		return encodeEach(c.moderators.ReportsByID(ctx, who, ids))
	}
	return encodeEach(c.moderators.ActionsByID(ctx, who, ids))
}

// signed signs the media URLs in items, if they need it, because a webhook's receiver has no token.
func (c content) signed(items []json.RawMessage, err error) ([]json.RawMessage, error) {
	for i, item := range items {
		items[i] = c.signer.SignJSON(item, "")
	}
	return items, err
}

// encodeEach returns the JSON of each item, and nil for a nil one.
func encodeEach[T any](items []*T, err error) ([]json.RawMessage, error) {
	all := make([]json.RawMessage, len(items))
	for i, item := range items {
		if item != nil && err == nil {
			all[i], err = social.JSON(item)
		}
	}
	return all, err
}

// Withdrawn implements webhooks.Content.
func (c content) Withdrawn(ctx context.Context, viewer social.Identity, gone []social.Post, f social.PostFilter) ([]bool, error) {
	return c.posts.Withdrawn(ctx, viewer, gone, f)
}
