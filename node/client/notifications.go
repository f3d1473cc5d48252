package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// NotificationOptions says how notifications are listed.
type NotificationOptions struct {
	Ungrouped bool // related ones are listed one by one
}

// Notifications lists the notifications of the client's account, newest first.
func (c *Client) Notifications(
	ctx context.Context, page social.PageRequest, o NotificationOptions,
) (out NotificationPage, err error) {
	q := pageValues(page)
	if o.Ungrouped {
		q.Set("grouped", "false")
	}
	return out, c.call(ctx, "GET", "/v1/notifications?"+q.Encode(), nil, &out)
}

// UnreadNotifications counts the unread notifications of the client's account, up to 100.
func (c *Client) UnreadNotifications(ctx context.Context) (out Unread, err error) {
	return out, c.call(ctx, "GET", "/v1/notifications/unread", nil, &out)
}

// ReadNotifications marks all notifications up to an id as read.
func (c *Client) ReadNotifications(ctx context.Context, upTo string) error {
	return c.call(ctx, "POST", "/v1/notifications/read", ReadUpTo{UpTo: upTo}, nil)
}

// DismissNotification hides a notification permanently.
func (c *Client) DismissNotification(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", "/v1/notifications/"+url.PathEscape(id), nil, nil)
}

// ClearNotifications dismisses all notifications of the client's account.
func (c *Client) ClearNotifications(ctx context.Context) error {
	return c.call(ctx, "DELETE", "/v1/notifications", nil, nil)
}

// Markers returns how far the client's account has read.
func (c *Client) Markers(ctx context.Context) (out social.Markers, err error) {
	return out, c.call(ctx, "GET", "/v1/markers", nil, &out)
}

// SetMarker saves how far the client's account has read a timeline, "home" or "notifications".
func (c *Client) SetMarker(ctx context.Context, timeline, id string) (out social.Marker, err error) {
	return out, c.call(ctx, "PUT", "/v1/markers/"+url.PathEscape(timeline), NewMarker{LastReadID: id}, &out)
}

// NotificationPreferences returns the preferences of the client's account.
func (c *Client) NotificationPreferences(ctx context.Context) (out social.NotificationPreferences, err error) {
	return out, c.call(ctx, "GET", "/v1/notifications/preferences", nil, &out)
}

// SetNotificationPreferences changes the preferences for the kinds that are not empty.
func (c *Client) SetNotificationPreferences(ctx context.Context, change social.NotificationPreferences) (out social.NotificationPreferences, err error) {
	return out, c.call(ctx, "PATCH", "/v1/notifications/preferences", change, &out)
}

// Publish sends a message to a channel.
func (c *Client) Publish(ctx context.Context, in NewMessage) (out social.ChannelMessage, err error) {
	return out, c.call(ctx, "POST", "/v1/notifications", in, &out, HeaderIdempotency, in.Key)
}

// Channel lists the messages in a channel, newest first.
func (c *Client) Channel(ctx context.Context, name string, page social.PageRequest) (social.Page[social.ChannelMessage], error) {
	return list[social.ChannelMessage](ctx, c, "/v1/channels/"+url.PathEscape(name), page)
}

// CreateChannel creates a private channel.
func (c *Client) CreateChannel(ctx context.Context, in NewChannel) (out social.Channel, err error) {
	return out, c.call(ctx, "POST", "/v1/channels", in, &out, HeaderIdempotency, in.Key)
}

// Channels lists the private channels that the client's account is in, all on one page.
func (c *Client) Channels(ctx context.Context) (social.Page[social.Channel], error) {
	return list[social.Channel](ctx, c, "/v1/channels", social.PageRequest{})
}

// DeleteChannel deletes a private channel.
func (c *Client) DeleteChannel(ctx context.Context, name string) error {
	return c.call(ctx, "DELETE", channelPath(name), nil, nil)
}

// ChannelMembers lists the members of a private channel.
func (c *Client) ChannelMembers(ctx context.Context, name string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, channelPath(name)+"/members", page)
}

// AddChannelMember adds a member to a private channel.
func (c *Client) AddChannelMember(ctx context.Context, name, ref string) error {
	return c.call(ctx, "PUT", channelPath(name)+"/members/"+url.PathEscape(ref), nil, nil)
}

// RemoveChannelMember removes a member from a private channel; with Me, it leaves the channel.
func (c *Client) RemoveChannelMember(ctx context.Context, name, ref string) error {
	return c.call(ctx, "DELETE", channelPath(name)+"/members/"+url.PathEscape(ref), nil, nil)
}

func channelPath(name string) string { return "/v1/channels/" + url.PathEscape(name) }
