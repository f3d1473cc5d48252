package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// Relays lists the relays, all on one page, as an admin.
func (c *Client) Relays(ctx context.Context) (social.Page[social.Relay], error) {
	return list[social.Relay](ctx, c, moderationPath+"relays", social.PageRequest{})
}

// AddRelay subscribes to a relay, as an admin. It may wait a few seconds for the relay.
func (c *Client) AddRelay(ctx context.Context, in social.NewRelay) (out social.Relay, err error) {
	return out, c.call(ctx, "POST", moderationPath+"relays", in, &out)
}

// RemoveRelay ends the subscription to a relay, as an admin.
func (c *Client) RemoveRelay(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", moderationPath+"relays/"+url.PathEscape(id), nil, nil)
}

const subscriptionsPath = moderationPath + "blocklist-subscriptions"

func subscriptionPath(id string) string { return subscriptionsPath + "/" + url.PathEscape(id) }

// BlocklistSubscriptions lists the subscriptions to block lists, all on one page, as a moderator.
func (c *Client) BlocklistSubscriptions(ctx context.Context) (social.Page[social.BlocklistSubscription], error) {
	return list[social.BlocklistSubscription](ctx, c, subscriptionsPath, social.PageRequest{})
}

// SubscribeToBlocklist subscribes to a block list, as an admin. No rule changes until the preview is applied.
func (c *Client) SubscribeToBlocklist(ctx context.Context, in social.NewBlocklistSubscription) (out social.BlocklistPreview, err error) {
	return out, c.call(ctx, "POST", subscriptionsPath, in, &out)
}

// SetBlocklistMode sets whether a subscription's changes wait for review, as an admin.
func (c *Client) SetBlocklistMode(ctx context.Context, id string, in social.BlocklistMode) (out social.BlocklistSubscription, err error) {
	return out, c.call(ctx, "PUT", subscriptionPath(id)+"/mode", in, &out)
}

// PreviewBlocklist downloads a subscription's list, as an admin, and says what applying it would change.
func (c *Client) PreviewBlocklist(ctx context.Context, id string) (out social.BlocklistPreview, err error) {
	return out, c.call(ctx, "POST", subscriptionPath(id)+"/preview", nil, &out)
}

// ApplyBlocklist makes the changes of the preview with a token, as an admin. It fails if the list has changed since.
func (c *Client) ApplyBlocklist(ctx context.Context, id, token string) (out social.BlocklistSubscription, err error) {
	return out, c.call(ctx, "POST", subscriptionPath(id)+"/apply", social.BlocklistApproval{Token: token}, &out)
}

// UnsubscribeFromBlocklist ends a subscription, as an admin. Its rules are lifted, or else stay as if set by hand.
func (c *Client) UnsubscribeFromBlocklist(ctx context.Context, id string, lift bool) error {
	rules := "keep"
	if lift {
		rules = "lift"
	}
	return c.call(ctx, "DELETE", subscriptionPath(id)+"?rules="+rules, nil, nil)
}
