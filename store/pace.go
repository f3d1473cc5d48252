package store

import (
	"context"
	"time"
)

// Pacer makes background work yield to clients. Such work proceeds in steps, and calls Pace between them.
type Pacer interface {
	// InUse reports whether any node has served a client lately. Steps should then be short, because a
	// request that meets one waits for it.
	InUse() bool
	// Pace pauses in proportion to how long a step took, if the cluster is in use. It returns early if ctx ends.
	Pace(ctx context.Context, took time.Duration)
}
