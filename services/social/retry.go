package social

import "time"

// RetryError is a failure of a built-in job that was caused by another server. The job is retried.
type RetryError struct {
	Reason string        // shown to the job's account
	After  time.Duration // the minimum delay before the next attempt; may be 0
}

func (e *RetryError) Error() string { return e.Reason }
