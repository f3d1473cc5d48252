package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Jobs manages the job queues of accounts.
type Jobs interface {
	Add(ctx context.Context, who social.Identity, in social.NewJob) (social.Job, error)
	AddBatch(ctx context.Context, who social.Identity, queue, once string, jobs []social.NewJob) ([]social.Job, error)
	Lease(ctx context.Context, who social.Identity, queue string, most int, lease, wait time.Duration) ([]social.LeasedJob, error)
	Complete(ctx context.Context, who social.Identity, id, lease string, result json.RawMessage) (social.Job, error)
	// Fail returns the job to its queue after a delay, which by default grows with each attempt.
	Fail(ctx context.Context, who social.Identity, id, lease, why string, pause *time.Duration) (social.Job, error)
	GiveUp(ctx context.Context, who social.Identity, id, lease, why string) (social.Job, error)
	Snooze(ctx context.Context, who social.Identity, id, lease string, pause time.Duration) (social.Job, error)
	Extend(ctx context.Context, who social.Identity, id, lease string, by time.Duration) (social.Job, error)
	Get(ctx context.Context, who social.Identity, id string) (social.Job, error)
	Retry(ctx context.Context, who social.Identity, id string) (social.Job, error)
	Delete(ctx context.Context, who social.Identity, id string) error
	List(ctx context.Context, who social.Identity, queue string, state social.JobState, pageReq social.PageRequest) (social.Page[social.Job], error)

	Queues(ctx context.Context, who social.Identity) ([]social.Queue, error)
	Pause(ctx context.Context, who social.Identity, queue string) error
	Resume(ctx context.Context, who social.Identity, queue string) error
	RetryDead(ctx context.Context, who social.Identity, queue, cursor string) (social.RetriedJobs, error)
	DeleteQueue(ctx context.Context, who social.Identity, queue string) error
	Schedules(ctx context.Context, who social.Identity, queue string) ([]social.JobSchedule, error)
	SetSchedule(ctx context.Context, who social.Identity, in social.JobSchedule) (social.JobSchedule, error)
	DeleteSchedule(ctx context.Context, who social.Identity, queue, name string) error

	// Authenticate returns the identity of a worker token.
	Authenticate(ctx context.Context, token string) (social.Identity, error)
	NewToken(ctx context.Context, who social.Identity, queue, description, once string) (social.WorkerToken, error)
	Tokens(ctx context.Context, who social.Identity, queue string) ([]social.WorkerToken, error)
	RevokeToken(ctx context.Context, who social.Identity, queue, id string) error
}

// QueueInput is the path parameter of a queue.
type QueueInput struct {
	Queue string `path:"queue" maxLength:"64" doc:"The name of one of your queues: 1 to 64 characters from a-z, A-Z, 0-9, period, - and _. A queue is created with its first job. Names that start with \"grapevine.\" are reserved."`
}

// OnceInput is the Idempotency-Key of a request that creates jobs.
type OnceInput struct {
	Once string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original job in its current state. Keys are kept for at least two days."`
}

// JobInput is the path parameter of a job.
type JobInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of one of your jobs."`
}

// ScheduleInput is the path parameter of a queue's schedule.
type ScheduleInput struct {
	QueueInput
	Name string `path:"name" maxLength:"64" doc:"The name of a schedule. The same rules apply as for queue names."`
}

type (
	jobReply    struct{ Body social.Job }
	addJobReply struct {
		Location string `header:"Location" doc:"The job's URL."`
		Body     social.Job
	}
	leaseReply struct {
		Body struct {
			Items []social.LeasedJob `json:"items" nullable:"false"`
		}
	}
)

const (
	queuesPath = "/v1/queues/"

	jobHelp = "An accepted job runs at least once, even if nodes fail. A worker leases the job, does the work, and completes it. If the worker fails it " +
		"or the lease expires, it is retried with exponential backoff: 1 s, tripling after each attempt, up to 6 h. After its last attempt " +
		"a job is dead, and can be retried manually for 30 days. The latest 10,000 completed jobs of a queue are kept for a day. A job can " +
		"run twice: a worker can lose its connection before completing it, and both sides of a network split can lease it. "
)

