package mastodon

import (
	"slices"
	"time"

	"grapevine/services/content/announcements"
	"grapevine/services/social"
)

// announcement is Mastodon's Announcement.
type announcement struct {
	ID          string        `json:"id"`
	Content     string        `json:"content"`
	StartsAt    *time.Time    `json:"starts_at"`
	EndsAt      *time.Time    `json:"ends_at"`
	AllDay      bool          `json:"all_day"`
	PublishedAt time.Time     `json:"published_at"`
	UpdatedAt   time.Time     `json:"updated_at"`
	Read        *bool         `json:"read,omitzero"` // absent in streams
	Mentions    []mention     `json:"mentions"`
	Statuses    none          `json:"statuses"` // links to posts stay links
	Tags        []statusTag   `json:"tags"`
	Emojis      []customEmoji `json:"emojis"`
	Reactions   []reaction    `json:"reactions"`
}

// reaction is Mastodon's Reaction.
type reaction struct {
	Name           string `json:"name"`
	Count          int    `json:"count"`
	URL            string `json:"url,omitzero"` // of a custom emoji
	StaticURL      string `json:"static_url,omitzero"`
	Me             *bool  `json:"me,omitzero"`              // absent in streams
	AnnouncementID string `json:"announcement_id,omitzero"` // only in the event of a reaction
}

func (f *Front) announcementRoutes() {
	f.handle("GET /api/v1/announcements", member, "read:accounts", (*call).listAnnouncements)
	f.handle("POST /api/v1/announcements/{id}/dismiss", member, "write:accounts", func(c *call) (any, error) {
		return nil, f.Announcements.Dismiss(c.ctx, c.who, c.id())
	})
	f.handle("PUT /api/v1/announcements/{id}/reactions/{name}", member, "write:favourites", func(c *call) (any, error) {
		return nil, f.Announcements.React(c.ctx, c.who, c.id(), c.Request.PathValue("name"))
	})
	f.handle("DELETE /api/v1/announcements/{id}/reactions/{name}", member, "write:favourites", func(c *call) (any, error) {
		return nil, f.Announcements.Unreact(c.ctx, c.who, c.id(), c.Request.PathValue("name"))
	})
}

// listAnnouncements returns the oldest first, as Mastodon does. It includes those that were dismissed, with read set.
func (c *call) listAnnouncements() (any, error) {
	found, err := c.f.Announcements.List(c.ctx, c.who)
	var all []announcement
	for _, a := range slices.Backward(found) {
		shown := c.renderAnnouncement(a)
		shown.Read = &a.Dismissed
		for i, r := range a.Reactions {
			shown.Reactions[i].Me = &r.Mine
		}
		all = append(all, shown)
	}
	return all, err
}

// renderAnnouncement renders an announcement as it is for every member.
func (c *call) renderAnnouncement(a social.Announcement) announcement {
	shown := announcement{
		ID: a.ID, Content: c.paragraphs(a.Text, a.Entities), StartsAt: a.StartsAt, EndsAt: a.EndsAt, AllDay: a.AllDay && (a.StartsAt != nil || a.EndsAt != nil),
		PublishedAt: a.PublishedAt, UpdatedAt: a.UpdatedAt, Mentions: c.mentions(&social.Post{Entities: a.Entities}, nil), Emojis: c.emojis(a.Text),
	}
	for _, e := range a.Entities {
		if tag := (statusTag{Name: e.Tag, URL: c.tagURL(e.Tag)}); e.Tag != "" && !slices.Contains(shown.Tags, tag) {
			shown.Tags = append(shown.Tags, tag)
		}
	}
	for _, r := range a.Reactions {
		shown.Reactions = append(shown.Reactions, c.renderReaction(r))
	}
	return shown
}

func (c *call) renderReaction(r social.AnnouncementReaction) reaction {
	shown := reaction{Name: r.Emoji, Count: r.Count}
	if e, ok := c.f.Emoji.Current().Get(r.Emoji); ok {
		shown.URL, shown.StaticURL = c.base+e.URL, c.base+e.StaticURL
	}
	return shown
}

// forwardAnnouncements sends the events of announcements until the subscription ends.
func (s *subscription) forwardAnnouncements() {
	for {
		events, err := s.announced.Next(s.ctx)
		for i := 0; err == nil && i < len(events); i++ {
			err = s.send(s.announcementEvent(events[i]))
		}
		if err != nil {
			if s.ctx.Err() == nil {
				s.conn.end(err)
			}
			return
		}
	}
}

func (c *call) announcementEvent(e announcements.Event) (name string, entity any) {
	switch {
	case e.Published != nil:
		return "announcement", c.renderAnnouncement(*e.Published)
	case e.Reaction != nil:
		r := c.renderReaction(*e.Reaction)
		r.AnnouncementID = e.ID
		return "announcement.reaction", r
	}
	return "announcement.delete", e.ID
}
