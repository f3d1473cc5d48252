package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/accounts/access"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// moveTries is the maximum number of attempts to change a job that workers are concurrently leasing
// and returning.
const moveTries = 8

// Retry makes a job of who due now, with as many attempts as a new one. It fails with Conflict
// if a worker has the job.
func (s *Service) Retry(ctx context.Context, who social.Identity, id string) (social.Job, error) {
	return s.requeue(ctx, who, id, func(j schema.JobRecord) (schema.JobRecord, error) { return renewed(j, s.cfg.Now()), nil })
}

// Reschedule makes a waiting job of who due at another time. It fails with Conflict if a worker has
// the job, or it has ended.
func (s *Service) Reschedule(ctx context.Context, who social.Identity, id string, at time.Time) (social.Job, error) {
	return s.requeue(ctx, who, id, func(j schema.JobRecord) (schema.JobRecord, error) {
		if j.State != social.JobWaiting {
			return j, social.Errorf(social.Conflict, "the job has already ended")
		}
		j.At = dueAt(at, s.cfg.Now())
		return j, nil
	})
}

// requeue moves a job that no worker has to the place of its changed record. That enables one that a reset has disabled.
func (s *Service) requeue(ctx context.Context, who social.Identity, id string, change func(schema.JobRecord) (schema.JobRecord, error)) (social.Job, error) {
	for range moveTries {
		at, err := s.locate(ctx, who, id)
		if err != nil {
			return social.Job{}, err
		}
		if len(at.leases) > 0 {
			return social.Job{}, social.Errorf(social.Conflict, "the job is leased; wait until it finishes or its lease expires")
		}
		j, err := change(at.JobRecord)
		if err != nil {
			return social.Job{}, err
		}
		if actsForAccount(j.Queue) {
			err = access.Service{Issuers: s.issuers()}.Renew(ctx, who, schema.Job(who.User, id))
		}
		if err == nil {
			err = s.moves.step(ctx, who.User, at.Place(), &j)
		}
		if err == nil {
			return shown(j, time.Time{}), nil
		}
		if !errors.Is(err, store.ErrNotFound) {
			return social.Job{}, fmt.Errorf("retry job %s: %w", id, err)
		}
	}
	return social.Job{}, errContended()
}

// renewed returns the job made due now, with its attempts reset.
func renewed(j schema.JobRecord, now time.Time) schema.JobRecord {
	j.State, j.At, j.Attempts, j.Error, j.Result = social.JobWaiting, dueAt(now, now), 0, "", nil
	return j
}

const (
	// retryChunk is how many dead jobs are retried with one write.
	retryChunk = 100
	// retryTime is how long one request retries dead jobs.
	retryTime = 2 * time.Second
)

// RetryDead is Retry for the dead jobs of a queue of who, latest first. If there are too many for
// one call, the result has the cursor for the next. Jobs that die again meanwhile stay dead.
func (s *Service) RetryDead(ctx context.Context, who social.Identity, queue, cursor string) (done social.RetriedJobs, _ error) {
	if err := checkQueue(who, queue); err != nil {
		return done, err
	}
	if !isCursor(who.User, queue, social.JobDead, cursor) {
		return done, social.InvalidField("after", "is not a valid next value; omit it to start again")
	}
	began := s.cfg.Now()
	for done.Next = cursor; ; {
		page := social.PageRequest{Cursor: done.Next, Limit: retryChunk}
		places, next, err := s.places(store.ConfirmReads(ctx), who.User, queue, social.JobDead, page)
		if err != nil {
			return done, err
		}
		jobs, err := s.inPlaces(ctx, who.User, places)
		if err != nil {
			return done, err
		}
		n, err := s.retryAll(ctx, who.User, jobs, began)
		if err != nil {
			return done, fmt.Errorf("retry the dead jobs of %s: %w", queue, err)
		}
		done.Retried, done.Next = done.Retried+n, next
		if next == "" || s.cfg.Now().Sub(began) >= retryTime {
			return done, nil
		}
	}
}

// retryAll retries dead jobs, and returns how many were still dead. Jobs without a key share
// one write, unless that fails because one of them has moved.
func (s *Service) retryAll(ctx context.Context, user string, jobs []placed, now time.Time) (n int, _ error) {
	var singly, together []placed
	w := store.Write{Serial: true}
	for _, dead := range jobs {
		if dead.Key != "" {
			singly = append(singly, dead)
			continue
		}
		j := renewed(dead.JobRecord, now)
		j.Errors = nil // they are unchanged, and would make the write too large
		together, w.Mutations = append(together, dead), append(w.Mutations, move(user, dead.Place(), j)...)
	}
	if len(together) > 0 {
		switch _, err := s.cfg.Rows.Write(ctx, w); {
		case err == nil:
			n = len(together)
		case errors.Is(err, store.ErrNotFound):
			singly = jobs
		default:
			return 0, err
		}
	}
	for _, dead := range singly {
		j := renewed(dead.JobRecord, now)
		if err := s.moves.step(ctx, user, dead.Place(), &j); err == nil {
			n++
		} else if !errors.Is(err, store.ErrNotFound) {
			return n, err
		}
	}
	return n, nil
}

// Delete deletes one of who's jobs, even if it is leased: the worker's report is then rejected. It
// does nothing if there is no such job, since the request may be a retry.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	for range moveTries {
		at, err := s.locate(store.ConfirmReads(ctx), who, id)
		if social.KindOf(err) == social.NotFound {
			return nil
		}
		if err != nil {
			return err
		}
		w := store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Job(who.User, id), Op: store.Remove}}}
		if len(at.leases) == 0 {
			w.Mutations = append(w.Mutations, store.Mutation{Key: at.Place().Key(who.User, at.Queue), Op: store.Remove, If: store.IfExists})
			if at.Keyed && at.State == social.JobWaiting {
				w.Mutations = append(w.Mutations, store.Mutation{Key: schema.JobKey(who.User, at.Queue, at.Key), Op: store.Remove})
			}
		}
		for _, e := range at.leases {
			w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove, If: store.IfExists})
		}
		if _, err = s.cfg.Rows.Write(ctx, w); err == nil {
			return nil
		}
		if !errors.Is(err, store.ErrNotFound) {
			return fmt.Errorf("delete job %s: %w", id, err)
		}
	}
	return errContended()
}

// located is a job with the places of its leases.
type located struct {
	schema.JobRecord
	leases []store.Entry
}

// locate reads a job that is about to be moved. It queries a majority, since the job may have just
// moved.
func (s *Service) locate(ctx context.Context, who social.Identity, id string) (located, error) {
	read := consistency.Majority(ctx)
	j, err := s.record(read, who, id)
	if errors.Is(err, store.ErrUnavailable) {
		read = ctx
		j, err = s.record(read, who, id)
	}
	if err != nil || j.State != social.JobWaiting {
		return located{JobRecord: j}, err
	}
	leases, err := s.cfg.Rows.Scan(read, schema.LeasesOf(who.User, j.Queue, id))
	if err != nil {
		return located{}, fmt.Errorf("read the lease of job %s: %w", id, err)
	}
	return located{j, leases}, nil
}

func errContended() error {
	return social.Errorf(social.Overloaded, "the job's state is changing too quickly; try again")
}
