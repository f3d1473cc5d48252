// Package tasks runs a node's periodic work. A Task declares what it needs, and the Runner decides when and on which
// node it runs, repeats it after a failure, and records how it went. DESIGN.md has the rules.
package tasks

import (
	"context"
	"errors"
	"time"

	"grapevine/store"
)

// Scope says where a task runs.
type Scope string

// The scopes. A node leads a partition if it is the first reachable owner, and has caught up with it. Each side of a
// split has leaders of its own, so tasks must be idempotent.
const (
	Node      Scope = "node"      // on every node
	Partition Scope = "partition" // on every node, over the partitions that it leads
	Cluster   Scope = "cluster"   // on the leader of the partition that has the community's settings
)

// Task is periodic work. Name, Scope, Period and Run are required.
type Task struct {
	// Name is in snake case. Operators see it, and metrics have it as a label.
	Name  string
	Scope Scope
	// Period is the time from the end of a successful run to the next run.
	Period time.Duration
	// Destroys means that it deletes data, or does something else that cannot be undone. It then waits while the
	// node's clock is in doubt.
	Destroys bool
	// Run does the work once. The runs of a task never overlap.
	Run func(context.Context, *Pass) error

	// Sweeps is for a task of scope Partition that reads much. It is run for one partition at a time, with rests, and
	// continues after a restart where it was.
	Sweeps bool
	// Delay is the time from the node's start to the first run.
	Delay time.Duration
	// Retry is the pause after a failure. 0 means exponential backoff.
	Retry time.Duration
	// Takes is how long a run may take before the task is overdue. 0 means 15 minutes.
	Takes time.Duration
	// Wake subscribes to signals, each of which ends a pause.
	Wake func() (signals <-chan struct{}, stop func())
	// BeforeJoining lets it run on a node that has not reached its cluster yet.
	BeforeJoining bool

	sweepsOnce bool // a partition that it has swept is never due again
}

// On returns a Task.Wake for one channel.
func On(signals <-chan struct{}) func() (<-chan struct{}, func()) {
	return func() (<-chan struct{}, func()) { return signals, func() {} }
}

// ErrDone is returned by a task that need not run again until the node restarts.
var ErrDone = errors.New("the task is done")

// Once returns a Task.Run that ends its task at the first success.
func Once(run func(context.Context) error) func(context.Context, *Pass) error {
	return func(ctx context.Context, _ *Pass) error {
		if err := run(ctx); err != nil {
			return err
		}
		return ErrDone
	}
}

// Plain returns a Task.Run for work that needs no Pass.
func Plain(run func(context.Context) error) func(context.Context, *Pass) error {
	return func(ctx context.Context, _ *Pass) error { return run(ctx) }
}

// Sweep returns a task that passes all rows of some families to fix, a page at a time, once a day. Later sweeps find
// the rows of restored backups. The rows of a page are in one partition, and may be stale.
func Sweep(name string, families func(store.Family) bool, fix func(context.Context, []store.Entry) error) Task {
	return Task{
		Name: name, Scope: Partition, Period: 24 * time.Hour, Sweeps: true,
		Delay: 10 * time.Minute, // a node that has just started is busy
		Run:   func(ctx context.Context, p *Pass) error { return p.pages(ctx, families, fix) },
	}
}

// SweepOnce is like Sweep, but visits each partition only until that has succeeded.
func SweepOnce(name string, families func(store.Family) bool, fix func(context.Context, []store.Entry) error) Task {
	task := Sweep(name, families, fix)
	task.sweepsOnce, task.Delay = true, 5*time.Second // somebody may be waiting for the repair
	return task
}
