package social

import (
	"time"

	"grapevine/services/platform/text"
)

// NewAnnouncement is the input for creating or replacing an Announcement. Key, when not empty, is
// the Idempotency-Key.
type NewAnnouncement struct {
	Text      string     `json:"text" minLength:"1" maxLength:"5000" doc:"Plain text. Mentions, hashtags and links work as in posts, but notify nobody."`
	PublishAt *time.Time `json:"publish_at,omitempty" doc:"When members first see it. Defaults to now; an announcement that is already published keeps its time."`
	StartsAt  *time.Time `json:"starts_at,omitempty" doc:"When the event that it announces begins."`
	EndsAt    *time.Time `json:"ends_at,omitempty" doc:"When the event ends. From then on, members no longer see the announcement."`
	AllDay    bool       `json:"all_day,omitempty" doc:"Whether apps show only the dates of the event."`
	Key       string     `json:"-"`
}

// Announcement is a message from the admins to all members.
type Announcement struct {
	ID          string                 `json:"id"`
	Text        string                 `json:"text"`
	Entities    []text.Entity          `json:"entities,omitempty" nullable:"false" doc:"The mentions, hashtags and links in the text."`
	PublishedAt time.Time              `json:"published_at" doc:"In the future if it is scheduled."`
	UpdatedAt   time.Time              `json:"updated_at"`
	StartsAt    *time.Time             `json:"starts_at,omitempty"`
	EndsAt      *time.Time             `json:"ends_at,omitempty"`
	AllDay      bool                   `json:"all_day,omitempty"`
	Dismissed   bool                   `json:"dismissed,omitempty" doc:"Whether you have marked it as read."`
	Reactions   []AnnouncementReaction `json:"reactions,omitempty" nullable:"false"`
}

// ShownAt reports whether members see the announcement at a time.
func (a Announcement) ShownAt(t time.Time) bool {
	return !t.Before(a.PublishedAt) && (a.EndsAt == nil || t.Before(*a.EndsAt))
}

// AnnouncementReaction is an emoji with which members have reacted to an announcement.
type AnnouncementReaction struct {
	Emoji string `json:"emoji" doc:"An emoji, or the shortcode of a custom one."`
	Count int    `json:"count"`
	Mine  bool   `json:"mine,omitempty" doc:"Whether you are one of them."`
}

// The actions on announcements that appear in the audit log.
const (
	ActAnnounce           Act = "announce"
	ActChangeAnnouncement Act = "change_announcement"
	ActRemoveAnnouncement Act = "remove_announcement"
)

// Limits of announcements.
const (
	MaxAnnouncements = 50 // including scheduled and ended ones
	MaxReactions     = 8  // different emoji on one announcement
)
