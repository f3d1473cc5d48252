package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// moveTries bounds the attempts to change a job that workers take and return meanwhile.
const moveTries = 8

// Retry makes a job of who due now, with as many attempts as a new one. It fails with Conflict
// if a worker has the job.
func (s *Service) Retry(ctx context.Context, who social.Identity, id string) (social.Job, error) {
	for range moveTries {
		now, err := s.still(ctx, who, id)
		if err != nil {
			return social.Job{}, err
		}
		if len(now.leases) > 0 {
			return social.Job{}, social.Errorf(social.Conflict, "a worker has the job: wait until it ends, or its lease runs out")
		}
		j, from := now.JobRecord, now.Place()
		j.JobStanding = schema.JobStanding{State: social.JobWaiting, At: dueAt(time.Time{}, s.now(ctx, who)), Keyed: j.Keyed}
		j.Result = nil
		err = s.moves.step(ctx, who.User, from, &j)
		if err == nil {
			return shown(j, time.Time{}), nil
		}
		if !errors.Is(err, store.ErrNotFound) {
			return social.Job{}, fmt.Errorf("send job %s again: %w", id, err)
		}
	}
	return social.Job{}, restless()
}

// Delete deletes a job of who, even if a worker has it: what that says of it is refused. It does
// nothing if there is none, since the request may be a repetition.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	for range moveTries {
		now, err := s.still(ctx, who, id)
		if social.KindOf(err) == social.NotFound {
			return nil
		}
		if err != nil {
			return err
		}
		w := store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Job(who.User, id), Op: store.Remove}}}
		if len(now.leases) == 0 {
			w.Mutations = append(w.Mutations, store.Mutation{Key: now.Place().Key(who.User, now.Queue), Op: store.Remove, If: store.IfExists})
			if now.Keyed && now.State == social.JobWaiting {
				w.Mutations = append(w.Mutations, store.Mutation{Key: schema.JobKey(who.User, now.Queue, now.Key), Op: store.Remove})
			}
		}
		for _, e := range now.leases {
			w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove, If: store.IfExists})
		}
		if _, err = s.cfg.Rows.Write(ctx, w); err == nil {
			return nil
		}
		if !errors.Is(err, store.ErrNotFound) {
			return fmt.Errorf("delete job %s: %w", id, err)
		}
	}
	return restless()
}

// now is a job, and the places in which workers have it.
type now struct {
	schema.JobRecord
	leases []store.Entry
}

// still reads a job that is to be moved. It asks a majority, since the job may have moved a
// moment ago.
func (s *Service) still(ctx context.Context, who social.Identity, id string) (now, error) {
	sure := schema.Majority(ctx)
	j, err := s.record(sure, who, id)
	if errors.Is(err, store.ErrUnavailable) {
		sure = ctx
		j, err = s.record(sure, who, id)
	}
	if err != nil || j.State != social.JobWaiting {
		return now{JobRecord: j}, err
	}
	leases, err := s.cfg.Rows.Scan(sure, schema.LeasesOf(who.User, j.Queue, id))
	if err != nil {
		return now{}, fmt.Errorf("read the lease of job %s: %w", id, err)
	}
	return now{j, leases}, nil
}

func restless() error {
	return social.Errorf(social.Overloaded, "workers take and return the job too fast; try again")
}

// DeleteQueue deletes a queue of who, with its schedules and jobs. It does nothing if there is
// none. Jobs of a large queue go within seconds.
func (s *Service) DeleteQueue(ctx context.Context, who social.Identity, queue string) error {
	if err := checkQueue(who, queue); err != nil {
		return err
	}
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Queue(who.User, queue), Op: store.Remove}}})
	if err != nil {
		return fmt.Errorf("delete queue %s: %w", queue, err)
	}
	return nil
}
