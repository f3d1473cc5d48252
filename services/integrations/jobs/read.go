package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Get returns one of who's jobs, or NotFound.
func (s *Service) Get(ctx context.Context, who social.Identity, id string) (social.Job, error) {
	j, err := s.record(ctx, who, id)
	if err != nil {
		return social.Job{}, err
	}
	leased, err := s.cfg.Rows.Scan(ctx, schema.LeasesOf(who.User, j.Queue, id))
	if err != nil {
		return social.Job{}, fmt.Errorf("read the lease of job %s: %w", id, err)
	}
	return withLease(j, leased)
}

// withLease returns a job in its API form, given the places of its leases.
func withLease(j schema.JobRecord, leased []store.Entry) (social.Job, error) {
	var until time.Time
	if j.State == social.JobWaiting && len(leased) > 0 {
		var err error
		if until, err = schema.DecodeLease(leased[0].Row); err != nil {
			return social.Job{}, err
		}
		if _, _, p, ok := schema.SplitPlace(leased[0].Key); ok {
			j.Attempts = attemptOf(p.Lease)
		}
	}
	return shown(j, until), nil
}

// record returns the row of one of who's jobs, or NotFound.
func (s *Service) record(ctx context.Context, who social.Identity, id string) (schema.JobRecord, error) {
	if who.Anonymous() {
		return schema.JobRecord{}, social.Errorf(social.Unauthenticated, "log in to use jobs")
	}
	row, err := s.cfg.Rows.Get(ctx, schema.Job(who.User, id))
	if errors.Is(err, store.ErrNotFound) {
		return schema.JobRecord{}, noJob(id)
	}
	if err != nil {
		return schema.JobRecord{}, fmt.Errorf("read job %s: %w", id, err)
	}
	j, err := schema.DecodeJob(id, row)
	if err == nil && who.Queue != "" && who.Queue != j.Queue {
		return schema.JobRecord{}, noJob(id)
	}
	return j, err
}

// latest is like record, but reads from a majority of the owners if one is reachable.
func (s *Service) latest(ctx context.Context, who social.Identity, id string) (schema.JobRecord, error) {
	return consistency.Latest(ctx, func(ctx context.Context) (schema.JobRecord, error) { return s.record(ctx, who, id) })
}

// shown returns a job in its API form. Leased is the end of its lease, or zero if it has none.
func shown(j schema.JobRecord, leased time.Time) social.Job {
	out := social.Job{
		ID: j.ID, Queue: j.Queue, State: j.State, Payload: j.Payload, Priority: j.Priority, Key: j.Key,
		Attempts: j.Attempts, MaxAttempts: j.MaxAttempts, Error: j.Error, Errors: j.Errors, Result: j.Result, Progress: j.Progress, CreatedAt: j.CreatedAt,
	}
	switch {
	case !leased.IsZero():
		out.State, out.LeasedUntil = social.JobLeased, &leased
	case j.State == social.JobWaiting:
		out.RunAt = &j.At
	default:
		out.FinishedAt, out.ErrorCode = &j.At, j.ErrorCode
	}
	return out
}
