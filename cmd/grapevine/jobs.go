package main

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// jobVerbs show and manage the queues of one account.
type jobVerbs struct {
	Queues queuesVerb       `cmd:"" default:"withargs" help:"List the account's queues with their job counts."`
	List   listJobsVerb     `cmd:"" help:"List the jobs of a queue."`
	Show   showJobVerb      `cmd:"" help:"Show a job with its payload, its errors and its result."`
	Retry  retryJobVerb     `cmd:"" help:"Retry a job, run a waiting job now, or retry all dead jobs of a queue."`
	Delete deleteJobVerb    `cmd:"" help:"Delete a job."`
	Pause  pauseVerb        `cmd:"" help:"Pause a queue, so that workers get no jobs from it."`
	Resume resumeVerb       `cmd:"" help:"Resume a paused queue."`
	Tokens workerTokenVerbs `cmd:"" help:"List, create and revoke worker tokens."`
}

type queuesVerb struct {
	owner `embed:""`
}

// Help implements kong.HelpProvider.
func (queuesVerb) Help() string {
	return `OLDEST is the age of the oldest due job. If it grows, start more workers.

  export GRAPEVINE_ACCOUNT_TOKEN=TOKEN
  grapevine jobs
  grapevine jobs list thumbnails --state dead
  grapevine jobs retry 01JCQ0M3E7ZK6V8B2N5Y4T9XWD`
}

func (v *queuesVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	page, err := c.client.Queues(c.ctx)
	if err != nil {
		return withJobAdvice(c, err)
	}
	t := head("queue", "waiting", "leased", "done", "dead", "oldest", "paused")
	for _, q := range page.Items {
		t.add(q.Name, q.Waiting, q.Leased, q.Done, q.Dead, (time.Duration(q.Oldest) * time.Second).String(), map[bool]string{true: "yes", false: "no"}[q.Paused])
	}
	return c.show(page.Items, t)
}

type listJobsVerb struct {
	owner `embed:""`
	Queue string          `arg:"" help:"The queue, from grapevine jobs."`
	State social.JobState `default:"waiting" enum:"waiting,leased,done,dead" help:"List the jobs in this state: ${enum}. (${default})"`
	Limit int             `default:"100" help:"Maximum number of jobs to list. (${default})"`
}

// Help implements kong.HelpProvider.
func (listJobsVerb) Help() string {
	return `Waiting jobs are listed in the order in which they will run; done and dead jobs newest first.

  grapevine jobs list thumbnails
  grapevine jobs list thumbnails --state dead`
}

func (v *listJobsVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	all := []social.Job{}
	for pageReq := (social.PageRequest{}); len(all) < v.Limit; {
		pageReq.Limit = min(v.Limit-len(all), social.MaxPage)
		page, err := c.client.Jobs(c.ctx, v.Queue, v.State, pageReq)
		if err != nil {
			return withJobAdvice(c, err)
		}
		all = append(all, page.Items...)
		if pageReq.Cursor = page.Next; pageReq.Cursor == "" {
			break
		}
	}
	t := head("id", "created", "attempts", "until", "error")
	for _, j := range all {
		t.add(j.ID, minute(j.CreatedAt), fmt.Sprintf("%d of %d", j.Attempts, j.MaxAttempts), minute(relevantTime(j)), orDash(j.Error))
	}
	return c.show(all, t)
}

// relevantTime returns when a job's delay or lease ends, or when the job finished.
func relevantTime(j social.Job) time.Time {
	for _, at := range []*time.Time{j.FinishedAt, j.LeasedUntil, j.RunAt} {
		if at != nil {
			return *at
		}
	}
	return j.CreatedAt
}

type showJobVerb struct {
	owner `embed:""`
	ID    string `arg:"" help:"The id of the job, from grapevine jobs list."`
}

// Help implements kong.HelpProvider.
func (showJobVerb) Help() string {
	return `The output is that of GET /v1/jobs/{id}.

  grapevine jobs show 01JCQ0M3E7ZK6V8B2N5Y4T9XWD`
}

