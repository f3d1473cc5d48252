package mastodon

import (
	"net/url"
	"slices"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

func (f *Front) postingRoutes() {
	f.handle("POST /api/v1/statuses", member, "write:statuses", f.createStatus)
	f.handle("PUT /api/v1/statuses/{id}", member, "write:statuses", f.editStatus)
	f.handle("DELETE /api/v1/statuses/{id}", member, "write:statuses", f.deleteStatus)
}

// statusInput is the input for creating and editing a status.
type statusInput struct {
	Status      string    `param:"status"`
	SpoilerText string    `param:"spoiler_text"`
	Sensitive   *bool     `param:"sensitive"`
	Language    string    `param:"language"`
	Visibility  string    `param:"visibility"`
	InReplyToID string    `param:"in_reply_to_id"`
	QuotedID    string    `param:"quoted_status_id"`
	QuotePolicy string    `param:"quote_approval_policy"`
	ScheduledAt time.Time `param:"scheduled_at"`
	MediaIDs    []string  `param:"media_ids"`
	Media       []struct {
		ID          string  `param:"id"`
		Description *string `param:"description"`
	} `param:"media_attributes"`
	Poll struct {
		Options   []string `param:"options"`
		ExpiresIn int      `param:"expires_in"` // seconds
		Multiple  bool     `param:"multiple"`
	} `param:"poll"`
}

func (f *Front) createStatus(c *call) (any, error) {
	var in statusInput
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	var at *time.Time
	published := f.Now()
	if in.ScheduledAt.After(published) { // as in Mastodon, a time in the past means now
		at, published = &in.ScheduledAt, in.ScheduledAt
	}
	n, err := c.newPost(in, published)
	if err != nil {
		return nil, err
	}
	p, job, err := f.Publishing.Post(c.ctx, c.who, n, at)
	switch {
	case err != nil:
		return nil, err
	case at != nil:
		return c.scheduledStatus(*job)
	case job != nil: // an app tells its user that the post is not yet published only if it gets an error
		return nil, social.Errorf(social.Conflict, "your post was received and is awaiting a moderator's approval; do not send it again")
	case p.Quote != "":
		return c.statusByID(p.ID) // with the quoted post
	}
	return c.status(p)
}

// newPost translates a status that is to be published at a time.
func (c *call) newPost(in statusInput, at time.Time) (n social.NewPost, err error) {
	n = social.NewPost{
		Text: in.Status, ContentWarning: in.SpoilerText, Sensitive: in.Sensitive != nil && *in.Sensitive, Language: in.Language,
		ReplyTo: in.InReplyToID, Quote: in.QuotedID, Media: in.MediaIDs, Key: c.Request.Header.Get(apitypes.HeaderIdempotency),
		NotSensitive: in.Sensitive != nil && !*in.Sensitive, Host: c.postingHost(),
		ToMentions: in.Visibility == "" || in.Visibility == private, // apps have no other way to address a post
	}
	if in.Status == "" && len(in.MediaIDs) == 0 {
		return n, social.InvalidField("status", "must not be empty, unless the post has media")
	}
	if len(in.Poll.Options) > 0 {
		if in.Poll.ExpiresIn <= 0 {
			return n, social.InvalidField("poll[expires_in]", "must be the number of seconds for which the poll is open")
		}
		n.Poll = &social.NewPoll{Options: in.Poll.Options, Multiple: in.Poll.Multiple, EndsAt: at.Add(time.Duration(in.Poll.ExpiresIn) * time.Second)}
	}
	if in.Visibility != "" {
		if n.Visibility, err = parseVisibility("visibility", in.Visibility); err != nil {
			return n, err
		}
	}
	if in.QuotePolicy == "" || in.QuotePolicy == "public" {
		return n, nil
	}
	defaults := social.PostingDefaults{Visibility: n.Visibility}
	if n.Visibility == "" {
		defaults, err = c.f.Users.PostingDefaults(c.ctx, c.who, c.who.User)
	}
	if defaults.Visibility.Open() { // posts with other visibilities cannot be quoted anyway
		err = unsupported("limiting who may quote a post")
	}
	return n, err
}

// postingHost returns the host on which an address such as @ada@example.org is a mention.
func (c *call) postingHost() string {
	if base, err := url.Parse(c.base); err == nil {
		return base.Host
	}
	return ""
}

// editStatus replaces a status: as in Mastodon, a content warning or media that the request omits
// are removed.
func (f *Front) editStatus(c *call) (any, error) {
	var in statusInput
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	p, err := f.Posts.View(c.ctx, c.who, c.id())
	if err != nil {
		return nil, err
	}
	same := func(title string, o social.PollOption) bool { return title == o.Text }
	if len(in.Poll.Options) > 0 && (p.Poll == nil || !slices.EqualFunc(in.Poll.Options, p.Poll.Options, same)) {
		return nil, unsupported("changing a poll; delete the post and ask again")
	}
	patch := social.PostPatch{Media: &in.MediaIDs, ContentWarning: &in.SpoilerText, Sensitive: in.Sensitive, Host: c.postingHost()}
	if in.Status != p.Text {
		patch.Text = &in.Status
	}
	if in.Language != "" {
		patch.Language = &in.Language
	}
	if _, err := f.Posts.Revise(c.ctx, c.who, p.ID, patch); err != nil {
		return nil, err
	}
	for _, m := range in.Media {
		if m.Description != nil && slices.Contains(in.MediaIDs, m.ID) {
			if _, err := f.Media.Describe(c.ctx, c.who, m.ID, *m.Description); err != nil {
				return nil, err
			}
		}
	}
	return c.statusByID(p.ID)
}

// deleteStatus returns what an app needs to write the post anew: its text and, unless delete_media
// is set, copies of its media.
func (f *Front) deleteStatus(c *call) (any, error) {
	var in struct {
		DeleteMedia bool `param:"delete_media"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	p, err := f.Posts.View(c.ctx, c.who, c.id())
	if err != nil {
		return nil, err
	}
	s, err := c.status(p)
	if err != nil {
		return nil, err
	}
	if s.Text = &p.Text; in.DeleteMedia {
		return s, f.Posts.Delete(c.ctx, c.who, p.ID)
	}
	copies, err := f.Publishing.Redraft(c.ctx, c.who, p)
	s.MediaAttachments = c.attachments(copies)
	return s, err
}
