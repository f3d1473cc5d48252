package mastodon

import (
	"cmp"
	"time"

	"grapevine/services/integrations/jobs/builtin"
	"grapevine/services/social"
)

func (f *Front) scheduledRoutes() {
	f.handle("GET /api/v1/scheduled_statuses", member, "read:statuses", f.listScheduled)
	f.handle("GET /api/v1/scheduled_statuses/{id}", member, "read:statuses", f.getScheduled)
	f.handle("PUT /api/v1/scheduled_statuses/{id}", member, "write:statuses", f.reschedule)
	f.handle("DELETE /api/v1/scheduled_statuses/{id}", member, "write:statuses", f.deleteScheduled)
}

// scheduledStatus is Mastodon's ScheduledStatus. It has the id of the job that will publish it.
type scheduledStatus struct {
	ID               string          `json:"id"`
	ScheduledAt      time.Time       `json:"scheduled_at"`
	Params           scheduledParams `json:"params"`
	MediaAttachments []attachment    `json:"media_attachments"`
}

type scheduledParams struct {
	Text           string         `json:"text"`
	SpoilerText    string         `json:"spoiler_text"`
	Sensitive      bool           `json:"sensitive"`
	Visibility     string         `json:"visibility"`
	Language       *string        `json:"language"`
	InReplyToID    *string        `json:"in_reply_to_id"`
	QuotedStatusID *string        `json:"quoted_status_id"`
	QuotePolicy    string         `json:"quote_approval_policy"`
	MediaIDs       []string       `json:"media_ids"`
	Poll           *scheduledPoll `json:"poll"`
	ScheduledAt    *time.Time     `json:"scheduled_at"`
	Idempotency    *string        `json:"idempotency"`
	ApplicationID  int            `json:"application_id"`
	WithRateLimit  bool           `json:"with_rate_limit"`
}

type scheduledPoll struct {
	Options    []string `json:"options"`
	ExpiresIn  int      `json:"expires_in"`
	Multiple   bool     `json:"multiple"`
	HideTotals bool     `json:"hide_totals"`
}

// scheduledStatus renders a job, or returns NotFound unless it is a pending post.
func (c *call) scheduledStatus(job social.Job) (*scheduledStatus, error) {
	n, err := builtin.ScheduledPost(job)
	if err != nil {
		return nil, err
	}
	s := &scheduledStatus{ID: job.ID, ScheduledAt: *job.RunAt, Params: scheduledParams{
		Text: n.Text, SpoilerText: n.ContentWarning, Sensitive: n.Sensitive, Visibility: visibilityName(n.Visibility), Language: languageCode(n.Language),
		InReplyToID: nullable(n.ReplyTo), QuotedStatusID: nullable(n.Quote), QuotePolicy: quotePolicyName(n.QuotePolicy), MediaIDs: n.Media,
	}}
	if p := n.Poll; p != nil {
		open := cmp.Or(p.Duration, p.EndsAt.Sub(s.ScheduledAt))
		s.Params.Poll = &scheduledPoll{Options: p.Options, Multiple: p.Multiple, HideTotals: p.HideTotals, ExpiresIn: int(open.Round(time.Second).Seconds())}
	}
	for _, id := range n.Media {
		if m, err := c.f.Media.Get(c.ctx, c.who, id); err == nil {
			s.MediaAttachments = append(s.MediaAttachments, c.attachment(m))
		} else if social.KindOf(err) != social.NotFound {
			return nil, err
		}
	}
	return s, nil
}

// maxScheduled is the maximum number of scheduled posts that apps can list. Those due first are
// listed.
const maxScheduled = 300

func (f *Front) listScheduled(c *call) (any, error) {
	// The queue is in the order of publication, and apps page by id.
	waiting, err := collect(maxScheduled, func(pageReq social.PageRequest) (social.Page[social.Job], error) {
		return f.Jobs.List(c.ctx, c.who, social.PostsQueue, social.JobWaiting, pageReq)
	})
	if err != nil {
		return nil, err
	}
	id := func(job social.Job) string { return job.ID }
	jobs, err := pageByID(c, statusPage, id, func(pageReq social.PageRequest) (social.Page[social.Job], error) {
		return slicePage(waiting, id, pageReq), nil
	})
	if err != nil {
		return nil, err
	}
	var all []*scheduledStatus
	for _, job := range jobs {
		if s, err := c.scheduledStatus(job); err == nil {
			all = append(all, s)
		} else if social.KindOf(err) != social.NotFound {
			return nil, err
		}
	}
	return all, nil
}

func (f *Front) getScheduled(c *call) (any, error) {
	job, err := f.Jobs.Get(c.ctx, c.who, c.id())
	if err != nil {
		return nil, err
	}
	return c.scheduledStatus(job)
}

func (f *Front) reschedule(c *call) (any, error) {
	var in struct {
		At time.Time `param:"scheduled_at"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if in.At.IsZero() {
		return f.getScheduled(c)
	}
	job, err := f.Scheduler.Reschedule(c.ctx, c.who, c.id(), in.At)
	if err != nil {
		return nil, err
	}
	return c.scheduledStatus(job)
}

func (f *Front) deleteScheduled(c *call) (any, error) {
	if _, err := f.getScheduled(c); err != nil { // apps must not delete the account's other jobs
		return nil, err
	}
	return nil, f.Jobs.Delete(c.ctx, c.who, c.id())
}
