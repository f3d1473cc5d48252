package moderation

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A post that is held is no post yet, so nothing can show it. It is a job of its author, which keeps
// its media and which the author sees and can delete; a report with the job's id leads to it.

const (
	heldFor = 30 * 24 * time.Hour
	maxHeld = 20 // posts of an account
)

// Hold keeps a post that was refused with social.ErrReview for the moderators.
func (s *Service) Hold(ctx context.Context, who social.Identity, n social.NewPost) (social.Job, error) {
	u, err := s.Users.Get(ctx, who.User)
	if err != nil {
		return social.Job{}, err
	}
	waiting, err := s.Rows.Count(ctx, schema.Below(schema.Queue(u.ID, social.HeldQueue), schema.FamilyJobPlace, "", maxHeld))
	if err == nil && waiting == maxHeld {
		err = social.Errorf(social.Conflict, "%d of your posts are awaiting review; try again after a moderator has reviewed them", maxHeld)
	}
	if err != nil {
		return social.Job{}, err
	}
	job, err := s.Jobs.Order(ctx, who, social.NewJob{Queue: social.HeldQueue, RunAt: s.Now().Add(heldFor), Once: n.Key, Payload: schema.Document(schema.PendingPost(n))}, n.Media)
	if err != nil {
		return job, err
	}
	p := social.Post{Text: n.Text, ContentWarning: n.ContentWarning, Poll: n.Poll.Poll()}
	for _, id := range n.Media {
		p.Media = append(p.Media, social.Media{ID: id})
	}
	r := social.Report{ID: job.ID, Kind: social.ReportHeld, Job: job.ID, Reason: "held by a filter, or because the account is new"}
	show(&r, p)
	if _, err = s.file(ctx, u, r); errors.Is(err, store.ErrExists) {
		err = nil // the request was repeated
	}
	return job, err
}

// Lapse does the job of a post that nobody has decided.
func (s *Service) Lapse(context.Context, social.Identity, social.LeasedJob) (any, error) {
	return nil, social.Errorf(social.Forbidden, "no moderator has approved the post")
}

// release publishes the post of a report, once, and returns its id.
func (s *Service) release(ctx context.Context, r social.Report) (string, error) {
	author := social.Identity{User: r.User}
	job, err := s.Jobs.Get(ctx, author, r.Job)
	if social.KindOf(err) == social.NotFound {
		err = social.Errorf(social.Conflict, "the author has withdrawn the post; dismiss the report")
	}
	if err != nil {
		return "", err
	}
	n, err := schema.DecodePendingPost(job.ID, job.Payload)
	if err != nil {
		return "", err
	}
	n.Key = "\x00" + job.ID // no client can send it
	p, err := s.Posts.Approve(ctx, author, n)
	return p.ID, err
}
