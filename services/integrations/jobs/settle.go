package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Backoff returns the pause after this many failed attempts: about 1 s, tripled after each, up to 6 h.
func Backoff(attempts int) time.Duration { return delivery.Backoff(time.Second, attempts) }

// A lease begins with the attempt number, so that any node that receives it knows the attempt.
const leaseMark = "."

// attemptOf returns the attempt number of a lease, or 0 if the lease is malformed.
func attemptOf(lease string) int {
	number, _, _ := strings.Cut(lease, leaseMark)
	n, err := strconv.Atoi(number)
	if err != nil || n < 0 {
		return 0
	}
	return n
}

// Complete records that a worker has finished a leased job.
func (s *Service) Complete(ctx context.Context, who social.Identity, id, lease string, result json.RawMessage) (social.Job, error) {
	if result != nil {
		if err := checkJSON("result", result, social.MaxJobResult); err != nil {
			return social.Job{}, err
		}
	}
	return s.settle(ctx, who, id, lease, func(j *schema.JobRecord, now time.Time) string {
		j.State, j.At, j.Error, j.Result = social.JobDone, dueAt(time.Time{}, now), "", result
		return done
	})
}

// Fail records a failed attempt at a leased job. The job is due again after a pause, or dead after
// its last attempt. A nil pause means Backoff.
func (s *Service) Fail(ctx context.Context, who social.Identity, id, lease, why string, pause *time.Duration) (social.Job, error) {
	if pause != nil && (*pause < 0 || *pause > social.MaxJobDelay) {
		return social.Job{}, social.InvalidField("retry_in", "must be 0 to %d seconds", int(social.MaxJobDelay.Seconds()))
	}
	return s.settle(ctx, who, id, lease, func(j *schema.JobRecord, now time.Time) string {
		if fail(j, why, now); j.State == social.JobDead {
			return died
		}
		wait := Backoff(j.Attempts)
		if pause != nil {
			wait = *pause
		}
		j.At = j.At.Add(wait).Truncate(time.Millisecond)
		return failed
	})
}

// GiveUp is Fail for a job that must not be tried again: it is dead at once.
func (s *Service) GiveUp(ctx context.Context, who social.Identity, id, lease, why string) (social.Job, error) {
	return s.settle(ctx, who, id, lease, giveUp(why, ""))
}

// giveUp returns the end of a lease that leaves the job dead. Only the built-in queues have a code.
func giveUp(why string, code social.Code) func(*schema.JobRecord, time.Time) string {
	return func(j *schema.JobRecord, now time.Time) string {
		fail(j, why, now)
		j.State, j.ErrorCode = social.JobDead, code
		return died
	}
}

// Snooze returns a leased job to its queue, where it is due after a pause. The attempt does not count.
func (s *Service) Snooze(ctx context.Context, who social.Identity, id, lease string, pause time.Duration) (social.Job, error) {
	if pause < 0 || pause > social.MaxJobDelay {
		return social.Job{}, social.InvalidField("seconds", "must be 0 to %d", int(social.MaxJobDelay.Seconds()))
	}
	return s.settle(ctx, who, id, lease, func(j *schema.JobRecord, now time.Time) string {
		j.State, j.At = social.JobWaiting, dueAt(now.Add(pause), now)
		j.Attempts--
		return snoozed
	})
}

// fail records a failed attempt: the job is due now or, after its last attempt, dead.
func fail(j *schema.JobRecord, why string, now time.Time) {
	j.State, j.At, j.Error = social.JobWaiting, dueAt(time.Time{}, now), truncate(why)
	j.Errors = append(j.Errors, social.JobError{Attempt: j.Attempts, At: j.At, Error: j.Error})
	j.Errors = j.Errors[max(len(j.Errors)-social.MaxJobErrors, 0):]
	if j.Attempts >= j.MaxAttempts {
		j.State = social.JobDead
	}
}