func (a *api) jobRoutes() {
	tags := []string{"jobs"}
	register(a, account, huma.Operation{
		OperationID: "add-job", Method: http.MethodPost, Path: queuesPath + "{queue}/jobs", Tags: tags,
		Summary: "Add a job to a queue", DefaultStatus: http.StatusCreated,
		Description: jobHelp + "An account can have at most 100 queues (409), and a queue at most 1,000,000 waiting jobs (503).",
	}, func(ctx context.Context, in *struct {
		QueueInput
		OnceInput
		Body social.NewJob
	}) (*addJobReply, error) {
		in.Body.Queue, in.Body.Once = in.Queue, in.Once
		j, err := a.Jobs.Add(ctx, viewer(ctx), in.Body)
		return &addJobReply{jobURL(j), j}, err
	})
	register(a, account, huma.Operation{
		OperationID: "add-jobs", Method: http.MethodPost, Path: queuesPath + "{queue}/batches", Tags: tags,
		Summary: "Add a batch of jobs to a queue", DefaultStatus: http.StatusCreated,
		Description: "All jobs are added, or none. `items` lists them in request order. Entries with the same `key` become one job.",
	}, func(ctx context.Context, in *struct {
		QueueInput
		OnceInput
		Body apitypes.NewJobs
	}) (*pageReply[social.Job], error) {
		jobs := in.Body.Jobs
		for i := range jobs {
			jobs[i].Queue, jobs[i].Once = in.Queue, in.Once
		}
		return whole(a.Jobs.AddBatch(ctx, viewer(ctx), in.Queue, in.Once, jobs))
	})
	register(a, worker.with(waits(social.MaxLeaseWait*time.Second)), huma.Operation{
		OperationID: "lease-jobs", Method: http.MethodPost, Path: queuesPath + "{queue}/lease", Tags: tags,
		Summary: "Lease jobs, waiting for them if necessary",
		Description: "Returns as soon as a job is available, possibly with fewer than `max`. If there is none after `wait` seconds, `items` is empty; try " +
			"again. At most 10,000 jobs of a queue can be leased at once.",
	}, func(ctx context.Context, in *struct {
		QueueInput
		Body apitypes.LeaseJobs
	}) (*leaseReply, error) {
		exchangeOf(ctx).Pace()
		jobs, err := a.Jobs.Lease(ctx, viewer(ctx), in.Queue, in.Body.Max, lasting(in.Body.Seconds), lasting(in.Body.Wait))
		out := &leaseReply{}
		out.Body.Items = jobs
		return out, err
	})
	register(a, worker, huma.Operation{
		OperationID: "complete-job", Method: http.MethodPost, Path: "/v1/jobs/{id}/complete", Tags: tags,
		Summary:     "Complete a leased job",
		Description: "Returns 409 if the lease has expired and the job is back in its queue. The request is safe to repeat.",
	}, func(ctx context.Context, in *struct {
		JobInput
		Body apitypes.CompleteJob
	}) (*jobReply, error) {
		j, err := a.Jobs.Complete(ctx, viewer(ctx), in.ID, in.Body.Lease, in.Body.Result)
		return &jobReply{j}, err
	})
	register(a, worker, huma.Operation{
		OperationID: "fail-job", Method: http.MethodPost, Path: "/v1/jobs/{id}/fail", Tags: tags,
		Summary: "Fail a leased job",
		Description: "The job is retried after a delay. After its last attempt, or with `no_retry`, it is dead. The error is added to its `errors`. Returns " +
			"409 if the lease has expired and the job is back in its queue. The request is safe to repeat.",
	}, func(ctx context.Context, in *struct {
		JobInput
		Body apitypes.FailJob
	}) (*jobReply, error) {
		if in.Body.NoRetry {
			j, err := a.Jobs.GiveUp(ctx, viewer(ctx), in.ID, in.Body.Lease, in.Body.Error)
			return &jobReply{j}, err
		}
		var pause *time.Duration
		if in.Body.RetryIn != nil {
			wait := lasting(*in.Body.RetryIn)
			pause = &wait
		}
		j, err := a.Jobs.Fail(ctx, viewer(ctx), in.ID, in.Body.Lease, in.Body.Error, pause)
		return &jobReply{j}, err
	})
	register(a, worker, huma.Operation{
		OperationID: "snooze-job", Method: http.MethodPost, Path: "/v1/jobs/{id}/snooze", Tags: tags,
		Summary:     "Postpone a leased job without using an attempt",
		Description: "The job is due again after `seconds`. Returns 409 if the lease has expired and the job is back in its queue. The request is safe to repeat.",
	}, func(ctx context.Context, in *struct {
		JobInput
		Body apitypes.SnoozeJob
	}) (*jobReply, error) {
		j, err := a.Jobs.Snooze(ctx, viewer(ctx), in.ID, in.Body.Lease, lasting(in.Body.Seconds))
		return &jobReply{j}, err
	})
	register(a, worker, huma.Operation{
		OperationID: "extend-job", Method: http.MethodPost, Path: "/v1/jobs/{id}/extend", Tags: tags,
		Summary:     "Extend a job's lease",
		Description: "The lease then expires `seconds` from now. Returns 409 if it has already expired and the job is back in its queue.",
	}, func(ctx context.Context, in *struct {
		JobInput
		Body apitypes.ExtendJob
	}) (*jobReply, error) {
		j, err := a.Jobs.Extend(ctx, viewer(ctx), in.ID, in.Body.Lease, lasting(in.Body.Seconds))
		return &jobReply{j}, err
	})
	register(a, account.with(showsProgress), huma.Operation{
		OperationID: "get-job", Method: http.MethodGet, Path: "/v1/jobs/{id}", Tags: tags,
		Summary: "Get one of your jobs",
	}, func(ctx context.Context, in *JobInput) (*jobReply, error) {
		j, err := a.Jobs.Get(ctx, viewer(ctx), in.ID)
		return &jobReply{j}, err
	})
}

