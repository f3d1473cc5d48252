package moderation

import (
	"context"
	"errors"
	"time"

	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A held post is not stored as a post, so nothing can show it. It is a job of its author, which
// keeps its media and which the author can see and delete. A report refers to it by the job's id.

const (
	heldFor    = 30 * 24 * time.Hour
	maxHeld    = 20 // held posts per account
	heldReason = "held by a filter, or because the account is new"
)

// Hold queues a post that failed with social.ErrReview for review by moderators.
func (s *Service) Hold(ctx context.Context, who social.Identity, n social.NewPost) (social.Job, error) {
	u, err := s.Users.Get(ctx, who.User)
	if err != nil {
		return social.Job{}, err
	}
	job, err := txn.Result(ctx, u.ID, func(tx context.Context) (social.Job, error) {
		waiting, err := s.Rows.Count(tx, schema.Below(schema.Queue(u.ID, social.HeldQueue), schema.FamilyJobPlace, "", maxHeld))
		if err == nil && waiting == maxHeld {
			err = social.Errorf(social.Conflict,
				"%d of your posts are awaiting review; try again after a moderator has reviewed them", maxHeld).
				WithCode(social.CodeLimitReached)
		}
		if err != nil {
			return social.Job{}, err
		}
		job := social.NewJob{Queue: social.HeldQueue, RunAt: s.Now().Add(heldFor), Once: n.Key}
		job.Payload = schema.Document(schema.PendingPost(n))
		return s.Jobs.Order(tx, who, job, n.Media)
	})
	if err != nil {
		return job, err
	}
	p := social.Post{Text: n.Text, ContentWarning: n.ContentWarning, Poll: n.Poll.Poll(), Data: n.Data}
	for _, id := range n.Media {
		p.Media = append(p.Media, social.Media{ID: id})
	}
	r := social.Report{ID: job.ID, Kind: social.ReportHeld, Job: job.ID, Reason: heldReason}
	var attempt []store.Mutation
	if n.Key != "" { // all attempts have one job, whose ID has no time to sort the report by
		slot, _ := social.SlotOf(u.ID)
		r.ID = social.DerivedID(slot, job.CreatedAt, job.ID)
		attempt = append(attempt, schema.HeldAttempt(u.ID, r))
	}
	if _, err := s.Posts.Check(ctx, who, n, s.Now()); errors.Is(err, social.ErrReview) { // unless the rules have just changed
		r.Summary = policy.WhyHeld(err)
	}
	attachPost(&r, p)
	if _, err = s.file(ctx, u, r, nil, attempt...); errors.Is(err, store.ErrExists) {
		err = nil // the request was repeated
	}
	return job, err
}

// Lapse handles the job of a held post that no moderator has decided on, by failing it.
func (s *Service) Lapse(context.Context, social.Identity, social.LeasedJob) (any, error) {
	return nil, social.Errorf(social.Forbidden, "no moderator has approved the post")
}

// release publishes the held post of a report, at most once, and returns its id.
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
	p, err := s.Posts.Approve(ctx, author, n)
	return p.ID, err
}