func (v *showJobVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	j, err := c.client.GetJob(c.ctx, v.ID)
	if err != nil {
		return withJobAdvice(c, err)
	}
	return c.encode(j)
}

type retryJobVerb struct {
	owner   `embed:""`
	ID      string `arg:"" optional:"" help:"The id of the job, from grapevine jobs list."`
	AllDead string `placeholder:"QUEUE" help:"Retry all dead jobs of this queue instead."`
}

// Help implements kong.HelpProvider.
func (retryJobVerb) Help() string {
	return `The job becomes due now and its attempts are reset, whether it is waiting, dead or done.

  grapevine jobs retry 01JCQ0M3E7ZK6V8B2N5Y4T9XWD
  grapevine jobs retry --all-dead thumbnails`
}

func (v *retryJobVerb) Run(c *console) error {
	if (v.ID == "") == (v.AllDead == "") {
		return usage{errors.New("specify either a job id, or a queue with --all-dead QUEUE")}
	}
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	if v.AllDead != "" {
		n, err := c.client.RetryDeadJobs(c.ctx, v.AllDead)
		if err != nil {
			return withAccountAdvice(c, err)
		}
		return c.say(client.RetriedJobs{Retried: n}, fmt.Sprint("dead jobs retried: ", n))
	}
	j, err := c.client.RetryJob(c.ctx, v.ID)
	if err != nil {
		return withJobAdvice(c, err)
	}
	return c.say(j, "the next free worker gets it")
}

type deleteJobVerb struct {
	owner       `embed:""`
	destructive `embed:""`
	ID          string `arg:"" help:"The id of the job, from grapevine jobs list."`
}

// Help implements kong.HelpProvider.
func (deleteJobVerb) Help() string {
	return `If the job is leased, the worker gets an error when it reports the result.

  grapevine jobs delete 01JCQ0M3E7ZK6V8B2N5Y4T9XWD`
}

func (v *deleteJobVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	if err := v.confirm(c, "delete job %s", v.ID); err != nil {
		return err
	}
	if err := c.client.DeleteJob(c.ctx, v.ID); err != nil {
		return withJobAdvice(c, err)
	}
	return c.say(map[string]string{"deleted": v.ID}, "job deleted")
}

// inQueue is the input of the verbs that concern one queue.
type inQueue struct {
	owner `embed:""`
	Queue string `arg:"" help:"The queue, from grapevine jobs."`
}

type pauseVerb struct {
	inQueue `embed:""`
}

// Help implements kong.HelpProvider.
func (pauseVerb) Help() string {
	return `Workers can finish their current jobs. Jobs can still be added, and schedules keep running.

  grapevine jobs pause thumbnails`
}

func (v *pauseVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	if err := c.client.PauseQueue(c.ctx, v.Queue); err != nil {
		return withAccountAdvice(c, err)
	}
	return c.say(map[string]string{"paused": v.Queue}, "workers get no jobs until `grapevine jobs resume "+v.Queue+"`")
}

type resumeVerb struct {
	inQueue `embed:""`
}

// Help implements kong.HelpProvider.
func (resumeVerb) Help() string {
	return `Waiting workers get jobs immediately.

  grapevine jobs resume thumbnails`
}

func (v *resumeVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	if err := c.client.ResumeQueue(c.ctx, v.Queue); err != nil {
		return withAccountAdvice(c, err)
	}
	return c.say(map[string]string{"resumed": v.Queue}, "workers get jobs again")
}

// withJobAdvice adds advice to the error of a request about jobs.
func withJobAdvice(c *console, err error) error {
	var p *client.Problem
	if errors.As(err, &p) && p.Status == http.StatusNotFound {
		return &hinted{err, "see the ids with `grapevine jobs list QUEUE`"}
	}
	return withAccountAdvice(c, err)
}
