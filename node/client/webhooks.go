package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// CreateWebhook registers a webhook. The reply has its secret, which is never shown
// again.
func (c *Client) CreateWebhook(ctx context.Context, in NewWebhook) (out social.Webhook, err error) {
	return out, c.call(ctx, "POST", "/v1/webhooks", in, &out, HeaderIdempotency, in.Key)
}

// Webhooks lists the webhooks of the client's own account.
func (c *Client) Webhooks(ctx context.Context, page social.PageRequest) (social.Page[social.Webhook], error) {
	return list[social.Webhook](ctx, c, "/v1/webhooks", page)
}

// GetWebhook returns a webhook of the client's own account.
func (c *Client) GetWebhook(ctx context.Context, id string) (out social.Webhook, err error) {
	return out, c.call(ctx, "GET", webhookPath(id), nil, &out)
}

// UpdateWebhook changes the fields that are not nil in a webhook of the client's own
// account.
func (c *Client) UpdateWebhook(ctx context.Context, id string, in social.WebhookPatch) (out social.Webhook, err error) {
	return out, c.call(ctx, "PATCH", webhookPath(id), in, &out)
}

// DeleteWebhook deletes a webhook of the client's own account.
func (c *Client) DeleteWebhook(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", webhookPath(id), nil, nil)
}

// RotateWebhookSecret replaces the secret of a webhook of the client's own account. Key,
// if not empty, is sent as the Idempotency-Key.
func (c *Client) RotateWebhookSecret(ctx context.Context, id, key string) (out social.Webhook, err error) {
	return out, c.call(ctx, "POST", webhookPath(id)+"/secret", nil, &out, HeaderIdempotency, key)
}

// TestWebhook makes the node send a test event to a webhook of the client's own account.
// Key, if not empty, is sent as the Idempotency-Key.
func (c *Client) TestWebhook(ctx context.Context, id, key string) (out social.WebhookDelivery, err error) {
	return out, c.call(ctx, "POST", webhookPath(id)+"/test", nil, &out, HeaderIdempotency, key)
}

// WebhookDeliveries lists the deliveries to a webhook, including pending ones, newest
// first. State, if not empty, is a filter.
func (c *Client) WebhookDeliveries(ctx context.Context, id string, state social.DeliveryState, page social.PageRequest) (out social.Page[social.WebhookDelivery], err error) {
	q := pageValues(page)
	if state != "" {
		q.Set("state", string(state))
	}
	return out, c.call(ctx, "GET", webhookPath(id)+"/deliveries?"+q.Encode(), nil, &out)
}

// Redeliver repeats a delivery to a webhook.
func (c *Client) Redeliver(ctx context.Context, id, delivery string) (out social.WebhookDelivery, err error) {
	return out, c.call(ctx, "POST", webhookPath(id)+"/deliveries/"+url.PathEscape(delivery)+"/redeliver", nil, &out)
}

func webhookPath(id string) string { return "/v1/webhooks/" + url.PathEscape(id) }
