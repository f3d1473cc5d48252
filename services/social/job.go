package social

import (
	"encoding/json"
	"time"
)

// JobState is the state of a job.
type JobState string

// The states of a job.
const (
	JobWaiting JobState = "waiting" // due now or later
	JobLeased  JobState = "leased"  // leased by a worker
	JobDone    JobState = "done"
	JobDead    JobState = "dead" // failed its last attempt
)

// Job is work that an account has put into one of its queues.
type Job struct {
	ID          string          `json:"id"`
	Queue       string          `json:"queue"`
	State       JobState        `json:"state" enum:"waiting,leased,done,dead"`
	Payload     json.RawMessage `json:"payload" doc:"The job's payload, any JSON."`
	Priority    int             `json:"priority" doc:"Among due jobs, higher priorities run first."`
	Key         string          `json:"key,omitempty"`
	Attempts    int             `json:"attempts" doc:"Attempts since the job was created or manually retried."`
	MaxAttempts int             `json:"max_attempts"`
	Error       string          `json:"error,omitempty" doc:"Why the last attempt failed."`
	ErrorCode   Code            `json:"error_code,omitempty" doc:"The code of that error, if a node has given up a job of a built-in queue."`
	Errors      []JobError      `json:"errors,omitempty" doc:"The latest 20 failed attempts, oldest first. They are kept when the job is retried or completed."`
	Result      json.RawMessage `json:"result,omitempty" doc:"The result that the worker reported."`
	Progress    *JobProgress    `json:"progress,omitempty" doc:"How far an import has got, while it runs."`

	CreatedAt   time.Time  `json:"created_at"`
	RunAt       *time.Time `json:"run_at,omitempty" doc:"When a waiting job is due. In the year 3000 if it came due before a backup was restored: then it waits until it is retried, or the operator releases it."`
	LeasedUntil *time.Time `json:"leased_until,omitempty" doc:"When the lease of a leased job expires."`
	FinishedAt  *time.Time `json:"finished_at,omitempty"`
}

// JobProgress says how much of its work a job has done.
type JobProgress struct {
	Done  int `json:"done" doc:"Rows, lines or posts."`
	Total int `json:"total,omitempty" doc:"Absent if it is not known."`
}

// JobError is a failed attempt at a job.
type JobError struct {
	Attempt int       `json:"attempt"`
	At      time.Time `json:"at"`
	Error   string    `json:"error"`
}

// LeasedJob is a job as a worker gets it.
type LeasedJob struct {
	ID          string          `json:"id"`
	Lease       string          `json:"lease" doc:"Identifies your lease. Send it to complete, fail or extend the job."`
	Payload     json.RawMessage `json:"payload"`
	Attempt     int             `json:"attempt" doc:"The attempt number, starting at 1."`
	MaxAttempts int             `json:"max_attempts"`
	LeasedUntil time.Time       `json:"leased_until" doc:"When the lease expires, unless you complete, fail or extend the job first."`
}

// Queue is a queue of an account, with the number of its jobs in each state. Waiting jobs are
// counted up to MaxCountedJobs, others up to MaxFinishedJobs.
type Queue struct {
	Name    string `json:"name"`
	Waiting int    `json:"waiting"`
	Leased  int    `json:"leased"`
	Done    int    `json:"done"`
	Dead    int    `json:"dead"`
	Oldest  int    `json:"oldest_seconds" doc:"Age of the oldest due job, or 0 if none is due."`
	Paused  bool   `json:"paused,omitempty" doc:"Workers get no jobs until the queue is resumed."`
}

// RetriedJobs is the result of one request to retry the dead jobs of a queue.
type RetriedJobs struct {
	Retried int    `json:"retried" doc:"How many jobs were retried."`
	Next    string `json:"next,omitempty" doc:"Present if dead jobs remain. Repeat the request with this value as after."`
}

