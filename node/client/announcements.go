package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

type (
	// Announcement is an admin's message to all members.
	Announcement = social.Announcement
	// NewAnnouncement is the input for creating or replacing an announcement.
	NewAnnouncement = social.NewAnnouncement
	// AnnouncementReaction is an emoji, and how many members have reacted with it.
	AnnouncementReaction = social.AnnouncementReaction
)

// The actions on announcements in the audit log.
const (
	ActAnnounce           = social.ActAnnounce
	ActChangeAnnouncement = social.ActChangeAnnouncement
	ActRemoveAnnouncement = social.ActRemoveAnnouncement
)

const (
	announcementsPath    = "/v1/announcements"
	allAnnouncementsPath = moderationPath + "announcements"
)

// Announcements lists the current announcements, all on one page.
func (c *Client) Announcements(ctx context.Context) (social.Page[social.Announcement], error) {
	return list[social.Announcement](ctx, c, announcementsPath, social.PageRequest{})
}

// DismissAnnouncement marks an announcement as read.
func (c *Client) DismissAnnouncement(ctx context.Context, id string) error {
	return c.call(ctx, "PUT", announcementsPath+"/"+url.PathEscape(id)+"/dismissed", nil, nil)
}

// AddReaction reacts to an announcement with an emoji.
func (c *Client) AddReaction(ctx context.Context, id, emoji string) error {
	return c.call(ctx, "PUT", reactionPath(id, emoji), nil, nil)
}

// RemoveReaction undoes AddReaction.
func (c *Client) RemoveReaction(ctx context.Context, id, emoji string) error {
	return c.call(ctx, "DELETE", reactionPath(id, emoji), nil, nil)
}

func reactionPath(id, emoji string) string {
	return announcementsPath + "/" + url.PathEscape(id) + "/reactions/" + url.PathEscape(emoji)
}

// AllAnnouncements lists scheduled and ended announcements too. Like the methods below, it needs an admin's or
// the operator's token.
func (c *Client) AllAnnouncements(ctx context.Context) (social.Page[social.Announcement], error) {
	return list[social.Announcement](ctx, c, allAnnouncementsPath, social.PageRequest{})
}

// CreateAnnouncement publishes or schedules an announcement.
func (c *Client) CreateAnnouncement(ctx context.Context, in social.NewAnnouncement) (out social.Announcement, err error) {
	return out, c.call(ctx, "POST", allAnnouncementsPath, in, &out, HeaderIdempotency, in.Key)
}

// ReplaceAnnouncement replaces the text and the times of an announcement.
func (c *Client) ReplaceAnnouncement(ctx context.Context, id string, in social.NewAnnouncement) (out social.Announcement, err error) {
	return out, c.call(ctx, "PUT", allAnnouncementsPath+"/"+url.PathEscape(id), in, &out)
}

// RemoveAnnouncement removes an announcement.
func (c *Client) RemoveAnnouncement(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", allAnnouncementsPath+"/"+url.PathEscape(id), nil, nil)
}
