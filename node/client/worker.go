package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"sync"
	"time"

	"grapevine/services/social"
)

const (
	workLease = 60 // seconds; extended while the job runs
	workWait  = 20 // seconds that each request waits for a job
	// minRetryDelay and maxRetryDelay limit the delay after a failed request.
	minRetryDelay = 100 * time.Millisecond
	maxRetryDelay = 5 * time.Second
)

// NoRetry wraps an error so that, returned from a Work function, it fails the job permanently: the
// job is dead at once, however many attempts it has left. NoRetry(nil) is nil.
func NoRetry(err error) error {
	if err == nil {
		return nil
	}
	return noRetry{err}
}

type noRetry struct{ error }

func (e noRetry) Unwrap() error { return e.error }

// Snooze returns an error that, returned from a Work function, postpones the job by d, rounded up
// to seconds. The attempt does not count.
func Snooze(d time.Duration) error { return snooze{min(max(d, 0), social.MaxJobDelay)} }

type snooze struct{ pause time.Duration }

func (e snooze) Error() string { return "snoozed for " + e.pause.String() }

// Work runs the jobs of a queue of the client's account, up to concurrency at a time, until ctx
// ends. Then it waits for the running jobs, whose contexts end too.
//
// If do succeeds, its value, which may be nil, is stored as the job's result. After an error the
// job is retried with increasing delays, unless the error comes from NoRetry or Snooze. A job may
// run twice, so it should be idempotent. While do runs, the lease is extended; if the lease is lost
// anyway, the context of do ends.
//
// Work keeps trying while the node is unreachable. It returns an error if the node rejects its
// requests permanently, as for an invalid token.
func (c *Client) Work(ctx context.Context, queue string, concurrency int, do func(context.Context, social.LeasedJob) (any, error)) error {
	if concurrency < 1 {
		return errors.New("client: Work needs a concurrency of at least 1")
	}
	var work sync.WaitGroup
	defer work.Wait()
	free := make(chan struct{}, concurrency) // one token for each job that may start
	for range concurrency {
		free <- struct{}{}
	}
	for delay := minRetryDelay; ; {
		select {
		case <-free:
		case <-ctx.Done():
			return ctx.Err()
		}
		n := 1
		for n < min(concurrency, social.MaxJobsLeased) && len(free) > 0 { // only this goroutine takes tokens
			<-free
			n++
		}
		jobs, err := c.LeaseJobs(ctx, queue, LeaseJobs{Max: n, Seconds: workLease, Wait: workWait})
		for range n - len(jobs) {
			free <- struct{}{}
		}
		for _, job := range jobs {
			work.Go(func() {
				defer func() { free <- struct{}{} }()
				c.workOn(ctx, job, do)
			})
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil:
			delay = minRetryDelay
		case !isRetryable(err):
			return fmt.Errorf("client: work on %s: %w", queue, err)
		default:
			pause(ctx, delay, err)
			delay = min(2*delay, maxRetryDelay)
		}
	}
}

// isRetryable reports whether a request may succeed if it is repeated later.
func isRetryable(err error) bool {
	status := StatusOf(err)
	return status == 0 || status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
}

// pause waits for d or the node's Retry-After, whichever is longer, or until ctx ends.
func pause(ctx context.Context, d time.Duration, err error) {
	var p *Problem
	if errors.As(err, &p) {
		d = max(d, p.RetryAfter)
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// workOn runs a job and reports the outcome to the node.
func (c *Client) workOn(ctx context.Context, job social.LeasedJob, do func(context.Context, social.LeasedJob) (any, error)) {
	jobCtx, stop := context.WithCancel(ctx)
	defer stop()
	var kept sync.WaitGroup
	kept.Go(func() {
		defer stop()
		c.keepLease(jobCtx, job)
	})
	result, err := do(jobCtx, job)
	stop()
	kept.Wait()

	var encoded json.RawMessage
	if err == nil && result != nil {
		encoded, err = json.Marshal(result)
	}
	// Report the outcome even if the worker is stopping.
	reportCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), workLease*time.Second)
	defer cancel()
	retryRequest(reportCtx, func() (failed error) {
		if later, ok := errors.AsType[snooze](err); ok {
			_, failed = c.SnoozeJob(reportCtx, job.ID, SnoozeJob{Lease: job.Lease, Seconds: int(math.Ceil(later.pause.Seconds()))})
		} else if err != nil {
			_, final := errors.AsType[noRetry](err)
			_, failed = c.FailJob(reportCtx, job.ID, FailJob{Lease: job.Lease, Error: err.Error(), NoRetry: final})
		} else {
			_, failed = c.CompleteJob(reportCtx, job.ID, CompleteJob{Lease: job.Lease, Result: encoded})
		}
		return failed
	})
}

// keepLease extends the lease of a job until ctx ends or the lease is lost.
func (c *Client) keepLease(ctx context.Context, job social.LeasedJob) {
	beat := time.NewTicker(workLease * time.Second / 3)
	defer beat.Stop()
	for {
		select {
		case <-beat.C:
		case <-ctx.Done():
			return
		}
		if _, err := c.ExtendJob(ctx, job.ID, ExtendJob{Lease: job.Lease, Seconds: workLease}); err != nil && !isRetryable(err) {
			return
		}
	}
}

// retryRequest repeats a request until it succeeds, fails permanently, or ctx ends.
func retryRequest(ctx context.Context, request func() error) {
	for delay := minRetryDelay; ctx.Err() == nil; delay = min(2*delay, maxRetryDelay) {
		err := request()
		if err == nil || !isRetryable(err) {
			return
		}
		pause(ctx, delay, err)
	}
}