// truncate shortens a human-readable text.
func truncate(text string) string {
	if len(text) <= social.MaxJobError {
		return text
	}
	return strings.ToValidUTF8(text[:social.MaxJobError], "") + "…"
}

// settle ends a lease. End changes the job, and returns the event to be counted.
func (s *Service) settle(ctx context.Context, who social.Identity, id, lease string, end func(*schema.JobRecord, time.Time) string) (social.Job, error) {
	j, err := s.record(ctx, who, id)
	if err != nil {
		return social.Job{}, err
	}
	if !isLease(lease) {
		return social.Job{}, errLeaseEnded()
	}
	if j.Attempts != attemptOf(lease)-1 { // this node may not have received the previous attempt's outcome and error
		if j, err = s.latest(ctx, who, id); err != nil {
			return social.Job{}, err
		}
	}
	j.Attempts, j.Lease = attemptOf(lease), lease
	event := end(&j, s.cfg.Now())
	err = s.moves.step(ctx, who.User, schema.JobPlace{State: social.JobLeased, Job: id, Lease: lease}, &j)
	if errors.Is(err, store.ErrNotFound) {
		return s.settled(ctx, who, j)
	}
	if err != nil {
		return social.Job{}, fmt.Errorf("end the lease of job %s: %w", id, err)
	}
	s.events.WithLabelValues(event).Inc()
	return shown(j, time.Time{}), nil
}

// isLease reports whether a text can be the last part of a place.
func isLease(lease string) bool {
	return lease != "" && len(lease) <= 64 && !strings.Contains(lease, "/")
}

// settled handles a report for a lease that has ended. It succeeds if the worker is repeating an
// earlier report whose reply was lost.
func (s *Service) settled(ctx context.Context, who social.Identity, reported schema.JobRecord) (social.Job, error) {
	j, err := s.latest(ctx, who, reported.ID)
	if err != nil {
		return social.Job{}, err
	}
	if j.Lease == reported.Lease && j.State == reported.State && j.Attempts == reported.Attempts && j.Error == reported.Error {
		return shown(j, time.Time{}), nil
	}
	return social.Job{}, errLeaseEnded()
}

func errLeaseEnded() error {
	return &social.Error{
		Kind: social.Conflict, Code: social.CodeLeaseExpired, Field: "lease",
		Detail: "has expired: the job is back in its queue and another worker may have it; drop it and lease the next one",
	}
}

// Extend sets a lease to end at the given duration from now.
func (s *Service) Extend(ctx context.Context, who social.Identity, id, lease string, by time.Duration) (social.Job, error) {
	if err := checkSeconds(by); err != nil {
		return social.Job{}, err
	}
	j, err := s.record(ctx, who, id)
	if err != nil {
		return social.Job{}, err
	}
	if !isLease(lease) {
		return social.Job{}, errLeaseEnded()
	}
	place := schema.JobPlace{State: social.JobLeased, Job: id, Lease: lease}.Key(who.User, j.Queue)
	now := s.cfg.Now()
	// An expired lease counts as ended even during the grace period: the Broker may requeue the job
	// at any moment.
	row, err := s.cfg.Rows.Get(ctx, place)
	if err == nil {
		if until, err := schema.DecodeLease(row); err == nil && until.Before(now) {
			return social.Job{}, errLeaseEnded()
		}
	}
	until := dueAt(now.Add(by), now)
	_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{
		Key: place, Op: store.Update, If: store.IfExists, Fields: []store.FieldValue{schema.LeaseUntil(until)},
	}}})
	if errors.Is(err, store.ErrNotFound) {
		return social.Job{}, errLeaseEnded()
	}
	if err != nil {
		return social.Job{}, fmt.Errorf("extend the lease of job %s: %w", id, err)
	}
	j.Attempts = attemptOf(lease)
	return shown(j, until), nil
}

func checkSeconds(lease time.Duration) error {
	if lease < time.Second || lease > social.MaxLeaseSeconds*time.Second {
		return social.InvalidField("seconds", "must be 1 to %d", social.MaxLeaseSeconds)
	}
	return nil
}