func (a *api) queueRoutes() {
	tags := []string{"jobs"}
	register(a, account, huma.Operation{
		OperationID: "list-queues", Method: http.MethodGet, Path: "/v1/queues", Tags: tags,
		Summary:     "List your queues with their job counts",
		Description: "Waiting jobs are counted up to 100,000, others up to 10,000.",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.Queue], error) {
		queues, err := a.Jobs.Queues(ctx, viewer(ctx))
		return page(social.Page[social.Queue]{Items: queues}, err)
	})
	register(a, account, huma.Operation{
		OperationID: "pause-queue", Method: http.MethodPost, Path: queuesPath + "{queue}/pause", Tags: tags,
		Summary: "Pause one of your queues", DefaultStatus: http.StatusNoContent,
		Description: "Workers get no new jobs until the queue is resumed, but can finish the ones they have. Jobs can still be added, and schedules keep running.",
	}, func(ctx context.Context, in *QueueInput) (*struct{}, error) {
		return nil, a.Jobs.Pause(ctx, viewer(ctx), in.Queue)
	})
	register(a, account, huma.Operation{
		OperationID: "resume-queue", Method: http.MethodPost, Path: queuesPath + "{queue}/resume", Tags: tags,
		Summary: "Resume a paused queue", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *QueueInput) (*struct{}, error) {
		return nil, a.Jobs.Resume(ctx, viewer(ctx), in.Queue)
	})
	register(a, account, huma.Operation{
		OperationID: "retry-dead-jobs", Method: http.MethodPost, Path: queuesPath + "{queue}/retry", Tags: tags,
		Summary:     "Retry all dead jobs in a queue",
		Description: "Each job's attempts are reset. One request retries thousands of jobs; if more remain, the response has `next`.",
	}, func(ctx context.Context, in *struct {
		QueueInput
		After string `query:"after" maxLength:"2048" doc:"The next value of the previous response."`
	}) (*bodyReply[social.RetriedJobs], error) {
		return with(a.Jobs.RetryDead(ctx, viewer(ctx), in.Queue, in.After))
	})
	register(a, account, huma.Operation{
		OperationID: "delete-queue", Method: http.MethodDelete, Path: queuesPath + "{queue}", Tags: tags,
		Summary: "Delete one of your queues, with its jobs, schedules and tokens", DefaultStatus: http.StatusNoContent,
		Description: "The jobs of a large queue are deleted within seconds.",
	}, func(ctx context.Context, in *QueueInput) (*struct{}, error) {
		return nil, a.Jobs.DeleteQueue(ctx, viewer(ctx), in.Queue)
	})
	register(a, account, huma.Operation{
		OperationID: "list-jobs", Method: http.MethodGet, Path: queuesPath + "{queue}/jobs", Tags: tags,
		Summary:     "List the jobs of a queue in one state",
		Description: "Waiting jobs are listed in the order in which they will be leased. Done and dead jobs are listed newest first.",
	}, func(ctx context.Context, in *struct {
		QueueInput
		State social.JobState `query:"state" enum:"waiting,leased,done,dead" default:"waiting"`
		Paging
	}) (*pageReply[social.Job], error) {
		return page(a.Jobs.List(ctx, viewer(ctx), in.Queue, in.State, in.pageRequest()))
	})
	register(a, account, huma.Operation{
		OperationID: "retry-job", Method: http.MethodPost, Path: "/v1/jobs/{id}/retry", Tags: tags,
		Summary:     "Retry a job, or run a waiting job now",
		Description: "The job's attempts are reset. Returns 409 if it is leased.",
	}, func(ctx context.Context, in *JobInput) (*jobReply, error) {
		j, err := a.Jobs.Retry(ctx, viewer(ctx), in.ID)
		return &jobReply{j}, err
	})
	register(a, account, huma.Operation{
		OperationID: "delete-job", Method: http.MethodDelete, Path: "/v1/jobs/{id}", Tags: tags,
		Summary: "Delete one of your jobs", DefaultStatus: http.StatusNoContent,
		Description: "If the job is leased, the worker gets a 404 when it reports the result.",
	}, func(ctx context.Context, in *JobInput) (*struct{}, error) {
		return nil, a.Jobs.Delete(ctx, viewer(ctx), in.ID)
	})
	register(a, account, huma.Operation{
		OperationID: "list-schedules", Method: http.MethodGet, Path: queuesPath + "{queue}/schedules", Tags: tags,
		Summary: "List the schedules of a queue",
	}, func(ctx context.Context, in *QueueInput) (*pageReply[social.JobSchedule], error) {
		all, err := a.Jobs.Schedules(ctx, viewer(ctx), in.Queue)
		return page(social.Page[social.JobSchedule]{Items: all}, err)
	})
	register(a, account, huma.Operation{
		OperationID: "set-schedule", Method: http.MethodPut, Path: queuesPath + "{queue}/schedules/{name}", Tags: tags,
		Summary: "Create or replace a schedule",
		Description: "Adds one job at each scheduled time. Runs missed during an outage are replaced by a single job. A time skipped by daylight saving runs " +
			"after the gap (2:30 becomes 3:30), and a repeated time runs once, unless the hour is `*`. A schedule is deleted after its last " +
			"run. A queue can have at most 100 schedules (409).",
	}, func(ctx context.Context, in *struct {
		ScheduleInput
		Body apitypes.NewSchedule
	}) (*scheduleReply, error) {
		one, err := a.Jobs.SetSchedule(ctx, viewer(ctx), social.JobSchedule{Queue: in.Queue, Name: in.Name, Cron: in.Body.Cron, Zone: in.Body.Zone, Payload: in.Body.Payload})
		return &scheduleReply{one}, err
	})
	register(a, account, huma.Operation{
		OperationID: "delete-schedule", Method: http.MethodDelete, Path: queuesPath + "{queue}/schedules/{name}", Tags: tags,
		Summary: "Delete a schedule", DefaultStatus: http.StatusNoContent,
		Description: "Jobs that it has already created are kept.",
	}, func(ctx context.Context, in *ScheduleInput) (*struct{}, error) {
		return nil, a.Jobs.DeleteSchedule(ctx, viewer(ctx), in.Queue, in.Name)
	})
}

