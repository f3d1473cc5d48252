package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

type (
	// NotificationPolicy says whose notifications are accepted, filtered or dropped.
	NotificationPolicy = social.NotificationPolicy
	// NotificationRequest stands for the filtered notifications from one account.
	NotificationRequest = social.NotificationRequest
	// PolicyAction is what a rule of a notification policy does.
	PolicyAction = social.PolicyAction
)

// The actions of a notification policy.
const (
	PolicyAccept = social.PolicyAccept
	PolicyFilter = social.PolicyFilter
	PolicyDrop   = social.PolicyDrop
)

// NotificationPolicy returns the notification policy of the client's account.
func (c *Client) NotificationPolicy(ctx context.Context) (out NotificationPolicy, err error) {
	return out, c.call(ctx, "GET", "/v1/notifications/policy", nil, &out)
}

// SetNotificationPolicy changes the rules that are not empty, for later notifications.
func (c *Client) SetNotificationPolicy(ctx context.Context, change NotificationPolicy) (out NotificationPolicy, err error) {
	return out, c.call(ctx, "PATCH", "/v1/notifications/policy", change, &out)
}

// FilteredNotifications lists the notifications that the policy has filtered, newest first.
func (c *Client) FilteredNotifications(ctx context.Context, page social.PageRequest) (out NotificationPage, err error) {
	return out, c.call(ctx, "GET", "/v1/notifications/filtered"+pageQuery(page), nil, &out)
}

// NotificationRequests lists the accounts whose mentions, replies or quotes were filtered.
func (c *Client) NotificationRequests(ctx context.Context, page social.PageRequest) (social.Page[NotificationRequest], error) {
	return list[NotificationRequest](ctx, c, "/v1/notifications/requests", page)
}

// AcceptNotificationRequest lets the filtered and all later notifications of a request's sender through.
func (c *Client) AcceptNotificationRequest(ctx context.Context, id string) error {
	return c.call(ctx, "POST", "/v1/notifications/requests/"+url.PathEscape(id)+"/accept", nil, nil)
}

// DismissNotificationRequest dismisses the filtered notifications of a request's sender.
func (c *Client) DismissNotificationRequest(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", "/v1/notifications/requests/"+url.PathEscape(id), nil, nil)
}
