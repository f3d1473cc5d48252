package mastodon

import (
	"errors"
	"net/http"
	"net/url"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store"
)

func (f *Front) postingRoutes() {
	f.handle("POST /api/v1/statuses", member, "write:statuses", f.createStatus).takesKey = true
	f.handle("PUT /api/v1/statuses/{id}", member, "write:statuses", f.editStatus).idempotent()
	f.handle("DELETE /api/v1/statuses/{id}", member, "write:statuses", f.deleteStatus)
}

// statusInput is the input for creating and editing a status.
type statusInput struct {
	Status      string            `param:"status"`
	SpoilerText string            `param:"spoiler_text"`
	Sensitive   *bool             `param:"sensitive"`
	Language    string            `param:"language"`
	Visibility  string            `param:"visibility"`
	InReplyToID string            `param:"in_reply_to_id"`
	QuotedID    string            `param:"quoted_status_id"`
	QuotePolicy string            `param:"quote_approval_policy"`
	ScheduledAt time.Time         `param:"scheduled_at"`
	MediaIDs    []string          `param:"media_ids"`
	Media       []mediaAttributes `param:"media_attributes"`
	Poll        pollInput         `param:"poll"`

	AllowedMentions []string `param:"allowed_mentions"`
	LocalOnly       *bool    `param:"local_only"` // as in GoToSocial and Hometown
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
	author, err := f.Users.GetMany(c.ctx, []string{c.who.User}) // an error after the write would make the app post again
	if err != nil {
		return nil, err
	}
	p, job, err := f.Publishing.Post(c.ctx, c.who, n, at)
	switch e, unexpected := errors.AsType[*social.UnexpectedMentionsError](err); {
	case unexpected:
		return nil, c.rejectMentions(e)
	case err != nil:
		return nil, err
	case at != nil:
		return c.scheduledStatus(*job)
	case job != nil: // an app tells its user that the post is not yet published only if it gets an error
		return nil, social.Errorf(social.Conflict, "your post was received and is awaiting a moderator's approval; do not send it again")
	}
	return c.newStatus(p, author)
}

// newStatus renders a post that was just stored, with as much as can be reached.
func (c *call) newStatus(p *social.Post, author []social.User) (s *status, err error) {
	if p.Quote != "" {
		s, err = c.statusByID(p.ID) // with the quoted post
	} else {
		s, err = c.status(p)
	}
	if len(author) > 0 && (errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrBehind)) {
		return c.renderStatus(p, map[string]person{p.Author: {user: author[0]}}), nil
	}
	return s, err
}

// newPost translates a status that is to be published at a time.
func (c *call) newPost(in statusInput, at time.Time) (n social.NewPost, err error) {
	n = social.NewPost{
		Text: in.Status, ContentWarning: in.SpoilerText, Sensitive: in.Sensitive != nil && *in.Sensitive, Language: in.Language,
		ReplyTo: in.InReplyToID, Quote: in.QuotedID, Media: in.MediaIDs, Key: c.Request.Header.Get(apitypes.HeaderIdempotency),
		NotSensitive: in.Sensitive != nil && !*in.Sensitive, Host: c.postingHost(),
		LocalOnly: in.LocalOnly != nil && *in.LocalOnly, NotLocalOnly: in.LocalOnly != nil && !*in.LocalOnly,
		ToMentions: in.Visibility == "" || in.Visibility == private, // apps have no other way to address a post
	}
	n.Poll, n.QuotePolicy, n.NarrowToQuote, n.AllowedMentions = in.Poll.opening(at), social.QuotePolicy(in.QuotePolicy), true, in.AllowedMentions
	switch {
	case in.Status == "" && len(in.MediaIDs) == 0 && in.QuotedID == "":
		err = social.InvalidField("status", "must not be empty, unless the post has media or a quote")
	case n.Poll != nil && n.Poll.Duration == 0:
		err = social.InvalidField("poll[expires_in]", "must be the number of seconds for which the poll is open")
	case in.Visibility != "":
		n.Visibility, err = parseVisibility("visibility", in.Visibility)
	}
	return n, err
}

// rejectMentions answers with the accounts that a post must not mention, so that the app can ask its user.
func (c *call) rejectMentions(e *social.UnexpectedMentionsError) error {
	people, err := c.people(e.Users)
	if err != nil {
		return err
	}
	var accounts []*account
	for _, id := range e.Users {
		if p := people[id]; p.user.ID != "" {
			accounts = append(accounts, c.renderAccount(p))
		}
	}
	c.reply(http.StatusUnprocessableEntity, map[string]any{"error": e.Error(), "unexpected_accounts": accounts})
	return nil
}

// postingHost returns the host on which an address such as @ada@example.org is a mention.
func (c *call) postingHost() string {
	if base, err := url.Parse(c.base); err == nil {
		return base.Host
	}
	return ""
}

// editStatus replaces a status: as in Mastodon, a content warning, media or a poll that the request
// omits are removed, and a poll runs for its duration from now.
func (f *Front) editStatus(c *call) (any, error) {
	var in statusInput
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	changes, err := mediaChanges(in.Media, in.MediaIDs)
	if err != nil {
		return nil, err
	}
	p, err := f.Posts.View(c.ctx, c.who, c.id())
	if err != nil {
		return nil, err
	}
	patch := social.PostPatch{Media: &in.MediaIDs, ContentWarning: &in.SpoilerText, Sensitive: in.Sensitive, Host: c.postingHost()}
	patch.Poll, patch.RemovePoll, patch.QuotePolicy = in.Poll.opening(f.Now()), len(in.Poll.Options) == 0, social.QuotePolicy(in.QuotePolicy)
	if in.Status != p.Text {
		patch.Text = &in.Status
	}
	if in.Language != "" {
		patch.Language = &in.Language
	}
	if _, err := f.Posts.Revise(c.ctx, c.who, p.ID, patch); err != nil {
		return nil, err
	}
	for id, change := range changes {
		if _, err := f.Media.Update(c.ctx, c.who, id, change); err != nil {
			return nil, err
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