func (a *api) workerTokenRoutes() {
	tags, path := []string{"jobs"}, queuesPath+"{queue}/tokens"
	register(a, account, huma.Operation{
		OperationID: "create-worker-token", Method: http.MethodPost, Path: path, Tags: tags,
		Summary: "Create a worker token for a queue", DefaultStatus: http.StatusCreated,
		Description: "The token can lease, complete, fail, snooze and extend the jobs of this queue, and nothing else. It is shown only in this response. It " +
			"is valid until you revoke it or delete the queue; logging out does not affect it. A queue can have at most 100 tokens (409).",
	}, func(ctx context.Context, in *struct {
		QueueInput
		Once string `header:"Idempotency-Key" maxLength:"128" doc:"Any string you choose. Repeating a request with the same key, on any node, returns the original token. Keys are kept for at least two days."`
		Body *apitypes.NewWorkerToken
	}) (*bodyReply[social.WorkerToken], error) {
		body := cmp.Or(in.Body, &apitypes.NewWorkerToken{})
		return with(a.Jobs.NewToken(ctx, viewer(ctx), in.Queue, body.Description, in.Once))
	})
	register(a, account, huma.Operation{
		OperationID: "list-worker-tokens", Method: http.MethodGet, Path: path, Tags: tags,
		Summary: "List the worker tokens of a queue",
	}, func(ctx context.Context, in *QueueInput) (*pageReply[social.WorkerToken], error) {
		return whole(a.Jobs.Tokens(ctx, viewer(ctx), in.Queue))
	})
	register(a, account, huma.Operation{
		OperationID: "revoke-worker-token", Method: http.MethodDelete, Path: path + "/{id}", Tags: tags,
		Summary: "Revoke a worker token", DefaultStatus: http.StatusNoContent,
		Description: "Jobs leased with it return to the queue when their leases expire. Returns 404 if the token does not exist or is already revoked.",
	}, func(ctx context.Context, in *struct {
		QueueInput
		ID string `path:"id" maxLength:"64" doc:"The ID of a worker token."`
	}) (*struct{}, error) {
		return nil, a.Jobs.RevokeToken(ctx, viewer(ctx), in.Queue, in.ID)
	})
}

type scheduleReply struct{ Body social.JobSchedule }

func jobURL(j social.Job) string { return "/v1/jobs/" + j.ID }

func lasting(n int) time.Duration { return time.Duration(n) * time.Second }
