package mastodon

import (
	"cmp"
	"slices"
	"time"

	"grapevine/services/social"
)

func (f *Front) statusRoutes() {
	f.handle("GET /api/v1/statuses", viewer, "read:statuses", f.getStatuses).policy.Local = true
	f.handle("GET /api/v1/statuses/{id}", visitor, "read:statuses", func(c *call) (any, error) { return c.statusByID(c.id()) })
	f.handle("GET /api/v1/statuses/{id}/context", viewer, "read:statuses", f.getContext)
	f.handle("GET /api/v1/statuses/{id}/history", visitor, "read:statuses", f.getHistory).policy.Local = true
	f.handle("GET /api/v1/statuses/{id}/source", member, "read:statuses", f.getSource)
}

func (c *call) statusByID(id string) (*status, error) {
	p, err := c.f.Posts.View(c.ctx, c.who, id)
	if err != nil {
		return nil, err
	}
	return c.status(p)
}

// subject returns the post in the path or, if that is a repost, the original.
func (c *call) subject() (*social.Post, error) {
	p, err := c.f.Posts.View(c.ctx, c.who, c.id())
	if err == nil && p.Reposted != nil {
		p = p.Reposted
	}
	return p, err
}

func (f *Front) getStatuses(c *call) (any, error) {
	ids, err := c.ids()
	if err != nil {
		return nil, err
	}
	posts, err := f.Posts.ByID(c.ctx, c.who, ids)
	if err != nil {
		return nil, err
	}
	return c.statuses(posts)
}

func (f *Front) getContext(c *call) (any, error) {
	thread, err := f.Posts.WholeThread(c.ctx, c.who, c.id())
	if err != nil {
		return nil, err
	}
	above, err := c.encodeStatuses(thread.Ancestors)
	if err != nil {
		return nil, err
	}
	below, err := c.encodeStatuses(thread.Descendants)
	return slices.Concat(rawJSON(`{"ancestors":`), above, rawJSON(`,"descendants":`), below, rawJSON("}")), err
}

// statusEdit is Mastodon's StatusEdit.
type statusEdit struct {
	Content          string        `json:"content"`
	SpoilerText      string        `json:"spoiler_text"`
	Sensitive        bool          `json:"sensitive"`
	CreatedAt        time.Time     `json:"created_at"`
	Account          *account      `json:"account"`
	Poll             *poll         `json:"poll,omitzero"`
	MediaAttachments []attachment  `json:"media_attachments"`
	Emojis           []customEmoji `json:"emojis"`
}

// getHistory returns the latest 100 versions of a post, oldest first.
func (f *Front) getHistory(c *call) (any, error) {
	p, err := c.subject()
	if err != nil {
		return nil, err
	}
	s, err := c.status(p)
	if err != nil {
		return nil, err
	}
	versions, err := f.Posts.History(c.ctx, c.who, p.ID, social.PageRequest{Limit: social.MaxPage})
	var edits []statusEdit
	for _, v := range slices.Backward(versions.Items) {
		edits = append(edits, statusEdit{
			Content: c.html(nil).Content(v.Text, v.HTML, entitiesIn(v.Text, p.Origin)), CreatedAt: v.At, Emojis: c.postEmojis(p.Origin, v.ContentWarning, v.Text, v.Poll.Poll()),
			SpoilerText: v.ContentWarning, Sensitive: v.Sensitive || v.ContentWarning != "", Account: s.Account,
			Poll: c.formerPoll(p, v.Poll), MediaAttachments: c.attachments(*cmp.Or(v.Media, new([]social.Media))),
		})
	}
	return edits, err
}

func (f *Front) getSource(c *call) (any, error) {
	p, err := c.subject()
	if err != nil {
		return nil, err
	}
	return map[string]string{"id": p.ID, "text": p.Text, "spoiler_text": p.ContentWarning}, nil
}
