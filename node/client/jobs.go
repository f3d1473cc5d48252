package client

import (
	"context"
	"net/url"
	"time"

	"grapevine/services/social"
)

// AddJob puts a job into a queue of the client's account.
func (c *Client) AddJob(ctx context.Context, queue string, in NewJob) (out social.Job, err error) {
	return out, c.call(ctx, "POST", queuePath(queue)+"/jobs", in, &out, HeaderIdempotency, in.Once)
}

// AddJobs puts up to MaxJobsAdded jobs into a queue of the client's account, all or none. It returns
// them in the same order.
func (c *Client) AddJobs(ctx context.Context, queue string, in NewJobs) ([]social.Job, error) {
	var out social.Page[social.Job]
	err := c.call(ctx, "POST", queuePath(queue)+"/batches", in, &out, HeaderIdempotency, in.Once)
	return out.Items, err
}

// LeaseJobs leases jobs from a queue of the client's account, and waits for the first.
func (c *Client) LeaseJobs(ctx context.Context, queue string, in LeaseJobs) ([]social.LeasedJob, error) {
	patient := *c.http
	if patient.Timeout > 0 {
		patient.Timeout += time.Duration(in.Wait) * time.Second
	}
	var out social.Page[social.LeasedJob]
	err := c.With(WithHTTPClient(&patient)).call(ctx, "POST", queuePath(queue)+"/lease", in, &out)
	return out.Items, err
}

// CompleteJob marks a leased job as done.
func (c *Client) CompleteJob(ctx context.Context, id string, in CompleteJob) (out social.Job, err error) {
	return out, c.call(ctx, "POST", jobPath(id)+"/complete", in, &out)
}

// FailJob reports a failed attempt at a leased job.
func (c *Client) FailJob(ctx context.Context, id string, in FailJob) (out social.Job, err error) {
	return out, c.call(ctx, "POST", jobPath(id)+"/fail", in, &out)
}

// SnoozeJob returns a leased job to its queue for some time, without using an attempt.
func (c *Client) SnoozeJob(ctx context.Context, id string, in SnoozeJob) (out social.Job, err error) {
	return out, c.call(ctx, "POST", jobPath(id)+"/snooze", in, &out)
}

// ExtendJob extends the lease of a job.
func (c *Client) ExtendJob(ctx context.Context, id string, in ExtendJob) (out social.Job, err error) {
	return out, c.call(ctx, "POST", jobPath(id)+"/extend", in, &out)
}

// GetJob returns a job of the client's account.
func (c *Client) GetJob(ctx context.Context, id string) (out social.Job, err error) {
	return out, c.call(ctx, "GET", jobPath(id), nil, &out)
}

// RetryJob makes a job of the client's account due now, even if it has ended.
func (c *Client) RetryJob(ctx context.Context, id string) (out social.Job, err error) {
	return out, c.call(ctx, "POST", jobPath(id)+"/retry", nil, &out)
}

// RetryDeadJobs retries all dead jobs of a queue, with as many requests as needed. It returns the
// number retried, even on error.
func (c *Client) RetryDeadJobs(ctx context.Context, queue string) (retried int, _ error) {
	for cursor := ""; ; {
		var out social.RetriedJobs
		err := c.call(ctx, "POST", queuePath(queue)+"/retry?after="+url.QueryEscape(cursor), nil, &out)
		if retried, cursor = retried+out.Retried, out.Next; err != nil || cursor == "" {
			return retried, err
		}
	}
}

// DeleteJob deletes a job of the client's account.
func (c *Client) DeleteJob(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", jobPath(id), nil, nil)
}

// Jobs lists the jobs of one state in a queue of the client's account.
func (c *Client) Jobs(ctx context.Context, queue string, state social.JobState, page social.PageRequest) (out social.Page[social.Job], err error) {
	q := pageValues(page)
	q.Set("state", string(state))
	return out, c.call(ctx, "GET", queuePath(queue)+"/jobs?"+q.Encode(), nil, &out)
}

// Queues lists the queues of the client's account.
func (c *Client) Queues(ctx context.Context) (out social.Page[social.Queue], err error) {
	return out, c.call(ctx, "GET", "/v1/queues", nil, &out)
}

// PauseQueue stops workers from leasing the jobs of a queue of the client's account.
func (c *Client) PauseQueue(ctx context.Context, queue string) error {
	return c.call(ctx, "POST", queuePath(queue)+"/pause", nil, nil)
}

// ResumeQueue resumes a paused queue.
func (c *Client) ResumeQueue(ctx context.Context, queue string) error {
	return c.call(ctx, "POST", queuePath(queue)+"/resume", nil, nil)
}

// DeleteQueue deletes a queue of the client's account, with its jobs, schedules and tokens.
func (c *Client) DeleteQueue(ctx context.Context, queue string) error {
	return c.call(ctx, "DELETE", queuePath(queue), nil, nil)
}

// SetSchedule creates or replaces a schedule of a queue.
func (c *Client) SetSchedule(ctx context.Context, queue, name string, in NewSchedule) (out social.JobSchedule, err error) {
	return out, c.call(ctx, "PUT", schedulePath(queue, name), in, &out)
}

// Schedules lists the schedules of a queue.
func (c *Client) Schedules(ctx context.Context, queue string) (out social.Page[social.JobSchedule], err error) {
	return out, c.call(ctx, "GET", queuePath(queue)+"/schedules", nil, &out)
}

// DeleteSchedule deletes a schedule of a queue.
func (c *Client) DeleteSchedule(ctx context.Context, queue, name string) error {
	return c.call(ctx, "DELETE", schedulePath(queue, name), nil, nil)
}

// CreateWorkerToken creates a token that only allows a client to Work on one queue.
func (c *Client) CreateWorkerToken(ctx context.Context, queue string, in NewWorkerToken) (out social.WorkerToken, err error) {
	return out, c.call(ctx, "POST", queuePath(queue)+"/tokens", in, &out, HeaderIdempotency, in.Once)
}

// WorkerTokens lists the worker tokens of a queue, without their secrets.
func (c *Client) WorkerTokens(ctx context.Context, queue string) (out social.Page[social.WorkerToken], err error) {
	return out, c.call(ctx, "GET", queuePath(queue)+"/tokens", nil, &out)
}

// RevokeWorkerToken revokes a worker token of a queue, by its id.
func (c *Client) RevokeWorkerToken(ctx context.Context, queue, id string) error {
	return c.call(ctx, "DELETE", queuePath(queue)+"/tokens/"+url.PathEscape(id), nil, nil)
}

func schedulePath(queue, name string) string {
	return queuePath(queue) + "/schedules/" + url.PathEscape(name)
}

func queuePath(queue string) string { return "/v1/queues/" + url.PathEscape(queue) }

func jobPath(id string) string { return "/v1/jobs/" + url.PathEscape(id) }
