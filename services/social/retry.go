package social

import "time"

// RetryError is the failure of a built-in job that another server caused. The job is tried again.
type RetryError struct {
	Reason string        // shown to the job's account
	After  time.Duration // the least pause before the next attempt; may be 0
}

func (e *RetryError) Error() string { return e.Reason }
