package apitypes

import (
	"encoding/json"

	"grapevine/services/social"
)

// NewJobs is the body of POST /v1/queues/{queue}/batches. Once is sent as its Idempotency-Key;
// that of each job is ignored.
type NewJobs struct {
	Jobs []social.NewJob `json:"jobs" minItems:"1" maxItems:"100" nullable:"false" doc:"Up to 100 jobs, in a body of at most 64 KiB."`
	Once string          `json:"-"`
}

// LeaseJobs is the body of POST /v1/queues/{queue}/lease.
type LeaseJobs struct {
	Max     int `json:"max,omitempty" minimum:"1" maximum:"100" default:"1" doc:"The maximum number of jobs."`
	Seconds int `json:"seconds,omitempty" minimum:"1" maximum:"43200" default:"60" doc:"The length of the lease. The jobs then return to the queue, unless you complete, fail or extend them."`
	Wait    int `json:"wait,omitempty" minimum:"0" maximum:"60" doc:"How many seconds to wait for the first job."`
}

// CompleteJob is the body of POST /v1/jobs/{id}/complete.
type CompleteJob struct {
	Lease  string          `json:"lease" maxLength:"64"`
	Result json.RawMessage `json:"result,omitempty" doc:"Any JSON, up to 16,000 bytes. It is kept with the job."`
}

// FailJob is the body of POST /v1/jobs/{id}/fail.
type FailJob struct {
	Lease   string `json:"lease" maxLength:"64"`
	Error   string `json:"error,omitempty" doc:"An error message. The first 1,000 bytes are kept."`
	RetryIn *int   `json:"retry_in,omitempty" minimum:"0" maximum:"31622400" doc:"Seconds until the retry. Defaults to exponential backoff."`
	NoRetry bool   `json:"no_retry,omitempty" doc:"Mark the job dead immediately, ignoring its remaining attempts and retry_in."`
}

// SnoozeJob is the body of POST /v1/jobs/{id}/snooze.
type SnoozeJob struct {
	Lease   string `json:"lease" maxLength:"64"`
	Seconds int    `json:"seconds" minimum:"0" maximum:"31622400" doc:"Seconds until it is due again."`
}

// ExtendJob is the body of POST /v1/jobs/{id}/extend.
type ExtendJob struct {
	Lease   string `json:"lease" maxLength:"64"`
	Seconds int    `json:"seconds,omitempty" minimum:"1" maximum:"43200" default:"60"`
}

// NewSchedule is the body of PUT /v1/queues/{queue}/schedules/{name}.
type NewSchedule struct {
	Cron    string          `json:"cron" maxLength:"200" doc:"A cron expression: minute, hour, day of the month, month and day of the week, as in 30 6 * * MON. You can also use a shortcut such as @hourly or @midnight, or an interval such as @every 90m. A seconds field can precede the five fields, and a year can follow them. Fields accept lists, ranges (including FRI-MON), steps and names; ?, L, W and # as in Quartz; and H or ~ for a value chosen once per schedule. Sunday is 0 or 7. If both day fields are set, either can match."`
	Zone    string          `json:"zone,omitempty" maxLength:"64" default:"UTC" doc:"The schedule's time zone, such as Europe/Paris. You can also put CRON_TZ=Europe/Paris in front of cron."`
	Payload json.RawMessage `json:"payload" doc:"Input for the worker: any JSON, up to 60,000 bytes."`
}

// NewWorkerToken is the body of POST /v1/queues/{queue}/tokens. Once is sent as its Idempotency-Key.
type NewWorkerToken struct {
	Description string `json:"description,omitempty" maxLength:"100" doc:"A label for the token."`
	Once        string `json:"-"`
}