// WorkerToken lets a program work on the jobs of one queue, and do nothing else.
type WorkerToken struct {
	ID          string    `json:"id"`
	Queue       string    `json:"queue"`
	Description string    `json:"description,omitempty"`
	CreatedAt   time.Time `json:"created_at"`
	Token       string    `json:"token,omitempty" doc:"Send it as Authorization: Bearer TOKEN. It is shown only when the token is created."`
	Disabled    bool      `json:"disabled,omitempty" doc:"It has ended with its issuer. See GET /v1/access."`
}

// WorkerTokenPrefix is the prefix of every worker token, and of no other token.
const WorkerTokenPrefix = "worker."

// JobSchedule puts a job into a queue at certain times.
type JobSchedule struct {
	Name    string          `json:"name"`
	Queue   string          `json:"queue"`
	Cron    string          `json:"cron"`
	Zone    string          `json:"zone"`
	Payload json.RawMessage `json:"payload"`
	NextAt  time.Time       `json:"next_at" doc:"When the next job will be created."`
}

// NewJob is the input for a job. Zero values mean the defaults. Once, when not empty, is the
// client's Idempotency-Key.
type NewJob struct {
	Queue       string          `json:"-"` // set by the node, from the path
	Payload     json.RawMessage `json:"payload" doc:"Input for the worker: any JSON, up to 60,000 bytes."`
	RunAt       time.Time       `json:"run_at,omitzero" doc:"When the job is due, up to a year ahead. Defaults to now."`
	Priority    int             `json:"priority,omitempty" minimum:"-100" maximum:"100" doc:"Among due jobs, higher priorities run first."`
	MaxAttempts int             `json:"max_attempts,omitempty" minimum:"1" maximum:"100" default:"10" doc:"The job is dead after this many attempts."`
	Key         string          `json:"key,omitempty" maxLength:"128" doc:"While a job with this key is waiting in the queue, that job is returned and no new one is created."`
	Once        string          `json:"-"`
}

// An account's built-in queues, whose jobs the cluster runs itself.
const (
	BuiltinQueuePrefix = "grapevine." // the prefix of their names
	PostsQueue         = BuiltinQueuePrefix + "posts"
	HeldQueue          = BuiltinQueuePrefix + "held" // posts that wait for a moderator
	ExportsQueue       = BuiltinQueuePrefix + "exports"
	ImportsQueue       = BuiltinQueuePrefix + "imports"
	PushQueue          = BuiltinQueuePrefix + "push"
	MailQueue          = BuiltinQueuePrefix + "mail" // belongs to Operators, so no account sees it
)

// Limits of jobs. MaxWaitingJobs is approximate, because each node counts a queue only now and then.
const (
	MaxQueues          = 100          // of an account
	MaxQueueName       = 64           // characters
	MaxSchedules       = 100          // of a queue
	MaxWaitingJobs     = 1_000_000    // in a queue
	MaxLeasedJobs      = 10_000       // of a queue
	MaxJobPayload      = 60_000       // bytes
	MaxJobResult       = 16_000       // bytes
	MaxJobError        = 1000         // bytes kept
	MaxJobErrors       = 20           // failed attempts kept per job
	MaxJobsAdded       = 100          // per request
	MaxWorkerTokens    = 100          // of a queue
	MaxJobKey          = 128          // bytes
	MaxJobPriority     = 100          // the minimum is the negative of this
	MaxJobAttempts     = 100          // of a job
	DefaultJobAttempts = 10           // of a job that sets no number
	MaxJobsLeased      = 100          // per request
	MaxLeaseSeconds    = 12 * 60 * 60 // of one lease
	MaxLeaseWait       = 60           // seconds
	MaxFinishedJobs    = 10_000       // done jobs kept per queue
	MaxDeadJobs        = 100_000      // kept per queue
	MaxCountedJobs     = 100_000      // waiting jobs counted per queue, in the list of queues

	MaxJobDelay = 366 * 24 * time.Hour // how far ahead a job can be due
	// DoneJobRetention and DeadJobRetention are how long jobs are kept after their end.
	DoneJobRetention = 24 * time.Hour
	DeadJobRetention = 30 * 24 * time.Hour // for dead jobs
)
